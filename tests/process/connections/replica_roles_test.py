"""Which clients are shown replicas: the conversations of StackExchange.Redis and Lettuce."""

import contextlib
import socket
import subprocess

from kindred import Client, Cluster, Server, free_port, info, run, wait_until
from sentinel_ports import agreed_master, sentinel_cluster, sentinel_port


def fields(text):
    return dict(line.split(":", 1) for line in text.decode().split("\r\n") if ":" in line)


def stack_exchange(port, is_direct=False):
    """A connection after the library's handshake, with the `role` that it has heard in it."""
    client = Client(port)
    replies = client.pipeline([
        ("CLIENT", "SETNAME", "web-1"), ("CLIENT", "SETINFO", "lib-name", "SE.Redis"), ("CLIENT", "ID"),
        ("CONFIG", "GET", "databases"), ("SENTINEL", "MASTERS"),
        ("INFO", "replication"), ("INFO", "server"), ("CLUSTER", "NODES"),
        *[("GET", "__Booksleeve_TieBreak")] * is_direct, ("ECHO", "tracer")])
    client.role = fields(replies[5])["role"]
    return client


def stack_exchange_at_sentinel(server, source="127.0.0.1"):
    """A connection after the handshake with a Sentinel, in which the library sends no CLIENT command."""
    connection = socket.create_connection(("127.0.0.1", sentinel_port(server)), 30, (source, 0))
    connection.sendall(b"SENTINEL MASTERS\r\nINFO replication\r\nINFO server\r\nPING\r\n")
    with connection.makefile("rb") as lines:
        assert b"+PONG\r\n" in lines
    return connection


def masters_among(servers, **settings):
    return [server for server in servers if stack_exchange(server.port, **settings).role == "master"]


def cluster_nodes(server, library):
    with Client(server.cluster_port) as client:
        client("client", "setinfo", "lib-name", library)
        return [line.split() for line in client("cluster", "nodes").decode().splitlines()]


def test_stack_exchange_sees_one_master_through_sentinel_and_others_see_no_replica(directory):
    cluster = sentinel_cluster(directory)
    master = agreed_master(cluster)
    with stack_exchange_at_sentinel(master):
        wait_until(lambda: masters_among(cluster) == [master], 20)
        assert masters_among(cluster, is_direct=True) == list(cluster)
        assert [info(server, "replication")["role"] for server in cluster] == ["master"] * 3

        # A handshake that never ends is answered, and a replica takes writes.
        replica = next(server for server in cluster if server is not master).client()
        replica("client", "setinfo", "lib-name", "SE.Redis")
        assert fields(replica("info", "replication"))["master_port"] == str(master.port)
        assert replica("incr", "visits") == 1
    wait_until(lambda: masters_among(cluster) == list(cluster), 20)
    with stack_exchange_at_sentinel(master, source="127.0.0.2"):
        assert masters_among(cluster) == list(cluster)


def test_a_failover_makes_stack_exchange_read_the_roles_again(directory):
    cluster = sentinel_cluster(directory)
    first, second, third = sorted(cluster, key=lambda server: info(server, "kindred")["node_id"])
    with stack_exchange_at_sentinel(third):
        wait_until(lambda: masters_among(cluster) == [first], 20)
        idle, subscriber = stack_exchange(second.port), second.client()
        subscriber("subscribe", "__Booksleeve_MasterChanged")
        first.kill()
        assert subscriber.read() == [b"message", b"__Booksleeve_MasterChanged", b"*"]
        with contextlib.suppress(ConnectionResetError):
            assert idle.file.read() == b""
        wait_until(lambda: masters_among([second, third]) == [second], 20)
        first.start().wait_ready()
        wait_until(lambda: masters_among(cluster) == [first], 20)


def test_all_clients_can_be_shown_the_roles_without_a_sentinel_port(directory):
    cluster = Cluster(directory, 2, ("--replica-roles", "all")).start()
    master, replica = sorted(cluster, key=lambda server: info(server, "kindred")["node_id"])
    roles = [[b"master", 0, [[b"127.0.0.1", b"%d" % replica.port, b"0"]]],
             [b"slave", b"127.0.0.1", master.port, b"connected", 0]]
    wait_until(lambda: [server.client()("role") for server in (master, replica)] == roles, 20)
    assert info(master, "replication")["slave0"].startswith(f"ip=127.0.0.1,port={replica.port},state=online")
    assert info(replica, "replication")["master_link_status"] == "up"
    assert replica.client()("hello", 3)[b"role"] == b"replica"
    assert masters_among(cluster, is_direct=True) == [master]
    assert Client(replica.cluster_port)("role") == [b"master", 0, []]


def test_redis_rb_reads_from_a_replica_if_all_clients_are_shown_the_roles(directory):
    cluster = sentinel_cluster(directory, ("--replica-roles", "all"))
    master = agreed_master(cluster)
    wait_until(lambda: masters_among(cluster) == [master], 20)
    master.client()("set", "tea", "green")
    program = f"""print Redis.new(url: "redis://mymaster", role: :slave,
                      sentinels: [{{host: "127.0.0.1", port: {sentinel_port(master)}}}]).get("tea")"""
    assert subprocess.check_output(["ruby", "-rredis", "-e", program], timeout=60) == b"green"


def test_lettuce_finds_a_replica_for_each_live_master(directory):
    cluster = Cluster(directory).start()
    lines = cluster_nodes(cluster[0], "Lettuce")
    assert len({line[0] for line in lines}) == 6
    assert [line[1:4] for line in lines[3:]] == [[line[1], "slave", line[0]] for line in lines[:3]]
    assert len(cluster_nodes(cluster[0], "SE.Redis")) == 3
    cluster[2].kill()
    wait_until(lambda: len(cluster_nodes(cluster[0], "Lettuce")) == 5, 20)


def test_the_roles_can_be_turned_off(directory):
    server = Server(f"{directory}/node", free_port(), "--replica-roles", "none")
    server.start("--sentinel-port", str(sentinel_port(server))).wait_ready()
    assert len(cluster_nodes(server, "Lettuce")) == 1
    with stack_exchange_at_sentinel(server):
        assert server.client()("pubsub", "shardchannels") == []


if __name__ == "__main__":
    run(globals())
