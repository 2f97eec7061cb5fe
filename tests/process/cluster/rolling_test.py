"""No request fails at the other nodes while nodes are restarted one after the other, and none fails
at a node that is leaving the cluster."""

import collections
import contextlib
import itertools
import pathlib
import threading

from kindred import Client, Cluster, SLOWNESS, info, run, run_binary, wait_until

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


def roll(cluster, name, *options):
    for turn, server in enumerate(cluster):
        others = [other for other in cluster if other is not server]
        writers = [Writer(others[number % 2], f"{name}{turn}.{number}") for number in range(4)]
        let_work(writers)
        assert server.stop() == 0
        let_work(writers)
        server.start(*options).wait_ready()
        cluster.wait_ready()
        let_work(writers, 15)
        failures = failures_of(writers)
        assert not failures, failures
        assert not any(writer.is_closed for writer in writers)


def test_a_rolling_restart_fails_no_request(directory):
    roll(Cluster(directory, options=OPTIONS).start(), "")


def test_the_cluster_secret_is_rotated_without_a_failed_request(directory):
    old, new = f"{directory}/old", f"{directory}/new"
    for file in (old, new):
        pathlib.Path(file).write_text(f"the secret in\n{file}\n")
    cluster = Cluster(directory, options=(*OPTIONS, "--cluster-secret-file", old)).start()
    roll(cluster, "a", "--cluster-secret-secondary-file", new)
    roll(cluster, "b", "--cluster-secret-file", new, "--cluster-secret-secondary-file", old)
    roll(cluster, "c", "--cluster-secret-file", new)
    assert not any("different cluster secrets" in server.log_text() for server in cluster)
    cluster[0].stop()
    cluster[0].start()
    wait_until(lambda: "different cluster secrets" in cluster[0].log_text(), what="the old secret is refused")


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


def test_a_node_that_has_left_redirects_or_serves_the_clients_of_its_cluster_port(directory):
    """It is the founder, which has once had all slots."""
    cluster = Cluster(directory, nodes=4, options=OPTIONS).start()
    leaver, keys = cluster[0], [f"key:{i}" for i in range(200)]
    routing, plain = Client(leaver.cluster_port), Client(leaver.cluster_port)
    standalone, member = leaver.client(), Client(cluster[1].cluster_port)
    plain.pipeline([("set", key, 0) for key in keys])
    own = routing("keys", "*")[0]
    member("kindred", "leave", info(leaver, "kindred")["node_id"])
    wait_until(lambda: "has left the cluster" in leaver.log_text(), 60)
    assert standalone.file.read() == b""

    moved, slot, address = str(routing.pipeline([("get", own)])[0]).split()
    wait_until(lambda: routing("cluster", "slots") == member("cluster", "slots"), 2)
    assert moved == "MOVED" and int(slot) == member("cluster", "keyslot", own)
    wait_until(lambda: Client(int(address.split(":")[1]))("keys", own) == [own], 2)
    assert (routing("keys", "*"), routing("dbsize")) == ([], 0)
    count = 0
    with contextlib.suppress(ConnectionError):  # It is served until the node stops.
        for count in itertools.count(1):
            key = keys[count % len(keys)]
            member("with", "w", "all", "set", key, count)
            assert plain("with", "r", 1, "get", key) == b"%d" % count
            assert plain("incr", key) == count + 1
    assert count > 10 and leaver.process.wait(20 * SLOWNESS) == 0


if __name__ == "__main__":
    run(globals())
