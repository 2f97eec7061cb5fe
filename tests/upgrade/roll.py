#!/usr/bin/env python3
"""roll.py RELEASED_BINARY [TEST...]: upgrades a loaded cluster of the last release to the binary in
KINDRED_BINARY, node by node, takes that back, upgrades again and finalizes. No request may fail, and
nothing may be lost."""

import json
import os
import random
import sys
import threading
import time
from typing import Any

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "process/lib"))
sys.path.insert(1, os.path.dirname(sys.path[0]))
import indexes  # noqa: E402
from connections.peer_tls_test import Authority, give_tls, restart, states  # noqa: E402
from http_client import request  # noqa: E402
from kindred import (BINARY, Client, Cluster, ReplyError, Server, free_port, info, run,  # noqa: E402
                     wait_until)
from large_collections import TYPES, element, fill, is_whole, pages_of  # noqa: E402
from load import Load  # noqa: E402
from outages import (attempt, field, finalized, for_keys, kill, short_id,  # noqa: E402
                     start_empty, tombstones, tool, wait_whole, zoned_cluster)
from released_data import give_released_data  # noqa: E402
from released_redis8 import check_redis8, redis8_keys, write_redis8  # noqa: E402
from storage.released_data_test import unpack  # noqa: E402
from value_log import figure, segments  # noqa: E402

RELEASED = ""
KEYS = 20_000
WRITERS = 4
MOVE = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])"
# Each writer has a collection of each type. It begins with so many elements, on many pages.
ELEMENTS = 5_000
LARGE_KEYS = 100  # that are written once; each writer overwrites as many


def large(number: int) -> bytes:
    return random.Random(number).randbytes(100_000 if number % 7 == 0 else 10_000)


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
        expect(large(turn % LARGE_KEYS), "get", f"large:{turn % LARGE_KEYS}")
        expect(large(turn - LARGE_KEYS) if turn >= LARGE_KEYS else None,
               "set", f"large:{number}:{turn % LARGE_KEYS}", large(turn), "get")
        expect(turn + 1, "incr", f"counter:{number}")
        expect(turn + 1, "eval", MOVE, 2, f"from:{number}", f"to:{number}")
        replies = client.pipeline([("multi",), ("incr", f"{{t{number}}}a"),
                                   ("incr", f"{{t{number}}}b"), ("exec",)])
        assert replies[-1] == [turn + 1] * 2, f"MULTI: {replies}"
        # All writers compete for these, the first two blindly.
        replies = client.pipeline([("multi",), ("mset", "left", turn, "right", turn), ("exec",),
                                   ("multi",), ("mget", "left", "right"), ("incr", "up"),
                                   ("decr", "down"), ("exec",)])
        assert replies[2] == ["OK"] and isinstance(replies[-1], list), f"MULTI: {replies}"
        (left, right), up, down = replies[-1]
        assert (left, up) == (right, -down), f"half of a transaction: {replies}"
        for kind in TYPES:
            fill(client, kind, f"{kind}:{number}", ELEMENTS + turn + 1, ELEMENTS + turn)
        expect(element(turn), "lindex", f"list:{number}", turn)
        expect(turn, "zrank", f"zset:{number}", element(turn))
        expect([turn + 1], "json.arrappend", f"document:{number}", "$", turn)
        expect(1, "bf.add", f"filter:{number}", turn)
        produce = ("xadd", f"produced:{number}", "idmp", "producer", turn, "*", "f", turn)
        expect(client(*produce), *produce)
        if turn % 25 == 0:  # writes of many pages at once
            expect(1000, "zrangestore", f"part:{number}", f"zset:{number}", 0, 999)
            expect(900, "zremrangebyrank", f"part:{number}", 0, 899)


def released_cluster(directory: str) -> Cluster:
    cluster = Cluster(directory)
    for server in cluster:
        server.binary = RELEASED
    return cluster.start()


def released_directory(path: str) -> Server:
    """A stopped node that can run either release. A new one would start finalized."""
    server = Server(path, free_port())
    server.binary = RELEASED
    assert server.start().wait_ready().stop() == 0
    server.binary = BINARY
    return server


def restart_with(binary: str, server: Server, cluster: Cluster, writers: Writers) -> None:
    writers.use([other for other in cluster if other is not server])
    assert server.stop() == 0
    writers.work(200)
    server.binary = binary
    server.start().wait_ready()
    cluster.wait_ready()
    writers.work(200)
    writers.use(list(cluster))
    writers.work(200)


