#!/usr/bin/env python3
"""Executable model of how commands on keys of several slots become one (src/engine/state/decisions.h).

Each key has its own primary, which any of its three replicas among four nodes can take for itself at any moment. A transaction adds its name to what several keys hold; whoever
reads all keys finds it in all of them or in none. Messages are lost and delayed, nodes crash, primaries duel.

    python3 decisions.py 3000     the design must show 0 wrong; then each rule is left out, and what comes of it is caught

  T1  The primary of each key keeps its *share* aside at a majority of the replicas, computed from just what the coordinator has read, before anything is decided.
  T2  One *decision*, a linearizable key that is written once, says what becomes of all shares: "done" by the coordinator when all are kept, or "dropped" by whoever
      meets a share and does not want to wait. All heed what stands there.
  T3  What a primary has kept itself stays kept when another takes over, and what a majority keeps is met by that one.
  T4  The coordinator tells "dropped" only if it has not asked for "done": that may stand there though nobody has told it so.
  T5  "Done" goes only when no node keeps a share any more: who finds nothing there takes the share for dropped.
  T6  Who has learned what became of a share asks a majority again before he writes: the decision may have gone because all have been told of it.
  T7  Who reads several keys without writing reads all twice, until nothing has changed in between.
  T8  The shares of one primary travel as one *part*. It counts as prepared only when each of them is, at a majority of its own replicas.
  T9  A part of unknown outcome is not sent again. Nothing would stop a *blind* share, which has read nothing, from being applied twice.
  T10 The collection of "done" passes over a node that is down only if that is no replica of any share.

A second model, Flush, has one flush among such transactions (docs/internals/holds.md). Its watermark ends all versions up to a time.

  F1  Nodes *hold*: they name no version between telling their clocks and installing the watermark, which is above all these clocks.
  F2  Meanwhile they take no share from an *absent* node, which the flush has not reached.
  F3  A primary refuses a share whose decision was named at or below its watermark.
  F4  The flush is repeated if a node has named or taken a version above the watermark before it has installed that. Only a lapsed hold without a decision (barriers.py) allows this.

A third model, Part, has the shares of one part at three replicas. Each stores them as one *record*, and the primary counts them in one *tally*.
Each key has its own lock, and a crash keeps any prefix of the log that has all synced batches.

  P1  The batch that concludes some of the shares rewrites the record without them.
  P2  The record is deleted only with its last share.
  P3  A rewrite is computed and queued in one step, as the holders of different locks rewrite the same record.
  P4  The tally counts only an answer that takes all of its shares. After any other, each share counts by itself.
  P5  An answer waits until the record is synced.
"""
import random
import sys

RULES = ('T1', 'T2', 'T3', 'T4', 'T5', 'T6', 'T7', 'T8', 'T9', 'T10')
NODES, KEYS = (0, 1, 2, 3), (0, 1, 2)
REPLICAS = ((0, 1, 2), (0, 1, 2), (1, 2, 3))  # by key


class Replica:
    """What a node has of one key, durably."""

    def __init__(self):
        self.grant, self.dot, self.value, self.seen, self.kept = 0, (0, 0), frozenset(), frozenset(), {}


