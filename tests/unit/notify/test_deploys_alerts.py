"""Messages about Prometheus' alerts: each one when it begins and when it is over."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

from homelab import shell
from homelab.artefacts import starter

PROGRAM = shell.python("deploys/notify/programs/compare_alerts.py")


def answer(*machines: str, value: str = "1") -> str:
    """One server's answer, with an alert for each machine."""
    alerts = [
        {
            "labels": {"alertname": "MachineDown", "node": machine},
            "annotations": {"summary": f"{machine} is not ready"},
            "state": "firing",
            "value": value,
        }
        for machine in machines
    ]
    return json.dumps({"status": "success", "data": {"alerts": alerts}})


def compare(file: Path, *answers: str) -> subprocess.CompletedProcess[str]:
    """Run the program, and keep its list, as after a message that was sent."""
    command = [sys.executable, "-I", "-c", PROGRAM, str(file)]
    done = subprocess.run(
        command, input="\n".join(answers), capture_output=True, text=True, check=False
    )
    if done.returncode == 0:
        Path(f"{file}.new").replace(file)
    return done


def test_only_news_are_sent(tmp_path: Path) -> None:
    file = tmp_path / "alerts.json"
    assert compare(file, answer("w1"), answer("w1")).stdout == "w1 is not ready\n"
    assert compare(file, answer("w1", value="2"), answer()).stdout == "\n"
    assert compare(file, answer("w2")).stdout == "w2 is not ready\nover: w1 is not ready\n"


def test_a_server_that_does_not_answer_is_not_taken_for_one_without_alerts(tmp_path: Path) -> None:
    file = tmp_path / "alerts.json"
    refused = "Error from server (ServiceUnavailable): no endpoints"
    compare(file, answer("w1"))
    done = compare(file, refused)
    assert done.returncode == 1
    assert refused in done.stderr
    assert compare(file, refused, answer("w1")).stdout == "\n"


def test_pending_is_neither_new_nor_over(tmp_path):
    file, pending = tmp_path / "alerts.json", answer("w1").replace("firing", "pending")
    said = [compare(file, one).stdout for one in (pending, answer("w1")) * 2 + (answer(),)]
    assert said == ["\n", "w1 is not ready\n", "\n", "\n", "over: w1 is not ready\n"]


def test_nothing_is_sent_while_alertmanager_does_it(tmp_path):
    file, both = tmp_path / "alerts.json", answer("w1", "w2")
    sends = both.replace("MachineDown", "AlertmanagerSends", 1)
    assert "alert: AlertmanagerSends\n" in (starter.FOLDER / "alertmanager/alerts.yaml").read_text()
    assert compare(file, answer("w1")).stdout == "w1 is not ready\n"
    assert compare(file, both, sends).stdout == "\n"
    assert compare(file, both).stdout == "w1 is not ready\nw2 is not ready\n"
