"""A container that ends between two questions to Docker."""

import os
import subprocess
from types import SimpleNamespace

import pytest

from homelab_tools.lab.containers import Containers
from homelab_tools.lab.errors import LabError


def without_link(monkeypatch, pid):
    lab = Containers("state")
    said = {"State": {"Running": True, "Paused": False, "Pid": pid}}
    lab.docker = SimpleNamespace(inspect=lambda container: said)
    monkeypatch.setattr(lab, "container", str)
    monkeypatch.setattr(lab, "nsenter", lambda words: ["true"])
    return lab


def test_it_is_off_before_docker_knows(monkeypatch):
    with subprocess.Popen(["true"]) as ended:
        os.waitid(os.P_PID, ended.pid, os.WEXITED | os.WNOWAIT)
        assert without_link(monkeypatch, ended.pid).state("cp1") == "off"


def test_one_that_runs_without_a_link_is_not_off(monkeypatch):
    with pytest.raises(LabError, match="eth0"):
        without_link(monkeypatch, os.getpid()).state("cp1")
