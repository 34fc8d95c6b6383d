"""``python -m tests.simulation SEED`` prints a timeline; ``--minutes N`` tries further seeds."""

import argparse
import sys
import time
from collections import Counter
from itertools import count

from tests.simulation import seeds
from tests.simulation.judge import HarmError


def replay(seed):
    try:
        print(*seeds.run(seed).clock.timeline, sep="\n")
    except HarmError as harm:
        print(*harm.__notes__, harm, sep="\n")
        return 1
    print("all properties hold")
    return 0


def search(first, minutes):
    end, seen, harms = time.monotonic() + 60 * minutes, Counter(), 0
    for seed in count(first):
        try:
            judge = seeds.run(seed).judge
            wrong = sum(cut.victim != cut.plug.name for cut in judge.cuts)
            seen.update(
                {
                    "cuts": len(judge.cuts),
                    "of them by swapped cords": wrong,
                    "taints": len(judge.taints),
                }
            )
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
    given = parser.parse_args()
    sys.exit(search(given.seed, given.minutes) if given.minutes else replay(given.seed))
