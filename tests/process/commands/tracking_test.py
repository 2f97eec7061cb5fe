"""CLIENT TRACKING and MONITOR see what scripts do, at whichever node these run."""

import itertools
import os

from kindred import Cluster, RedisServer, ReplyError, info, run, wait_until
from ports import free_port

OPTIONS = ("--request-timeout-ms", 20_000, "--threads", 2)
GET = "return(redis.call('get',ARGV[1]))"
LIBRARY = ("#!lua name=lib\nredis.register_function{function_name='get', flags={'no-writes'}, "
           "callback=function(_, args) return redis.call('get', args[1]) end}")
# Options of tracking, and a way to read the key @.
READS = [("", read) for read in (
    "get @", "mget other @", "object encoding @", "memory usage @", "sinter other @",
    "multi; get @; exec", f"eval {GET} 1 @ @", f"eval {GET} 0 @", f"eval_ro {GET} 1 {{@}}near @",
    f"eval {GET} 1 other @", "fcall get 0 @", "fcall_ro get 1 other @",
    f"multi; incr count; eval {GET} 0 @; exec", "eval redis.call('get','@')error() 0")] + [
    ("noloop", "set @ 1; get @"), ("noloop", "multi; set @ 1; get @; exec"),
    ("noloop", f"eval redis.call('set','@',1){GET} 0 @"),
    ("optin", f"client caching yes; eval {GET} 0 @"),
    ("optin", "multi; client caching yes; get @; exec"),
    ("optout", "multi; client caching no; get other; exec; get @")]
# Redis does not track the keys of patterns.
OWN_READS = [("", "sort_ro empty by @*"), ("", "multi; sort_ro empty alpha get @*; exec"),
             ("", "with r all get @")]
NAMES = (f"key{number}:" for number in itertools.count())


def parse(text, key=""):
    return [command.split() for command in text.replace("@", key).split(";")]


def tracker(server, options):
    client = server.client(timeout=30)
    client("hello", 3)
    client("client", "tracking", "on", *options.split())
    return client


def invalidation(*keys):
    return [b"invalidate", [key.encode() for key in keys]]


def check_reads(server, writer, reads):
    for (options, read), key in zip(reads, NAMES):
        with tracker(server, options) as client:
            replies = client.pipeline(parse(read, key))
            assert isinstance(replies[-1], ReplyError) == ("error" in read), (read, replies)
            assert client("ping") == "PONG", read
            writer("set", key, "new")
            assert client.read() == invalidation(key), read


def check_blocking_read(server, writer):
    key = next(NAMES)
    with tracker(server, "") as client:
        client.send("xread", "block", 0, "streams", key, "$")
        wait_until(lambda: info(server, "clients")["blocked_clients"] == "1", 30, "it is blocked")
        writer("xadd", key, 1, "f", "v")
        assert invalidation(key) in [client.read(), client.read()]


def check_broadcasts(server, writer):
    prefix = next(NAMES)
    with tracker(server, f"bcast prefix {prefix} noloop") as client:
        for write, keys in (("mset @d 1 @a 1 @c 1 unseen 1 @b 1 @a 2 @e 1 @f 1", "abcdef"),
                            ("del @a @b @absent @c", "abc"), ("msetnx @a 1 @b 1 @c 1", "abc"),
                            ("multi; incr @a; get @b; incr @c; incr @a; del @d; exec", "acd"),
                            ("eval redis.call('mset','@a',1,'@f',1) 0", "af"),
                            ("rename @a @g", "ag")):
            assert client("mset", f"{prefix}own", 1, f"{prefix}mine", 1) == "OK"
            writer.pipeline(parse(write, prefix))
            message = client.read()
            assert message == invalidation(*[prefix + key for key in keys]), (write, message)


def check_unblocked_move(server, writer):
    source, target = next(NAMES), next(NAMES)
    with tracker(server, "") as client:
        client("llen", target)
        client.send("blmove", source, target, "left", "left", 0)
        wait_until(lambda: info(server, "clients")["blocked_clients"] == "1", 30, "it is blocked")
        writer("rpush", source, "element")
        assert [client.read(), client.read()] == [b"element", invalidation(target)]


def check_monitor(server):
    """The script finds its keys one by one, so Kindred runs it several times."""
    script = ("redis.call('incr',redis.call('get','@'))redis.pcall('nosuch')"
              "redis.call('select',1)return(redis.call('exists','@'))")
    for keys, key in zip(("0", "1 @", "1 other"), NAMES):
        call = f"eval {script} {keys}"
        inner = [("0 lua", "get @"), ("0 lua", "incr {@}n"), ("1 lua", "select 1"),
                 ("1 lua", "exists @")]
        with server.client(timeout=30) as client, server.client(timeout=30) as monitor:
            client("set", key, f"{{{key}}}n")
            monitor("monitor")
            rest = ["exec", "sort empty by w*", "move other 1", "fcall get 0 @"]
            replies = client.pipeline(parse("; ".join([call, "multi", call, *rest, "ping"]), key))
            assert replies[:6] == [0, "OK", "QUEUED", [0], [b""], 0], replies
            own = "0 {}:{}".format(*client.socket.getsockname())
            for source, command in [(own, call), *inner, (own, "multi"), (own, call), *inner,
                                    *[(own, each) for each in rest], ("0 lua", "get @"),
                                    (own, "ping")]:
                words = " ".join(f'"{word}"' for word in parse(command, key)[0])
                line = monitor.read()
                assert line.endswith(f" [{source}] {words}"), (line, source, words)


def check_all(servers, reads):
    with servers[0].client(timeout=30) as writer:
        writer("function", "load", LIBRARY)
        writer("rpush", "empty", "")
        for server in servers:
            check_reads(server, writer, reads)
            check_blocking_read(server, writer)
            check_unblocked_move(server, writer)
            check_broadcasts(server, writer)
            check_monitor(server)


def test_redis(directory):
    """Before version 7.2 it tracks only the keys that a script declares."""
    redis = RedisServer(os.path.join(directory, "redis"), free_port()).start().wait_ready()
    is_old = info(redis, "server")["redis_version"].startswith("7.0")
    check_all([redis], [(options, read) for options, read in READS
                        if not (is_old and ("eval" in read or "fcall" in read))])


def test_one_node(directory):
    check_all(Cluster(directory, 1, OPTIONS).start(), READS + OWN_READS)


def test_each_of_three_nodes(directory):
    check_all(Cluster(directory, 3, OPTIONS).start(), READS + OWN_READS)


if __name__ == "__main__":
    run(globals())
