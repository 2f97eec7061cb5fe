"""How large a transaction may be, what it fetches, and that it keeps to maxmemory."""

import itertools
import pathlib

from kindred import Cluster, ReplyError, check_time, run, temporary_directory, wait_until
from wide_load import SET_KEYS, cpu_seconds, multi, pairs


def keys_elsewhere(server, count):
    """Keys of which this node is no replica."""
    with server.client() as client:
        names = (f"key:{n}" for n in itertools.count())
        foreign = (key for key in names if all(server.port not in each for each in client("owners", key)[-1]))
        return list(itertools.islice(foreign, count))


def is_oom(reply):
    return isinstance(reply, ReplyError) and "OOM" in str(reply)


def test_full_primaries_refuse_what_adds_data(directory):
    cluster = Cluster(directory, 5).start()
    a, b, c, d, queue, large = keys_elsewhere(cluster[0], 6)
    with cluster[0].client() as client:
        client("mset", a, "1", b, "2")
        client("rpush", queue, "x", "y", "z")
        client("rpush", large, *(f"{n:0100}" for n in range(50_000)))
        payload = client("dump", large)
        for key in (a, b, c, d, queue):
            client("set", f"{{{key}}}:ballast", "x" * (2 << 20))
        for server in cluster:
            with server.client() as its:
                its("config", "set", "maxmemory", 1 << 20)
        probes = [("set", f"{{{key}}}:probe", 1) for key in (a, b, c, d, queue)]
        wait_until(lambda: all(map(is_oom, client.pipeline(probes))), what="the primaries are full")

        for commands in ([("mset", c, 1, d, 1)], [("mset", *pairs((c, d), "x" * 500_000))], [("msetnx", c, 1, d, 1)],
                         [("copy", a, c)], [("copy", large, c)], [("restore", c, 0, payload)],
                         [("lmove", queue, c, "left", "left")], [("eval", SET_KEYS, 2, c, d, 1)],
                         multi([("del", a), ("append", b, "x")])):
            assert is_oom(client.pipeline(commands)[-1]), commands[0][0]
            assert client("mget", a, b) == [b"1", b"2"] and client("exists", c, d) == 0

        # In a pipeline each keeps its own outcome.
        replies = client.pipeline([*multi([("lpop", queue), ("expire", a, 1000)]), *multi([("incr", a), ("incr", b)])])
        assert replies[3] == [b"x", 1] and is_oom(replies[7]), replies
        assert client("rename", a, c) == "OK"
        client("eval", "#!lua flags=allow-oom\n" + SET_KEYS, 2, a, d, 1)
        assert client("del", a, b, c, d) == 4


def bytes_read(server):
    return int(pathlib.Path(f"/proc/{server.pid}/io").read_text().split()[1])


def test_a_command_that_needs_no_value_fetches_none(directory):
    cluster = Cluster(directory, 5).start()
    a, b, small = keys_elsewhere(cluster[0], 3)
    size = 1 << 20
    with cluster[0].client() as client:
        for commands, reply, values in (
                ([("unlink", a, b)], 2, 0), ([("exists", a, b)], 2, 0), ([("msetnx", a, 1, b, 1)], 0, 0),
                ([("rename", small, a)], "OK", 0), (multi([("type", a), ("expire", b, 1000)]), ["string", 1], 0),
                ([("watch", a, b), *multi([("incr", small)])], [2], 0),
                ([("eval", "return redis.call('unlink', unpack(KEYS))", 2, a, b)], 2, 0),
                ([("eval", "return redis.call('exists', unpack(ARGV))", 0, a, b)], 2, 0),
                ([("eval", "return redis.call('ttl', KEYS[1]) + redis.call('get', KEYS[2])", 2, a, small)], 0, 0),
                # Copying the value into Lua may take too long for a loop. It would run and fetch again.
                ([("eval", "return redis.call('del', KEYS[1]) + redis.call('getbit', KEYS[2], 1)", 2, a, b)], 2, 1),
                (multi([("get", a), ("del", a, b)]), [b"x" * size, 2], 1)):
            for key, value in ((a, "x" * size), (b, "y" * size), (small, 1)):
                client("with", "w", "all", "set", key, value)
            before = bytes_read(cluster[0])
            assert client.pipeline(commands)[-1] == reply
            assert (bytes_read(cluster[0]) - before) // size == values, commands


