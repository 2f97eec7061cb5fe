#!/usr/bin/python3
"""Client libraries on the cluster port while nodes join, leave, fail and come back. The executable
is in KINDRED_BINARY."""

import logging
import os
import pathlib
import subprocess
import sys
from unittest import SkipTest

import redis
from redis.cluster import RedisCluster
from redis.crc import key_slot

sys.dont_write_bytecode = True
FOLDER = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(FOLDER), str(FOLDER.parent / "tests" / "process/lib")]
from kindred import (Cluster, Server, free_port, info, run, run_binary,  # noqa: E402
                     wait_until)
from lib import servers, suite  # noqa: E402

logging.getLogger("redis").setLevel(logging.CRITICAL)  # It logs every MOVED.
KEYS = sorted(f"key:{i}".encode() for i in range(900))
OPTIONS = ("--threads", 1)


def require_redis_py_4():
    if redis.VERSION[0] != 4:
        raise SkipTest("only for redis-py 4 does DBSIZE include masters that its map lacks")


def filled(directory, nodes=3):
    cluster = Cluster(directory, nodes, OPTIONS).start()
    with cluster[0].client() as client:
        assert set(client.pipeline([("set", key, "v") for key in KEYS])) == {"OK"}
    return cluster


def join(cluster, directory):
    server = Server(os.path.join(directory, f"node-{len(cluster) + 1}"), free_port(), *OPTIONS)
    cluster.servers.append(server)
    server.start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready(60.0)
    cluster.wait_ready()
    return server


def connect(server, **options):
    return RedisCluster(host=servers.LOOPBACK, port=server.cluster_port, **options)


def dispensable(cluster, *clients):
    """redis-py 4.3 raises a TypeError of its own when its default node is gone."""
    defaults = {client.get_default_node().port for client in clients}
    return next(server for server in cluster if server.cluster_port not in defaults)


def plain(server):
    return redis.Redis(host=servers.LOOPBACK, port=server.cluster_port)


def get_all(client, keys=KEYS):
    assert [client.get(key) for key in keys] == [b"v"] * len(keys)


def expect_all_keys(client):
    """Each of them once."""
    for name, found in (("SCAN", list(client.scan_iter(count=100))),
                        ("KEYS", client.keys(target_nodes=RedisCluster.PRIMARIES))):
        assert sorted(found) == KEYS, f"{name}: {len(found)} keys, {len(set(found))} different"
    assert client.dbsize(target_nodes=RedisCluster.PRIMARIES) == len(KEYS)


def gets_at(server):
    calls = info(server, "commandstats").get("cmdstat_get", "calls=0,")
    return int(calls.split(",")[0].split("=")[1])


def expect_traffic(client, server):
    """After one round of reads the node gets all of its share."""
    get_all(client)
    before = gets_at(server)
    get_all(client)
    assert gets_at(server) - before == plain(server).dbsize() > 0


