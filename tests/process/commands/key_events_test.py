"""Clients of any node hear of the keys that others change: by keyspace notifications, and where they
keep copies of what they have read."""

import time

from kindred import Cluster, run, wait_until


def events_of(listener, count):
    return [tuple(part.decode() for part in listener.read()[2:]) for _ in range(count)]


def test_each_event_is_heard_once_at_every_node(directory):
    cluster = Cluster(directory, options=("--threads", 2)).start()
    with cluster[0].client() as client:
        assert client("config", "set", "notify-keyspace-events", "KEAm") == "OK"
    listeners = [server.client() for server in cluster]
    for listener in listeners:
        assert listener("psubscribe", "__keyevent@0__:*")[0] == b"psubscribe"
    keys = [f"key:{number}" for number in range(60)]
    with cluster[1].client() as client:
        client.pipeline([("set", key, "v", "px", 300) for key in keys if key != "key:1"])
        client("get", "nothing")
        client("eval", "redis.call('incr', KEYS[1]) redis.call('del', KEYS[1])", 1, "counter")
        # It cannot expire between the two. In most cases the new name is of another node.
        renaming = [("multi",), ("set", "key:1", "v", "px", 300), ("rename", "key:1", "key:one"), ("exec",)]
        assert client.pipeline(renaming)[-1] == ["OK", "OK"]
    for listener in listeners:
        heard = events_of(listener, 2 * len(keys) + 1 + 2 + 2 + len(keys))
        named = {name: sorted(key for channel, key in heard if channel == f"__keyevent@0__:{name}")
                 for name in {channel.split(":", 1)[1] for channel, _ in heard}}
        left = sorted(key for key in keys if key != "key:1")
        assert named == {"set": sorted(keys), "expire": sorted(keys), "keymiss": ["nothing"],
                         "incrby": ["counter"], "del": ["counter"], "rename_from": ["key:1"],
                         "rename_to": ["key:one"], "expired": sorted(left + ["key:one"])}, named
        listener.close()


# What Redis 8.8 sends of the key `k`, if that holds a string, and if it holds a set.
OVERWRITES = (
    ("set k v", "overwritten set", "overwritten type_changed set"),
    ("setex k 100 v", "overwritten set expire", "overwritten type_changed set expire"),
    ("getset k v", "overwritten set", ""),
    ("mset a v k v b v", "overwritten set", "overwritten type_changed set"),
    ("append k v", "append", ""),
    ("bitop not k text", "overwritten set", "overwritten type_changed set"),
    ("bitop not k nothing", "del", "del"),
    ("rename text k", "rename_to overwritten", "rename_to overwritten type_changed"),
    ("copy members k replace", "copy_to overwritten type_changed", "copy_to overwritten"),
    ("sunionstore k members", "overwritten type_changed sunionstore", "overwritten sunionstore"),
    ("sunionstore k nothing", "del", "del"),
    ("zunionstore k 1 members", *["overwritten type_changed zunionstore"] * 2),
    ("sort members store k", *["overwritten type_changed sortstore"] * 2))


def test_a_value_that_is_replaced_is_told_as_overwritten(directory):
    cluster = Cluster(directory, options=("--notify-keyspace-events", "coKgs$lz")).start()
    with cluster[0].client() as client, cluster[1].client() as listener:
        assert client("config", "get", "notify-keyspace-events")[1] == b"g$lszocK"
        listener("subscribe", "__keyspace@0__:k")

        def events_up_to(last):
            return " ".join(iter(lambda: listener.read()[2].decode(), last))

        for command, *wanted in OVERWRITES:
            for maker, events in zip(("set", "sadd"), wanted):
                client.pipeline([("set", "text", 1), ("sadd", "members", 1), ("del", "k"), (maker, "k", 1)])
                events_up_to(maker)
                client.pipeline([command.split()])
                # The coordinator of a transaction tells its events, and the key's primary the next ones.
                first = [listener.read()[2].decode() for _ in events.split()]
                client.pipeline([("del", "k"), ("rpush", "k", 1)])
                heard = " ".join([*first, *events_up_to("rpush").split()])
                assert heard == (events if events == "del" else f"{events} del".strip()), (command, heard)


def test_copies_are_invalid_when_any_node_changes_them(directory):
    cluster = Cluster(directory, options=("--threads", 2)).start()
    with cluster[0].client() as reader, cluster[1].client() as writer:
        reader("hello", 3)
        assert reader("client", "tracking", "on") == "OK"
        copies = {}

        def hear(message):
            _, keys = message
            for key in list(copies) if keys is None else keys:
                copies.pop(key, None)

        for number in range(300):
            key = b"k%d" % (number % 7)
            writer("set", key, number)
            # The reader hears of it soon, and then reads what was written, or something later.
            wait_until(lambda k=key, n=number: looked_up(reader, copies, hear, k) == b"%d" % n, 5.0)
        cluster[2].kill()
        # Its words may be lost, so all copies are.
        wait_until(lambda: hear_all(reader, hear) or not copies, 5.0, "all copies are given up")
        cluster.wait_ready(alive=2)
        assert looked_up(reader, copies, hear, b"k0") is not None
        writer("flushall")
        wait_until(lambda: looked_up(reader, copies, hear, b"k0") is None, 5.0, "flushed")


def test_the_loss_of_a_node_invalidates_all_copies_once(directory):
    cluster = Cluster(directory, options=("--threads", 2)).start()
    with cluster[0].client() as reader:
        reader("hello", 3)
        assert reader("client", "tracking", "on") == "OK"
        cluster[2].kill()
        assert reader.read() == [b"invalidate", None]
        time.sleep(1)  # for several attempts to dial it
        assert reader("ping") == "PONG"
        cluster[2].start()
        assert reader.read() == [b"invalidate", None]


def hear_all(reader, hear):
    """Takes what has come by itself: before the reply to a question."""
    reader.send("ping")
    while (message := reader.read()) != "PONG":
        hear(message)


def looked_up(reader, copies, hear, key):
    hear_all(reader, hear)
    if key not in copies:
        reader.send("get", key)
        while isinstance(value := reader.read(), list):
            hear(value)
        copies[key] = value
    return copies[key]


if __name__ == "__main__":
    run(globals())
