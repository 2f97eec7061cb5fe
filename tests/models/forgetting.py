#!/usr/bin/env python3
"""Executable model of how replicas let go of what is dead, key by key (src/engine/maintenance/settler.h).

One key on three replicas, and a node that reads and copies but holds nothing. Messages are delayed, lost, repeated and reordered; nodes stop for any time, and
crash; their clocks differ. Writes are unguarded and come with the context of an earlier read: the hardest case, as nothing but merging puts them in order.

    python3 forgetting.py 20000     the design must show 0 wrong; then each rule is left out, and what comes of it is caught

  F1  Whoever wants to let go of a key asks *all* of its replicas. Each tells its record's digest when that is durable, and its clock. Else a replica that lacks
      the tombstone brings back what it had buried.
  F2  If all have the same, each lets go of what is dead of it, and of actors who have no version any more, if it still has that record; else a write that came
      meanwhile is lost.
  F3  With the record each keeps a *fence*, durably: the highest clock that one of them has told. Whatever was told of the key before that may be from a time when somebody
      still had what is dead. So it takes no write that was named, and no copy that was gathered, at or below the fence.
  F4  A copy is as old as the oldest word in it: who reads keeps the lowest clock of those who have told it. Its own clock would say nothing.
  F5  Who reads leaves out what was told at or below the fence of another who told. Else it answers, and copies, what is dead.

A second model has nodes that are down (src/engine/maintenance/hint_holders.h). Three further nodes may stand in, one of them in each epoch, and all learn of epochs late.

  H1  Only the stand-in of an epoch takes a hint.
  H2  A former stand-in is asked, too, until it has said that it is empty.
  H3  A node that has skipped an epoch asks everybody, until it is told better.
  H4  What is told of one epoch says nothing of another.
  H5  No other node is waited for. Else any dead node stops the collection.
  H6  A node that was given up is not asked. If it returns, its data and its hints are discarded.
"""
import collections

from checking import check

RULES = ('F1', 'F2', 'F3', 'F4', 'F5')
REPLICAS, READER = (0, 1, 2), 3
Record = collections.namedtuple('Record', 'seen versions')  # {actor: time}, {dot: alive}
NOTHING = Record({}, {})


def covers(seen, dot):
    return seen.get(dot[1], 0) >= dot[0]


def join(a, b):
    return {x: max(a.get(x, 0), b.get(x, 0)) for x in {**a, **b}}


def merge(a, b):
    versions = {d: v for x, y in ((a, b), (b, a)) for d, v in x.versions.items() if d in y.versions or not covers(y.seen, d)}
    return Record(join(a.seen, b.seen), versions)


def settled(rec):
    """What is left of a record that all replicas have: what lives, and no more of its context than that needs."""
    if not any(rec.versions.values()):
        return NOTHING
    seen = {}
    for time, actor in rec.versions:
        seen[actor] = max(time, seen.get(actor, 0))
    return Record(seen, rec.versions)


class Node:
    def __init__(self, i, rnd):
        self.id, self.actor, self.skew = i, i, rnd.randint(0, 30)
        self.rec, self.fence, self.last = NOTHING, 0, 0
        self.disk = (NOTHING, 0, 0)

    def clock(self, now):
        self.last = max(self.last + 1, now + self.skew)
        return self.last

    def hear(self, time):
        self.last = max(self.last, time)

    def sync(self):
        self.disk = (self.rec, self.fence, self.last)


