"""No request fails at the other nodes while nodes are restarted one after the other, and none fails
at a node that is leaving the cluster."""

import collections
import threading

from kindred import Cluster, SLOWNESS, info, run, run_binary, wait_until

KEYS = 20  # of each writer and kind, so that most vnodes are in use
OPTIONS = ("--threads", 2, "--vnodes", 64, "--request-timeout-ms", int(1000 * SLOWNESS))


class Writer(threading.Thread):
    """Sends pipelines on keys of its own, and knows the reply that each command must get."""

    def __init__(self, server, name):
        super().__init__(daemon=True)
        self.client = server.client()
        self.prefix = name
        self.rounds = 0
        self.failures = []
        self.is_closed = False
        self.ends = threading.Event()
        self.start()

    def commands(self):
        """Pairs of a command and its reply."""
        count = self.rounds // KEYS + 1
        key, other = f"{self.prefix}:{self.rounds % KEYS}", f"{self.prefix}-{self.rounds % KEYS}"
        return [
            (("set", key, "a"), "OK"), (("append", key, "b"), 2), (("append", key, "c"), 3),
            (("get", key), b"abc"),
            (("incr", f"n{key}"), count),
            (("set", f"shared:{self.rounds % 6}", key), "OK"),
            (("eval", "return redis.call('incr', KEYS[1])", 1, f"s{key}"), count),
            (("multi",), "OK"), (("incr", f"{{{key}}}a"), "QUEUED"),
            (("incr", f"{{{key}}}b"), "QUEUED"), (("exec",), [count, count]),
            (("multi",), "OK"), (("incr", f"m{key}"), "QUEUED"), (("incr", f"m{other}"), "QUEUED"),
            (("exec",), [count, count]),
            (("mset", f"x{key}", count, f"y{key}", count), "OK"),
            (("mget", f"x{key}", f"y{key}"), [b"%d" % count] * 2),
        ]

    def run(self):
        while not self.ends.is_set():
            pairs = self.commands()
            try:
                replies = self.client.pipeline([command for command, _ in pairs])
            except OSError:
                self.is_closed = True
                return
            self.failures += [(command[0], str(reply)) for (command, right), reply
                              in zip(pairs, replies) if reply != right]
            self.rounds += 1


def let_work(writers, rounds=5):
    goals = [writer.rounds + rounds for writer in writers]
    wait_until(lambda: all(w.rounds >= goal for w, goal in zip(writers, goals)), 20.0, "they write")


def failures_of(writers):
    for writer in writers:
        writer.ends.set()
    for writer in writers:
        writer.join()
        writer.client.close()
    return collections.Counter(failure for writer in writers for failure in writer.failures)


def test_a_rolling_restart_fails_no_request(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    for turn, server in enumerate(cluster):
        others = [other for other in cluster if other is not server]
        writers = [Writer(others[number % 2], f"{turn}.{number}") for number in range(4)]
        let_work(writers)
        assert server.stop() == 0
        let_work(writers)
        server.start().wait_ready()
        cluster.wait_ready()
        let_work(writers, 15)
        failures = failures_of(writers)
        assert not failures, failures
        assert not any(writer.is_closed for writer in writers)


def test_no_request_fails_while_a_node_leaves(directory):
    cluster = Cluster(directory, nodes=4, options=OPTIONS).start()
    leaver = cluster[3]
    writers = [Writer(server, f"w{number}")
               for number, server in enumerate((leaver, leaver, leaver, cluster[0], cluster[1]))]
    let_work(writers)
    code, _, error = run_binary("leave", f"127.0.0.1:{cluster[0].port}",
                                info(leaver, "kindred")["node_id"][:8], seconds=60.0)
    assert code == 0, error
    assert leaver.process.wait(20 * SLOWNESS) == 0
    let_work(writers[3:])
    failures = failures_of(writers)
    assert not failures, failures
    assert [writer.is_closed for writer in writers] == [True, True, True, False, False]


if __name__ == "__main__":
    run(globals())
