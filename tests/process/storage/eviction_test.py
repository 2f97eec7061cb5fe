"""A limit to the data: what is evicted, what stays, and what is refused."""

import time

from kindred import Cluster, ReplyError, Server, free_port, info, run, wait_until
from monitoring import Scrape

MIB = 1 << 20
VALUE = "v" * 1000
HOT = [f"hot:{number}" for number in range(200)]


def one_server(directory, *options):
    return Server(f"{directory}/node", free_port(), *options).start().wait_ready()


def error_of(client, *args):
    try:
        client(*args)
    except ReplyError as error:
        return str(error)
    return None


def kept(server):
    return int(info(server, "memory")["maxmemory_data"])


def evicted(server):
    return int(info(server, "stats")["evicted_keys"])


def fill(writer, reader, keys, batch=500):
    """Writes so many keys, and in between has the hot ones read.

    Uses are told apart by tenths of a second: all that is kept must not be written in so short a
    time, however fast the machine is.
    """
    reader.pipeline([("set", key, VALUE) for key in HOT])
    for first in range(0, keys, batch):
        time.sleep(0.05)
        replies = writer.pipeline([("set", f"key:{first + i}", VALUE) for i in range(batch)])
        assert replies == ["OK"] * batch, set(map(str, replies))
        reader.pipeline([("get", key) for key in HOT])


def test_used_memory_is_what_counts_against_the_limit(directory):
    server = one_server(directory, "--maxmemory", MIB)

    def memory():
        return {name: int(text) for name, text in info(server, "memory").items() if text.isdigit()}

    with server.client() as client:
        client("hello", 3)
        client.pipeline([("set", number, VALUE) for number in range(490)])
        wait_until(lambda: 0.49 < memory()["used_memory"] / MIB < 0.51, what="half is used")
        assert any(str(error_of(client, "set", number, VALUE)).startswith("OOM")
                   for number in range(490, 2000))
        full, stats, scrape = memory(), client("memory", "stats"), Scrape(server)
        used = full["used_memory"]
        assert 0.99 < used / full["maxmemory"] < 1.01
        assert used == full["used_memory_dataset"] == scrape("used_memory_bytes")
        assert used == stats[b"total.allocated"] == stats[b"dataset.bytes"]
        assert scrape("maxmemory_bytes", policy="noeviction") == MIB
        assert full["used_memory_process"] == full["allocator_allocated"] > 2 * MIB
        client("flushall")
        wait_until(lambda: memory()["used_memory"] == 0, what="nothing is used")
        assert memory()["used_memory_peak"] == client("memory", "stats")[b"peak.allocated"] == used
        client("config", "set", "maxmemory", 0)
        unlimited = memory()
        assert unlimited["used_memory"] == unlimited["used_memory_process"]


def test_a_cache_that_fills_forgets_what_nobody_reads(directory):
    server = one_server(directory, "--maxmemory", "5mb", "--maxmemory-policy", "allkeys-lru")
    with server.client() as client:
        fill(client, client, 20_000)
        wait_until(lambda: kept(server) <= 5 * MIB, 5.0, "what is too much has gone")
        assert kept(server) >= 4.5 * MIB
        assert client("exists", *HOT) >= 0.98 * len(HOT)
        size = client("dbsize")
        assert 4_300 < size < 5_000, size
        wait_until(lambda: evicted(server) == 20_000 + len(HOT) - client("dbsize"), 5.0,
                   "the last evictions are counted")
        # The limit may be changed at any time, also to none.
        client("config", "set", "maxmemory", "2mb")
        wait_until(lambda: kept(server) <= 2 * MIB, 5.0)
        assert client("dbsize") < 2_000
        client("config", "set", "maxmemory", "0")
        client.pipeline([("set", f"more:{number}", VALUE) for number in range(2_000)])
        assert client("dbsize") > 3_500


