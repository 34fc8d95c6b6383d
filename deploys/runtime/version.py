"""Whether the container runtime that runs on a machine has the version of the lock file."""

from __future__ import annotations

import re

from facts.preflight.survey import Survey
from homelab.site import derived
from homelab.site.model import Site


def locked(site: Site) -> str:
    """Without a suffix such as -rc.1, which the survey leaves out too."""
    return re.split(r"[^\d.]", site.lock.versions[site.kubernetes.runtime])[0]


def other_version(site: Site, survey: Survey) -> str:
    """The version that runs, if it is not the locked one. A runtime that is down has none: it
    starts with the installed program."""
    runs = survey.runtimes.get(derived.runtime_service(site), "")
    return "" if runs == locked(site) else runs


def ends_pods(site: Site, survey: Survey) -> bool:
    """Whether the next start of the runtime removes all pods, as CRI-O does with another minor
    version: https://github.com/cri-o/cri-o/blob/v1.36.3/internal/version/version.go"""
    if site.kubernetes.runtime != "cri-o" or not (runs := other_version(site, survey)):
        return False
    return runs.split(".")[:2] != locked(site).split(".")[:2]
