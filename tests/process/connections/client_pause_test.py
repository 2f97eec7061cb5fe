"""CLIENT PAUSE and CLIENT KILL in a cluster: when they have answered, the writes have stopped."""

import contextlib
import socket
import threading
import time

from kindred import Client, Cluster, ReplyError, info, run, wait_until

COUNTERS = [f"counter{number}" for number in range(50)]


@contextlib.contextmanager
def flooding(servers):
    """Keeps deep pipelines of increments in flight, on a connection named `flood` to each."""

    def write(client):
        batch = b"".join(client.encode("incr", key) for key in COUNTERS * 20)
        with contextlib.suppress(OSError):
            while True:
                client.send_raw(batch)

    def read(client):
        with contextlib.suppress(OSError):
            while client.socket.recv(1 << 16):
                pass

    clients = [server.client(timeout=60) for server in servers]
    for client in clients:
        client("client", "setname", "flood")
    threads = [threading.Thread(target=work, args=(client,))
               for client in clients for work in (write, read)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        for client in clients:
            with contextlib.suppress(OSError):
                client.socket.shutdown(socket.SHUT_RDWR)
        for thread in threads:
            thread.join()
        for client in clients:
            client.close()


def total(client):
    return sum(int(value or 0) for value in client.pipeline([("get", key) for key in COUNTERS]))


def expect_no_write_after(cluster, *command):
    with cluster[0].client(timeout=30) as client, flooding(cluster):
        before = total(client)
        wait_until(lambda: total(client) > before + 2000, 30)
        reply = client(*command)
        stopped_at = total(client)
        time.sleep(0.5)
        assert total(client) == stopped_at
        client("client", "unpause")
        return reply


def is_held(server):
    """A write waits there, and a read does not."""
    with server.client() as writer, server.client() as reader:
        number = writer("client", "id")
        writer.send("set", "held", 1)
        wait_until(lambda: b" flags=b " in reader("client", "list", "id", number) or
                   reader("get", "held") is not None)
        return reader("get", "held") is None


def test_no_write_takes_effect_after_a_pause_or_a_kill(directory):
    cluster = Cluster(directory).start()
    for _ in range(3):
        assert expect_no_write_after(cluster, "client", "kill", "name", "flood") == 3
    for _ in range(3):
        assert expect_no_write_after(cluster, "client", "pause", 60_000, "write") == "OK"


def test_a_pause_outlasts_its_node_and_restarts(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        assert client("client", "pause", 600_000, "write") == "OK"
    for server in cluster:
        server.kill()
        server.start().wait_ready()
        assert is_held(server)
        cluster.wait_ready()
    with cluster[1].client() as client:
        assert client("client", "unpause") == "OK"
    assert not is_held(cluster[0])


def test_a_pause_names_a_node_that_it_misses_and_covers_it_later(directory):
    cluster = Cluster(directory).start()
    missed = info(cluster[2], "kindred")["node_id"][:8]
    cluster[2].kill()
    with cluster[0].client() as client:
        reply = client.pipeline([("client", "pause", 600_000, "write")])[0]
    assert isinstance(reply, ReplyError) and str(reply).startswith("TRYAGAIN") and missed in str(reply), reply
    assert is_held(cluster[0]) and is_held(cluster[1])
    cluster[2].start().wait_ready()
    assert is_held(cluster[2])


def test_nothing_expires_or_is_evicted_during_a_pause(directory):
    cluster = Cluster(directory, 3, ("--maxmemory-policy", "allkeys-lru")).start()
    with cluster[0].client() as client:
        client.pipeline([("set", f"key{number}", "v" * 10_000) for number in range(200)])
        replies = client.pipeline([("multi",), ("set", "short", 1, "px", 1000),
                                   ("client", "pause", 600_000, "write"), ("set", "later", 1), ("exec",)])
        assert replies[-1] == ["OK", "OK", "OK"]
        for server in cluster:
            with server.client() as each:
                each("config", "set", "maxmemory", "1mb")
        wait_until(lambda: client("get", "short") is None)
        time.sleep(1)
        assert client("dbsize") == 202
        client("client", "unpause")
        wait_until(lambda: client("dbsize") < 150 and info(cluster[0], "stats")["expired_keys"] == "1")


def test_the_cluster_port_pauses_one_node(directory):
    cluster = Cluster(directory).start()
    with Client(cluster[0].cluster_port) as client:
        assert client("client", "pause", 600_000, "write") == "OK"
    assert is_held(cluster[0]) and not is_held(cluster[1])


if __name__ == "__main__":
    run(globals())
