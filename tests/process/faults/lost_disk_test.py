"""A node whose disk is lost comes back empty, takes its old place, and gets back what it held."""

import shutil
import time

from kindred import Cluster, ReplyError, Server, free_port, info, run, run_binary, wait_until
from load import Load

KEYS = 500
OPTIONS = ("--vnodes", 64)  # each is compared by itself


def lose(server):
    """The machine is gone, and the disk with it."""
    server.kill()
    shutil.rmtree(server.directory)


def is_filled(server):
    return info(server, "kindred").get("filling") == "0"


def says_filled(server):
    """Since its last start."""
    return "now counts towards quorums" in server.log_text().rpartition("ready: ")[2]


def reaches_all_replicas(server):
    """Reads keys that nobody has written, so that nothing is repaired by it."""
    with server.client(timeout=20.0) as client:
        replies = client.pipeline([("with", "r", "all", "get", f"none:{n}") for n in range(100)])
    return set(replies) == {None}


def read_all(server, keys):
    """At all replicas. A node that has just come back may have to be asked again."""
    with server.client(timeout=20.0) as client:
        replies = client.pipeline([("with", "r", "all", "get", key) for key in keys])
        return [client("with", "r", "all", "get", key) if isinstance(reply, ReplyError) else reply
                for key, reply in zip(keys, replies)]


def test_nothing_is_lost_with_one_disk_after_the_other(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    gone, next_gone = cluster[2], cluster[1]
    deleted = [f"deleted:{number}" for number in range(KEYS)]
    with cluster[0].client() as client:
        assert set(client.pipeline([("set", key, "v") for key in deleted])) == {"OK"}
        assert set(client.pipeline([("del", key) for key in deleted[:KEYS // 2]])) == {1}
    gone_id = info(gone, "kindred")["node_id"]
    with Load([cluster[0], cluster[1]]) as load:
        load.wait_for_acks(500, "by three nodes")
        lose(gone)
        load.wait_for_acks(500, "without one")
        with cluster[0].client() as client:
            assert set(client.pipeline([("del", key) for key in deleted[KEYS // 2:]])) == {1}
        # At another port, as a machine that was bought for it.
        fresh = Server(gone.directory, free_port()).start(
            "--replace", gone_id[:8], "--join", f"127.0.0.1:{cluster[0].peer_port}",
            "--move-rate-bytes", "1kb")
        cluster.servers[2] = fresh
        fresh.wait_ready()
        # Half-way it is killed, and so is one of those that it is filled from.
        assert not is_filled(fresh)
        fresh.kill()
        fresh.start("--replace", gone_id[:8], "--join", f"127.0.0.1:{cluster[0].peer_port}")
        fresh.wait_ready()
        next_gone.kill()
        next_gone.start().wait_ready()
        begun = time.monotonic()
        wait_until(lambda: is_filled(fresh), 30.0, "it is filled")
        print(f"    filled within {time.monotonic() - begun:.1f} s, under load")
        wait_until(lambda: says_filled(fresh), 5.0, "the log says so")
        load.wait_for_acks(500, "by three nodes again")
    cluster.wait_ready()
    lose(next_gone)
    load.check([cluster[0], fresh])
    # Started as ever, at its old address.
    next_gone.start("--join", f"127.0.0.1:{fresh.peer_port}").wait_ready()
    wait_until(lambda: is_filled(next_gone), 30.0, "it is filled, too")
    wait_until(lambda: says_filled(next_gone), 5.0, "the log tells of a short fill")
    cluster.wait_ready()
    wait_until(lambda: all(is_filled(server) for server in cluster), 5.0, "all count")
    wait_until(lambda: all(map(reaches_all_replicas, cluster)), what="all know that it counts")
    assert read_all(next_gone, load.acked) == [value.encode() for value in load.acked.values()]
    assert set(read_all(fresh, deleted)) == {None}
    code, out, _ = run_binary("status", f"127.0.0.1:{fresh.port}")
    assert code == 0 and out.count(" alive ") == 3, out


def refusal(server, *options):
    server.start(*options)
    assert server.process.wait(30) == 1
    return server.log_text().splitlines()[-1]


def test_what_cannot_be_replaced_is_told(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    with cluster[0].client() as client:
        assert client("set", "k", "v") == "OK"
    alive_id = info(cluster[1], "kindred")["node_id"]
    join = ("--join", f"127.0.0.1:{cluster[0].peer_port}")
    fresh = Server(directory + "/fresh", free_port())
    said = refusal(fresh, "--replace", alive_id, *join)
    assert f"node {alive_id}" in said and "is alive" in said, said
    said = refusal(fresh, "--replace", "0123456789", *join)
    assert "it has no node 0123456789" in said, said
    said = refusal(fresh, "--replace", alive_id)
    assert "replace needs join" in said, said
    said = refusal(fresh, "--replace", "node-2", *join)
    assert "has to be the id of a node" in said, said
    cluster[2].kill()
    said = refusal(cluster[2], "--replace", alive_id, *join)
    assert "needs an empty one" in said, said
    # The old node comes back when another has its place.
    gone_id = info(cluster[1], "kindred")["node_id"]
    cluster[2].start()
    cluster.wait_ready()
    cluster[1].kill()
    fresh.start("--replace", gone_id, *join).wait_ready()
    said = refusal(cluster[1])
    assert "this node was removed or replaced" in said, said


run(globals())
