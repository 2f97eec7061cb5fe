#!/usr/bin/env python3
"""Executable models of what the cluster does after an operator's mistake or a disaster.

    python3 disasters.py 20000     each design must show 0 wrong; then each rule is left out, and
                                   what comes of it is caught

Disks that go back (src/engine/rollback/rollback_guard.h). One key on three replicas, any of which is
replaced by a new node. Nodes lose what is not synced, and one of them is restored from old images.
  G1  Two nodes link only if the history of each contains the mark that the other has of it.
  G2  A mark is told only when it is synced. Else a power failure looks like a restore.
  G3  Each start continues on a new timeline. Else an old image catches up with its mark.
  G4  A replica stores the marks of all others before it collects a tombstone.
  G5  A new replica takes over the marks of its sources.

Cancelling a move (src/engine/cluster/successor_vote.h). A key moves from replicas 0, 1, 2 to
1, 2, 3. One node wants to finish the move, another to cancel it.
  C1  Either is chosen by Paxos, before any node goes by it.
  C2  While it moves, a write has a majority of the old replicas, too.
  C3  Only the old members vote. Else a dead joiner and one dead member block the cancellation.

Forced recovery (src/engine/cluster/members_recovery.cc). Up to seven replicas, of which some are
cut off and given up.
  R1  The survivors refuse the lost nodes first, durably. Else these get writes acknowledged that
      the merge has missed.
  R2  All survivors are read, not a majority of them.
"""
import copy
import itertools
import random
from dataclasses import dataclass, field

from checking import check

Mark = tuple[int, int]  # timeline, position


@dataclass
class Disk:
    key: str | None = "live"  # or "tombstone", or None
    timelines: list[list[int]] = field(default_factory=list)  # id, first and last position
    seen: dict[int, Mark] = field(default_factory=dict)

    def position(self) -> int:
        return self.timelines[-1][2] if self.timelines else 0

    def contains(self, mark: Mark | None) -> bool:
        return mark is None or any(mark[0] == each[0] and mark[1] <= each[2]
                                   for each in self.timelines)


class Rollbacks:
    """Node 0 is the one that is restored."""

    def __init__(self, rnd: random.Random, without: str | None) -> None:
        self.rnd, self.without = rnd, without
        self.names = [0, 1, 2]
        self.disks = {name: Disk() for name in self.names}
        self.synced = copy.deepcopy(self.disks)
        self.live = {name: rnd.getrandbits(60) for name in self.names}
        self.images = [Disk()]
        self.was_restored = self.is_collected = False
        self.wrong: str | None = None

    def sync(self, name: int) -> None:
        self.synced[name] = copy.deepcopy(self.disks[name])

    def start(self, name: int, disk: Disk) -> None:
        self.disks[name] = copy.deepcopy(disk)
        self.sync(name)
        reuses = self.without == "G3" and disk.timelines
        self.live[name] = disk.timelines[-1][0] if reuses else self.rnd.getrandbits(60)

    def mark(self, name: int) -> Mark:
        disk = self.disks[name]
        if not disk.timelines or disk.timelines[-1][0] != self.live[name]:
            disk.timelines.append([self.live[name], disk.position(), disk.position()])
        disk.timelines[-1][2] += 1
        if self.without != "G2":
            self.sync(name)
        return self.live[name], disk.position()

    def links(self, one: int, other: int) -> bool:
        is_sound = all(self.disks[a].contains(self.disks[b].seen.get(a))
                       for a, b in ((one, other), (other, one)))
        if not is_sound and not self.was_restored:
            self.wrong = "false alarm"
        return is_sound or self.without == "G1"

    def all_link(self) -> bool:
        return all(self.links(a, b) for a, b in itertools.combinations(self.names, 2))

    def tell(self) -> None:
        teller, hearer = self.rnd.sample(self.names, 2)
        if self.links(teller, hearer):
            self.disks[hearer].seen[teller] = self.mark(teller)

    def write_alone(self) -> None:
        """Or with a member that has no mark of it."""
        self.mark(self.rnd.choice(self.names))

    def compare(self) -> None:
        one, other = self.rnd.sample(self.names, 2)
        keys = {self.disks[one].key, self.disks[other].key}
        if not self.links(one, other):
            return
        merged = "tombstone" if "tombstone" in keys else "live" if "live" in keys else None
        if merged == "live" and self.is_collected:
            self.wrong = "a deleted key is back"
        self.disks[one].key = self.disks[other].key = merged

    def delete_and_collect(self) -> None:
        if self.is_collected or not self.all_link():
            return
        for name in self.names:
            self.disks[name].key = "tombstone"
        marks = {name: self.mark(name) for name in self.names}
        for name in self.names:
            if self.without != "G4":
                self.disks[name].seen.update(marks)
            self.disks[name].key = None
            self.sync(name)
        self.is_collected = True

    def replace(self) -> None:
        place, new = self.rnd.choice((1, 2)), max(self.disks) + 1
        source = self.disks[self.names[3 - place]]
        self.names[place] = new
        self.start(new, Disk(source.key, [], {} if self.without == "G5" else dict(source.seen)))

    def power_failure(self) -> None:
        name = self.rnd.choice(self.names)
        self.start(name, self.synced[name])

    def take_image(self) -> None:
        if not self.is_collected:
            self.images.append(copy.deepcopy(self.synced[0]))

    def restore(self) -> None:
        self.was_restored = True
        self.start(0, self.rnd.choice(self.images))

    def run(self) -> str | None:
        steps = (self.tell, self.write_alone, self.compare, self.delete_and_collect, self.replace,
                 self.power_failure, self.take_image, self.restore)
        for step in self.rnd.choices(steps, (3, 3, 3, 2, 1, 1, 2, 1), k=self.rnd.randint(3, 25)):
            step()
        return self.wrong