def check_release_is_refused(server: Server, why: str, *options: str) -> None:
    known = len(server.log_text()) if server.process else 0
    server.binary = RELEASED
    assert server.start(*options).process.wait(30.0) == 1
    assert why in server.log_text()[known:], server.log_text()[known:]
    server.binary = BINARY


def is_migrated(server: Server) -> bool:
    return (figure(server, "bytes_to_migrate") == 0 and figure(server, "value_log_live_bytes") > 0
            and not any(name.endswith(".blob") for name in os.listdir(server.directory)))


def protocols(servers: Any) -> set[str]:
    return {info(server, "kindred")["cluster_peer_protocol"] for server in servers}


def check_roster(servers: Any, names: list[str]) -> None:
    for server in servers:
        with server.client() as client:
            wait_until(lambda c=client: {name.decode() for name in c("acl", "users")} >= set(names))
            assert [client("fcall", name, 0) for name in names] == [1] * len(names)


def add_user_and_function(server: Server, name: str) -> None:
    with server.client() as client:
        assert client("acl", "setuser", name) == "OK"
        assert client("function", "load", library(name)) == name.encode()


def fill_collections(server: Server, name: Any) -> None:
    with server.client() as client:
        for kind in TYPES:
            fill(client, kind, f"{kind}:{name}", ELEMENTS)
            assert pages_of(client, f"{kind}:{name}") > 1
        write_redis8(client, name)


def check_collections(servers: Any, name: Any, size: int = ELEMENTS) -> None:
    for server in servers:
        with server.client() as client:
            for kind in TYPES:
                assert is_whole(client, kind, f"{kind}:{name}", size), (server.port, kind, name)
            check_redis8(client, name)


def put_for_tags(server: Server, name: str) -> dict[str, str]:
    paths = [f"/kv/{name}:{number}" for number in range(12)]
    return {path: request(server, "PUT", path, "first").headers["ETag"] for path in paths}


def check_tags_match_once(server: Server, tags: dict[str, str]) -> None:
    for path, tag in tags.items():
        for value, status in (("second", 200), ("third", 412)):
            response = request(server, "PUT", path, value, headers={"If-Match": tag})
            assert response.status == status, (path, tag, response)
        raw = {"Accept": "application/octet-stream"}
        assert request(server, "GET", path, headers=raw).body == b"second"


def check_http(servers: Any) -> None:
    for server in servers:
        for path in ("/metrics", "/console/cluster", "/console/slowlog", "/console/hot",
                     "/console/key?key=old:1", "/kv?limit=5"):
            assert request(server, "GET", path).status == 200, path
        wait_until(lambda s=server: request(s, "GET", "/health/ready").status == 200, 30.0)
        for writer in servers:
            check_tags_match_once(server, put_for_tags(writer, "http"))


