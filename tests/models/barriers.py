#!/usr/bin/env python3
"""Holds, barriers and pauses (docs/internals/holds.md), with random delays, lapses and restarts.

A barrier's action, a flush or a swap, takes all nodes from generation 0 to 1. A command runs in the
generation that its node has when it begins. Once any client has seen a generation, no command of
an earlier one may take effect, and the action takes effect once.

  B1  A node starts no command while it holds, and answers when its running ones have ended.
  B2  A barrier that does not drain in time aborts.
  B3  The owner acts only if the write-once decision says "done". After "dropped" it begins anew.
  B4  A node whose hold lapses writes "dropped" unless a decision exists, and follows what stands.
  B5  A node stores its hold, and after a restart does the same.
  B6  A node that holds does not serve an absent one, which needs it for its majority.

After a pause has been answered with OK, no write takes effect.

  P1  A node answers when its running writes have ended.
  P2  The reply is an error if a node has not answered.
  P3  A node that restarts asks another node for the pause before it serves.
"""
import heapq
import itertools
import random
from typing import Iterator

from checking import check

Steps = Iterator[int]  # each number is a delay
NODES = (0, 1, 2)


class Model:
    RULES: tuple[str, ...] = ()

    def __init__(self, rnd: random.Random, without: str | None):
        self.rnd, self.rules = rnd, set(self.RULES) - {without}
        self.now, self.wrong = 0, ""
        self.queue: list[tuple[int, int, Steps]] = []
        self.numbers = itertools.count()
        self.running: list[set[int]] = [set() for _ in NODES]
        self.absent = rnd.choice((None, 2))

    def spawn(self, steps: Steps, delay: int = 0) -> None:
        heapq.heappush(self.queue, (self.now + delay, next(self.numbers), steps))

    def delay(self) -> int:
        return self.rnd.randint(1, 80 if self.rnd.random() < 0.05 else 5)

    def run(self) -> str:
        while self.queue and not self.wrong and self.now < 1000:
            self.now, _, steps = heapq.heappop(self.queue)
            if (delay := next(steps, None)) is not None:
                self.spawn(steps, delay)
        return self.wrong


class Barrier(Model):
    RULES = ("B1", "B2", "B3", "B4", "B5", "B6")
    LEASE, DRAIN = 50, 30

    def __init__(self, rnd: random.Random, without: str | None):
        super().__init__(rnd, without)
        self.generation = [0 for _ in NODES]
        self.holds: list[set[int]] = [set() for _ in NODES]
        self.decisions: dict[int, str] = {}
        self.seen = 0
        for _ in range(25):
            self.spawn(self.command(rnd.choice(NODES)), rnd.randint(0, 200))
        self.spawn(self.owner(), rnd.randint(0, 40))
        if rnd.random() < 0.5:
            self.spawn(self.restart(1), rnd.randint(0, 100))

    def command(self, node: int) -> Steps:
        is_fenced = node == self.absent
        server = self.rnd.choice((0, 1)) if is_fenced else node
        while self.holds[server] and ("B6" if is_fenced else "B1") in self.rules:
            yield 1
        generation, number = self.generation[server], next(self.numbers)
        self.running[server].add(number)
        yield self.delay()
        if number not in self.running[server]:
            return
        self.running[server].remove(number)
        if generation < self.seen:
            self.wrong = "a command has run on the old data after the new was seen"
        self.seen = max(self.seen, generation)

    def decide(self, name: int, proposal: str) -> str:
        stands = self.decisions.setdefault(name, proposal)
        if list(self.decisions.values()).count("done") > 1:
            self.wrong = "the action has taken effect twice"
        return stands

    def end(self, node: int, name: int, is_done: bool) -> None:
        self.generation[node] |= is_done
        self.holds[node].discard(name)

    def lapse(self, node: int, name: int) -> Steps:
        if name in self.holds[node]:
            yield self.delay()
            self.end(node, name, "B4" in self.rules and self.decide(name, "dropped") == "done")

    def restart(self, node: int) -> Steps:
        self.running[node].clear()
        for name in sorted(self.holds[node]):
            self.spawn(self.lapse(node, name))
        if "B5" not in self.rules:
            self.holds[node].clear()
        yield 0

    def owner(self) -> Steps:
        present = [node for node in NODES if node != self.absent]
        for name in range(3):
            is_drained = True
            for node in present:
                yield self.delay()
                self.holds[node].add(name)
                self.spawn(self.lapse(node, name), self.LEASE)
                until = self.now + self.DRAIN
                while self.running[node] and self.now < until:
                    yield 1
                is_drained &= not self.running[node] or "B2" not in self.rules
            yield self.delay()
            stands = self.decide(name, "done" if is_drained else "dropped")
            is_done = stands == "done" or (is_drained and "B3" not in self.rules)
            for node in present:
                yield self.delay()
                self.end(node, name, is_done)
            if is_done:
                return


class Pause(Model):
    RULES = ("P1", "P2", "P3")

    def __init__(self, rnd: random.Random, without: str | None):
        super().__init__(rnd, without)
        self.paused = [False for _ in NODES]
        self.is_answered = False
        for _ in range(25):
            self.spawn(self.write(rnd.choice(NODES)), rnd.randint(0, 100))
        self.spawn(self.owner(), rnd.randint(0, 40))
        self.spawn(self.restart(rnd.choice(NODES)), rnd.randint(0, 100))

    def write(self, node: int) -> Steps:
        if self.paused[node]:
            return
        number = next(self.numbers)
        self.running[node].add(number)
        yield self.delay()
        if number in self.running[node] and self.is_answered:
            self.wrong = "a write has taken effect after the OK"
        self.running[node].discard(number)

    def restart(self, node: int) -> Steps:
        while not self.is_answered:
            yield 1
        self.paused[node] = "P3" in self.rules and self.paused[(node + 1) % len(NODES)]

    def owner(self) -> Steps:
        for node in NODES:
            yield self.delay()
            self.paused[node] = node != self.absent
            while self.paused[node] and self.running[node] and "P1" in self.rules:
                yield 1
        self.is_answered = self.absent is None or "P2" not in self.rules


check([(Barrier, Barrier.RULES), (Pause, Pause.RULES)])
