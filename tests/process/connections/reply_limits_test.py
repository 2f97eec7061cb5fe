"""A reply counts against its client's limits while it is built, at whichever node that is."""

import json
import os

from kindred import Cluster, ReplyError, info, run, wait_until
from peak_memory import growth_of

MB = 1 << 20
VALUE = "x" * MB
OPTIONS = ("--vnodes", 64, "--request-timeout-ms", 20_000)
LIMIT = ("client-output-buffer-limit", "normal 8mb 0 0")
FILL = [("set", "{k}s", VALUE), ("hset", "{k}h", "f", VALUE), ("sadd", "{k}e", VALUE),
        ("zadd", "{k}z", 1, VALUE), ("xadd", "{k}x", 1, "f", VALUE),
        ("rpush", "{k}l", *["s"] * 400), ("json.set", "{k}j", "$", json.dumps([VALUE])),
        ("json.set", "{k}n", "$", json.dumps([0] * 400))]
MGET = ("mget", *["{k}s"] * 400)
REPEATS = "$[" + ",".join(["0"] * 400) + "]"
SCRIPT = "local v, t = redis.call('get', KEYS[1]), {} for i = 1, 400 do t[i] = v end return t"


def transaction(*commands):
    return [("multi",), *commands, ("exec",)]


# Each would be answered with 400 MB.
LARGE = [[command] for command in (
    MGET, (*MGET, "other"), ("with", "r", "all", *MGET), ("hmget", "{k}h", *["f"] * 400),
    ("hgetex", "{k}h", "ex", 1000, "fields", 400, *["f"] * 400),
    ("hrandfield", "{k}h", -400, "withvalues"), ("srandmember", "{k}e", -400),
    ("zrandmember", "{k}z", -400), ("xread", "streams", *["{k}x"] * 400, *[0] * 400),
    ("xread", "block", 0, "streams", *["{k}x"] * 400, *[0] * 400),
    ("sort", "{k}l", "by", "nosort", "get", "{k}*"), ("sort_ro", "{k}e", "alpha", *["get", "#"] * 400),
    ("json.get", "{k}j", REPEATS), ("json.resp", "{k}j", REPEATS),
    ("json.get", "{k}n", "indent", VALUE), ("json.mget", *["{k}j"] * 400, "$"),
    ("eval", SCRIPT, 1, "{k}s"), ("command", "docs", *["client"] * 50_000))] + [
    transaction(*[("get", "{k}s")] * 400), transaction(("incr", "other"), MGET),
    transaction(*[("get", "{k}s"), ("dbsize",)] * 400)]


def started(directory, nodes, *setting):
    cluster = Cluster(directory, nodes, OPTIONS).start()
    with cluster[0].client(timeout=60) as client:
        assert not any(isinstance(reply, ReplyError) for reply in client.pipeline(FILL))
    for server in cluster:
        server.client()("config", "set", *setting)
    return cluster


def expect_closed(cluster, server, commands):
    name = str([command[:3] for command in commands[:3]])[:200]

    def send():
        with server.client(timeout=60) as client:
            try:
                reply = client.pipeline(commands)[-1]
            except ConnectionError:
                return
        raise AssertionError(f"{name} was answered: {str(reply)[:100]}")

    grown = growth_of(cluster, send)
    assert grown < 100 * MB or os.environ.get("KINDRED_SANITIZER"), (name, grown // MB)


def test_one_node_closes_the_client_before_it_grows(directory):
    cluster = started(directory, 1, *LIMIT)
    for commands in LARGE:
        expect_closed(cluster, cluster[0], commands)
    assert cluster[0].log_text().count("exceeds client-output-buffer-limit") == len(LARGE)
    assert cluster[0].client()(*MGET[:8]) == [VALUE.encode()] * 7


def test_no_node_of_a_cluster_grows(directory):
    """One is the keys' primary, two are replicas, and one does not hold them."""
    cluster = started(directory, 4, *LIMIT)
    for server in cluster:
        for commands in LARGE:
            expect_closed(cluster, server, commands)
        assert server.client()(*MGET[:8]) == [VALUE.encode()] * 7


def test_the_writes_of_a_closed_client_take_effect_whole(directory):
    cluster = started(directory, 3, *LIMIT)
    for count, server in enumerate(cluster, 1):
        expect_closed(cluster, server, transaction(
            ("incr", "{k}a"), MGET, ("eval", "return redis.call('incr', KEYS[1])", 1, "{k}b"),
            ("json.numincrby", "{k}n", "[0]", 1), ("json.arrappend", "{k}n", ".", 0), ("dbsize",),
            ("incr", "c")))
        with server.client() as client:
            assert client("mget", "{k}a", "{k}b", "c") == [b"%d" % count] * 3
            assert json.loads(client("json.get", "{k}n")) == [count] + [0] * (399 + count)


def test_maxmemory_clients_evicts_all_but_exempt_and_silent_clients(directory):
    cluster = started(directory, 1, "maxmemory-clients", "8mb")
    expect_closed(cluster, cluster[0], [MGET])
    assert info(cluster[0], "stats")["evicted_clients"] == "1"
    with cluster[0].client(timeout=60) as client:
        client.send("client", "reply", "skip")
        client.send(*MGET)
        assert client("client", "no-evict", "on") == "OK"
        assert len(client(*MGET[:21])) == 20


def test_a_listing_ends_at_the_limit(directory):
    cluster = started(directory, 1, "client-output-buffer-limit", "normal 100kb 0 0")
    cluster[0].client().pipeline([("set", f"{i:0200}", 1) for i in range(2000)])
    expect_closed(cluster, cluster[0], [("keys", "*")])
    assert "a reply to client" in cluster[0].log_text()


def test_maxmemory_clients_bounds_the_replies_that_many_clients_ask_for_at_once(directory):
    node = started(directory, 1, "maxmemory-clients", "8mb")[0]
    clients = [node.client(timeout=60) for _ in range(60)]
    assert {client("ping") for client in clients} == {"PONG"}

    def send():
        node.pause()  # so that one turn reads them all
        for client in clients:
            client.send(*MGET[:8])
        node.resume()
        wait_until(lambda: int(info(node, "stats")["evicted_clients"]) >= 50, 60)

    assert growth_of([node], send) < 100 * MB or os.environ.get("KINDRED_SANITIZER")


if __name__ == "__main__":
    run(globals())
