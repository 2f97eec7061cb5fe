#!/usr/bin/python3
"""What a cluster client adds up over all masters is the same for a Redis Cluster of three shards
with a replica each and for three nodes of Kindred. The executable is in KINDRED_BINARY."""

import collections
import os
import pathlib
import subprocess
import sys

import redis
from redis.cluster import RedisCluster
from redis.crc import key_slot

sys.dont_write_bytecode = True
sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[2] / "tests" / "process/lib")]
from kindred import Client, Cluster, RedisServer, free_port, run, wait_until  # noqa: E402

HOST = "127.0.0.1"
KEYS = [f"key:{i}" for i in range(300)]
EVENTS = ("--notify-keyspace-events", "KEA")


def start_redis(directory):
    first = free_port(6)
    nodes = [RedisServer(os.path.join(directory, f"redis-{port}"), port, "--cluster-enabled", "yes",
                         "--cluster-port", port + 100, "--repl-diskless-sync-delay", 0, *EVENTS)
             .start().wait_ready() for port in range(first, first + 6)]
    subprocess.run(["redis-cli", "--cluster", "create", *[f"{HOST}:{node.port}" for node in nodes],
                    "--cluster-replicas", "1", "--cluster-yes"], capture_output=True, check=True)

    def is_ready(node):
        with node.client() as client:
            return (b"cluster_state:ok" in client("cluster", "info") and
                    b"master_link_status:down" not in client("info", "replication"))

    wait_until(lambda: all(is_ready(node) for node in nodes), 30.0, "the Redis Cluster is ready")
    return first


def start_kindred(directory):
    return Cluster(directory, options=EVENTS).start()


def subscribed(port, *command):
    client = Client(port)
    client(*command)
    return client


def messages(listeners, count):
    """All that they get until they have `count` together, and answer a PING."""
    got = []

    def have_all():
        for listener in listeners:
            listener.send("ping")
            while (reply := listener.read())[0] != b"pong":
                got.append(tuple(reply[-2:]))
        return len(got) >= count

    wait_until(have_all, what=f"{count} messages")
    have_all()
    return collections.Counter(got)


def key_totals(client, masters):
    for key in KEYS[:100]:
        client.expire(key, 1000)
    keyspaces = [master.info("keyspace")["db0"] for master in masters]
    slots = sorted({key_slot(key.encode()) for key in KEYS})
    return {
        "scan_iter": sorted(client.scan_iter()),
        "SCAN": sorted(key for master in masters for key in master.scan_iter(match="key:1*")),
        "KEYS": sorted(client.keys(target_nodes=RedisCluster.PRIMARIES)),
        "DBSIZE": client.dbsize(target_nodes=RedisCluster.PRIMARIES),
        "INFO": [sum(each[name] for each in keyspaces) for name in ("keys", "expires")],
        "RANDOMKEY": [master.randomkey() in master.keys() for master in masters],
        "COUNTKEYSINSLOT": [client.cluster_countkeysinslot(slot) for slot in slots],
        "GETKEYSINSLOT": [sorted(client.cluster_get_keys_in_slot(slot, 10)) for slot in slots],
    }


def channel_totals(client, masters, ports):
    listeners = [subscribed(port, "subscribe", "all", f"at:{i}") for i, port in enumerate(ports)]
    patterns = [subscribed(port, "psubscribe", f"{i}*") for i, port in enumerate(ports)]
    owner = client.get_node_from_key("shard").port
    sharded = subscribed(owner, "ssubscribe", "shard")
    for listener in listeners:
        listener.read()
    totals = {
        "NUMSUB": client.pubsub_numsub("all", target_nodes=RedisCluster.PRIMARIES),
        "NUMPAT": client.pubsub_numpat(target_nodes=RedisCluster.PRIMARIES),
        "CHANNELS": sorted(client.pubsub_channels(target_nodes=RedisCluster.PRIMARIES)),
        "SHARDNUMSUB": sum(master.execute_command("PUBSUB", "SHARDNUMSUB", "shard")[1]
                           for master in masters),
        "PUBLISH": masters[0].publish("all", "m"),
        "SPUBLISH": masters[ports.index(owner)].execute_command("SPUBLISH", "shard", "m"),
        "messages": messages([*listeners, sharded], 4),
    }
    for listener in (*listeners, *patterns, sharded):
        listener.close()
    return totals


