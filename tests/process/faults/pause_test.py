"""SIGSTOP of one node: reads and writes through the two others go on, and none fails. What waits for
the paused node goes to another when it has been silent for the time of two hedges. With two
nodes paused, nothing is committed."""

import os
import select
import signal
import threading
import time

from kindred import SLOWNESS, Client, Cluster, ReplyError, check_time, run, wait_until
from timed_clients import owner_ports

# What the nodes are started with, in seconds. Under a sanitizer they are given more time.
TIMEOUT = 1.0 * SLOWNESS
SUSPECT_AFTER = 0.6 * SLOWNESS
# So long a command waits for a silent node before another gets it.
SILENCE = max(0.2, SUSPECT_AFTER / 3)
# By when a silence is noticed, at the latest: the nodes look every 50 ms.
NOTICED = SUSPECT_AFTER + 0.15 * SLOWNESS
# For the way to the client, on a machine that does other things, too.
MARGIN = 0.2 * SLOWNESS
PAUSE = NOTICED + 1.2
KEYS = 60
OPTIONS = ("--request-timeout-ms", int(TIMEOUT * 1000),
           "--suspect-after-ms", int(SUSPECT_AFTER * 1000))


class Prober:
    """Threads that set, get and increment the keys of their own, one request after the other, and
    write down when each began, how long it took and what the reply was."""

    def __init__(self, servers, threads=4):
        self.stopping = threading.Event()
        self.requests = []  # (began, seconds, key, command, error or None)
        self.acked = {}  # key -> its last value
        self.unknown = {}  # key -> values whose write has failed, and may still take effect
        self.threads = [threading.Thread(target=self._run, args=(servers[n % len(servers)], n),
                                         daemon=True) for n in range(threads)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(20 * SLOWNESS)
            assert not thread.is_alive(), "a request has no answer"

    def wait_for_requests(self, count):
        wanted = len(self.requests) + count
        wait_until(lambda: len(self.requests) >= wanted, what=f"{count} more requests")

    def _run(self, server, thread):
        step = 0
        try:
            with server.client(timeout=10.0) as client:
                while not self.stopping.is_set():
                    self._request(client, f"key:{thread}:{step % KEYS}", step)
                    step += 1
        except OSError as error:
            self.requests.append((time.monotonic(), 0.0, None, "connection", repr(error)))

    def _request(self, client, key, step):
        value = f"value:{step}"
        if self._timed(client, key, "set", key, value) is None:
            self.acked[key] = value.encode()
        else:
            self.unknown.setdefault(key, set()).add(value.encode())
        self._timed(client, key, "get", key)
        self._timed(client, key, "incr", f"{{{key}}}:counter")

    def _timed(self, client, key, *command):
        began = time.monotonic()
        error = None
        try:
            reply = client(*command)
            if command[0] == "get" and reply not in {self.acked.get(key), *self.unknown.get(key, ())}:
                error = f"GET tells {reply} after {self.acked.get(key)}"
        except ReplyError as reply:
            error = str(reply)
        self.requests.append((began, time.monotonic() - began, key, command[0], error))
        return error

    def check_replies(self, paused):
        """No request has failed and no read was stale, however long they took."""
        failed = [r for r in self.requests if r[4] is not None]
        assert not failed, f"{len(failed)} failed, from {failed[0][0] - paused:+.3f} s: {failed[0]}"


def first_replicas(server, keys):
    """Key -> port of the first of its owners."""
    with server.client() as client:
        owners = client.pipeline([("owners", key) for key in keys])
    return {key: port_of_first(reply) for key, reply in zip(keys, owners)}


def port_of_first(owners):
    fields = dict(zip(owners[::2], owners[1::2]))
    first = dict(zip(fields[b"replicas"][0][::2], fields[b"replicas"][0][1::2]))
    return first[b"port"]


def figures(name, requests):
    longest = max((seconds for _, seconds, *_ in requests), default=0.0)
    print(f"    {name}: {len(requests)} requests, longest {longest * 1000:.0f} ms")
    return longest


def pause(server):
    """Returns when all threads have stopped, which they do not do at once."""
    server.pause()
    tasks = f"/proc/{server.pid}/task"

    def stopped():
        states = []
        for thread in os.listdir(tasks):
            with open(f"{tasks}/{thread}/stat") as stat:
                states.append(stat.read().rsplit(")", 1)[1].split()[0])
        return set(states) == {"T"}

    wait_until(stopped, what="the node has stopped")


def pause_one(cluster, paused):
    others = [server for server in cluster if server is not paused]
    with Prober(others) as prober:
        prober.wait_for_requests(100)
        before = time.monotonic()
        pause(paused)
        stopped = time.monotonic()
        time.sleep(PAUSE)
        resumed = time.monotonic()
        paused.resume()
        cluster.wait_ready()
        prober.wait_for_requests(100)
    prober.check_replies(stopped)
    check_data(cluster, prober)
    check_requests(prober.requests, before, stopped, resumed, {
        key: port == paused.port
        for key, port in first_replicas(others[0], sorted({r[2] for r in prober.requests})).items()})


def check_requests(requests, paused, stopped, resumed, is_first_of):
    during = [r for r in requests if stopped <= r[0] <= resumed]
    late = [r for r in during if r[0] > stopped + NOTICED]
    by_place = {first: [r for r in during if is_first_of[r[2]] == first] for first in (True, False)}
    longest = max(figures("before the pause", [r for r in requests if r[0] < paused]),
                  figures("with it when it stopped",
                          [r for r in requests if paused <= r[0] < stopped]),
                  figures("it is the first replica", by_place[True]),
                  figures("it is another replica", by_place[False]),
                  figures("once it is suspect", late),
                  figures("after the pause", [r for r in requests if r[0] > resumed]))
    check_time(longest, TIMEOUT + MARGIN, "a request")
    check_time(max(r[1] for r in during), SILENCE + MARGIN, "a request while the node was silent")
    assert by_place[True] and by_place[False], "keys of both kinds were meant"
    assert len(late) > 100, f"only {len(late)} requests ran once the node was suspect"


def check_data(cluster, prober):
    keys = list(prober.acked)
    answers = []
    for server in cluster:
        with server.client() as client:
            answers.append(client.pipeline([("get", key) for key in keys]))
            answers[-1] += client.pipeline([("get", f"{{{key}}}:counter") for key in keys])
    assert answers[0] == answers[1] == answers[2], "the nodes answer differently"
    for key, value in zip(keys, answers[0]):
        assert value == prober.acked[key], f"{key}: {value}, acked {prober.acked[key]}"


def test_pause_of_the_first_node(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    pause_one(cluster, cluster[0])


def test_pause_of_the_second_node(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    pause_one(cluster, cluster[1])


def test_pause_of_the_third_node(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    pause_one(cluster, cluster[2])


def test_clients_of_the_paused_node_are_served_when_it_goes_on(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    with cluster[0].client() as client, cluster[1].client() as other:
        assert client("set", "k", "before") == "OK"
        pause(cluster[0])
        client.send("get", "k")
        wait_until(lambda: _sets(other, "k", "meanwhile"), what="a write goes on")
        cluster[0].signal(signal.SIGCONT)
        value = client.read()
        assert value == b"meanwhile", value
        cluster.wait_ready()
        assert client("get", "k") == b"meanwhile"


def test_a_write_that_waits_for_paused_replicas_is_not_counted(directory):
    cluster = Cluster(directory, options=("--suspect-after-ms", 30_000)).start()
    keys = [f"key:{number}" for number in range(KEYS)]
    with cluster[0].client() as writer, Client(cluster[0].cluster_port) as counter:
        key = next(key for key, ports in zip(keys, owner_ports(writer, keys))
                   if ports[0] == cluster[0].port)
        slot = counter("cluster", "keyslot", key)
        assert writer("with", "w", "all", "set", key, "v") == "OK"
        for server in cluster.servers[1:]:
            server.pause()
        writer.send("del", key)
        counts = set()
        while not select.select([writer.socket], [], [], 0.02)[0]:
            counts |= {counter("dbsize"), counter("cluster", "countkeysinslot", slot)}
        assert counts == {1}, counts
        assert str(writer.read()).startswith("NOQUORUM")


def _sets(client, key, value):
    try:
        return client("set", key, value) == "OK"
    except ReplyError:
        return False


if __name__ == "__main__":
    run(globals())
