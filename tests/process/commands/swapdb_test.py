"""SWAPDB: all that names a database finds the other one's keys, as on Redis, at every node."""

import os

from kindred import Cluster, RedisServer, ReplyError, Server, free_port, info, run

IN_ANOTHER = "redis.call('select', ARGV[1]) return {redis.call('get', 'k'), redis.call('dbsize')}"
COMMANDS = [command.split() for command in """
    set k zero; select 1; mset k one only 1; select 2; set k two ex 1000; select 0
    swapdb 0 1; get k; dbsize; keys o*; swapdb 1 2; select 1; get k; persist k; select 2; get k
    select 0; copy k k db 0; copy k c db 1; move only 2; select 1; get c; select 2; get only
    watch k; swapdb 2 0; multi; get k; exec
    watch c; swapdb 2 1; multi; get k; exec
    watch none; swapdb 2 1; multi; get k; exec
    watch k; swapdb 0 1; multi; get k; exec
    multi; set k before; swapdb 2 3; get k; set k after; select 3; get k; exec
    flushdb; get k; select 2; get k; select 0; get k
""".strip().replace("\n", ";").split(";")] + [["eval", IN_ANOTHER, 0, db] for db in range(4)]


def replies(server):
    with server.client() as client:
        return [(command, repr(reply)) for command, reply in zip(COMMANDS, client.pipeline(COMMANDS))]


def expect_value(servers, value):
    for server in servers:
        with server.client() as client:
            assert client("get", "k") == value, server.port


def test_commands_answer_as_on_redis(directory):
    redis = RedisServer(os.path.join(directory, "redis"), free_port()).start().wait_ready()
    wanted = replies(redis)
    alone = Server(os.path.join(directory, "alone"), free_port()).start().wait_ready()
    # With W ALL the count of each replica is right at once.
    for server in alone, Cluster(directory, options=("--write-quorum", "all")).start()[1]:
        for ours, theirs in zip(replies(server), wanted):
            assert ours == theirs, (ours, theirs)
        assert info(server, "keyspace").keys() == info(redis, "keyspace").keys()


def test_all_nodes_have_swapped_when_it_is_answered_and_after_a_crash(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        client.pipeline([("set", "k", 0), ("select", 1), ("set", "k", 1)])
    for swaps in range(1, 10):
        with cluster[swaps % 3].client() as client:
            assert client("swapdb", 0, 1) == "OK"
        expect_value(cluster, b"%d" % (swaps % 2))
    for server in cluster:
        server.kill()
    cluster.restart()
    new = Server(os.path.join(directory, "new"), free_port())
    new.start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready()
    cluster.servers.append(new)
    expect_value(cluster.wait_ready(), b"1")


def test_notifications_name_the_database_as_clients_do(directory):
    server = Server(os.path.join(directory, "node"), free_port(), "--notify-keyspace-events", "E$")
    with server.start().wait_ready().client() as client, server.client() as listener:
        listener("psubscribe", "*")
        client("swapdb", 0, 5)
        client("set", "k", "v")
        assert listener.read()[2:] == [b"__keyevent@0__:set", b"k"]


def test_it_is_refused_while_a_member_is_down(directory):
    cluster = Cluster(directory).start()
    cluster[2].kill()
    cluster.wait_ready(alive=2)
    with cluster[0].client() as client:
        _, refusal = client.pipeline([("set", "k", "v"), ("swapdb", 0, 1)])
        assert isinstance(refusal, ReplyError) and "a member is down" in str(refusal), refusal
        cluster[2].start()
        expect_value(cluster.wait_ready(), b"v")
        assert client("swapdb", 0, 1) == "OK"
    expect_value(cluster, None)


run(globals())
