#!/usr/bin/env python3
"""Executable models of how a cluster changes while members are down (docs/internals/outages.md).

    python3 topology.py 20000     each design must show 0 wrong; then each rule is left out, and
                                  what comes of it is caught

Choosing the successor of one topology (src/engine/cluster/successor_vote.h), among five members.
  V1  A majority of all members chooses, not of those that answer.
  V2  A proposer takes over the latest topology that one of its voters has accepted.

Replacing a replica (src/engine/cluster/members_join.cc). One key is on nodes 0, 1 and 2. Node 3 takes
the place of node 2, which was only cut off. Node 4 holds nothing. All learn of it late, or never.
  P1  Replicas refuse requests from before the replacement.
  P2  A member outwaits the lease that it gave to the old node, before it serves the new epoch.
  P3  The new node counts when it is filled from a node of every majority, in the new epoch.
"""
import random

from checking import check

MEMBERS = range(5)


class Choice:
    def __init__(self, rnd: random.Random, without: str | None) -> None:
        self.rnd, self.without = rnd, without
        self.promised = dict.fromkeys(MEMBERS, 0)
        self.accepted: dict[int, tuple[int, int]] = {}
        self.rounds: dict[int, tuple[int, int]] = {}  # by proposer: the ballot, and the topology
        self.ballot = 0
        self.installed: set[int] = set()

    def willing(self, ballot: int, up: set[int]) -> tuple[list[int], bool]:
        nodes = [node for node in up if self.promised[node] <= ballot]
        self.promised.update(dict.fromkeys(nodes, ballot))
        return nodes, 2 * len(nodes) > len(up if self.without == "V1" else MEMBERS)

    def propose(self, node: int, up: set[int]) -> None:
        """A topology is named by the node that has planned it."""
        self.ballot += 1
        nodes, suffice = self.willing(self.ballot, up)
        if suffice:
            earlier = [self.accepted[each] for each in nodes if each in self.accepted]
            wish = max(earlier)[1] if earlier and self.without != "V2" else node
            self.rounds[node] = self.ballot, wish

    def accept(self, node: int, up: set[int]) -> None:
        if proposal := self.rounds.pop(node, None):
            nodes, suffice = self.willing(proposal[0], up)
            self.accepted.update(dict.fromkeys(nodes, proposal))
            if suffice:
                self.installed.add(proposal[1])

    def run(self) -> str | None:
        steps = (self.propose, self.accept)
        for step in self.rnd.choices(steps, (1, 2), k=self.rnd.randint(1, 50)):
            step(self.rnd.choice(MEMBERS), {node for node in MEMBERS if self.rnd.random() < 0.6})
        self.propose(4, {2, 3, 4})  # Nodes 0 and 1 have died.
        self.accept(4, {2, 3, 4})
        if not self.installed:
            return "a majority cannot change the cluster"
        return "an epoch has two topologies" if len(self.installed) > 1 else None


LOST, NEWCOMER = 2, 3


class Replacement:
    def __init__(self, rnd: random.Random, without: str | None) -> None:
        self.rnd, self.without = rnd, without
        self.informed = {NEWCOMER}  # of the new epoch
        self.value = dict.fromkeys(MEMBERS, 0)
        self.sources: set[int] = set()
        self.is_leased = False  # by node 0, the primary, to the old node
        self.acked = 0
        self.wrong: str | None = None

    def quorum(self, asker: int) -> set[int]:
        is_new = asker in self.informed
        is_filled = len(self.sources) >= (1 if self.without == "P3" else 2)
        replicas = ((0, 1, NEWCOMER) if is_filled else (0, 1)) if is_new else (0, 1, LOST)
        heeds_any = self.without == "P1" and asker != LOST
        nodes = {node for node in replicas
                 if self.rnd.random() < 0.7 and (heeds_any or (node in self.informed) == is_new)}
        return nodes if len(nodes) >= 2 else set()

    def write(self) -> None:
        nodes = self.quorum(0)
        waits = self.is_leased and 0 not in self.informed and LOST not in nodes
        if 0 in nodes and not waits:
            self.acked += 1
            self.value.update(dict.fromkeys(nodes, self.acked))

    def read(self) -> None:
        asker = self.rnd.choice(MEMBERS)
        nodes = {LOST} if asker == LOST and self.is_leased else self.quorum(asker)
        if nodes and max(self.value[node] for node in nodes) < self.acked:
            self.wrong = "a read misses a write"

    def renew_or_end_lease(self) -> None:
        self.is_leased = 0 not in self.informed and self.value[LOST] == self.value[0] \
            and self.rnd.random() < 0.5

    def learn(self) -> None:
        node = self.rnd.choice((0, 1, 4))
        if node != 0 or not self.is_leased or self.without == "P2":
            self.informed.add(node)

    def fill(self) -> None:
        if (source := self.rnd.choice((0, 1))) in self.informed:
            self.value[NEWCOMER] = max(self.value[NEWCOMER], self.value[source])
            self.sources.add(source)

    def run(self) -> str | None:
        steps = (self.write, self.read, self.renew_or_end_lease, self.learn, self.fill)
        for step in self.rnd.choices(steps, (3, 4, 1, 2, 2), k=self.rnd.randint(1, 50)):
            step()
        return self.wrong


MODELS = ((Choice, ("V1", "V2")), (Replacement, ("P1", "P2", "P3")))

if __name__ == "__main__":
    check(MODELS)