class World:
    def __init__(self, seed, without):
        self.rnd, self.rules = random.Random(seed), set(RULES) - {without}
        self.now, self.count, self.events = 0, 0, []
        self.up, self.life = [True] * len(NODES), [0] * len(NODES)
        self.passed_over = 0
        self.data = [[Replica() for _ in KEYS] for _ in NODES]
        self.busy = set()  # (node, life, key)
        self.sent, self.heard = 0, {}
        self.decisions, self.told = {}, [{} for _ in NODES]
        self.transactions, self.wrong, self.acked, self.reads = {}, None, 0, 0
        self.loss = self.rnd.choice((0, 0.02, 0.1))
        self.favour = self.rnd.choice((0.5, 0.9, 1.0))

    # --- processes: generators that yield how long they wait; those of a node die with it

    def spawn(self, process, node=None, after=0):
        life = None if node is None else self.life[node]
        self.events.append((self.now + after, self.rnd.random(), process, node, life))

    def run(self, until):
        while self.events:
            at = min(range(len(self.events)), key=lambda i: self.events[i][:2])
            if self.events[at][0] > until:
                return
            self.now, _, process, node, life = self.events.pop(at)
            if node is not None and (not self.up[node] or self.life[node] != life):
                continue
            try:
                wait = next(process)
            except StopIteration:
                continue
            self.events.append((self.now + wait, self.rnd.random(), process, node, life))

    def number(self):
        self.count += 1
        return self.count

    def delay(self):
        return self.rnd.randint(1, 60 if self.rnd.random() < 0.05 else 5)

    # A question to a node. Links deliver in order and at most once; what is not answered in time may arrive all the same.
    def ask(self, me, to, handle):
        self.sent += 1
        number, answer = self.sent, []

        def arrive():
            if self.heard.get((me, to), 0) < number:
                self.heard[me, to] = number
                answer.append(handle())
            yield 0

        if me == to:
            return handle()
        if self.rnd.random() >= self.loss:
            self.spawn(arrive(), to, self.delay())
        for _ in range(10):
            yield 3
            if answer:
                break
        return answer[0] if answer and self.rnd.random() >= self.loss else None

    # The same to all replicas; None if too few have answered.
    def ask_all(self, me, key, handle):
        answers = []
        for to in self.rnd.sample(REPLICAS[key], 3):
            answer = yield from self.ask(me, to, lambda to=to: handle(self.data[to][key]))
            if answer is not None and answer is not False:
                answers.append(answer)
            if len(answers) > 1 and self.rnd.random() < 0.7:
                break
        return answers if len(answers) > 1 else None

    # --- the decision: any linearizable key

    def decide(self, name, verdict):
        """Returns what stands there; None: nobody knows whether it was written, or will be."""
        yield self.delay()
        if self.rnd.random() < self.loss:
            if self.rnd.random() < 0.5:
                def late():
                    yield self.delay()
                    self.decisions.setdefault(name, verdict)
                self.spawn(late())
            return None
        stands = self.decisions.setdefault(name, verdict)
        yield self.delay()
        return None if self.rnd.random() < self.loss else stands

    def resolve(self, me, name, patience):
        while True:
            for _ in range(patience):
                if name in self.told[me]:
                    return self.told[me][name]
                yield 5
            if 'T2' not in self.rules:
                return self.decisions.get(name, 'dropped')
            verdict = yield from self.decide(name, 'dropped')
            if verdict is not None:
                return verdict

    # --- a key's primary

    # The key, for as long as the caller does not release it: the grant, and a base that a majority has.
    def take(self, me, key):
        place = (me, self.life[me], key)
        for _ in range(100):
            if place not in self.busy:
                break
            yield 5
        else:
            return None
        self.busy.add(place)
        grant = self.number()

        def on_prepare(replica):
            if replica.grant > grant:
                return False
            replica.grant = grant
            if 'T3' not in self.rules:
                for name in [n for n, share in replica.kept.items() if share[2] is replica and share[3] != me]:
                    del replica.kept[name]
            return replica.dot, replica.value, replica.seen, dict(replica.kept)

        verdicts = {}
        while True:
            told = yield from self.ask_all(me, key, on_prepare)
            if told is None:
                return self.release(place)
            dot, value, seen, _ = max(told, key=lambda each: each[0])
            shares = {name: share for each in told for name, share in each[3].items() if name not in seen}
            unknown = [name for name in shares if name not in verdicts]
            for name in unknown:
                verdicts[name] = yield from self.resolve(me, name, 20)
            if not unknown or 'T6' not in self.rules:
                break
        adopted = {name for name in shares if verdicts[name] == 'done'}
        value = value | adopted
        base = ((grant, self.number()), value, seen | adopted)
        concluded = set(shares) | seen
        if (yield from self.write(me, key, grant, dot, base, concluded)) is None:
            return self.release(place)
        return place, grant, base

    def release(self, place):
        self.busy.discard(place)

    def write(self, me, key, grant, based_on, new, concluded):
        def on_write(replica):
            if replica.grant != grant or replica.dot > based_on or not set(replica.kept) <= concluded:
                return False
            replica.dot, replica.value, replica.seen = new
            replica.kept = {}
            return True
        return (yield from self.ask_all(me, key, on_write))

    def read(self, me, key):
        taken = yield from self.take(me, key)
        if taken is None:
            return None
        self.release(taken[0])
        return taken[2][:2]

    # Keeps the share; `kept` hears of it. Then the key waits for the decision.
    def share(self, me, key, name, seen, kept):
        taken = yield from self.take(me, key)
        if taken is None:
            return kept.append(False)
        place, grant, (dot, value, all_seen) = taken
        if seen is not None and value != seen:
            self.release(place)
            return kept.append(False)
        new = (grant, self.number())

        def on_share(replica):
            if replica.grant != grant or replica.dot != dot or replica.kept:
                return False
            own = replica if replica is self.data[me][key] else None
            replica.kept[name] = (new, value | {name}, own, me)
            return True

        got = yield from self.ask_all(me, key, on_share)
        kept.append(got is not None or 'T1' not in self.rules)
        verdict = yield from self.resolve(me, name, 60)
        if verdict == 'done' and got is not None and name in value:
            self.wrong = f'{name} is applied twice'

        def on_verdict(replica):
            if name in replica.kept:
                new_dot, new_value, *_ = replica.kept.pop(name)
                if verdict == 'done' and new_dot > replica.dot:
                    replica.dot, replica.value, replica.seen = new_dot, new_value, replica.seen | {name}
            return name in replica.seen
        for to in REPLICAS[key]:
            yield from self.ask(me, to, lambda to=to: on_verdict(self.data[to][key]))
        self.release(place)

    # --- clients

    def primary(self, key):
        alive = [node for node in REPLICAS[key] if self.up[node]]
        return alive[0] if self.rnd.random() < self.favour else self.rnd.choice(alive)

    # Runs at the key's primary; None if nothing is heard of it.
    def at_primary(self, key, process_of):
        node, answer = self.primary(key), []

        def run():
            answer.append((yield from process_of(node)))
        self.spawn(run(), node, self.delay())
        for _ in range(150):
            yield 5
            if answer:
                return answer[0]
        return None

    # None: nothing is heard of the part in time.
    def prepare(self, node, part, name, seen):
        votes, delay = [], self.delay() * (100 if self.rnd.random() < self.loss else 1)
        for key in part:
            self.spawn(self.share(node, key, name, seen.get(key), votes), node, delay)
        for _ in range(60):
            yield 5
            if len(votes) == len(part):
                return all(votes) if 'T8' in self.rules else any(votes)
        return None

    def transact(self, me):
        name, keys = self.number(), sorted(self.rnd.sample(KEYS, self.rnd.choice((2, 2, 3))))
        self.transactions[name] = [set(keys), None]
        seen, is_blind = {}, self.rnd.random() < 0.3
        for key in () if is_blind else keys:
            got = yield from self.at_primary(key, lambda node, key=key: self.read(node, key))
            if got is None:
                return self.end(name, 'refused')
            seen[key] = got[1]
        holders = {}
        for key in keys:
            holders.setdefault(self.primary(key), []).append(key)
        for node, part in holders.items():
            is_prepared = yield from self.prepare(node, part, name, seen)
            if is_prepared is None and 'T9' not in self.rules:
                is_prepared = yield from self.prepare(self.primary(part[0]), part, name, seen)
            if not is_prepared:
                self.tell(holders, name, 'dropped')
                return self.end(name, 'refused')
        verdict = yield from self.decide(name, 'done')
        if verdict is None:
            if 'T4' not in self.rules:
                self.tell(holders, name, 'dropped')
            return None
        self.end(name, verdict)
        self.tell(holders, name, verdict)
        if self.rnd.random() < 0.3:
            self.crash()  # while shares await the verdict
            yield 0
        for node in NODES:
            for _ in range(40):
                yield 20
                if not self.up[node] and ('T10' not in self.rules or all(node not in REPLICAS[key] for key in keys)):
                    self.passed_over += 1
                    break
                keeps = yield from self.ask(me, node, lambda node=node: any(name in replica.kept for replica in self.data[node]))
                if keeps is False or 'T5' not in self.rules:
                    break
            else:
                return None
        del self.decisions[name]

    def end(self, name, verdict):
        self.transactions[name][1] = (verdict, self.now)
        self.acked += verdict == 'done'

    def tell(self, holders, name, verdict):
        for node in holders:
            def hear(node=node):
                self.told[node][name] = verdict
                yield 0
            if self.rnd.random() >= self.loss:
                self.spawn(hear(), node, self.delay())

    def look(self):
        begun, before = self.now, None
        for _ in range(8):
            values = []
            for key in KEYS:
                got = yield from self.at_primary(key, lambda node, key=key: self.read(node, key))
                if got is None:
                    return
                values.append(got[1])
            if values == before or 'T7' not in self.rules:
                return self.check(values, begun)
            before = values

    def check(self, values, begun):
        self.reads += 1
        for name, (keys, end) in self.transactions.items():
            there = {key for key in KEYS if name in values[key]}
            if there not in (set(), keys):
                self.wrong = f'{name} shows in {there} of {keys}'
            if end and end[0] == 'done' and end[1] < begun and not there:
                self.wrong = f'{name} was done, and is lost'
            if end and end[0] != 'done' and there:
                self.wrong = f'{name} was {end[0]}, and shows'

    def crash(self):
        node = self.rnd.choice(NODES)
        if all(self.up):
            self.up[node] = False
            self.life[node] += 1
            self.told[node] = {}

            def start():
                self.up[node] = True
                yield 0
            self.spawn(start(), None, self.rnd.randint(10, 400))


