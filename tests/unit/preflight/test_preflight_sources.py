"""Package sources that can't work, with the real apt and a mirror inside the sandbox."""

from __future__ import annotations

import hashlib

import pytest

from deploys.preflight.sources import CHECK
from homelab.site import Host
from tests.unit.operations.sandbox import tool, wait_until
from tests.unit.preflight.patient import stanza, with_apt

LIST = "/etc/apt/sources.list"
GOOD = "deb http://deb.debian.org/debian bookworm main\n"
CDROM = "deb cdrom:[Debian GNU/Linux 12.5.0 _Bookworm_ - Official amd64 DVD]/ bookworm main\n"
SUITES = {
    "debian/dists/bookworm": ("Debian", "bookworm", "12.5"),
    "debian/dists/bookworm-updates": ("Debian", "bookworm-updates", "12-updates"),
    "debian-security/dists/bookworm-security": ("Debian", "bookworm-security", "12"),
    "debian/dists/stable": ("Debian", "trixie", "13.1"),
    "vendor/dists/bullseye": ("Vendor", "bullseye", "1"),
}


@pytest.fixture
def patient(machine):
    tool("busybox")
    patient = with_apt(machine)
    patient.needs = ("tea",)
    for folder, (origin, codename, version) in SUITES.items():
        index = stanza("tea", Version=version, Filename="tea.deb", Size="1")
        digest = hashlib.sha256(index.encode()).hexdigest()
        machine.write(f"/srv/{folder}/main/binary-amd64/Packages", index)
        machine.write(
            f"/srv/{folder}/Release",
            f"Origin: {origin}\nLabel: {origin}\nSuite: {folder.rpartition('/')[2]}\n"
            f"Codename: {codename}\nVersion: {version}\nDate: Sat, 10 Feb 2024 11:00:00 UTC\n"
            f"SHA256:\n {digest} {len(index)} main/binary-amd64/Packages\n",
        )
    machine.write("/etc/hosts", "127.0.0.1 deb.debian.org mirror.test\n")
    machine.write(
        "/etc/apt/apt.conf.d/mirror",
        'Acquire::AllowInsecureRepositories "1";\nAcquire::Retries::Delay "0";\n'
        'APT::Architecture "amd64";\nAPT::Update::Post-Invoke-Success { "touch /var/stamp"; };\n',
    )
    machine.does("busybox httpd -p 127.0.0.1:80 -h /srv >/dev/null 2>&1")
    return patient


def test_sound_sources_pass_and_nothing_is_written(patient, machine):
    machine.write(LIST, f"#{CDROM}{GOOD}deb http://mirror.test/vendor bullseye main\n")
    before = machine.files("/etc", "/var", "/tmp")
    assert patient.problems() == []
    assert machine.files("/etc", "/var", "/tmp") == before


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        pytest.param(CDROM + GOOD, ["installer's medium"], id="cdrom"),
        pytest.param(CDROM, ["installer's medium", "none has"], id="cdrom only"),
        pytest.param("# none", ["none has"], id="none"),
        pytest.param(GOOD + "deb http://mirror.test/debian stable main\n", ["for trixie"], id="13"),
        pytest.param(GOOD.replace("bookworm", "buster"), ["for buster", "none has"], id="10"),
        pytest.param(GOOD + "deb http://me:s3cret@mirror.test/gone x main\n", ["404"], id="gone"),
        pytest.param(GOOD + "deb http://mirror.test/gone /\n", ["404"], id="flat and gone"),
        pytest.param(GOOD + GOOD.replace("bookworm", "bookwrom"), ["404"], id="typo"),
        pytest.param(GOOD.replace(".org", ".org:81"), ["connect", "none has"], id="unreachable"),
        pytest.param(GOOD + "deb http://mirror.test\n", ["Malformed"], id="malformed"),
        pytest.param(GOOD + "<html>\n", ["line 2"], id="a web page"),
        pytest.param(GOOD + "<html>\n<p>\n\n</html>\n", ["line 2"], id="a longer one"),
        pytest.param(GOOD + "deb http://mirror.test \\\n x main\n", ["Malformed"], id="continued"),
        pytest.param("\ufeff" + GOOD, ["line 1"], id="BOM"),
    ],
)
def test_the_printed_commands_repair_the_sources(patient, machine, lines, words):
    machine.write(LIST, lines)
    for problem, word in zip(patient.cure(), words, strict=True):
        assert word in problem.value
        assert problem.fatal
        assert "s3cret" not in str(problem)


