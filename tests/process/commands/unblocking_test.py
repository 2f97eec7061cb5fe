"""Blocked clients are served before the next command runs. Redis gives the expected replies."""

import contextlib
import os

from kindred import Cluster, RedisServer, ReplyError, info, run, wait_until
from ports import free_port

OPTIONS = ("--request-timeout-ms", 20_000, "--threads", 2)
PUSH = "return(redis.call('rpush','a','x'))"
LIBRARY = f"#!lua name=lib\nredis.register_function('push', function() {PUSH} end)"
SETUP = ("select 1; del a; rpush a far; select 0; del a b c l z s g; rpush l x; zadd z 1 x; "
         "xadd s 1 f v; xgroup create g g $ mkstream")

LIST_WAITS = ["blpop a 0", "brpop b a 0", "blmove a b left left 0", "brpoplpush a b 0",
              "blmpop 0 2 b a left count 2"]
LIST_FILLS = ["lpush a x y", "lmove l a left left", "rpoplpush l a", "blmove l a left left 0",
              "rename l a", "renamenx l a", "copy l a", "sort l alpha store a",
              "sort l by w* store a", "restore a 0 DUMP", "select 1; move a 0; select 0",
              "select 1; copy a a db 0; select 0", "swapdb 0 1", "multi; rpush a x; exec",
              "multi; rpush a x; rpush c x; exec", f"eval {PUSH} 1 a", f"eval {PUSH} 1 c",
              f"eval {PUSH} 0", "fcall push 0", f"multi; eval {PUSH} 0; exec"]
REMOVALS = ["unlink a b", "lpop a", "blpop a l 0", "ltrim a 1 0", "lrem a 0 x", "set a text",
            "rename a c", "pexpire a 0", "flushdb", "multi; del a; exec", "llen a", "lpush a y",
            "eval return(redis.call('del','a')) 1 a"]
SET_WAITS = ["bzpopmin a 0", "bzpopmax b a 0", "bzmpop 0 2 b a min"]
SET_FILLS = ["zincrby a 1 x", "zunionstore a 1 z", "zinterstore a 1 z", "zdiffstore a 1 z",
             "zrangestore a z 0 -1", "geoadd a 1 1 x"]

# What each waiting client sends, and the pipeline of the writer.
CASES = [
    *[([wait], "rpush a x; del a") for wait in LIST_WAITS],
    *[(["blpop a 0"], f"{fill}; del a") for fill in LIST_FILLS],
    *[(["blpop a 0"], f"rpush a x; {removal}") for removal in REMOVALS],
    *[([wait], "zadd a 1 x; zrem a x") for wait in SET_WAITS],
    *[(["bzpopmin a 0"], f"{fill}; del a") for fill in SET_FILLS],
    (["xread block 0 streams a $"] * 2, "xadd a 1 f v; xadd a 2 f v; del a"),
    (["xread block 0 streams a 1"], "xadd a 1 f v; xadd a 2 f v; xtrim a maxlen 0"),
    (["xread block 0 streams a 0"], "rename s a; del a"),
    (["xreadgroup group g me block 0 streams g >"] * 2, "xadd g 1 f v; xadd g 2 f v; xdel g 1 2"),
    (["xreadgroup group g me block 0 streams g >"], "xgroup destroy g g; xgroup create g g $"),
    (["blpop a 0"] * 3, "rpush a 1 2; del a; rpush a 3 4; del a"),
    (["blpop a 0; del a", "blpop a 0"], "rpush a 1 2"),
    (["blpop a b 0"], "rpush b 1; rpush a 2; del a b"),
    (["blpop b a 0"], "zadd a 1 x; rpush b 1; del b"),
    (["blpop a 0"], "multi; rpush a 1; del a; exec; rpush a 2; del a"),
    (["brpoplpush a b 0", "brpoplpush b c 0", "blpop c 0"], "rpush a x; del a b c"),
    (["brpoplpush a b 0", "brpoplpush b a 0"], "rpush a x; llen a; llen b"),
]


def parse(text, dump=None):
    return [[dump if word == "DUMP" else word for word in command.split()]
            for command in text.split(";")]


def block(server, client, commands):
    before = info(server, "clients")["blocked_clients"]
    client.send_raw(b"".join(client.encode(*command) for command in commands))
    wait_until(lambda: info(server, "clients")["blocked_clients"] != before, 30, "it is blocked")


def replies_to(server, waits, pipeline):
    with contextlib.ExitStack() as stack:
        writer, *waiters = [stack.enter_context(server.client(timeout=30))
                            for _ in range(1 + len(waits))]
        dump = writer.pipeline(parse(f"{SETUP}; dump l"))[-1]
        for client, wait in zip(waiters, waits):
            block(server, client, parse(wait))
        replies = writer.pipeline(parse(pipeline, dump))
        assert info(server, "clients")["blocked_clients"] == "0", (waits, pipeline, replies)
        replies += [client.read() for client, wait in zip(waiters, waits) for _ in parse(wait)]
    return [str(reply).split()[0] if isinstance(reply, ReplyError) else reply for reply in replies]


def compare_with_redis(directory, nodes):
    redis = RedisServer(os.path.join(directory, "redis"), free_port()).start().wait_ready()
    cluster = Cluster(directory, nodes, OPTIONS).start()
    for server in redis, cluster[0]:
        with server.client(timeout=30) as client:
            client("function", "load", LIBRARY)
    expected = [replies_to(redis, *case) for case in CASES]
    for server in cluster:
        for case, wanted in zip(CASES, expected):
            replies = replies_to(server, *case)
            assert replies == wanted, (case, replies, wanted)
        # The reply to a push also says that no other connection can take its element.
        with server.client(timeout=30) as waiter, server.client(timeout=30) as writer, \
                cluster[0].client(timeout=30) as other:
            block(server, waiter, parse("blpop q 0"))
            assert (writer("rpush", "q", "x"), other("del", "q")) == (1, 0)
            assert waiter.read() == [b"q", b"x"]


def test_one_node(directory):
    compare_with_redis(directory, 1)


def test_each_of_three_nodes(directory):
    compare_with_redis(directory, 3)


if __name__ == "__main__":
    run(globals())