def test_what_does_not_fit_is_refused(directory):
    # Under a first limit, writes would be accepted until the data is counted.
    server = one_server(directory, "--maxmemory", "1gb")
    refused = "OOM command not allowed when used memory > 'maxmemory'."
    with server.client() as client:
        client.pipeline([("set", f"key:{number}", VALUE) for number in range(3_000)])
        client("config", "set", "maxmemory", "1mb")
        assert error_of(client, "set", "k", "v") == refused
        assert error_of(client, "eval", "return redis.call('set', KEYS[1], 1)", 1, "k") \
            .startswith(refused)
        assert client("eval", "redis.call('del', KEYS[1]) return redis.call('set', KEYS[1], 1)", 1,
                      "key:0") == "OK"
        assert client("get", "key:1") == VALUE.encode()
        assert client("expire", "key:1", 1000) == 1
        # Only one key may go, and that is not enough.
        client("config", "set", "maxmemory-policy", "volatile-ttl")
        wait_until(lambda: evicted(server) == 1, 5.0)
        wait_until(lambda: error_of(client, "set", "k", "v") == refused, 5.0)
        client("multi")
        assert error_of(client, "incr", "k") == refused
        assert error_of(client, "exec").startswith("EXECABORT")
        assert client("del", *(f"key:{number}" for number in range(2_500))) == 2_499
        wait_until(lambda: error_of(client, "set", "k", "v") is None, 5.0)
        assert client("dbsize") == 501


def test_replicas_agree_on_what_was_evicted_and_heed_who_reads_elsewhere(directory):
    options = ("--maxmemory", "3mb", "--maxmemory-policy", "allkeys-lru")
    cluster = Cluster(directory, options=options).start()
    with cluster[0].client() as writer, cluster[1].client() as reader:
        fill(writer, reader, 6_000)
        for server in cluster:
            wait_until(lambda: kept(server) <= 3 * MIB, 10.0, "what is too much has gone")
            assert kept(server) >= 2.5 * MIB, kept(server)
        assert writer("exists", *HOT) >= 0.95 * len(HOT)
        size = writer("dbsize")
        assert [server.client()("dbsize") for server in cluster] == [size] * 3
        assert sum(evicted(server) for server in cluster) == 6_000 + len(HOT) - size


def fill_until_refused(client, *options):
    """Returns the keys that were written."""
    keys = []
    while True:
        batch = [f"key:{len(keys) + number}" for number in range(10)]
        replies = client.pipeline([("set", key, VALUE * 10, *options) for key in batch])
        keys += [key for key, reply in zip(batch, replies) if reply == "OK"]
        if replies != ["OK"] * len(batch):
            assert all(reply == "OK" or str(reply).startswith("OOM ") for reply in replies), replies
            return keys


def check_that_freed_room_is_usable_at_once(directory, nodes):
    options = ("--maxmemory", "1mb", "--vnodes", 64, "--request-timeout-ms", 10_000,
               "--suspect-after-ms", 10_000)
    cluster = Cluster(directory, nodes, options).start()
    clients = [server.client() for server in cluster]
    for client in clients:  # A node waits only 10 ms for a deletion that it has not got yet.
        client("consistency", "w", "all")
    shrink = "for _, key in ipairs(KEYS) do redis.call('del', key) redis.call('set', key, 1) end"
    ways = [
        lambda keys: [("del", *keys)],
        lambda keys: [("unlink", key) for key in keys[:15]],
        lambda keys: [("flushall",)],
        lambda keys: [("multi",), ("del", *keys), ("exec",)],
        lambda keys: [("eval", shrink, len(keys), *keys)],
        lambda keys: [("pexpire", key, 30) for key in keys] + [("debug", "sleep", 0.05)],
    ]
    for number, way in enumerate(ways * 3):
        client, other = clients[number % nodes], clients[number // len(ways) % nodes]
        client("flushall")
        keys = fill_until_refused(client)
        # Without eviction the limit is passed by no more than the writes that are under way.
        assert 100 <= len(keys) <= 115, len(keys)
        if number < len(ways):  # in one pipeline
            replies = client.pipeline([*way(keys), ("set", "new", 1)])
        else:
            replies = client.pipeline(way(keys)) + other.pipeline([("set", "new", 1)])
        assert replies[-1] == "OK", (number, replies[-2:])
    fill_until_refused(clients[0])
    for client in clients:
        client("config", "set", "maxmemory", "2mb")
    for number, client in enumerate(clients * 5):
        assert client("set", f"more:{number}", 1) == "OK"


def test_freed_room_is_usable_at_once_on_one_node(directory):
    check_that_freed_room_is_usable_at_once(directory, 1)


def test_freed_room_is_usable_at_once_at_any_of_three_nodes(directory):
    check_that_freed_room_is_usable_at_once(directory, 3)


run(globals())
