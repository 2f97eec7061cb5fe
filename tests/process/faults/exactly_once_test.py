"""A node is killed or frozen under load, with default settings. The clients of the other two get no
error, and each of their writes is applied once."""

import collections
import concurrent.futures
import contextlib
import itertools
import random
import threading
import time

from kindred import Cluster, info, run, wait_until

CLIENTS = 16
KEYS = 12  # of each kind, so that every node is the primary of some
BOTH = "redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])"


class Writer:
    def __init__(self, server, number):
        self.server, self.number = server, number
        self.counts = collections.Counter()
        self.pushed, self.popped, self.entries = [], [], []
        self.stops = False

    def counted(self, key):
        self.counts[key] += 1
        return key

    def write(self):
        draw = random.Random(self.number)
        with self.server.client(timeout=30) as client:
            while not self.stops:
                self.write_each_kind(client, draw.randrange(KEYS))

    def write_each_kind(self, client, n):
        job = f"{self.number}:{len(self.pushed)}".encode()
        client("incr", self.counted(f"counter:{n}"))
        client("rpush", f"list:{n}", job)
        self.pushed.append(job)
        self.popped.append(client("lpop", f"list:{n}"))
        self.entries.append((n, client("xadd", f"stream:{n}", "*", "job", job)))
        assert client("set", job, "taken", "nx") == "OK"
        client("eval", BOTH, 2, self.counted(f"{{{n}}}a"), self.counted(f"{{{n}}}b"))
        replies = client.pipeline([("multi",), ("incr", self.counted(f"x:{n}")),
                                   ("incr", self.counted(f"y:{n}")), ("exec",)])
        assert isinstance(replies[-1], list) and replies[-1][0] == replies[-1][1], replies
        own = f"pipeline:{self.number}:{n}"
        expected = [self.counts[self.counted(own)] for _ in range(10)]
        replies = client.pipeline([("incr", own)] * 10)
        assert replies == expected, replies


def kill(cluster, go_on):
    cluster[2].kill()
    go_on()
    cluster[2].start()


def freeze(servers, seconds):
    for server in servers:
        server.pause()
    time.sleep(seconds)
    for server in servers:
        server.resume()


def freeze_one(cluster, _):
    freeze([cluster[2]], random.uniform(0.1, 1.5))


def freeze_all(cluster, _):
    freeze(cluster, 1.5)


def live_through(directory, faults):
    cluster = Cluster(directory).start()
    writers = [Writer(cluster[number % 2], number) for number in range(CLIENTS)]
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        running = [pool.submit(writer.write) for writer in writers]

        def go_on():
            for writer, thread, before in zip(writers, running, [len(w.pushed) for w in writers]):
                wait_until(lambda: thread.done() or len(writer.pushed) > before + 3, 30, "writes")
                assert not thread.done(), repr(thread.exception())

        try:
            for fault in faults:
                go_on()
                fault(cluster, go_on)
                cluster.wait_ready()
            go_on()
        finally:
            for writer in writers:
                writer.stops = True
    for thread in running:
        thread.result()
    check(cluster, writers)


def check(cluster, writers):
    def of_all(name):
        return collections.Counter(itertools.chain(*(getattr(each, name) for each in writers)))

    counts = sum((writer.counts for writer in writers), collections.Counter())
    assert of_all("popped") == of_all("pushed")
    with cluster[2].client() as client:
        assert {key: int(client("get", key)) for key in counts} == counts
        assert not any(client("llen", f"list:{n}") for n in range(KEYS))
        assert of_all("entries") == collections.Counter(
            (n, entry[0]) for n in range(KEYS) for entry in client("xrange", f"stream:{n}", "-", "+"))
    print(f"    {sum(counts.values())} increments")
    assert retried_writes(cluster) > 0


def retried_writes(cluster):
    retried = sum(int(info(server, "kindred")["retried_writes"]) for server in cluster[:2])
    print(f"    {retried} writes retried")
    return retried


def test_a_kill_a_freeze_and_a_pause_of_all(directory):
    live_through(directory, [kill, freeze_one, kill, freeze_all])


def test_errors_without_a_majority_say_what_may_still_happen(directory):
    # The one with the lowest id runs a SWAPDB.
    *others, server = sorted(Cluster(directory).start(), key=lambda s: info(s, "kindred")["node_id"])
    reads = [command for n in range(KEYS) for command in (
        ("watch", n), ("sinter", f"{{{n}}}a", f"{{{n}}}b"),
        ("eval_ro", "return redis.call('get', KEYS[1])", 1, f"k{n}"))]
    with contextlib.ExitStack() as stack:
        swapper, *readers = [stack.enter_context(server.client()) for _ in range(len(reads) + 1)]
        for other in others:
            other.pause()
        swapper.send("swapdb", 0, 1)
        for reader, command in zip(readers, reads):
            reader.send(*command)
        for reader, command in zip(readers, reads):
            error = str(reader.read())
            assert error.startswith("NOQUORUM") and "may still" not in error, (command, error)
        for other in others:
            other.kill()
        assert "may still" in str(swapper.read())


def test_full_frames_on_five_nodes_with_several_loops(directory):
    cluster = Cluster(directory, nodes=5, options=("--threads", 3)).start()
    rounds, stops = [0] * 6, threading.Event()

    def write(number):
        incrs = [("incr", f"{number}:{n}") for n in range(200)]
        others = [("incr", "hot"), ("set", f"large:{number}", "x" * 300_000)]
        with cluster[number % 2].client(timeout=60) as client:
            # Only these fill frames with single writes. Strict order makes a pipeline a transaction.
            if number < 4:
                client("client", "pipeline-order", "slot")
            while not stops.is_set():
                hot, large, *counts = client.pipeline(others + incrs)
                rounds[number] += 1
                assert isinstance(hot, int) and large == "OK", (hot, large)
                assert counts == [rounds[number]] * len(incrs), counts

    with concurrent.futures.ThreadPoolExecutor(len(rounds)) as pool:
        running = [pool.submit(write, number) for number in range(len(rounds))]

        def go_on():
            before = list(rounds)
            wait_until(lambda: any(each.done() for each in running) or
                       all(now > then + 2 for now, then in zip(rounds, before)), 60)

        try:
            for fault in (kill, freeze_one) * 3:
                go_on()
                fault(cluster, go_on)
                cluster.wait_ready()
        finally:
            stops.set()
    for thread in running:
        thread.result()
    with cluster[2].client() as client:
        assert int(client("get", "hot")) == sum(rounds)
    assert retried_writes(cluster) > 0


def test_fifty_kills_and_freezes(directory):
    live_through(directory, [*[kill, freeze_one] * 5, freeze_all] * 5)


if __name__ == "__main__":
    run(globals())
