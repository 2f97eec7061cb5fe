"""Nodes that run alone join a cluster, or take the place of one that is gone, without a restart. What
they were alone, and have forgotten, does no harm there."""

import os
import subprocess

from kindred import (BINARY, Client, Cluster, Server, free_port, info, nodes_alive, run, run_binary,
                     wait_until)

KEYS = 500
OPTIONS = ("--vnodes", 64)


def start_alone(directory, name):
    return Server(f"{directory}/{name}", free_port(), *OPTIONS).start().wait_ready()


def fill(server):
    with server.client() as client:
        assert set(client.pipeline([("set", f"key:{n}", n) for n in range(KEYS)])) == {"OK"}


def check(*servers):
    for server in servers:
        with server.client() as client:
            values = client("mget", *[f"key:{n}" for n in range(KEYS)])
        assert values == [str(n).encode() for n in range(KEYS)], (server.port, values[:5])


def empty(server):
    with server.client() as client:
        assert client("flushall") == "OK"


def come_to_later_epochs(server, changes):
    for weight in range(2, 2 + changes):
        code, text, error = run_binary("weight", at(server), node_id(server), weight)
        assert code == 0, text + error


def at(server):
    return f"127.0.0.1:{server.port}"


def node_id(server):
    return info(server, "kindred")["node_id"]


def nodes(server):
    return info(server, "kindred")["nodes"]


def refused(*command):
    """Its one sentence."""
    code, out, err = run_binary(*command, seconds=150.0)
    assert code == 1 and err.startswith("kindred: ") and err.count("\n") == 1, (code, out, err)
    return err


def test_a_node_that_has_joined_shows_the_vnodes_of_its_cluster(directory):
    first = start_alone(directory, "a")
    second = Server(f"{directory}/b", free_port(), "--vnodes", 16).start().wait_ready()
    code, out, err = run_binary("join", at(second), at(first), seconds=150.0)
    assert code == 0, out + err
    with second.client() as client:
        assert client("config", "get", "vnodes") == [b"vnodes", b"64"]


def test_a_running_node_joins(directory):
    first, second = start_alone(directory, "a"), start_alone(directory, "b")
    fill(first)
    fill(second)
    assert "back it up before you empty it" in refused("join", at(second), at(first))
    empty(second)
    assert "cannot connect to" in refused("join", at(second), f"127.0.0.1:{free_port()}")
    assert "this node itself" in refused("join", at(second), at(second))
    pid = second.pid
    code, out, err = run_binary("join", at(second), at(first), seconds=150.0)
    assert code == 0 and "has joined" in out and out.endswith("done\n"), out + err
    assert nodes(first) == nodes(second) == "2" and second.process.poll() is None
    assert info(second, "server")["process_id"] == str(pid)
    check(first, second)
    code, out, err = run_binary("join", at(second), f"127.0.0.1:{first.peer_port}")
    assert code == 0 and "is a member of that cluster already" in out, out + err
    assert "a cluster of 2 already" in refused("join", at(second), at(start_alone(directory, "c")))


def test_a_running_node_takes_the_place_of_one_that_is_gone(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    fill(cluster[0])
    spare, gone = start_alone(directory, "spare"), node_id(cluster[2])
    replace = ("replace", at(spare), gone[:10], at(cluster[0]))
    assert "is alive, and only a node that is gone can be replaced" in refused(*replace)
    with spare.client() as client:  # it is alone again, as it was
        assert client("set", "k", "v") == "OK"
        assert client("del", "k") == 1
    cluster[2].kill()
    wait_until(lambda: info(cluster[0], "kindred")["nodes_alive"] == "2", 10.0)
    code, out, err = run_binary(*replace, seconds=150.0)
    assert code == 0 and out.endswith("done\n"), out + err
    assert nodes(spare) == "3"
    check(spare)
    code, out, err = run_binary(*replace)
    assert code == 0 and "already" in out, out + err


def test_the_command_fails_if_the_node_dies_before_it_has_its_share(directory):
    first = start_alone(directory, "a")
    with first.client() as client:
        client.pipeline([("set", f"key:{n}", os.urandom(1000)) for n in range(KEYS)])
    second = Server(f"{directory}/b", free_port(), *OPTIONS, "--move-rate-bytes", 1024).start().wait_ready()
    with subprocess.Popen([BINARY, "join", at(second), at(first)], stdout=subprocess.PIPE, text=True) as join:
        assert any("has joined" in line for line in join.stdout)
        second.kill()
        assert "no longer answers" in join.stdout.read() and join.wait() == 1


def test_tools_of_redis_cluster_have_it_join(directory):
    first, second = start_alone(directory, "a"), start_alone(directory, "b")
    fill(first)
    with second.client() as client:
        assert client("kindred", "join", f"127.0.0.1:{free_port()}") == "OK"
    wait_until(lambda: "cannot connect to" in info(second, "kindred")["join_trouble"], 10.0)
    with Client(second.cluster_port) as client:
        assert client("cluster", "meet", "127.0.0.1", first.cluster_port) == "OK"
    wait_until(lambda: nodes_alive(second) == 2, 60.0, "it has joined")
    check(first, second)


def test_one_that_is_started_anew_to_join_does_no_harm(directory):
    cluster = Cluster(directory, 2, OPTIONS).start()
    fill(cluster[0])
    other = start_alone(directory, "other")
    fill(other)
    empty(other)
    come_to_later_epochs(other, changes=5)
    assert other.stop() == 0
    other.start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready(60.0)
    wait_until(lambda: nodes(cluster[0]) == "3", 10.0, "the others know it")
    check(other, *cluster)


def test_nodes_join_a_cluster_with_the_most_vnodes(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 16384)).start()
    fill(cluster[0])
    check(*cluster)


run(globals())
