"""Subscribers hear `expired` and `evicted` once for each key, also while nodes are frozen,
restarted or joined, and never for a key that lives."""

import collections
import time

from kindred import (Cluster, ReplyError, SLOWNESS, Server, check_time, free_port, info, run,
                     wait_until)

OPTIONS = ("--threads", 2, "--vnodes", 64, "--notify-keyspace-events", "Exe",
           "--request-timeout-ms", int(1000 * SLOWNESS))
KEYS = [f"key:{number}" for number in range(300)]


class Listener:
    def __init__(self, server, event="expired"):
        self.client = server.client()
        self.client("subscribe", f"__keyevent@0__:{event}")
        self.heard = collections.Counter()

    def take(self):
        """All that has come so far."""
        self.client.send("ping")
        while (message := self.client.read())[0] != b"pong":
            self.heard[message[2].decode()] += 1
        return self.heard


def write(server, keys, first_ms, last_ms):
    """Their times are spread evenly."""
    step = (last_ms - first_ms) / len(keys)
    with server.client() as client:
        for start in range(0, len(keys), 50):
            replies = client.pipeline([("set", key, "v", "px", int(first_ms + number * step))
                                       for number, key in enumerate(keys[start:start + 50], start)])
            assert set(replies) == {"OK"}, replies


def expect_once(servers, listeners, keys):
    """Keys that expire last show that each node has swept all before them."""
    for listener in listeners:
        wait_until(lambda l=listener: set(l.take()) >= set(keys), 15.0, "each key is heard of")
    last = [f"last:{time.monotonic()}:{number}" for number in range(30)]
    write(servers[0], last, 1300, 1300)
    for listener in listeners:
        wait_until(lambda l=listener: set(l.take()) >= set(last), 15.0, "the last are heard of")
        wrong = listener.heard - collections.Counter(keys + last)
        assert not wrong, f"{len(wrong)} heard too often: {wrong}"


def test_a_frozen_node_tells_nothing_twice(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    listeners = [Listener(server) for server in cluster]
    write(cluster[0], KEYS, 500, 2000)
    wait_until(listeners[0].take, 10.0, "the first key expires")
    cluster[1].pause()
    time.sleep(1.2)
    cluster[1].resume()
    expect_once(cluster, listeners, KEYS)
    for server in cluster:
        assert int(info(server, "stats")["expired_keys"]) > 0


def test_a_rolling_restart_loses_none(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    listener = Listener(cluster[0])
    write(cluster[0], KEYS, 100, 4000)
    for server in cluster[1:]:
        assert server.stop() == 0
        server.start().wait_ready()
        cluster.wait_ready()
    expect_once(cluster, [listener], KEYS)


def test_they_wait_for_a_majority(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    listener = Listener(cluster[0])
    write(cluster[0], KEYS, 1500, 1500)
    for server in cluster[1:]:
        assert server.stop() == 0
    with cluster[0].client() as client:
        wait_until(lambda: client("with", "r", "local", "get", KEYS[-1]) is None, 10.0, "expired")
    for server in cluster[1:]:
        server.start()
    expect_once(cluster.wait_ready(), [listener], KEYS)


def test_a_node_that_has_missed_a_write_tells_nothing_of_a_key_that_lives(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    listener = Listener(cluster[0])
    begun = time.monotonic()
    write(cluster[0], KEYS + ["clock"], 2500 * SLOWNESS, 2500 * SLOWNESS)
    assert cluster[1].stop() == 0
    with cluster[0].client() as client:
        replies = set(client.pipeline([("persist", key) for key in KEYS]))
    if replies in ({0}, {0, 1}):  # That is the right reply only once their time is over.
        check_time(time.monotonic() - begun, 2.5 * SLOWNESS, "the set-up")
    assert replies == {1}, replies
    wait_until(listener.take, 10.0, "their first time is over")
    cluster[1].start()
    expect_once(cluster.wait_ready(), [listener], ["clock"])


def test_a_join_loses_none_and_neither_do_commands_on_expired_keys(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    listener = Listener(cluster[0])
    write(cluster[0], KEYS, 100, 4000)
    Server(f"{directory}/fourth", free_port(), *OPTIONS, "--join",
           f"127.0.0.1:{cluster[0].peer_port}").start()
    touched = [f"touched:{number}" for number in range(40)]
    with cluster[1].client() as client:
        for number, key in enumerate(touched):
            client("set", key, 1, "px", 10)
            wait_until(lambda k=key: client("get", k) is None)
            command = ("incr", "del", "getdel", "get")[number % 4]
            assert not isinstance(client.pipeline([(command, key)])[0], ReplyError)
    expect_once(cluster, [listener], KEYS + touched)


def test_each_evicted_key_is_told_once_while_a_node_is_frozen(directory):
    cluster = Cluster(directory, options=OPTIONS + ("--maxmemory-policy", "allkeys-random")).start()
    listeners = [Listener(server, "evicted") for server in cluster]
    with cluster[0].client() as client:
        for key in KEYS:
            client("set", key, "v" * 5000)
        for server in cluster:
            with server.client() as each:
                each("config", "set", "maxmemory", "500kb")
        wait_until(listeners[0].take, 15.0, "the first key is evicted")
        cluster[1].pause()
        time.sleep(1.2)
        cluster[1].resume()

        def all_are_told():
            exists = client.pipeline([("exists", key) for key in KEYS])
            gone = collections.Counter(key for key, count in zip(KEYS, exists) if count == 0)
            return len(gone) > 150 and all(listener.take() == gone for listener in listeners)

        wait_until(all_are_told, 15.0, "just the keys that are gone are heard of, once")


if __name__ == "__main__":
    run(globals())
