"""Every machine keeps a record of its configuration."""

from deploys.changes import rules
from deploys.changes.documents import config_record
from facts.host.changes import Changes
from operations.subject import Subject

SUBJECT = Subject(
    late_layers=lambda run, _: [config_record(run.site)], facts={"changes": Changes}, rules=rules
)
