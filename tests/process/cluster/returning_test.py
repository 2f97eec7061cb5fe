"""Nodes that come back with their data, but at other addresses, as restarted pods do."""

import os
import shutil
import threading
import time

from kindred import Cluster, ReplyError, Server, free_port, info, run, wait_until


def known_ports(server):
    """Where a node takes the others, and itself, to be."""
    with server.client() as client:
        owners = client("owners", "k")
    pairs = dict(zip(owners[::2], owners[1::2])) if isinstance(owners, list) else owners
    replicas = [dict(zip(each[::2], each[1::2])) if isinstance(each, list) else each
                for each in pairs[b"replicas"]]
    return sorted(replica[b"port"] for replica in replicas)


def move(server):
    """Its next start is at other ports."""
    server.port = free_port()


def wait_for_addresses(cluster):
    cluster.wait_ready()
    wanted = sorted(server.port for server in cluster)
    for server in cluster:
        wait_until(lambda s=server: known_ports(s) == wanted, 10.0,
                   f"port {server.port} knows where all are")


def takes(server, key):
    """Whether all replicas have taken a write; who has just started may refuse one for 100 ms."""
    with server.client() as client:
        try:
            return client("with", "w", "all", "set", key, server.port) == "OK"
        except ReplyError:
            return False


def expect_it_serves(cluster, key):
    """Every node takes part."""
    for server in cluster:
        wait_until(lambda s=server: takes(s, key), 5.0, "all replicas take a write")
    for server in cluster:
        with server.client() as client:
            assert client("with", "r", "all", "get", key) == str(cluster[-1].port).encode()


def test_a_node_comes_back_at_another_address(directory):
    cluster = Cluster(directory).start()
    moving = cluster[2]
    with moving.client() as client:
        assert client("set", "k", "before") == "OK"
    node_id = info(moving, "kindred")["node_id"]
    for stop in (moving.stop, moving.kill):
        stop()
        move(moving)
        moving.start().wait_ready()
        wait_for_addresses(cluster)
        assert info(moving, "kindred")["node_id"] == node_id
        with moving.client() as client:
            assert client("get", "k") == b"before"
    expect_it_serves(cluster, "later")


def test_all_nodes_come_back_at_other_addresses(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        assert client("set", "k", "before") == "OK"
    for _ in range(2):
        assert cluster.stop() == [0, 0, 0]
        for server in cluster:
            move(server)
        # Any member shows the way; that it is the node itself does no harm.
        for server in cluster:
            server.start("--join", f"127.0.0.1:{cluster[1].peer_port}")
        wait_for_addresses(cluster)
        with cluster[2].client() as client:
            assert client("get", "k") == b"before"
    expect_it_serves(cluster, "later")


def test_who_was_away_learns_of_the_new_addresses_later(directory):
    cluster = Cluster(directory).start()
    away = cluster[0]
    away.kill()
    for moving in (cluster[1], cluster[2]):
        moving.stop()
        move(moving)
        moving.start().wait_ready()
    cluster.wait_ready(alive=2)
    away.start()
    wait_for_addresses(cluster)
    # What it still had on its disk must not come back, either.
    away.stop()
    away.start()
    wait_for_addresses(cluster)
    expect_it_serves(cluster, "later")


def test_a_copy_of_a_living_nodes_directory_is_refused(directory):
    cluster = Cluster(directory).start()
    original = cluster[2]
    original.stop()
    shutil.copytree(original.directory, os.path.join(directory, "copy"))
    original.start()
    cluster.wait_ready()
    copy = Server(os.path.join(directory, "copy"), free_port()).start()
    wait_until(lambda: "runs on a copy of its directory" in copy.log_text(), 20.0,
               "the copy is told why")
    wait_for_addresses(cluster)
    expect_it_serves(cluster, "k")


class Writers:
    """Clients that know two nodes each, and as usual send a command to the other one when their
    connection has ended. Each reads what it has written."""

    def __init__(self, cluster):
        self.written, self.failures, self.is_over = [], [], False
        self.threads = [threading.Thread(target=self._run, daemon=True,
                                         args=(i, [cluster[i % 3], cluster[(i + 1) % 3]]))
                        for i in range(6)]
        for thread in self.threads:
            thread.start()

    def _run(self, number, known):
        client, count = known[0].client(), 0

        def ask(*command):
            nonlocal client
            try:
                return client(*command)
            except ConnectionError:
                known.reverse()
                client = known[0].client()
                return client(*command)

        while not self.is_over:
            count += 1
            key = f"{number}:{count}"
            try:
                assert ask("set", key, key) == "OK" and ask("get", key) == key.encode(), key
                self.written.append(key)
            except (OSError, ReplyError, AssertionError) as failure:
                self.failures.append(repr(failure))
                time.sleep(0.01)

    def go_on(self):
        wanted = len(self.written) + 1000
        wait_until(lambda: len(self.written) > wanted, 30.0, "clients go on")

    def end(self):
        self.is_over = True
        for thread in self.threads:
            thread.join()


def test_no_request_fails_in_a_rolling_restart_with_new_addresses(directory):
    cluster = Cluster(directory).start()
    writers = Writers(cluster)
    for server in cluster:
        writers.go_on()
        assert server.stop() == 0
        writers.go_on()
        move(server)
        server.start().wait_ready()
        wait_for_addresses(cluster)
    writers.go_on()
    writers.end()
    assert not writers.failures, writers.failures
    with cluster[0].client() as client:
        for first in range(0, len(writers.written), 500):
            keys = writers.written[first:first + 500]
            assert client("with", "r", "all", "mget", *keys) == [key.encode() for key in keys]


run(globals())