def replies_of_all_masters(client, masters):
    """To the commands that clients send to each master, also when they are repeated."""
    def reply(master, command):
        try:
            return master.execute_command(*command)
        except redis.ResponseError as error:
            return str(error)

    code = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"
    other = code.replace("1", "2")
    assert set(client.function_load(code).values()) == {b"lib"}
    dump, sha = masters[0].function_dump(), client.script_load("return 1")
    commands = [
        ("FUNCTION", "LOAD", code), ("FUNCTION", "LOAD", other),
        ("FUNCTION", "LOAD", "REPLACE", other), ("FUNCTION", "LOAD", other),
        ("FUNCTION", "DELETE", "lib"), ("FUNCTION", "RESTORE", dump),
        ("FUNCTION", "RESTORE", dump, "REPLACE"), ("FUNCTION", "RESTORE", dump, "FLUSH"),
        ("FUNCTION", "LIST"), ("FUNCTION", "STATS"), ("FUNCTION", "KILL"), ("FUNCTION", "FLUSH"),
        ("FUNCTION", "DELETE", "lib"), ("FUNCTION", "LOAD", code),
        ("SCRIPT", "EXISTS", sha), ("SCRIPT", "FLUSH"), ("SCRIPT", "EXISTS", sha), ("SCRIPT", "KILL"),
        ("ACL", "SETUSER", "ann", "on"), ("ACL", "DELUSER", "ann", "ann", "nobody"),
        ("CONFIG", "SET", "slowlog-max-len", 5), ("CONFIG", "RESETSTAT"), ("SLOWLOG", "RESET"),
        ("LATENCY", "RESET"), ("MEMORY", "PURGE"), ("CLIENT", "SETNAME", "n"), ("CLIENT", "UNPAUSE"),
        ("UNWATCH",), ("PING",), ("SAVE",)]
    return {f"{i}: {command[:2]}": [reply(master, command) for master in 2 * masters]
            for i, command in enumerate(commands)}


def totals_of(port):
    client = RedisCluster(host=HOST, port=port)
    ports = [node.port for node in client.get_primaries()]
    masters = [redis.Redis(host=HOST, port=each) for each in ports]
    totals = {"masters": len(masters)}

    by_channel = [subscribed(each, "subscribe", "__keyevent@0__:set") for each in ports]
    by_pattern = [subscribed(each, "psubscribe", "__key*@0__:*") for each in ports]
    for key in KEYS:
        client.set(key, key)
    client.set("brief", "v", px=1)
    wait_until(lambda: client.get("brief") is None)
    totals["events by channel"] = messages(by_channel, len(KEYS) + 1)
    totals["events by pattern"] = messages(by_pattern, 2 * (len(KEYS) + 3))
    masters[0].publish("__keyevent@0__:set", "no event")
    totals["messages on a channel of events"] = messages(by_channel, 3)
    for listener in (*by_channel, *by_pattern):
        listener.close()

    totals.update(key_totals(client, masters))
    totals.update(channel_totals(client, masters, ports))
    for master in masters:
        master.wait(1, 5000)
    reader = RedisCluster(host=HOST, port=port, read_from_replicas=True)
    wait_until(lambda: all(reader.get(key) == key.encode() for key in KEYS), what="replicas have all")
    totals.update(replies_of_all_masters(client, masters))

    client.flushall()
    totals["after FLUSHALL"] = client.dbsize(target_nodes=RedisCluster.PRIMARIES)
    for key in KEYS[:10]:
        client.set(key, "v")
        totals[f"RANDOMKEY of only {key}"] = client.randomkey(
            target_nodes=client.get_node_from_key(key))
        client.delete(key)
    return totals


def test_totals_are_those_of_a_redis_cluster(directory):
    theirs = totals_of(start_redis(directory))
    ours = totals_of(start_kindred(directory)[0].cluster_port)
    assert theirs["DBSIZE"] == len(KEYS)
    different = [name for name in theirs if theirs[name] != ours[name]]
    assert not different, [(name, str(theirs[name])[:200], str(ours[name])[:200])
                           for name in different]


def test_who_subscribes_at_some_nodes_gets_each_event_once(directory):
    cluster = start_kindred(directory)
    groups = [[subscribed(cluster[2].cluster_port, "subscribe", "__keyevent@0__:set")],
              [subscribed(node.cluster_port, "psubscribe", "__keyevent@0__:*") for node in cluster[1:]]]
    groups += [[subscribed(node.port, "psubscribe", "__keyevent@*")] for node in cluster]
    with cluster[0].client() as client:
        client.pipeline([("set", key, "v") for key in KEYS])
    expected = collections.Counter((b"__keyevent@0__:set", key.encode()) for key in KEYS)
    for listeners in groups:
        assert messages(listeners, len(KEYS)) == expected


if __name__ == "__main__":
    run(globals())
