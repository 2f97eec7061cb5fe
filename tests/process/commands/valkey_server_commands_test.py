"""CLUSTERSCAN, COMMANDLOG, the newer filters of CLIENT LIST and KILL, and BGSAVE CANCEL."""

import pathlib
import re

from kindred import Client, Cluster, ReplyError, info, run, wait_until
from snapshots import fill_strings


def error_of(client, *command):
    (reply,) = client.pipeline([command])
    assert isinstance(reply, ReplyError), reply
    return str(reply)


def test_clusterscan_finds_each_key_once_at_any_node(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64)).start()
    plain, clients = cluster[0].client(), [Client(server.cluster_port) for server in cluster]
    keys = sorted(f"{tag}{i}".encode() for tag in ("key", "{a}") for i in range(150))
    plain.pipeline([("set", key, 1) for key in keys] + [("sadd", "set", 1)])

    def scan(*options):
        cursor, found = 0, []
        while cursor != b"0":
            clients.append(clients.pop(0))
            cursor, more = clients[0]("clusterscan", cursor, *options)
            found += more
        return sorted(found)

    assert scan("type", "string", "count", 40) == keys
    assert scan("slot", 15495) == scan("match", "{a}*") == keys[150:]
    cursor = clients[0]("clusterscan", 0, "slot", 15495)[0]
    assert "slot mismatch" in error_of(clients[0], "clusterscan", cursor, "slot", 1)
    assert error_of(clients[0], "clusterscan", 5) == "ERR Invalid cursor"


def test_commandlog_keeps_large_requests_and_replies(directory):
    client = Cluster(directory).start()[0].client()
    client("config", "set", "commandlog-large-reply-max-len", 8, "slowlog-log-slower-than", -1)
    client("slowlog", "reset")  # The commands of the start may have been slow.
    for key in range(10):
        client.pipeline([("set", key, "x" * 2**20), ("get", key), ("strlen", key)])
    assert [client("commandlog", "len", log) for log in ("slow", "large-request", "large-reply")] == [0, 10, 8]
    request = client("commandlog", "get", 1, "large-request")[0]
    assert request[2] == len(Client.encode("set", 9, "x" * 2**20)) and request[3][:2] == [b"set", b"9"]
    assert client("commandlog", "get", -1, "large-reply")[0][2:4] == [2**20 + 12, [b"get", b"9"]]
    client("commandlog", "reset", "large-reply")
    assert client("commandlog", "get", -1, "large-reply") == []


def test_clients_are_listed_and_killed_by_each_filter(directory):
    node = Cluster(directory, 1).start()[0]
    me, worker, listener = node.client(), node.client(), node.client()
    me("client", "setname", "me")
    worker.pipeline([("client", "setname", "worker"), ("select", 3), ("client", "capa", "redirect"),
                     ("client", "setinfo", "lib-name", "lib")])
    listener.pipeline([("client", "setname", "listener"), ("subscribe", "channel")])

    def names(*filters):
        return sorted(re.findall(r" name=(\w+)", me("client", "list", *filters).decode()))

    for filters in (("db", 3), ("capa", "r"), ("lib-name", "lib"), ("flags", "N", "skipme", "yes"),
                    ("not-type", "pubsub", "not-id", me("client", "id"), 999, "ip", "127.0.0.1")):
        assert names(*filters) == ["worker"], filters
    assert names("maxage", 1000) == [] and names("not-name", "me", "not-db", 3) == ["listener"]
    wait_until(lambda: names("idle", 1) == ["listener", "worker"])
    assert error_of(me, "client", "kill", "maxage", 0) == "ERR maxage should be greater than 0"
    assert me("client", "kill", "maxage", 1, "not-flags", "P") == 1
    wait_until(lambda: names() == ["listener", "me"])


def test_a_cancelled_save_leaves_no_file(directory):
    node = Cluster(directory, 1, ("--dbfilename", "dump.rdb")).start()[0]
    fill_strings(node, 20_000)
    client = node.client()
    assert "not in progress" in error_of(client, "bgsave", "cancel")
    assert client.pipeline([("bgsave",), ("bgsave", "cancel")])[1] == "Background saving cancelled"
    wait_until(lambda: info(node)["rdb_bgsave_in_progress"] == "0")
    assert not pathlib.Path(node.directory, "dump.rdb").exists()
    assert client("save") == "OK"


if __name__ == "__main__":
    run(globals())