def test_a_loaded_cluster_is_upgraded_node_by_node(directory: str) -> None:
    cluster = released_cluster(directory)
    with cluster[0].client() as client:
        for start in range(0, KEYS, 1000):
            client.pipeline([("set", f"old:{i}", i) for i in range(start, start + 1000)])
        client.pipeline([("set", f"large:{i}", large(i)) for i in range(LARGE_KEYS)])
        for number in range(WRITERS):
            fill_collections(cluster[0], number)
            client("json.set", f"document:{number}", "$", "[]")
            client("bf.reserve", f"filter:{number}", 1e-9, 10_000)
    released_tags = put_for_tags(cluster[0], "tagged")
    oldest = protocols(cluster)
    names: list[str] = []
    with Writers(cluster) as writers:
        writers.work(200)
        for server in cluster:
            assert protocols(cluster) == oldest, "nothing new is used beside an old node"
            check_http(cluster)
            for each in cluster:
                names.append(f"name{len(names)}")
                add_user_and_function(each, names[-1])
                check_roster(cluster, names)
            restart_with(BINARY, server, cluster, writers)
        assert finalized(cluster) == {False}
        for server in cluster:
            restart_with(RELEASED, server, cluster, writers)
        assert protocols(cluster) == oldest
        check_roster(cluster, names)
        for server in cluster[:2]:
            restart_with(BINARY, server, cluster, writers)
        code, said = attempt("finalize", cluster[0])
        assert code == 1 and f"not upgraded: {short_id(cluster[2])}" in said, said
        restart_with(BINARY, cluster[2], cluster, writers)
        assert finalized(cluster) == {False}
        assert not any(map(segments, cluster)), "a value log before finalizing"
        check_tags_match_once(cluster[1], released_tags)
        unkeyed_tags = put_for_tags(cluster[0], "tagged")
        tool("finalize", cluster[0])
        wait_until(lambda: finalized(cluster) == {True})
        writers.work(2 * WRITERS * LARGE_KEYS)
        wait_until(lambda: all(map(is_migrated, cluster)), 60.0, "the blob files are gone")
        writers.work(WRITERS * LARGE_KEYS)
    assert not writers.failures, writers.failures
    check_release_is_refused(Server(os.path.join(directory, "late"), free_port()),
                             "the cluster is finalized", "--join-timeout", "3",
                             "--join", f"127.0.0.1:{cluster[0].peer_port}")
    assert cluster[1].stop() == 0
    check_release_is_refused(cluster[1], "holds a database that is not Kindred's")
    cluster[1].start().wait_ready()
    cluster.wait_ready()
    assert protocols(cluster) == {info(cluster[0], "kindred")["peer_protocol"]}
    add_user_and_function(cluster[0], "upgraded")
    check_roster(cluster, names + ["upgraded"])
    check_http(cluster)
    for path, tag in unkeyed_tags.items():
        assert request(cluster[1], "PUT", path, "lost", headers={"If-Match": tag}).status == 412
    written = {f"old:{i}": i for i in range(KEYS)}
    for number, rounds in enumerate(writers.rounds):
        check_collections(cluster, number, ELEMENTS + rounds)
        written.update({f"new:{number}:{turn}": turn for turn in range(rounds)})
        written.update({f"counter:{number}": rounds, f"from:{number}": -rounds,
                        f"to:{number}": rounds, f"{{t{number}}}b": rounds})
    keys = list(written)
    with cluster[1].client() as client:
        for start in range(0, len(keys), 500):
            some = keys[start:start + 500]
            assert client("mget", *some) == [b"%d" % written[key] for key in some]
        for number, rounds in enumerate(writers.rounds):
            assert json.loads(client("json.get", f"document:{number}")) == list(range(rounds))
            assert client("bf.mexists", f"filter:{number}", *range(rounds)) == [1] * rounds
            assert client("xlen", f"produced:{number}") == rounds
            for turn in range(rounds)[-LARGE_KEYS:]:
                assert client("get", f"large:{number}:{turn % LARGE_KEYS}") == large(turn)
    print(f"     {sum(writers.rounds)} rounds of requests, none failed")


def test_nodes_of_either_release_join_a_cluster_of_the_other(directory: str) -> None:
    for name, first, second in (("a", RELEASED, BINARY), ("b", BINARY, RELEASED)):
        member = released_directory(os.path.join(directory, f"member-{name}"))
        member.binary = first
        add_user_and_function(member.start().wait_ready(), "before")
        with member.client() as client:
            client.pipeline([("set", f"key:{i}", i) for i in range(500)])
        fill_collections(member, "before")
        joiner = Server(os.path.join(directory, f"joiner-{name}"), free_port(), "--join",
                        f"127.0.0.1:{member.peer_port}")
        joiner.binary = second
        joiner.start().wait_ready(60.0)
        wait_until(lambda j=joiner: info(j, "kindred")["moving"] == "0", 60.0)
        assert len(protocols([member, joiner])) == 1
        check_collections([member, joiner], "before")
        add_user_and_function(joiner, "after")
        check_roster([member, joiner], ["before", "after"])
        with joiner.client() as client:
            assert client("dbsize") == 500 + len(TYPES) + len(redis8_keys("before"))
            assert client("incr", "key:7") == 8
        assert joiner.stop() == 0
        joiner.binary = first  # a new node can go back, too
        joiner.start().wait_ready()
        wait_until(lambda j=joiner: field(j, "nodes_alive") == "2")
        check_collections([joiner], "before")


def test_each_release_opens_the_directory_of_the_other(directory: str) -> None:
    server = released_directory(os.path.join(directory, "node"))
    for number, binary in enumerate((BINARY, RELEASED, BINARY)):
        server.binary = binary
        fill_collections(server.start().wait_ready(), number)
        for earlier in range(number):
            check_collections([server], earlier)
        assert server.stop() == 0
    tool("finalize", server.start().wait_ready())
    assert server.stop() == 0
    check_release_is_refused(server, "holds a database that is not Kindred's")
    check_collections([server.start().wait_ready()], 0)