class World:
    def __init__(self, rnd, without):
        self.rnd = rnd
        self.rules = set(RULES) - {without}
        self.nodes = [Node(i, self.rnd) for i in range(4)]
        self.now, self.mail, self.lives = 0, [], 10
        self.replaced, self.acked, self.named = set(), {}, {}  # dots; dot -> alive; dot -> alive
        self.reads, self.rounds, self.stale = {}, {}, False

    def send(self, to, kind, *args):
        for _ in range(self.rnd.choice((0, 1, 1, 1, 1, 1, 2))):
            far = self.rnd.random() < 0.15
            self.mail.append((self.now + self.rnd.randint(1, 300 if far else 10), self.rnd.random(), to, kind, args))

    # A client writes or deletes at a replica, with the context of what it reads there.
    def write(self):
        node = self.nodes[self.rnd.choice(REPLICAS)]
        seen = dict(node.rec.seen) if self.rnd.random() < 0.8 else {}
        dot, alive = (node.clock(self.now), node.actor), self.rnd.random() < 0.4
        gone = {d for d in node.rec.versions if covers(seen, d)}
        if not alive and not gone:
            return
        self.replaced |= gone
        self.named[dot] = alive
        versions = {d: v for d, v in node.rec.versions.items() if d not in gone}
        node.rec = Record({**join(node.rec.seen, seen), dot[1]: dot[0]}, {**versions, dot: alive})
        node.sync()
        self.acked[dot] = alive
        for to in REPLICAS:
            if to != node.id:
                self.send(to, 'copy', node.rec, dot[0])

    def on_copy(self, node, rec, as_of):
        if as_of <= node.fence and 'F3' in self.rules:
            return
        node.rec = merge(node.rec, rec)

    # Anybody reads two or three replicas, and copies what they have together to those who lack it.
    def read(self):
        number = len(self.reads)
        gone = {d for d in self.named if sum(covers(n.disk[0].seen, d) and d not in n.disk[0].versions for n in self.nodes[:3]) > 1}
        self.reads[number] = ([], gone)
        for to in self.rnd.sample(REPLICAS, self.rnd.choice((2, 3))):
            self.send(to, 'ask', number)

    def on_ask(self, node, number):
        node.sync()
        self.send(READER, 'tell', number, node.id, node.rec, node.clock(self.now), node.fence)

    def on_tell(self, reader, number, who, rec, clock, fence):
        reader.hear(clock)
        told, gone = self.reads[number]
        if who in [t[0] for t in told]:
            return
        told.append((who, rec, clock, fence))
        if len(told) < 2:
            return
        highest = max(t[3] for t in told)
        good = [t for t in told if t[2] > highest or 'F5' not in self.rules]
        if len(good) < 2:
            return
        merged = NOTHING
        for t in good:
            merged = merge(merged, t[1])
        self.stale = self.stale or any(merged.versions.get(d) for d in gone)
        as_of = min((t[2] for t in good), default=0) if 'F4' in self.rules else reader.clock(self.now)
        for to in REPLICAS:
            self.send(to, 'copy', merged, as_of)

    # A replica that has something dead wants all to let go of it.
    def bury(self):
        node = self.nodes[self.rnd.choice(REPLICAS)]
        if settled(node.rec) == node.rec:
            return
        node.sync()
        number = len(self.rounds)
        self.rounds[number] = (node.id, node.rec, {node.id: (True, node.clock(self.now))})
        for to in REPLICAS:
            if to != node.id:
                self.send(to, 'same?', number, node.rec)

    def on_same(self, node, number, rec):
        node.sync()
        self.send(self.rounds[number][0], 'word', number, node.id, node.rec == rec, node.clock(self.now))

    def on_word(self, node, number, who, same, clock):
        _, rec, words = self.rounds[number]
        words[who] = (same, clock)
        node.hear(clock)
        if len(words) < (3 if 'F1' in self.rules else 2) or not all(same for same, _ in words.values()):
            return
        fence = max(clock for _, clock in words.values())
        for to in REPLICAS:
            self.send(to, 'forget', rec, fence)

    def on_forget(self, node, rec, fence):
        if node.rec == rec or 'F2' not in self.rules:
            node.rec, node.fence = settled(rec), max(node.fence, fence)
            node.hear(fence)

    def crash(self):
        node = self.nodes[self.rnd.choice(REPLICAS)]
        node.rec, node.fence, last = node.disk
        self.lives += 1
        node.actor = self.lives
        node.skew = self.rnd.randint(0, 30)
        node.last = last

    def deliver(self, until):
        self.mail.sort()
        while self.mail and self.mail[0][0] <= until:
            at, _, to, kind, args = self.mail.pop(0)
            self.now = max(self.now, at)
            node, before = self.nodes[to], len(self.mail)
            getattr(self, {'copy': 'on_copy', 'ask': 'on_ask', 'tell': 'on_tell', 'same?': 'on_same', 'word': 'on_word', 'forget': 'on_forget'}[kind])(node, *args)
            if len(self.mail) != before:
                self.mail.sort()

    def run(self):
        for _ in range(self.rnd.randint(5, 60)):
            step = self.rnd.choices((self.write, self.read, self.bury, self.crash), (4, 4, 5, 1))[0]
            step()
            self.deliver(self.now + self.rnd.choice((0, 2, 10, 10, 50)))
            self.now += 1
        self.deliver(10 ** 9)
        merged = NOTHING
        for i in REPLICAS:
            merged = merge(merged, self.nodes[i].rec)
        alive = {d for d, a in merged.versions.items() if a}
        want = {d for d, a in self.acked.items() if a and d not in self.replaced}
        return 'lost' if want - alive else 'back' if alive - want else 'stale read' if self.stale else None