def run(seed, without=None):
    world = World(seed, without)

    def clients():
        for _ in range(14):
            node = world.primary(world.rnd.choice(KEYS))
            world.spawn(world.transact(node), node)
            if world.rnd.random() < 0.6:
                world.spawn(world.look())
            if world.rnd.random() < 0.25:
                world.crash()
            yield world.rnd.randint(1, 250)
        yield 3000
        world.loss, world.favour = 0, 1
        for _ in range(3):
            world.spawn(world.look())
            yield 2000
    world.spawn(clients())
    world.run(20000)
    return world


class Flush(World):
    """Node i is the primary of key i. The last node coordinates the flush, and is the other replica of all keys."""
    RULES = ('F1', 'F2', 'F3', 'F4')

    def __init__(self, seed, without=None):
        super().__init__(seed, None)
        self.rules = set(self.RULES) - {without}
        self.clock = [self.rnd.randint(0, 200) for _ in NODES]
        self.skew = list(self.clock)
        self.watermark, self.latest, self.holds = [0] * len(NODES), [0] * len(NODES), set()
        self.absent = self.rnd.choice((None, 0))
        self.lapses = self.rnd.random() < 0.3
        self.done, self.flushes, self.is_outrun = [], 0, False
        for _ in range(30):
            self.spawn(self.transact(self.rnd.choice(NODES)), None, self.rnd.randint(0, 100))
        self.spawn(self.flush(), None, 30)
        self.run(20000)
        end = max(self.watermark)
        for shares in self.done:
            if len({dot > end for dot, _ in shares}) > 1:
                self.wrong = 'half of a transaction is left'
            if any(dot > end > known for dot, known in shares):
                self.wrong = 'a value is carried over the flush'
        if self.flushes > 1 and not self.lapses:
            self.wrong = 'the flush has happened twice'

    def name(self, node, heard=0):
        self.clock[node] = max(self.clock[node], self.watermark[node], heard, self.now + self.skew[node]) + 1
        return self.clock[node]

    def transact(self, me):
        decision, shares, replica = self.name(me), [], NODES[-1]
        for node in self.rnd.sample(KEYS, 2):
            yield self.delay()
            while node in self.holds and 'F1' in self.rules:
                yield 1
            known = self.watermark[node]
            if decision <= known and 'F3' in self.rules:
                return
            dot = self.latest[node] = self.name(node, decision)
            yield self.delay()
            self.install(replica, known)
            if known < self.watermark[replica]:
                return self.install(node, self.watermark[replica])
            if node == self.absent and replica in self.holds and 'F2' in self.rules:
                return
            self.latest[replica] = max(self.latest[replica], dot)
            shares.append((dot, known))
        self.done.append(shares)

    def install(self, node, watermark):
        if watermark > self.watermark[node]:
            self.watermark[node] = watermark
            self.is_outrun |= node != self.absent and self.latest[node] > watermark

    def flush(self):
        nodes = [node for node in NODES if node != self.absent]
        while not self.flushes or (self.is_outrun and 'F4' in self.rules):
            self.is_outrun, watermark = False, 0
            for node in self.rnd.sample(nodes, len(nodes)):
                yield self.delay()
                self.holds.add(node)
                watermark = max(watermark, self.name(node, self.latest[node]))
            if self.lapses and not self.flushes:
                self.holds.remove(self.rnd.choice(nodes))
            for node in self.rnd.sample(nodes, len(nodes)):
                yield self.delay()
                self.install(node, watermark)
                self.holds.discard(node)
            self.flushes += 1