def test_a_mixed_cluster_is_not_finalized_whichever_node_is_asked(directory: str) -> None:
    cluster = Cluster(directory)
    cluster[0].binary = cluster[2].binary = RELEASED
    cluster.start()
    wait_until(lambda: {field(server, "finalized_format") for server in cluster} == {"6"})
    for server in cluster:
        assert json.loads(tool("status", server, "--json"))["upgrade_finalized"] is False


def test_all_types_work_through_either_release_while_they_are_mixed(directory: str) -> None:
    cluster = Cluster(directory)
    cluster[0].binary = RELEASED
    for server in cluster.start()[:2]:
        fill_collections(server, server.port)
        check_collections(cluster, server.port)
        with server.client() as client:
            for key in (f"{server.port}:{number}" for number in range(12)):
                commands = [("increx", key), ("bitop", "one", key + "b", key),
                            ("xadd", key + "s", "1-1", "f", "v"),
                            ("xdelex", key + "s", "ids", 1, "1-1"), ("json.set", key + "j", "$", 1),
                            ("eval", "return redis.call('bf.add', KEYS[1], 1)", 1, key + "f"),
                            ("del", key, *(key + suffix for suffix in "bsjf"))]
                wanted = [[1, 1], 1, b"1-1", [1], "OK", 1, 5]
                assert [client(*command) for command in commands] == wanted
                assert client.pipeline([("multi",), *commands, ("exec",)])[-1] == wanted


def test_the_release_takes_the_contexts_of_an_upgraded_node(directory: str) -> None:
    cluster = Cluster(directory)
    old, new = cluster[0], cluster[1]
    old.binary = RELEASED
    with cluster.start()[1].client() as client:
        for key in (f"{{{number}}}" for number in range(12)):
            for as_tag in (False, True):
                client("set", key, "first")
                # A transaction that reads the key moves its context past the time of the write.
                client.pipeline([("multi",), ("get", key), ("incr", key + "n"), ("exec",)])
                seen = request(new, "GET", f"/kv/{key}").json["context"]
                if as_tag:
                    check_tags_match_once(old, {f"/kv/{key}": f'"{seen}"'})
                else:
                    assert request(old, "PUT", f"/kv/{key}?context={seen}", "second").status == 200
                assert client("siblings", key)[1] == [b"second"]


def test_zones_are_lost_during_and_after_an_upgrade(directory: str) -> None:
    cluster = zoned_cluster(directory, binary=RELEASED)
    cluster.servers[:4] = sorted(cluster[:4], key=short_id)  # the lowest id runs the changes
    at = cluster[3]

    def upgrade(server: Server) -> None:
        assert server.stop() == 0
        server.binary = BINARY
        server.start().wait_ready()
        cluster.wait_ready()

    upgrade(at)
    with Load([at], threads=1) as load:
        for weight, server in enumerate(cluster[:2], 2):
            tool("weight", at, short_id(at), weight)
            upgrade(server)
        kill(cluster, [cluster[4]])
        cluster[4].binary = BINARY
        start_empty([cluster[4]], [at])
        wait_whole(cluster.servers)
        # The whole zone is replaced, by one node of each release.
        dead, _ = kill(cluster, cluster[4:])
        tool("give-up", cluster[2], dead)
        start_empty(cluster[4:], [at])
        wait_whole(cluster.servers)
        upgrade(cluster[5])
        upgrade(cluster[2])
        wait_until(lambda: protocols(cluster) == {field(at, "peer_protocol")})

        ids = kill(cluster, cluster[4:])
        assert set(for_keys(at, "del", "KEY")) == {1}
        for dead in ids:
            tool("give-up", at, dead)
        wait_until(lambda: tombstones(cluster[:4]) == 0, 30.0, "the tombstones are collected")
        cluster[4].start()
        start_empty([cluster[5]], [at])
        wait_whole(cluster.servers, None)
        tool("leave", at, *kill(cluster, cluster[4:]))
        wait_whole(cluster[:4], None)
    assert not load.errors and not load.unknown, load.errors
    load.check([cluster[0]])