OLD, NEW = (0, 1, 2), (1, 2, 3)


class Cancel:
    def __init__(self, rnd: random.Random, without: str | None) -> None:
        self.rnd, self.without = rnd, without
        self.voters = (*OLD, 3) if without == "C3" else OLD
        self.goes_by = dict.fromkeys(range(4), "moving")
        self.value = dict.fromkeys(range(4), 0)
        self.promised = dict.fromkeys(range(4), 0)
        self.accepted: dict[int, tuple[int, str]] = {}
        self.rounds: dict[str, tuple[int, str]] = {}  # by wish: the ballot, and what it proposes
        self.acked = self.ballot = 0
        self.is_filled = False
        self.wrong: str | None = None

    def some(self, nodes: tuple[int, ...]) -> set[int]:
        return {node for node in nodes if self.rnd.random() < 0.7}

    def quorum(self, topology: str, writes: bool) -> set[int] | None:
        nodes = {n for n in self.some((0, 1, 2, 3)) if self.goes_by[n] == topology}
        sets = {"cancelled": [OLD], "finished": [NEW],
                "moving": [NEW] if self.without == "C2" and writes else [OLD, NEW]}[topology]
        return nodes if all(len(nodes & set(each)) >= 2 for each in sets) else None

    def write(self) -> None:
        if nodes := self.quorum(self.goes_by[self.rnd.randrange(4)], True):
            self.acked += 1
            self.value.update(dict.fromkeys(nodes, self.acked))

    def read(self) -> None:
        nodes = self.quorum(self.goes_by[self.rnd.randrange(4)], False)
        if nodes and max(self.value[node] for node in nodes) < self.acked:
            self.wrong = "a write is lost"

    def fill(self) -> None:
        if len(sources := {n for n in self.some(OLD) if self.goes_by[n] == "moving"}) >= 2:
            self.value[3] = max(self.value[node] for node in (*sources, 3))
            self.is_filled = True

    def vote(self, wish: str, up: set[int]) -> str | None:
        """One phase. Returns what has been chosen."""
        if self.without == "C1":
            return wish
        ballot, proposal = self.rounds.pop(wish, (0, ""))
        if not ballot:
            ballot = self.ballot = self.ballot + 1
        willing = [n for n in self.voters
                   if n in up and self.goes_by[n] == "moving" and self.promised[n] <= ballot]
        self.promised.update(dict.fromkeys(willing, ballot))
        if proposal:
            self.accepted.update(dict.fromkeys(willing, (ballot, proposal)))
        if 2 * len(willing) <= len(self.voters):
            return None
        if not proposal:
            earlier = [self.accepted[node] for node in willing if node in self.accepted]
            self.rounds[wish] = ballot, max(earlier, default=(0, wish))[1]
        return proposal or None

    def propose(self) -> None:
        wish = self.rnd.choice(("finished", "cancelled")) if self.is_filled else "cancelled"
        if chosen := self.vote(wish, self.some(self.voters)):
            self.learn(self.rnd.randrange(4), chosen)

    def learn(self, node: int, topology: str) -> None:
        if self.goes_by[node] == "moving":
            self.goes_by[node] = topology

    def gossip(self) -> None:
        self.learn(self.rnd.randrange(4), self.goes_by[self.rnd.randrange(4)])

    def run(self) -> str | None:
        steps = (self.write, self.read, self.fill, self.propose, self.gossip)
        for step in self.rnd.choices(steps, (3, 3, 1, 2, 2), k=self.rnd.randint(1, 40)):
            step()
        if set(self.goes_by.values()) == {"moving"}:  # The joiner and a member die.
            self.rounds.clear()
            if not (self.vote("cancelled", {0, 1}) or self.vote("cancelled", {0, 1})):
                return "the move cannot be cancelled"
        return self.wrong


class Recovery:
    def __init__(self, rnd: random.Random, without: str | None) -> None:
        self.rnd, self.without = rnd, without
        self.nodes = list(range(rnd.randint(2, 7)))
        self.survivors = rnd.sample(self.nodes, rnd.randint(1, len(self.nodes) - 1))
        self.has: dict[int, set[int]] = {node: set() for node in self.nodes}
        self.refusing: set[int] = set()
        self.acked: set[int] = set()  # writes that a survivor has acknowledged

    def write(self, writer: int, reached: list[int]) -> None:
        is_lost = writer not in self.survivors
        takers = [node for node in reached if not (is_lost and node in self.refusing)]
        if 2 * len(takers) > len(self.nodes):
            number = self.rnd.getrandbits(60)
            for node in takers:
                self.has[node].add(number)
            if set(takers) & set(self.survivors):
                self.acked.add(number)

    def write_some(self) -> None:
        for _ in range(self.rnd.randrange(4)):
            self.write(self.rnd.choice(self.nodes), [n for n in self.nodes if self.rnd.random() < .7])

    def run(self) -> str | None:
        self.write_some()
        for node in self.survivors:
            if self.without != "R1":
                self.refusing.add(node)
            self.write_some()
        asked = len(self.survivors) // 2 + 1 if self.without == "R2" else len(self.survivors)
        merged = set().union(*(self.has[node] for node in self.rnd.sample(self.survivors, asked)))
        lost = [node for node in self.nodes if node not in self.survivors]
        self.write(self.rnd.choice(lost), self.nodes)  # They were only cut off.
        return "a write that a survivor had is lost" if self.acked - merged else None


MODELS = ((Rollbacks, ("G1", "G2", "G3", "G4", "G5")), (Cancel, ("C1", "C2", "C3")),
          (Recovery, ("R1", "R2")))

if __name__ == "__main__":
    check(MODELS)
