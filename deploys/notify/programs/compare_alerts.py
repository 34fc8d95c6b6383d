"""Compare Prometheus' alerts with those of the last message.

``python3 -I -c THIS FILE`` reads the answers of /api/v1/alerts, one in each line. It prints what is
new and what is over, and writes ``FILE.new`` for the next run. It fails if no server has answered.
It prints nothing while an Alertmanager sends the alerts.
"""

import json
import sys
from pathlib import Path

SENDS = "AlertmanagerSends"  # an alert of the starter's alertmanager/alerts.yaml


def main() -> None:
    file, answers = Path(sys.argv[1]), sys.stdin.read().splitlines()
    found = [json.loads(line)["data"]["alerts"] for line in answers if line.startswith("{")]
    if not found:
        sys.exit(f"Prometheus does not answer: {' '.join(answers)[:500]}")
    sent = json.loads((file.read_text() if file.exists() else "") or "{}")
    if any(alert["labels"]["alertname"] == SENDS for alerts in found for alert in alerts):
        found, sent = [], {}
    firing = {}
    for alert in (alert for alerts in found for alert in alerts):
        key = json.dumps(alert["labels"], sort_keys=True)  # the text may have a number that changes
        # after a restart of Prometheus, an alert that goes on is pending again
        if alert["state"] == "firing" or (alert["state"] == "pending" and key in sent):
            firing[key] = alert["annotations"].get("summary") or alert["labels"]["alertname"]
    Path(f"{file}.new").write_text(json.dumps(firing))
    news = [text for key, text in firing.items() if key not in sent]
    over = [f"over: {text}" for key, text in sent.items() if key not in firing]
    print("\n".join(news + over))


if __name__ == "__main__":
    main()
