#!/usr/bin/env python3
"""roll.py RELEASED_BINARY [TEST...]: upgrades a loaded cluster of the last release to the binary in
KINDRED_BINARY, node by node. No request may fail, and nothing may be lost."""

import os
import sys
import threading
import time
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "process"))
from http_client import request  # noqa: E402
from kindred import (BINARY, Client, Cluster, ReplyError, Server, free_port, info, run,  # noqa: E402
                     wait_until)
from large_collections import TYPES, error_of, fill, is_whole  # noqa: E402

RELEASED = ""
KEYS = 20_000
WRITERS = 4
MOVE = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])"
NEW_COMMANDS = (("hset", "new", "f", 1), ("hget", "new", "f"), ("rpush", "new", 1),
                ("blpop", "new", 1), ("sadd", "new", 1), ("sunionstore", "new", "a", "b"),
                ("zadd", "new", 1, "m"), ("xadd", "new", "*", "f", 1), ("pfadd", "new", 1),
                ("with", "w", "one", "sadd", "new", 1))


def library(name: str) -> str:
    return f"#!lua name={name}\nredis.register_function('{name}', function() return 1 end)"


class Writers:
    """Clients at all nodes but the one that is being restarted, as behind a load balancer."""

    def __init__(self, cluster: Cluster) -> None:
        self.serving: list[Server] = list(cluster)
        self.at: list[Server | None] = [None] * WRITERS
        self.rounds = [0] * WRITERS
        self.failures: list[str] = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self._run, args=(number,), daemon=True)
                        for number in range(WRITERS)]

    def __enter__(self) -> "Writers":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def use(self, servers: list[Server]) -> None:
        self.serving = servers
        wait_until(lambda: self.failures or all(server in servers for server in self.at))

    def work(self, rounds: int) -> None:
        wanted = sum(self.rounds) + rounds
        wait_until(lambda: self.failures or sum(self.rounds) >= wanted, 60.0)
        assert not self.failures, self.failures

    def _run(self, number: int) -> None:
        try:
            while not self.stopping.is_set():
                serving = self.serving
                server = self.at[number] = serving[number % len(serving)]
                with server.client() as client:
                    while serving is self.serving and not self.stopping.is_set():
                        self._round(client, number, self.rounds[number])
                        self.rounds[number] += 1
        except (OSError, ReplyError, AssertionError) as error:
            self.failures.append(f"{time.strftime('%T')} port {server.port}: {error!r}")

    @staticmethod
    def _round(client: Client, number: int, turn: int) -> None:
        def expect(wanted: Any, *command: Any) -> None:
            [reply] = client.pipeline([command])
            assert reply == wanted, f"{command}: {reply!r}"

        expect("OK", "set", f"new:{number}:{turn}", turn)
        expect(b"%d" % (turn % KEYS), "get", f"old:{turn % KEYS}")
        expect(turn + 1, "incr", f"counter:{number}")
        expect(turn + 1, "eval", MOVE, 2, f"from:{number}", f"to:{number}")
        replies = client.pipeline([("multi",), ("incr", f"{{t{number}}}a"),
                                   ("incr", f"{{t{number}}}b"), ("exec",)])
        assert replies[-1] == [turn + 1] * 2, f"MULTI: {replies}"


def released_cluster(directory: str) -> Cluster:
    cluster = Cluster(directory)
    for server in cluster:
        server.binary = RELEASED
    return cluster.start()


def protocols(servers: Any) -> set[str]:
    return {info(server, "kindred").get("cluster_peer_protocol", "22") for server in servers}


def check_roster(servers: Any, names: list[str]) -> None:
    for server in servers:
        with server.client() as client:
            wait_until(lambda c=client: {name.decode() for name in c("acl", "users")} >= set(names))
            assert [client("fcall", name, 0) for name in names] == [1] * len(names)


def add_user_and_function(server: Server, name: str) -> None:
    with server.client() as client:
        assert client("acl", "setuser", name) == "OK"
        assert client("function", "load", library(name)) == name.encode()


def check_new_commands_are_refused(servers: Any) -> None:
    for server in servers:
        if server.binary == BINARY:
            with server.client() as client:
                errors = [error_of(client, *command) for command in NEW_COMMANDS]
                replies = client.pipeline([("multi",), ("hset", "new", "f", 1), ("exec",)])
                for error in (*errors, str(replies)):
                    assert "needs a newer version of Kindred on every node" in error, (error, errors)
                # A script runs at the primary of its key, which may be an old node.
                error = error_of(client, "eval", "return redis.call('sadd', KEYS[1], 1)", 1, "new")
                assert "needs a newer version" in error or "Unknown Redis command" in error, error
                assert client("exists", "new") == 0


def check_http(servers: Any) -> None:
    """Of the upgraded nodes. Some of the keys have an old node as their primary."""
    for server in servers:
        if server.binary != BINARY:
            continue
        for path in ("/metrics", "/console/cluster", "/console/slowlog", "/console/hot",
                     "/console/key?key=old:1", "/kv?limit=5"):
            assert request(server, "GET", path).status == 200, path
        wait_until(lambda s=server: request(s, "GET", "/health/ready").status == 200, 30.0)
        for number in range(12):
            path = f"/kv/http:{number}"
            first = request(server, "PUT", path, "first")
            assert first.status == 200, first
            unchanged = {"If-Match": f'"{first.json["context"]}"'}
            assert request(server, "PUT", path, "second", headers=unchanged).status == 200
            assert request(server, "PUT", path, "third", headers=unchanged).status == 412
            raw = {"Accept": "application/octet-stream"}
            assert request(server, "GET", path, headers=raw).body == b"second"


