"""Measures how much slower than at their best this machine's processors are.

A virtual machine shares cores, caches and memory with other guests. While those are busy, the same
work takes more processor time, and the kernel counts none of it as steal.

This module times a fixed piece of work by its thread's processor time. Waiting for a core does not
count, so a lab that keeps every core busy is not taken for a slow machine.
"""

import mmap
import os
import statistics
import threading
import time

PACE_S = 0.5
SAMPLES = 20  # of one median
PAGES = 100


class Slowdown:
    """The factor by which the processors were slower since :meth:`begin` than at their best."""

    def __init__(self):
        self.medians = []
        self.first = 0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._watch, daemon=True)

    def start(self):
        self.thread.start()

    def stop(self):
        self.ended.set()
        self.thread.join()

    def begin(self):
        self.first = max(len(self.medians) - 1, 0)  # a short test has only the one before it

    def factor(self):
        medians = self.medians.copy()
        return max(medians[self.first :]) / min(medians) if medians else 1.0

    def _watch(self):
        samples = []
        while not self.ended.wait(PACE_S):
            samples.append(time_work())
            if len(samples) == SAMPLES:
                self.medians.append(statistics.median(samples))
                samples.clear()


def time_work():
    """The processor time of about a millisecond's computing, system calls and page faults."""
    began = time.thread_time()
    sum(range(20_000))
    with mmap.mmap(-1, PAGES * mmap.PAGESIZE) as memory:
        for page in range(PAGES):
            memory[page * mmap.PAGESIZE] = 1
            os.getppid()
    return time.thread_time() - began