def test_a_misspelt_package_of_the_inventory_is_not_blamed_on_the_sources(patient):
    patient.site, patient.needs = patient.site.replace(host=Host(packages=("tee",))), ("tee",)
    (problem,) = patient.problems()
    assert (problem.condition, problem.fatal) == ("host.packages", True)
    assert problem.value.endswith(" tee")


def test_each_misspelt_package_is_named(patient):
    names = ("nfs-comon", "open-iscs", "tee")
    patient.site, patient.needs = patient.site.replace(host=Host(packages=names)), names
    (problem,) = patient.problems()
    assert problem.value.endswith(" nfs-comon, open-iscs, tee")


def test_only_the_broken_stanza_is_switched_off(patient, machine):
    good = "Types: deb\nURIs: http://mirror.test/debian\nSuites: bookworm\nComponents: main\n"
    bad = good.replace("/debian", "/gone") + "Enabled: yes\n"
    machine.write(LIST, "")
    machine.write(f"{LIST}.d/my.sources", f"# mine\n\n{good}\n# old\n{bad}")
    (problem,) = patient.cure()
    assert "/gone" in problem.value


def test_debians_own_source_is_not_given_up_if_the_network_fails(patient, machine):
    machine.write("/etc/hosts", "127.0.0.2 deb.debian.org\n")
    (problem,) = patient.problems()
    assert problem.fatal
    assert problem.fix == "Check the machine's gateway, DNS server, proxy and clock."


def test_old_lists_help_only_if_the_packages_come_from_another_source(patient, machine):
    machine.write(LIST, f"{GOOD}deb http://mirror.test/vendor bullseye main\n")
    machine.does("apt-get update")
    for hosts, fatal in (("deb.debian.org", False), ("mirror.test", True)):
        machine.write("/etc/hosts", f"127.0.0.1 {hosts}\n")
        assert [problem.fatal for problem in patient.problems()] == [fatal]


def test_a_pinned_release_is_a_warning(patient, machine):
    machine.write(LIST, GOOD + GOOD.replace("bookworm", "stable"))
    machine.write("/etc/apt/preferences", "Package: *\nPin: release n=trixie\nPin-Priority: 1\n")
    assert [problem.fatal for problem in patient.problems()] == [False]


def test_a_machine_with_all_packages_needs_no_source(patient, machine):
    patient.has_package("tea", "hold ok installed")
    machine.write(LIST, CDROM + GOOD.replace(".org", ".org:81"))
    assert [problem.fatal for problem in patient.problems()] == [False]


@pytest.mark.parametrize("state", ["unpacked", "half-configured", "half-installed", "journal"])
def test_an_interrupted_dpkg(patient, machine, state):
    if state == "journal":
        machine.write("/var/lib/dpkg/updates/0000", stanza("milk", Status="install ok installed"))
    else:
        flag = "reinstreq" if state == "half-installed" else "ok"
        patient.has_package("milk", f"install {flag} {state}")
    if state == "half-installed":  # apt must fetch it again
        machine.write("/milk/DEBIAN/control", stanza("milk"))
        machine.does("mkdir /local; dpkg-deb -b /milk /local/milk.deb")
        file = machine.path("/local/milk.deb").read_bytes()
        fields = {"Size": str(len(file)), "SHA256": hashlib.sha256(file).hexdigest()}
        machine.write("/local/Packages", stanza("milk", Filename="milk.deb", **fields))
        machine.write(LIST, GOOD + "deb [trusted=yes] file:/local ./\n")
        machine.does("apt-get update")
    assert [(p.condition, p.fatal) for p in patient.cure()] == [("dpkg", True)]


