"""Nodes that find each other: the same --join for all, whenever each of them is started."""

import os
import random
import shutil
import socket
import subprocess
import time
from unittest import SkipTest

from kindred import (Cluster, ReplyError, Server, free_port, info, run, run_binary, wait_until)

RANDOM = random.Random()


def join_all(cluster):
    """The same list for every node, in any order."""
    addresses = [f"127.0.0.1:{server.peer_port}" for server in cluster]
    RANDOM.shuffle(addresses)
    for server in cluster:
        server.options += ["--join", ",".join(addresses)]
    return cluster


def in_any_order(cluster):
    return RANDOM.sample(list(cluster), len(cluster))


def expect_one_cluster(cluster):
    cluster.wait_ready(60.0)
    for server in cluster:
        assert info(server, "kindred")["nodes"] == str(len(cluster))
    with cluster[0].client() as first, cluster[-1].client() as last:
        assert first("set", "k", "v") == "OK"
        assert last("get", "k") == b"v"


def says(server):
    """What a client is told."""
    try:
        with server.client() as client:
            return client("ping")
    except ReplyError as error:
        return str(error)
    except OSError:
        return ""


def test_nodes_that_start_at_once_found_one_cluster(directory):
    for number in range(2):
        cluster = join_all(Cluster(os.path.join(directory, str(number))))
        os.makedirs(os.path.join(directory, str(number)))
        for server in in_any_order(cluster):
            server.start()
        expect_one_cluster(cluster)
        cluster.stop()


def test_members_come_back_with_the_list_even_without_their_disk(directory):
    cluster = join_all(Cluster(directory))
    for server in cluster:
        server.start()
    expect_one_cluster(cluster)
    cluster.stop()
    gone = RANDOM.choice(list(cluster))
    shutil.rmtree(gone.directory)
    cluster.restart()
    wait_until(lambda: info(gone, "kindred")["filling"] == "0", 20.0, "it is filled")
    with gone.client() as client:
        assert client("with", "r", "local", "get", "k") == b"v"


def test_nodes_that_come_later_find_the_others(directory):
    cluster = join_all(Cluster(directory))
    first, second, third = in_any_order(cluster)
    first.start()
    wait_until(lambda: "connection refused" in first.log_text(), what="it says whom it misses")
    wait_until(lambda: says(first).startswith("LOADING "), what="it tells clients to wait")
    second.start()
    wait_until(lambda: "created a cluster" in first.log_text() + second.log_text(), 30.0,
               "most of them are enough")
    third.start()
    expect_one_cluster(cluster)


def test_a_node_that_is_killed_meanwhile_is_no_harm(directory):
    cluster = join_all(Cluster(directory))
    for server in in_any_order(cluster):
        server.start()
    time.sleep(RANDOM.random())  # whatever it is doing then
    for server in RANDOM.sample(list(cluster), 2):
        server.kill()
        server.start()
    expect_one_cluster(cluster)


def test_a_list_of_this_node_alone_founds_at_once(directory):
    server = Server(os.path.join(directory, "one"), free_port())
    server.start("--join", f"localhost:{server.peer_port}").wait_ready()
    assert info(server, "kindred")["nodes"] == "1"
    others = [Server(os.path.join(directory, f"other-{i}"), free_port(), "--join",
                     f"localhost:{server.peer_port}") for i in range(3)]
    for other in others:  # all at once: one after the other gets in
        other.start()
    for other in others:
        other.wait_ready(60.0)
    wait_until(lambda: info(server, "kindred")["nodes_alive"] == "4", what="all are in")


def test_a_node_that_finds_nobody_says_why_and_ends(directory):
    port, nobodys = free_port(), free_port()
    silent = socket.create_server(("127.0.0.1", 0))
    mute = silent.getsockname()[1]
    code, _, err = run_binary(
        "server", "--port", port, "--dir", os.path.join(directory, "one"), "--join-timeout", 3,
        "--join", f"127.0.0.1:{nobodys},nobody.invalid,127.0.0.1:{mute},127.0.0.1:{port + 200}")
    silent.close()
    assert code == 1, err
    last = err.splitlines()[-1]
    assert last.startswith("kindred: no cluster was found within 3 s ("), last
    for why in (f"127.0.0.1:{nobodys}: connection refused",
                f"nobody.invalid:{port + 200}: the name is unknown",
                f"127.0.0.1:{mute}: it did not answer in time",
                "more than half of the 4 nodes in join"):
        assert why in last, last


def test_a_name_may_stand_for_all_nodes(directory):
    """As one of a headless service does. The hosts file is this test's own."""
    hosts = os.path.join(directory, "hosts")
    with open(hosts, "w") as file:
        file.write("".join(f"127.0.0.{i} kindred\n" for i in (1, 2, 3)))
    in_own_mounts = ["unshare", "--mount", "--map-root-user", "sh", "-c",
                     f"mount --bind {hosts} /etc/hosts && exec \"$@\"", "sh"]
    if subprocess.run([*in_own_mounts, "true"], capture_output=True, check=False).returncode != 0:
        raise SkipTest("this machine allows no mount namespace")
    port = free_port()
    servers = [Server(os.path.join(directory, f"node-{i}"), port, "--bind", f"127.0.0.{i}",
                      "--join", "kindred") for i in (1, 2, 3)]
    for server in servers:
        command = server.command()
        server.command = lambda c=command: [*in_own_mounts, *c]
        server.start()
    for i, server in enumerate(servers, 1):
        server.client = lambda host=f"127.0.0.{i}", **kwargs: _client(port, host, **kwargs)
        wait_until(lambda s=server: says(s) == "PONG", 60.0, "it serves")
        assert info(server, "kindred")["nodes"] == "3"


def _client(port, host, **kwargs):
    from kindred import Client  # pylint: disable=import-outside-toplevel
    return Client(port, host=host, **kwargs)


if __name__ == "__main__":
    run(globals())