OTHERS = (3, 4, 5)


class Outage:
    def __init__(self, rnd, without):
        self.rnd, self.without = rnd, without
        self.stand_ins = [3]  # by epoch
        self.epoch = dict.fromkeys(REPLICAS + OTHERS, 0)
        self.holders = {node: {3} for node in self.epoch}  # who may keep a hint, as each knows it
        self.has_value = set(REPLICAS)  # as a record, or as a hint
        self.given_up = set()
        self.is_collected = self.is_back = False

    def change(self, _):
        self.stand_ins.append(self.rnd.choice(OTHERS))

    def learn(self, node):
        last = len(self.stand_ins) - 1
        if last > self.epoch[node] + 1 and self.without != 'H3':
            self.holders[node] = set(OTHERS)
        if self.without == 'H2':
            self.holders[node] = set()
        self.holders[node].add(self.stand_ins[last])
        self.epoch[node] = last

    def hint(self, node):
        stands_in = node == self.stand_ins[self.epoch[node]] or self.without == 'H1'
        if stands_in and node in OTHERS and self.epoch[node] == self.epoch[1] and 1 in self.has_value:
            self.has_value.add(node)

    def deliver(self, node):
        """A hint; or a replica takes the tombstone."""
        if node in self.has_value and (node not in self.given_up or self.without == 'H6'):
            self.is_back |= self.is_collected
        self.has_value.discard(node)

    def tell(self, node):
        if node not in self.has_value and node != self.stand_ins[self.epoch[node]]:
            self.holders[node].discard(node)
        for other in self.rnd.sample(REPLICAS + OTHERS, 3):
            if self.epoch[other] == self.epoch[node] or self.without == 'H4':
                self.holders[other] &= self.holders[node]

    def give_up(self, node):
        if node >= 2:
            self.given_up.add(node)

    def collect(self, dead):
        """By node 0. It deletes the key first."""
        asked = {*REPLICAS, *(OTHERS if self.without == 'H5' else self.holders[0])} - self.given_up
        self.has_value -= set(REPLICAS) - self.given_up - {dead}
        agree = all(node != dead and self.epoch[node] == self.epoch[0] and node not in self.has_value for node in asked)
        self.is_collected |= agree
        return agree

    def run(self):
        steps = (self.change, self.learn, self.hint, self.deliver, self.tell, self.give_up, self.collect)
        for step in self.rnd.choices(steps, (2, 24, 12, 1, 3, 0.5, 1), k=self.rnd.randint(5, 90)):
            step(self.rnd.randrange(6))
        for step in (self.deliver, self.learn):
            for node in self.epoch:
                step(node)
        if self.is_back:
            return 'back'
        dead = next(node for node in OTHERS if node != self.stand_ins[-1])
        while dead in self.holders[0]:
            self.tell(dead)
        return None if self.collect(dead) else 'an unrelated node holds the tombstone'


if __name__ == '__main__':
    check(((World, RULES), (Outage, ('H1', 'H2', 'H3', 'H4', 'H5', 'H6'))))
