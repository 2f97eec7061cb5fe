"""What the tests of backups and exports share: data of all types, and a Redis to judge it."""

import random

from kindred import Cluster, ReplyError, run_binary
from live_import import FAR_MS, start_redis

LIBRARY = "#!lua name=answers\nredis.register_function('answer', function() return 42 end)"


def address(server):
    return f"127.0.0.1:{server.port}"


def succeeds(*args):
    code, output, errors = run_binary(*args, seconds=120)
    assert code == 0, (args, output, errors)
    return output + errors


def cluster_in(directory, name, nodes, *options):
    cluster = Cluster(directory, nodes, ("--vnodes", 64, "--threads", 1, *options))
    for server in cluster:
        server.directory += name
        server.log = server.directory + ".log"
    return cluster.start()


def fails(words, *args):
    code, _, errors = run_binary(*args, seconds=60)
    assert code == 1 and words in errors, (code, errors)
    return errors


def redis_in(directory, name):
    """It loads the dump.rdb that is there, and checks it closely."""
    return start_redis(directory, name, "--sanitize-dump-payload", "yes")


def write_all(server, commands):
    with server.client(timeout=60) as client:
        for first in range(0, len(commands), 500):
            replies = client.pipeline(commands[first:first + 500])
            assert not [reply for reply in replies if isinstance(reply, ReplyError)], replies


def fill_strings(server, count):
    write_all(server, [("set", f"key:{i}", random.randbytes(100)) for i in range(count)])


def fill_all_types(server):
    """Small and large ones; the same at every server."""
    draw = random.Random(1)
    commands = [("function", "load", LIBRARY), ("set", "", ""), ("set", b"\xff\0", -5),
                ("set", "large", draw.randbytes(1 << 20)), ("pfadd", "visitors", 1, 2, 3)]
    for db, size in ((0, 3), (1, 2500), (15, 200)):
        names = [draw.randbytes(3000 if i == 100 else 20) for i in range(size)]
        commands += [
            ("select", db), ("set", "string", size, "pxat", FAR_MS), ("rpush", "list", *names),
            ("sadd", "set", *names), ("sadd", "numbers", *range(size)), ("pexpireat", "set", FAR_MS),
            ("hset", "hash", *names, *reversed(names)), ("zadd", "zset", "-inf", "last"),
            ("zadd", "zset", *(word for name in names for word in (draw.random(), name))),
            *(("xadd", "stream", f"{i + 1}-1", i % 3, name) for i, name in enumerate(names)),
            ("xgroup", "create", "stream", "group", 0),
            ("xgroup", "create", "empty", "group", 0, "mkstream"),
            *(("xreadgroup", "group", "group", name, "count", size // 2, "streams", "stream", ">")
              for name in ("one", "two")),
            ("xdel", "stream", "1-1")]
    write_all(server, commands)


def digest(redis):
    """DEBUG DIGEST, and what that leaves out: functions, expiry times and consumer groups."""
    with redis.client() as client:
        facts = [client("debug", "digest"), client("function", "dump")]
        for db in (1, 15):
            client("select", db)
            pending = client("xpending", "stream", "group", "-", "+", 10_000)
            facts += [client("pexpiretime", "set"), client("xinfo", "groups", "stream"),
                      [(entry, consumer, count) for entry, consumer, _, count in pending]]
    return facts
