#!/usr/bin/env python3
"""Executable model of how nodes that know only each other's addresses found one cluster (src/replication/membership/topology_paxos.h).

Three to five empty nodes have the same list of addresses, their own among them. They start at any time, are killed and started again; messages are delayed, lost, repeated
and reordered, and for a while some nodes do not reach some others, in one direction or both. It must never come to two clusters, and when all is well again to one with all nodes.

    python3 founding.py 20000     the design must show 0 wrong; then each rule is left out, and what comes of it is caught

It is one decision by Paxos (Lamport, "Paxos Made Simple"): which topology is the first. Whoever looks for a cluster asks all others for a promise, with a ballot that is higher than all
that he has seen. Who is in a cluster says so, and takes him in. If a majority of the list has promised, he asks it to accept a topology of these nodes; if a majority has accepted, that is the cluster.

  F1  A majority of the whole list, not of who answers: two of them have a node in common.
  F2  What a node has promised or accepted is durable before it says so.
  F3  Who proposes a topology has accepted it himself, durably, before others hear of it: so no ballot is used for two.
  F4  Who has promised a ballot takes part in no lower one.
  F5  If one of the majority has accepted a topology already, that of the highest ballot is proposed again, and no other one.
  F6  A node that does not know yet that it is in the cluster takes nobody in, though others may pass joiners on to it.
"""
import random
import sys

RULES = ('F1', 'F2', 'F3', 'F4', 'F5', 'F6')
NONE = ((0, 0), None)  # ballot and topology


class Node:
    def __init__(self, i):
        self.id, self.disk = i, ((0, 0), NONE, None)
        self.restart()

    def restart(self):
        self.promised, self.accepted, self.cluster = self.disk
        self.seen, self.ballot, self.proposed, self.told = (0, 0), None, None, {}

    def sync(self):
        self.disk = (self.promised, self.accepted, self.cluster)


class World:
    def __init__(self, seed, without):
        self.rnd = random.Random(seed)
        self.rules = set(RULES) - {without}
        self.nodes = [Node(i) for i in range(self.rnd.choice((3, 3, 4, 5)))]
        self.now, self.mail, self.cut, self.founded = 0, [], set(), set()

    def send(self, sender, to, kind, *args):
        if (sender, to) in self.cut:
            return
        for _ in range(self.rnd.choice((0, 1, 1, 1, 1, 1, 2))):
            far = self.rnd.random() < 0.2
            self.mail.append((self.now + self.rnd.randint(1, 200 if far else 10), self.rnd.random(), sender, to, kind, args))

    def others(self, node):
        return [other.id for other in self.nodes if other is not node]

    def enough(self, told):
        return 2 * len(told) > len(self.nodes) if 'F1' in self.rules else 2 * len(told) >= len(self.nodes)

    # A node that looks for a cluster begins anew, with a higher ballot.
    def attempt(self, node):
        if node.cluster:
            return
        node.ballot = (max(node.promised, node.seen)[0] + 1, node.id)
        node.proposed, node.told = None, {}
        self.ask(node)

    def ask(self, node):
        self.on_ask(node, node.id, node.ballot, node.proposed)
        if 'F3' in self.rules and node.proposed:
            node.sync()
        for to in self.others(node):
            self.send(node.id, to, 'ask', node.ballot, node.proposed)

    def on_ask(self, node, sender, ballot, topology):
        if node.cluster:
            return self.send(node.id, sender, 'member')
        if ballot >= node.promised or 'F4' not in self.rules:
            node.promised = ballot
            if topology:
                node.accepted = (ballot, topology)
        tell = (ballot, node.promised, node.accepted)
        if sender == node.id:
            return self.on_tell(node, sender, *tell)
        if 'F2' in self.rules:
            node.sync()
        return self.send(node.id, sender, 'tell', *tell)

    def on_tell(self, node, sender, ballot, promised, accepted):
        node.seen = max(node.seen, promised)
        if node.cluster or ballot != node.ballot or (accepted[0] if node.proposed else promised) != ballot:
            return
        node.told[sender] = accepted
        if not self.enough(node.told):
            return
        if node.proposed:
            self.found(node, node.proposed)
            return
        known = max(node.told.values(), key=lambda each: each[0])
        node.proposed = known[1] if known[1] and 'F5' in self.rules else (ballot, tuple(sorted(node.told)))
        node.told = {}
        self.ask(node)

    # The one who is not in it is taken in by those who are.
    def found(self, node, topology):
        self.founded.add(topology)
        if node.id in topology[1]:
            node.cluster = topology
            node.sync()

    def on_member(self, node, sender):
        if not node.cluster:
            self.send(node.id, sender, 'join', node.id)

    # Joins are run by the lowest member.
    def on_join(self, node, sender, joiner):
        if node.cluster and node.id != min(node.cluster[1]) and joiner not in node.cluster[1]:
            return self.send(node.id, min(node.cluster[1]), 'join', joiner)
        if not node.cluster and 'F6' not in self.rules:
            self.found(node, ((0, 0), (node.id, joiner)))
        return node.cluster and self.send(node.id, joiner, 'joined', node.cluster)

    def on_joined(self, node, sender, cluster):
        node.cluster = node.cluster or cluster
        node.sync()

    def deliver(self, until):
        while self.mail and min(self.mail)[0] <= until:
            letter = min(self.mail)
            self.mail.remove(letter)
            at, _, sender, to, kind, args = letter
            self.now = max(self.now, at)
            getattr(self, 'on_' + kind)(self.nodes[to], sender, *args)
        self.now = until

    def run(self):
        pairs = [(a.id, b.id) for a in self.nodes for b in self.nodes if a is not b]
        for _ in range(self.rnd.randint(5, 50)):
            step = self.rnd.random()
            if step < 0.7:
                self.attempt(self.rnd.choice(self.nodes))
            elif step < 0.85:
                self.rnd.choice(self.nodes).restart()
            else:
                self.cut = {pair for pair in pairs if self.rnd.random() < 0.4}
            self.deliver(self.now + self.rnd.choice((0, 2, 10, 30, 100)))
        self.cut = set()
        for _ in range(100):  # at random, so that sooner or later nobody is in another's way
            self.attempt(self.rnd.choice(self.nodes))
            self.deliver(self.now + self.rnd.choice((10, 100, 300)))
        clusters = {node.cluster for node in self.nodes}
        return 'two clusters' if len(self.founded) > 1 else 'somebody is alone' if len(clusters) > 1 or None in clusters else None


def main():
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 2000
    failed = False
    for without in (None, *RULES):
        wrong = next((f'seed {seed}: {what}' for seed in range(seeds) if (what := World(seed, without).run())), None)
        print(f'without {without}:' if without else 'the design:', wrong or 'nothing wrong', flush=True)
        failed |= bool(wrong) != bool(without)
    sys.exit(failed)


if __name__ == '__main__':
    main()
