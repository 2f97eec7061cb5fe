"""MIGRATE from a cluster to a Redis."""

import socket
import threading

from kindred import Cluster, ReplyError, free_port, run, wait_until
from live_import import start_node, start_redis


def migrate(client, port, key, *options, db=0, timeout_ms=5000):
    reply = client.pipeline([("migrate", "127.0.0.1", port, key, db, timeout_ms, *options)])[0]
    return str(reply) if isinstance(reply, ReplyError) else reply


def test_keys_move_with_their_expiry_or_stay(directory):
    cluster, redis = Cluster(directory).start(), start_redis(directory, "redis", "--requirepass", "")
    client, target = cluster[0].client(), redis.client()
    keys = [f"key:{i}" for i in range(150)]
    client.pipeline([("select", 2), ("set", "timed", 1, "ex", 1000), ("rpush", "list", *range(3000)),
                     *(("set", key, key) for key in keys)])
    target.pipeline([("select", 5), ("set", "key:7", "theirs"), ("config", "set", "requirepass", "pw")])
    assert migrate(client, free_port(), "missing") == "NOKEY"
    assert migrate(client, free_port(), "timed").startswith("IOERR")
    assert "replied with error: NOAUTH" in migrate(client, redis.port, "timed")
    assert migrate(client, redis.port, "timed", "copy", "auth", "pw", db=5) == "OK"
    assert 990 < target("ttl", "timed") <= 1000 and client("exists", "timed") == 1
    assert "BUSYKEY" in migrate(client, redis.port, "", "auth2", "default", "pw", "keys", "list", "none",
                                *keys, db=5)
    assert sorted(client("keys", "*")) == [b"key:7", b"timed"]
    assert (target("dbsize"), target("llen", "list"), target("get", "key:7")) == (152, 3000, b"theirs")
    client("config", "set", "slowlog-log-slower-than", 0)
    assert migrate(client, redis.port, "key:7", "replace", "auth", "pw", db=5) == "OK"
    assert target("get", "key:7") == b"key:7"
    logged = [entry[3] for entry in client("slowlog", "get", 99) if entry[3][0] == b"migrate"]
    assert logged[0][-2:] == [b"auth", b"(redacted)"]
    client.pipeline([("acl", "setuser", "u", "on", "nopass", "~a*", "+@all"), ("auth", "u", "")])
    assert migrate(client, redis.port, "", "keys", "a", "timed").startswith("NOPERM")


def test_no_write_is_lost_while_its_key_moves(directory):
    node, redis = start_node(directory), start_redis(directory)
    client, target, pushed, stop = node.client(), redis.client(), [], threading.Event()

    def push():
        with node.client() as pusher:
            while not stop.wait(0.002):
                pusher("rpush", "list", len(pushed))
                pushed.append(str(len(pushed)).encode())

    pusher, moved = threading.Thread(target=push), []
    pusher.start()
    wait_until(lambda: pushed, what="the key exists")
    for _ in range(60):
        if migrate(client, redis.port, "list", "replace") == "OK":
            moved += target("lrange", "list", 0, -1)
            target("del", "list")
    stop.set()
    pusher.join()
    assert moved and moved + client("lrange", "list", 0, -1) == pushed


def test_a_silent_target_holds_up_neither_other_clients_nor_the_end(directory):
    node = start_node(directory)
    with socket.create_server(("127.0.0.1", 0)) as silent, node.client() as client:
        port = silent.getsockname()[1]
        client("set", "k", "v")
        assert migrate(client, port, "k", timeout_ms=50).startswith("IOERR")
        client.send("migrate", "127.0.0.1", port, "k", 0, 600_000)
        wait_until(lambda: b"cmd=migrate" in node.client()("client", "list"))
        assert node.client()("get", "k") == b"v"
        assert node.stop() == 0


if __name__ == "__main__":
    run(globals())
