"""A machine's program can import nothing of the toolkit, so some names stand twice."""

from deploys.backup.programs import ceph_images
from deploys.changes import documents
from deploys.changes.programs import items, machine, record
from facts.host import changes
from facts.kubernetes import storage_get
from homelab import shell
from homelab.paths import CONFIG_RECORD
from operations import lock, wipe


def test_both_sides_use_the_same_names():
    assert (changes.FORMAT, machine.DEPLOY_LOCK) == (items.FORMAT, lock.FILE)
    assert f"/{documents.LAYER} ]" in changes.Changes().command()
    assert f"layers={documents.LAYER}\n" in wipe.reset_script()
    assert record.Record(CONFIG_RECORD, machine.Machine()).before in lock.lock_command(False)
    trial = (shell.ROOT / "deploys/networking/programs/network_trial.sh").read_text()
    assert f"\ntimer={record.ROLLBACK}\n" in trial
    assert ceph_images.LABEL in storage_get.FIELDS["volumes"]["metadata"]["labels"]