def test_scripts_get_the_large_values_that_they_read(directory):
    cluster = Cluster(directory, 5).start()
    keys, large = keys_elsewhere(cluster[0], 8), "x" * 10_000
    a, b = keys[:2]
    with cluster[0].client() as client:
        # Each value is missed only when the one before it has come.
        client("mset", *pairs(keys, large))
        chain = "local n = 0 for _, key in ipairs(%s) do n = n + #redis.call('get', key) end return n"
        assert client("eval", chain % "KEYS", 8, *keys) == client("eval", chain % "ARGV", 0, *keys) == 80_000

        move = "redis.call('expire', KEYS[1], 1000) redis.call('rename', unpack(KEYS)) return redis.call('dbsize')"
        for name, *arguments in (("set", large), ("set", ""), ("hset", "f", large), ("rpush", *range(5000)),
                                 ("json.set", "$", f'"{large}"'), ("bf.reserve", 0.01, 10_000)):
            client(name, a, *arguments)
            before = client("dump", a)
            assert client("eval", move, 2, a, b) == 7
            assert client("eval", "return redis.call('persist', KEYS[2])", 2, a, b) == 1
            assert client("dump", b) == before, name


def test_many_commands_and_watched_keys(directory):
    cluster = Cluster(directory).start()
    keys = [f"key:{n}" for n in range(5000)]
    with cluster[0].client(timeout=60) as client, cluster[1].client() as other:
        assert client.pipeline(multi(("incr", key) for key in keys * 4))[-1] == sorted([1, 2, 3, 4] * 5000)
        assert client.pipeline(multi([("incr", "one")] * 20_000))[-1] == list(range(1, 20_001))
        for changed in (None, keys[-1], "absent"):
            assert client("watch", *keys, "absent") == "OK"
            if changed:
                other("incr", changed)
            assert client.pipeline(multi([("incr", "runs")]))[-1] == (None if changed else [1])
        replies = client.pipeline(multi([("set", "large", "x" * (1 << 20))] * 64))
        assert replies[63] == "QUEUED" and "too many" in str(replies[64]) and "EXECABORT" in str(replies[65])


SHAPES = {
    "keys": lambda name, count: multi(("set", f"{name}:{n}", n) for n in range(count)),
    "slot": lambda name, count: multi(("incr", f"{{{name}}}:{n}") for n in range(count)),
    "string": lambda name, count: [("set", name, ""), *multi([("append", name, "0123456789")] * count)],
    "list": lambda name, count: [("rpush", name, ""), *multi(("rpush", name, n) for n in range(count))],
    "hash": lambda name, count: multi(("hset", name, n, n) for n in range(count)),
    "messages": lambda name, count: multi([("incr", name), ("publish", name, "m")] * (count // 2)),
    "watch": lambda name, count: [("watch", *(f"{name}:{n}" for n in range(count))), *multi([("incr", name)])],
}


def test_time_is_linear(_):
    for nodes, (name, shape) in itertools.product((1, 3), SHAPES.items()):
        with temporary_directory() as directory:
            cluster, seconds = Cluster(directory, nodes).start(), []
            for count in (20_000, 160_000):
                commands, before = shape(f"{name}:{count}", count), cpu_seconds(cluster)
                with cluster[0].client(timeout=300) as client:
                    replies = client.pipeline(commands)[-1]
                seconds.append(cpu_seconds(cluster) - before)
                assert isinstance(replies, list), (name, replies)
                assert not any(isinstance(reply, ReplyError) for reply in replies), name
            check_time(seconds[1], 24 * seconds[0], f"eight times as much of {name} on {nodes} nodes")


if __name__ == "__main__":
    run(globals())