def test_an_old_node_restarts_while_a_member_is_down(directory: str) -> None:
    cluster = Cluster(directory)
    old, new, absent = cluster
    old.binary = absent.binary = RELEASED
    cluster.start()
    kill(cluster, [absent])
    for count, end in enumerate((old.stop, old.kill)):
        end()
        old.start()
        cluster.wait_ready(alive=2)
        for value, server in enumerate((old, new), 2 * count + 1):
            replies = set(map(str, for_keys(server, "incr", "KEY")))
            assert replies == {str(value)}, replies
            # Such a write may take effect although it fails, so it writes what is there.
            errors = set(map(str, for_keys(server, "with", "w", "all", "set", "KEY", str(value))))
            assert all(error.startswith("NOQUORUM") for error in errors), errors
    absent.binary = BINARY
    start_empty([absent], [old])
    wait_whole(cluster.servers, b"4")
    assert protocols(cluster) == {field(old, "peer_protocol")}


def test_search_works_through_either_release(directory: str) -> None:
    cluster = Cluster(directory)
    cluster[0].binary = RELEASED
    with cluster.start()[0].client() as old, cluster[1].client() as new:
        old.pipeline([indexes.document(i) for i in range(50)])
        new("ft.create", "docs", *indexes.SCHEMA)
        new.pipeline([indexes.document(i) for i in range(50, 100)])
        assert indexes.count(old) == indexes.count(new) == 100
        for query in ("ft.search docs @kind:{k1} withscores sortby n desc limit 2 3",
                      "ft.aggregate docs * load * limit 0 9 apply @n+1 as m sortby 2 @n desc",
                      "ft.search docs * sortby n dialect 3", "ft.search docs * withscores scorer tfidf sortby n"):
            assert new(*query.split()) == old(*query.split()), query


def roll(cluster: Cluster, binary: str) -> None:
    for server in cluster:
        server.kill()
        server.binary = binary
        server.start().wait_ready(60.0)
        cluster.wait_ready(60.0)


def unfinalized_cluster(directory: str, documents: int) -> Cluster:
    """The release runs it, but at the data format of the one before, with that one's indexes."""
    cluster = Cluster(directory)
    give_released_data(cluster[0])
    for server in cluster:
        server.binary = RELEASED
    with cluster.start()[0].client(timeout=60) as client:
        client("ft.create", "docs", *indexes.SCHEMA)
        client.pipeline([indexes.document(i) for i in range(documents)])
        assert indexes.count(client) == documents and indexes.index_format(cluster[0]) == 1
    return cluster


def check_documents(servers: Any, documents: int) -> None:
    for server in servers:
        with server.client(timeout=30) as client:
            assert indexes.count(client, "@n:[0 inf]") == documents
            assert client("hget", f"doc:{documents - 1}", "n") == b"%d" % (documents - 1)


def test_indexes_go_back_until_finalize(directory: str) -> None:
    cluster = released_cluster(directory)
    first, second, third = cluster
    first.client()("ft.create", "docs", *indexes.SCHEMA)
    documents = 0
    for binary in BINARY, RELEASED, BINARY:
        first.client(timeout=60).pipeline([indexes.document(documents + i) for i in range(2000)])
        documents += 2000
        roll(cluster, binary)
        check_documents(cluster, documents)
    with indexes.WriteAndSearch(first, second, documents) as load:
        tool("finalize", first)
        third.kill()
        third.start().wait_ready(60.0)
        load.work(20)
    assert indexes.count(third.client(timeout=30)) == load.documents


def test_an_unfinalized_release_is_told_what_to_do_and_loses_nothing(directory: str) -> None:
    advice = "bring all nodes to 0.4.0 and run `kindred finalize`"
    cluster = unfinalized_cluster(directory, 500)
    first, second, early = cluster
    assert early.stop() == 0
    early.binary = BINARY
    early.start()
    joiner = Server(os.path.join(directory, "joiner"), free_port(), "--join-timeout", "3")
    assert joiner.start("--join", f"127.0.0.1:{first.peer_port}").process.wait(30.0) == 1
    wait_until(lambda: all(advice in server.log_text() for server in (first, early, joiner)))
    assert field(first, "nodes") == "3" and field(first, "nodes_alive") == "2"
    assert attempt("finalize", early)[0] == 1
    first.client()(*indexes.document(500))
    assert early.stop() == 0
    early.binary = RELEASED
    early.start().wait_ready()
    check_documents(cluster.wait_ready(), 501)
    tool("finalize", second)
    wait_until(lambda: finalized(cluster) == {True})
    roll(cluster, BINARY)
    check_documents(cluster, 501)