def test_a_running_apt_is_not_taken_for_an_interrupted_one(patient, machine):
    patient.has_package("milk", "install ok unpacked")
    hook = "DPkg::Pre-Invoke::=touch /run/began; sleep 600"
    machine.does(f"setsid apt-get -y -o '{hook}' install >/dev/null 2>&1 </dev/null &")
    wait_until(machine.path("/run/began").exists, "apt runs")
    (problem,) = patient.problems()
    assert (problem.value, problem.fatal) == ("not checked, because another apt is running", False)


def deb822(suites, path="debian"):
    return f"Types: deb\nURIs: http://mirror.test/{path}\nSuites: {suites}\nComponents: main\n"


@pytest.mark.parametrize(
    "suites",
    [
        "bookworm bookworm-backports bookworm-updates",
        "stable bookworm bookworm-updates",
        "bookworm bookworm-updates stable bookworm-backports",
    ],
)
def test_the_other_suites_of_a_stanza_stay(patient, machine, suites):
    machine.write(LIST, "")
    machine.write(f"{LIST}.d/debian.sources", deb822(suites))
    for problem in patient.cure():
        patient.paste(problem)  # a second time
    assert machine.read(f"{LIST}.d/debian.sources") == deb822("bookworm bookworm-updates")


@pytest.mark.parametrize(
    ("broken", "newline"),
    [
        pytest.param(deb822("x", "gone"), "\r\n", id="CRLF"),
        pytest.param(deb822("x y", "gone"), "\n", id="all suites"),
        pytest.param("deb http://mirror.test/vendor bullseye main\n", "\n", id="of a .list"),
    ],
)
def test_a_stanza_as_people_save_it_is_switched_off(patient, machine, broken, newline):
    machine.write(LIST, "")
    text = f"{deb822('bookworm')}\n{broken}\n{deb822('bullseye', 'vendor')}"
    machine.write(f"{LIST}.d/my.sources", text.replace("\n", newline))
    assert patient.cure()
    assert [line.split()[1] for line in patient.survey().sources] == ["bookworm", "bullseye"]


def test_a_stanza_loses_only_its_bom(patient, machine):
    good = "Types: deb\nURIs: http://mirror.test/debian\nSuites: bookworm\nComponents: main\n"
    machine.write(LIST, "")
    machine.write(f"{LIST}.d/debian.sources", f"\ufeff{good}")
    assert len(patient.cure()) == 1
    assert machine.does(f"cat {LIST}.d/debian.sources").strip() == good.strip()


MIRRORS = "deb http://mirror.test/debian bookworm main\n"
SECURITY = "deb http://security.test/debian-security bookworm-security main\n"


@pytest.mark.parametrize("lines", [GOOD, MIRRORS, MIRRORS + SECURITY])
@pytest.mark.parametrize("resolv", ["", "nameserver 127.0.0.53\n", None], ids=str)
def test_a_machine_without_a_name_server_keeps_its_sources(patient, machine, lines, resolv):
    machine.write(LIST, lines)
    machine.write("/etc/hosts", "")
    machine.does("ln -sf /run/gone /etc/resolv.conf")
    if resolv is not None:
        machine.does("rm /etc/resolv.conf; cat >/etc/resolv.conf", resolv)
    (problem,) = [one for one in patient.problems() if one.condition != "DNS servers"]
    assert (problem.condition, problem.fatal) == ("DNS server", True)
    patient.paste(problem)
    assert patient.survey().nameservers == [*patient.site.network.dns]
    assert machine.read(LIST) == lines
    (problem,) = patient.problems()  # the sandbox has no such server
    assert "Run there" not in problem.fix


@pytest.mark.parametrize(
    ("lines", "address"), [(MIRRORS, "192.0.2.1"), (MIRRORS + SECURITY, "127.0.0.2")]
)
def test_a_machine_that_reaches_no_server_keeps_its_sources(patient, machine, lines, address):
    machine.write(LIST, lines)
    machine.write("/etc/hosts", f"{address} mirror.test security.test\n")
    (problem,) = patient.problems()
    assert (problem.fatal, problem.fix) == (True, CHECK)
