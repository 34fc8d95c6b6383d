"""``python -m tests.simulation SEED`` prints a timeline; ``--minutes N`` tries further seeds."""

import argparse
import sys
import time
from collections import Counter
from itertools import count

from tests.simulation import seeds
from tests.simulation.failover import seeds as failover_seeds
from tests.simulation.judge import HarmError


def replay(run, seed):
    try:
        print(*run(seed).clock.timeline, sep="\n")
    except HarmError as harm:
        print(*harm.__notes__, harm, sep="\n")
        return 1
    print("all properties hold")
    return 0


def counted(cluster):
    """Return what the services have done in a run."""
    if hasattr(cluster, "alarms"):
        return {"pods taken out": len({pod for _, pod in cluster.alarms.writes})}
    judge = cluster.judge
    wrong = sum(cut.victim != cut.plug.name for cut in judge.cuts)
    return {"cuts": len(judge.cuts), "of them by swapped cords": wrong, "taints": len(judge.taints)}


def search(run, first, minutes):
    end, seen, harms = time.monotonic() + 60 * minutes, Counter(), 0
    for seed in count(first):
        try:
            seen.update(counted(run(seed)))
        except HarmError as harm:
            harms += 1
            print(f"seed {seed}: {harm}", flush=True)
        except Exception as error:
            error.add_note(f"seed {seed}")
            raise
        is_over = time.monotonic() >= end
        if is_over or (seed - first) % 1000 == 999:
            counts = ", ".join(f"{number} {what}" for what, number in seen.items())
            print(f"seeds {first} to {seed}: {harms} failed; {counts}", flush=True)
        if is_over:
            break
    return int(harms > 0)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="./nox -s simulation --")
    parser.add_argument("seed", type=int, help="to replay; with --minutes, the first one to try")
    parser.add_argument("--minutes", type=float, help="try seeds for so long")
    parser.add_argument("--failover", action="store_true", help="that service, instead of fencing")
    given = parser.parse_args()
    run = failover_seeds.run if given.failover else seeds.run
    sys.exit(search(run, given.seed, given.minutes) if given.minutes else replay(run, given.seed))