def test_an_unfinalized_release_is_upgraded_by_a_full_stop(directory: str) -> None:
    cluster = unfinalized_cluster(directory, 500)
    assert cluster.stop() == [0] * 3
    for server in cluster:
        server.binary = BINARY
    check_documents(cluster.restart(), 500)
    assert set(map(indexes.index_format, cluster)) == {2}
    tool("finalize", cluster[0])


def test_a_rebuild_that_the_release_has_begun_is_finished(directory: str) -> None:
    cluster = unfinalized_cluster(directory, 20_000)
    first, second, early = cluster
    tool("finalize", early)
    assert indexes.index_format(early) == 1, "it has not finished"
    early.kill()
    early.binary = BINARY
    with indexes.WriteAndSearch(first, second, 20_000) as load:
        early.start().wait_ready(60.0)
        cluster.wait_ready(60.0)
        load.work(20)
    check_documents(cluster, load.documents)


def test_a_member_that_was_given_up_long_ago_holds_no_version_back(directory: str) -> None:
    """The release assumes version 30 for that member, although it is finalized."""
    cluster = Cluster(unpack(directory, "582d6cf2-cluster"))
    members = cluster.servers = cluster[:2]
    for server in members:
        server.binary = RELEASED
        server.start("--join", ",".join(f"127.0.0.1:{seed.peer_port}" for seed in members))
    old, new = (server.wait_ready(60.0) for server in members)
    ids = {line[3:11] for line in info(old, "nodes").values() if line.startswith("id=")}
    [lost] = ids - set(map(short_id, members))
    wait_until(lambda: attempt("give-up", old, lost)[0] == 0, 30.0)
    wait_until(lambda: attempt("finalize", old)[0] == 0, 30.0)
    old.client().pipeline([("ft.create", "docs", *indexes.SCHEMA), *map(indexes.document, range(50))])
    assert finalized(members) == {True} and protocols(members) == {"30"}
    for server, protocol in (new, "31"), (old, "32"):
        assert server.stop() == 0
        server.binary = BINARY
        server.start().wait_ready(60.0)
        check_documents(members, 50)
        wait_until(lambda p=protocol: protocols(members) == {p})


def test_both_releases_found_a_cluster_that_the_release_counts_as_finalized(directory: str) -> None:
    for number in range(4):  # either may be the founder
        os.mkdir(os.path.join(directory, str(number)))
        cluster = Cluster(os.path.join(directory, str(number)), 2)
        cluster[number % 2].binary = RELEASED
        for server in cluster:
            server.start("--join", ",".join(f"127.0.0.1:{seed.peer_port}" for seed in cluster))
        cluster.wait_ready()
        wait_until(lambda c=cluster: {field(server, "finalized_format") for server in c} == {"6"})
        cluster.stop()


def test_an_index_has_what_the_release_has_written(directory: str) -> None:
    server = released_directory(os.path.join(directory, "node"))
    add_user_and_function(server.start().wait_ready(), "before")
    with server.client() as client:
        client.pipeline([("ft.create", "docs", *indexes.SCHEMA), indexes.document(1)])
        assert indexes.count(client) == 1
    assert server.stop() == 0
    server.binary = RELEASED
    check_roster([server.start().wait_ready()], ["before"])
    server.client().pipeline([("del", "doc:1"), indexes.document(2)])
    assert server.stop() == 0
    server.binary = BINARY
    assert server.start().wait_ready().client()("ft.search", "docs", "*", "nocontent") == [1, b"doc:2"]


def test_links_come_to_require_tls_node_by_node(directory: str) -> None:
    authority = Authority(directory)
    for before in "no", "yes":
        os.mkdir(os.path.join(directory, before))
        cluster = Cluster(os.path.join(directory, before), 3)
        for server in cluster:
            server.binary = RELEASED
            give_tls(server, authority).options += ["--tls-cluster", before]
        cluster.start()
        for binary, servers in (BINARY, cluster), (RELEASED, cluster[:1]), (BINARY, cluster[:1]):
            for server in servers:
                server.binary = binary
                server.options[-1] = before if binary == RELEASED else "auto"
                restart(server, cluster)
        assert states(cluster) == {"optional"}
        tool("finalize", cluster[0])
        wait_until(lambda: states(cluster) == {"required"})
        cluster.stop()


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    RELEASED = os.path.abspath(sys.argv.pop(1))
    run(globals())