def test_a_loaded_cluster_is_upgraded_node_by_node(directory: str) -> None:
    cluster = released_cluster(directory)
    with cluster[0].client() as client:
        for start in range(0, KEYS, 1000):
            client.pipeline([("set", f"old:{i}", i) for i in range(start, start + 1000)])
    oldest = protocols(cluster)
    names: list[str] = []
    with Writers(cluster) as writers:
        writers.work(200)
        for server in cluster:
            assert protocols(cluster) == oldest, "nothing new is used beside an old node"
            check_new_commands_are_refused(cluster)
            check_http(cluster)
            for each in cluster:
                names.append(f"name{len(names)}")
                add_user_and_function(each, names[-1])
                check_roster(cluster, names)
            writers.use([other for other in cluster if other is not server])
            assert server.stop() == 0
            writers.work(200)
            server.binary = BINARY
            server.start().wait_ready()
            cluster.wait_ready()
            writers.work(200)
            writers.use(list(cluster))
            writers.work(200)
    assert not writers.failures, writers.failures
    assert protocols(cluster) == {info(cluster[0], "kindred")["peer_protocol"]}
    add_user_and_function(cluster[0], "upgraded")
    check_roster(cluster, names + ["upgraded"])
    for server in cluster:
        with server.client() as client:
            for kind in TYPES:
                fill(client, kind, f"{kind}:{server.port}", 500)
                assert is_whole(client, kind, f"{kind}:{cluster[0].port}", 500), kind
    written = {f"old:{i}": i for i in range(KEYS)}
    for number, rounds in enumerate(writers.rounds):
        written.update({f"new:{number}:{turn}": turn for turn in range(rounds)})
        written.update({f"counter:{number}": rounds, f"from:{number}": -rounds,
                        f"to:{number}": rounds, f"{{t{number}}}b": rounds})
    keys = list(written)
    with cluster[1].client() as client:
        for start in range(0, len(keys), 500):
            some = keys[start:start + 500]
            assert client("mget", *some) == [b"%d" % written[key] for key in some]
    print(f"     {5 * sum(writers.rounds)} requests, none failed")


def test_nodes_of_either_release_join_a_cluster_of_the_other(directory: str) -> None:
    for name, first, second in (("a", RELEASED, BINARY), ("b", BINARY, RELEASED)):
        member = Server(os.path.join(directory, f"member-{name}"), free_port())
        member.binary = first
        add_user_and_function(member.start().wait_ready(), "before")
        with member.client() as client:
            client.pipeline([("set", f"key:{i}", i) for i in range(500)])
        joiner = Server(os.path.join(directory, f"joiner-{name}"), free_port(), "--join",
                        f"127.0.0.1:{member.peer_port}")
        joiner.binary = second
        joiner.start().wait_ready(60.0)
        wait_until(lambda j=joiner: info(j, "kindred")["moving"] == "0", 60.0)
        assert len(protocols([member, joiner])) == 1
        check_new_commands_are_refused([member, joiner])
        add_user_and_function(joiner, "after")
        check_roster([member, joiner], ["before", "after"])
        with joiner.client() as client:
            assert client("dbsize") == 500 and client("incr", "key:7") == 8


def test_the_release_opens_a_directory_until_it_has_held_a_collection(directory: str) -> None:
    server = Server(os.path.join(directory, "node"), free_port())

    def run_with(binary: str, *command: Any) -> Any:
        server.binary = binary
        with server.start().wait_ready().client() as client:
            reply = client(*command)
        assert server.stop() == 0
        return reply

    assert run_with(BINARY, "set", "text", "kept") == "OK"
    assert run_with(BINARY, "hgetall", "hash") == []
    assert run_with(RELEASED, "get", "text") == b"kept"
    assert run_with(BINARY, "hset", "hash", "field", "kept") == 1
    server.binary = RELEASED
    assert server.start().process.wait(20.0) == 1
    assert "newer Kindred, in format 4" in server.log_text()
    assert run_with(BINARY, "hget", "hash", "field") == b"kept"


def test_the_release_cannot_join_a_cluster_that_has_collections(directory: str) -> None:
    member = Server(os.path.join(directory, "member"), free_port()).start().wait_ready()
    with member.client() as client:
        fill(client, "hash", "hash", 500)
        joiner = Server(os.path.join(directory, "joiner"), free_port(), "--join",
                        f"127.0.0.1:{member.peer_port}")
        joiner.binary = RELEASED
        joiner.start()
        wait_until(lambda: joiner.process.poll() is not None or joiner.answers(), 60.0)
        assert info(member, "kindred")["nodes"] == "1", joiner.log_text()
        assert is_whole(client, "hash", "hash", 500)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    RELEASED = os.path.abspath(sys.argv.pop(1))
    run(globals())