class Part(World):
    """A batch is a dict of the entries that it sets. The transaction is done, and its keys are deleted afterwards."""
    RULES = ('P1', 'P2', 'P3', 'P4', 'P5')

    def __init__(self, seed, without=None):
        super().__init__(seed, None)
        self.rules = set(self.RULES) - {without}
        self.logs, self.synced, self.live = [[], [], []], [0, 0, 0], [set(), set(), set()]
        self.tally, self.own_tallies, self.prepared = set(), None, set()
        for node in range(3):
            self.spawn(self.keep(node), None, self.delay())
        self.run(20000)

    def keep(self, node):
        taken = {key for key in KEYS if self.rnd.random() < 0.9}
        self.live[node] = set(taken)
        self.logs[node].append({'record': taken})
        if 'P5' in self.rules:
            yield self.delay()
            self.synced[node] = 1
        self.count_answer(node, taken)
        self.check_crashes()
        yield 100
        together = {key for key in taken if self.rnd.random() < 0.5}
        for keys in [together, *({key} for key in taken - together)]:
            self.spawn(self.conclude(node, keys), None, self.delay())

    def count_answer(self, node, taken):
        if self.own_tallies is None and (taken == set(KEYS) or 'P4' not in self.rules):
            self.tally.add(node)
        else:
            self.own_tallies = self.own_tallies or [set(self.tally) for _ in KEYS]
            for key in taken:
                self.own_tallies[key].add(node)
        self.prepared = {key for key in KEYS if len(self.own_tallies[key] if self.own_tallies else self.tally) > 1}

    def conclude(self, node, keys):
        batch = dict.fromkeys(keys, 'shown')
        self.live[node] -= keys
        if 'P1' in self.rules or not self.live[node]:
            batch['record'] = set(self.live[node]) if 'P2' in self.rules else set()
        if 'P3' not in self.rules:
            yield self.delay()
        self.logs[node].append(batch)
        yield self.delay()
        self.logs[node].append(dict.fromkeys(keys, 'deleted'))
        self.check_crashes()

    def check_crashes(self):
        copies = dict.fromkeys(KEYS, 0)
        for log, synced in zip(self.logs, self.synced):
            disks = [{'record': set()}]
            for batch in log:
                disks.append(disks[-1] | batch)
            for key in KEYS:
                copies[key] += all(key in disk or key in disk['record'] for disk in disks[synced:])
                if any(disk.get(key) == 'deleted' and key in disk['record'] for disk in disks):
                    self.wrong = f'a share brings key {key} back'
        for key in self.prepared:
            if copies[key] < 2:
                self.wrong = f'the prepared share of key {key} has no majority'


def main():
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 300
    worlds = [run(seed) for seed in range(seeds)]
    wrong = [(seed, world.wrong) for seed, world in enumerate(worlds) if world.wrong]
    print(f'{seeds} seeds, {sum(w.acked for w in worlds)} transactions done, {sum(w.reads for w in worlds)} reads, {len(wrong)} wrong {wrong[:3]}')
    passed_over = sum(world.passed_over for world in worlds)
    print(f'{passed_over} collections have not waited for a node that was down')
    failed = bool(wrong) or not passed_over
    for model, name in (Flush, 'flushes'), (Part, 'parts'):
        wrong = [(seed, world.wrong) for seed in range(seeds) if (world := model(seed)).wrong]
        print(f'{seeds} {name}, {len(wrong)} wrong {wrong[:3]}')
        failed |= bool(wrong)
    for rule in RULES + Flush.RULES + Part.RULES:
        model = {'T': run, 'F': Flush, 'P': Part}[rule[0]]
        caught = next((f'seed {seed}: {w.wrong}' for seed in range(10 * seeds) if (w := model(seed, rule)).wrong), 'NOT CAUGHT')
        print(f'without {rule}: {caught}')
        failed |= caught == 'NOT CAUGHT'
    sys.exit(failed)


main()
