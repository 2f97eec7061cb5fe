"""When a RESP3 client gets invalidations and messages."""

from kindred import Cluster, info, run, wait_until


def tracking_client(server):
    client = server.client()
    client("hello", 3)
    client("client", "tracking", "on")
    return client


def test_pushes_pass_a_command_that_waits(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 64, "--enable-debug-command", "yes")).start()
    other = cluster[1].client()
    waits = [(("blpop", "list", 0), ("rpush", "list", "x"), [b"list", b"x"]),
             (("bzpopmin", "zset", 0), ("zadd", "zset", 1, "x"), [b"zset", b"x", 1.0]),
             (("debug", "sleep", 60), None, None)]
    for waiting, ending, reply in waits:
        key = waiting[0].encode()
        with tracking_client(cluster[0]) as client:
            client("subscribe", key)
            client.send_raw(client.encode("get", key) + client.encode(*waiting))
            assert client.read() is None
            if ending:
                wait_until(lambda: info(cluster[0], "clients")["blocked_clients"] == "1")
            other("set", key, 1)
            assert client.read() == [b"invalidate", [key]]
            other("publish", key, "news")
            assert client.read() == [b"message", key, b"news"]
            if ending:
                other(*ending)
                assert client.read() == reply
                assert client("ping") == "PONG"


def test_an_unblocked_command_is_answered_before_its_own_invalidation(directory):
    server = Cluster(directory, 1).start()[0]
    other, client = server.client(), tracking_client(server)
    other("rpush", "to", "a")
    assert client("lrange", "to", 0, -1) == [b"a"]
    client.send("blmove", "from", "to", "left", "left", 0)
    wait_until(lambda: info(server, "clients")["blocked_clients"] == "1")
    other("rpush", "from", "b")
    assert [client.read(), client.read()] == [b"b", [b"invalidate", [b"to"]]]


def test_a_smaller_table_invalidates_at_once(directory):
    server = Cluster(directory, 1).start()[0]
    client = tracking_client(server)
    client("mget", "a", "b", "c")
    server.client()("config", "set", "tracking-table-max-keys", 1)
    assert [client.read()[0], client.read()[0]] == [b"invalidate"] * 2
    assert info(server, "stats")["tracking_total_keys"] == "1"


if __name__ == "__main__":
    run(globals())