class Driven:
    """A client in another language."""

    def __init__(self, *command):
        self.name = " ".join(str(word) for word in command)
        self.process = subprocess.Popen([str(word) for word in command], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.process.stdout.readline() == "3\n", self.name

    def ask(self, word):
        print(word, file=self.process.stdin, flush=True)
        return [int(number) for number in self.process.stdout.readline().split()]

    def expect(self, word, numbers):
        answer = self.ask(word)
        assert answer == numbers, f"{self.name}: {word}: {answer}"

    def close(self):
        self.process.stdin.close()
        assert self.process.wait(20) == 0, self.name


def test_redis_py_finds_all_keys_and_the_new_node_after_a_join(directory):
    require_redis_py_4()
    cluster = filled(directory)
    idle, scanner, user, batcher = (connect(cluster[i % 3]) for i in range(4))
    reader = connect(cluster[1], read_from_replicas=True)
    expect_all_keys(scanner)
    expect_all_keys(user)
    get_all(user)
    new = join(cluster, directory)

    for client in (idle, scanner, connect(cluster[2])):
        expect_all_keys(client)
    for key in KEYS:  # Also while it has learned only a part of the map.
        user.get(key)
        if len(user.get_primaries()) == 4:
            break
    expect_all_keys(user)
    for client in (user, scanner):
        expect_traffic(client, new)
        expect_all_keys(client)

    pipeline = batcher.pipeline()
    for key in KEYS:
        pipeline.get(key)
    assert pipeline.execute() == [b"v"] * len(KEYS)
    get_all(reader)
    for client in (batcher, reader):
        assert len(client.get_primaries()) == 4
        expect_all_keys(client)

    leaver = dispensable(cluster, idle, user)
    code, _, errors = run_binary("leave", f"127.0.0.1:{new.port}",
                                 info(leaver, "kindred")["node_id"], seconds=60)
    assert code == 0, errors
    leaver.process.wait(60)
    cluster.servers.remove(leaver)
    cluster.wait_ready()
    for client in (idle, user):
        assert sorted(client.scan_iter(count=100)) == KEYS
        expect_traffic(client, new)


def test_redis_py_finds_a_node_that_has_come_back(directory):
    require_redis_py_4()
    cluster = filled(directory)
    before = connect(cluster[0])
    get_all(before)
    away = dispensable(cluster, before)
    one, other = (server for server in cluster if server is not away)
    away.kill()
    cluster.wait_ready(alive=2)
    idle, user = connect(one), connect(other)
    get_all(connect(one, read_from_replicas=True))
    get_all(before)
    expect_all_keys(user)
    running = connect(one).scan_iter(count=10)
    found = [next(running) for _ in range(50)]

    away.start()
    cluster.wait_ready()
    assert set(found + list(running)) == set(KEYS)
    expect_all_keys(idle)
    assert sorted(before.scan_iter(count=100)) == KEYS
    for client in (user, before):
        get_all(client)
        assert len(client.get_primaries()) == 2, "MOVED has not waited for the clients' backoff"
        client.nodes_manager.initialize()
        expect_traffic(client, away)
        expect_all_keys(client)


def test_redis_py_follows_a_single_node_that_becomes_a_cluster(directory):
    require_redis_py_4()
    cluster = filled(directory, nodes=1)
    client, other = connect(cluster[0]), plain(cluster[0])
    other.execute_command("CLUSTER SLOTS")
    get_all(other)
    new = join(cluster, directory)
    get_all(other)
    expect_all_keys(client)
    expect_traffic(client, new)
    expect_all_keys(client)


def test_other_libraries_find_all_keys_and_the_new_node(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    cluster = filled(directory)
    port, count = cluster[0].cluster_port, len(KEYS)
    version = subprocess.run(["node", "-v"], capture_output=True, text=True, check=True).stdout
    libraries = ["ioredis", "redis"] + (["ioredis6", "redis6"] if version >= "v20" else [])
    clients = [Driven("node", FOLDER / "node/map_changes/client.js", library, port, count)
               for library in libraries]
    php = Driven("php", FOLDER / "php/map_changes/client.php", port, count)
    try:
        join(cluster, directory)
        for client in clients:
            client.expect("scan", [count, count])
        clients[0].expect("pipeline", [count])

        # A library may read the new map in the background. A node lists keys twice until the keys
        # that it is sent show that the client has that map.
        def has_settled(client):
            found, masters = client.ask("get")
            assert found == count, client.name
            if masters != 4:
                return False
            different, listed = client.ask("scan")
            assert different == count, client.name
            return listed == count

        for client in (*clients, php):
            assert any(has_settled(client) for _ in range(10)), client.name
            client.expect("get", [count, 4])
    finally:
        for client in (*clients, php):
            client.close()


def test_glide_scans_the_slots_that_a_node_takes_over_behind_its_cursor(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    cluster = filled(directory)
    first = plain(cluster[0]).execute_command("CLUSTER", "SLOTS")[0][2][1]
    glide = Driven("node", FOLDER / "node/map_changes/glide.js", first)
    try:
        assert glide.ask(200)[0] >= 200
        next(server for server in cluster if server.cluster_port != first).kill()
        cluster.wait_ready(alive=2)
        glide.expect(len(KEYS) + 1, [len(KEYS)])
    finally:
        glide.close()


def test_clients_that_follow_no_redirections_get_none(directory):
    cluster = filled(directory)
    clients = [plain(cluster[0]) for _ in range(5)]
    clients[1].execute_command("CLUSTER SLOTS")
    clients[2].execute_command("CLUSTER INFO")
    clients[3].execute_command("COMMAND")
    clients[4].execute_command("READONLY")
    router = connect(cluster[0])  # on the same host
    for client in (router, *clients):
        get_all(client, KEYS[:300])
    walker, picker = plain(cluster[0]), plain(cluster[0])
    own = list(walker.scan_iter())
    get_all(walker, own)

    join(cluster, directory)
    moved = set(own) - set(plain(cluster[0]).scan_iter())
    assert len(moved) > 40
    get_all(walker, own)
    get_all(picker, sorted(moved))
    get_all(router)
    for client in clients:
        get_all(client)
    script = "".join(f"GET {key.decode()}\n" for key in KEYS)
    done = subprocess.run(["redis-cli", "-p", str(cluster[0].cluster_port)], input=script,
                          capture_output=True, text=True, check=True)
    assert done.stdout == "v\n" * len(KEYS)

    # One that does route by slots is told the new owner.
    def is_told():
        try:
            get_all(picker, sorted(own))
        except redis.ResponseError as error:
            return str(error)
        return None

    slot, address = wait_until(is_told, what="MOVED").split()[-2:]
    assert int(slot) in {key_slot(key) for key in moved}
    assert address == connect(cluster[3]).nodes_manager.get_node_from_slot(int(slot)).name


def test_node_clients_go_on_without_a_node_that_has_left(directory):
    """node-redis 5 reads a new map only after MOVED."""
    problem = suite.install_node_modules()
    assert not problem, problem
    cluster = Cluster(directory, 3, (*OPTIONS, "--replicas", 2)).start()
    cluster[0].client().pipeline([("set", key, "v") for key in KEYS])
    clients = [Driven("node", FOLDER / "node/map_changes/client.js", library,
                      cluster[0].cluster_port, 60) for library in ("ioredis", "redis")]
    try:
        cluster[0].client()("kindred", "leave", info(cluster[2], "kindred")["node_id"])
        wait_until(lambda: "has left the cluster" in cluster[2].log_text(), 60)
        for client in clients:
            assert client.ask("get")[0] == 60, client.name
        assert cluster[2].process.wait(60) == 0
        for client in clients:
            client.expect("get", [60, 2])
    finally:
        for client in clients:
            client.close()


if __name__ == "__main__":
    run(globals())
