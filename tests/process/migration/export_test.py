"""RDB files for Redis, from `kindred export`, `redis-cli --rdb`, SAVE and BGSAVE."""

import os
import pathlib
import shutil
import subprocess

from kindred import (Client, Cluster, RedisServer, ReplyError, free_port, info, peer_binary, run,
                     run_binary, wait_until)
from live_import import FAR_MS
from snapshots import address, digest, fails, fill_all_types, fill_strings, redis_in, succeeds


def redis_cli(server, *args):
    subprocess.run(["redis-cli", "-p", str(server.port), *args], check=True, capture_output=True,
                   timeout=120)


def test_redis_loads_the_same_data_from_each_kind_of_file(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64, "--dbfilename", "saved.rdb")).start()
    reference = redis_in(directory, "reference")
    for server in (cluster[0], reference):
        fill_all_types(server)
    assert cluster[3].client(timeout=60).pipeline([("save",), ("ping",)]) == ["OK", "PONG"]
    succeeds("backup", f"127.0.0.1:{cluster[0].cluster_port}", f"{directory}/folder")
    for name, write in (
            ("export", lambda path: succeeds("export", address(cluster[1]), path)),
            ("backup", lambda path: succeeds("export", f"{directory}/folder", path)),
            ("sync", lambda path: redis_cli(cluster[2], "--rdb", path)),
            ("save", lambda path: shutil.copy(f"{cluster[3].directory}/saved.rdb", path))):
        os.mkdir(f"{directory}/{name}")
        write(f"{directory}/{name}/dump.rdb")
        assert digest(redis_in(directory, name)) == digest(reference), name
    os.mkdir(f"{directory}/functions")
    redis_cli(cluster[2], "--functions-rdb", f"{directory}/functions/dump.rdb")
    with redis_in(directory, "functions").client() as client:
        assert client("dbsize") == 0 and client("fcall", "answer", 0) == 42


def test_what_redis_cannot_hold_is_named(directory):
    client = (node := Cluster(directory, 1).start()[0]).client()
    client("hset", "hash", "field", "value")
    client("hexpire", "hash", 1000, "fields", 1, "field")
    for value in ("old", "new"):
        client("with", "context", "", "set", "key", value)
    os.mkdir(f"{directory}/redis")
    path = f"{directory}/redis/dump.rdb"
    redis_cli(node, "--rdb", f"{directory}/sent.rdb")
    assert info(node, "persistence")["rdb_last_omitted"] == "the older siblings of 1 key"
    export = ("export", address(node), path, "--redis", "7.0")
    fails('"hash" has fields that expire', *export)
    assert not os.listdir(f"{directory}/redis")
    omitted = "the field expiry of 1 hash, the older siblings of 1 key"
    assert omitted in succeeds(*export, "--skip-unknown")
    with redis_in(directory, "redis").client() as redis:
        assert (redis("hget", "hash", "field"), redis("get", "key")) == (b"value", b"new")
    assert run_binary("export", address(node), directory)[0] == 1
    replica = [("replconf", "listening-port", 1), ("replconf", "capa", "eof"), ("sync",)]
    assert isinstance(client.pipeline(replica)[2], ReplyError)


def test_a_file_for_redis_7_has_no_key_that_needs_a_module(directory):
    client = (node := Cluster(directory, 1).start()[0]).client()
    client("set", "key", "value")
    os.mkdir(f"{directory}/redis")
    export = ("export", address(node), f"{directory}/redis/dump.rdb")
    assert "modules" not in succeeds(*export)
    for command, kind in ((("json.set", "other", "$", "{}"), "a JSON document"),
                          (("bf.add", "other", "item"), "a Bloom filter")):
        client("del", "other")
        client(*command)
        for version in ((), ("--redis", "8.8", "--skip-unknown")):
            said = succeeds(*export, *version)
            assert "exported 2 keys" in said and "with modules" in said, said
        for version in ("7.0", "7.4"):
            fails(f'"other" is {kind}', *export, "--redis", version)
    client("json.set", "document", "$", "{}")
    said = succeeds(*export, "--redis", "7.0", "--skip-unknown")
    assert "does not hold 2 JSON documents or Bloom filters" in said and "modules" not in said, said
    with redis_in(directory, "redis").client() as redis:
        assert redis("keys", "*") == [b"key"]


def files_of_each_kind(directory, node):
    files = [pathlib.Path(directory, name, "dump.rdb") for name in ("export", "sync", "save")]
    for file in files:
        file.parent.mkdir(exist_ok=True)
    succeeds("export", address(node), files[0])
    redis_cli(node, "--rdb", files[1])
    node.client()("save")
    shutil.copy(f"{node.directory}/dump.rdb", files[2])
    return files


def test_a_file_has_the_oldest_version_that_holds_the_data(directory):
    client = (node := Cluster(directory, 1, ("--dbfilename", "dump.rdb")).start()[0]).client()
    client("hset", "hash", *range(20_000))
    for command, version in ((("xadd", "stream", "*", "f", "v"), 10),
                             (("hpexpireat", "hash", FAR_MS, "fields", 1, 19_998), 12),
                             (("hpersist", "hash", "fields", 1, 19_998), 10),
                             (("xadd", "stream", "idmp", "producer", 1, "*", "f", "v"), 14)):
        client(*command)
        for file in files_of_each_kind(directory, node):
            assert file.read_bytes()[:9] == b"REDIS%04d" % version, (command, file)


def test_redis_8_gets_the_expiry_of_hash_fields(directory):
    binary = peer_binary("KINDRED_REDIS_8")
    node = Cluster(directory, 1, ("--dbfilename", "dump.rdb")).start()[0]
    node.client()("hsetex", "hash", "pxat", FAR_MS, "fields", 1, "field", "value")
    for file in files_of_each_kind(directory, node):
        redis = RedisServer(str(file.parent), free_port(), binary=binary).start().wait_ready()
        redis.client()("restore", "dumped", 0, node.client()("dump", "hash"))
        for key in ("hash", "dumped"):
            assert redis.client()("hpexpiretime", key, "fields", 1, "field") == [FAR_MS]


def test_info_and_lastsave_tell_of_the_file(directory):
    node = Cluster(directory, 1).start()[0]
    client, file = node.client(), pathlib.Path(node.directory, "dump.rdb")
    started = client("lastsave")
    fill_strings(node, 20_000)
    wait_until(lambda: int(client("time")[0]) > started)
    assert client("lastsave") == started and info(node)["rdb_changes_since_last_save"] == "20000"
    _, second, text = client.pipeline([("bgsave",), ("bgsave",), ("info", "persistence")])
    assert "already in progress" in str(second) and b"rdb_bgsave_in_progress:1" in text
    wait_until(lambda: client("lastsave") > started, 60)
    facts = info(node)
    assert (facts["rdb_saves"], facts["rdb_changes_since_last_save"]) == ("1", "0")
    saved = file.read_bytes()

    client("del", "key:0")
    client("bgsave")
    assert node.stop() == 0
    subprocess.run(["redis-check-rdb", file], check=True, capture_output=True)
    file.write_bytes(saved)
    os.utime(file, (1_700_000_000, 1_700_000_000))
    client = node.start().wait_ready().client()
    assert client("dbsize") == 19_999, "its own file is not imported"
    assert client("lastsave") == 1_700_000_000

    file.write_text("something else")
    assert "not an RDB file" in str(client.pipeline([("save",)])[0])
    assert info(node)["rdb_last_bgsave_status"] == "err" and file.read_text() == "something else"


def test_the_first_save_keeps_the_file_of_a_redis(directory):
    redis = redis_in(directory, "node-1")
    redis.client().pipeline([("set", "key", "value"), ("save",)])
    redis.stop()
    original = pathlib.Path(redis.directory, "dump.rdb").read_bytes()
    client = Cluster(directory, 1).start()[0].client()
    assert client.pipeline([("del", "key"), ("save",), ("save",)]) == [1, "OK", "OK"]
    assert pathlib.Path(redis.directory, "dump.rdb.redis").read_bytes() == original
    assert b"value" not in pathlib.Path(redis.directory, "dump.rdb").read_bytes()


def test_with_an_empty_dbfilename_a_save_fails(directory):
    client = (node := Cluster(directory, 1, ("--dbfilename", "")).start()[0]).client()
    for reply in client.pipeline([("bgsave",), ("save",), ("shutdown", "save")]):
        assert "dbfilename is empty" in str(reply), reply
    assert client("config", "get", "dbfilename") == [b"dbfilename", b""]
    client.send("shutdown", "save", "force")
    assert node.process.wait(30) == 0 and not list(pathlib.Path(node.directory).glob("*rdb*"))


def test_shutdown_save_stops_the_node_only_with_a_file(directory):
    client = (node := Cluster(directory, 1).start()[0]).client()
    file = pathlib.Path(node.directory, "dump.rdb")
    file.write_text("something else")
    replies = client.pipeline([("set", "key", "value"), ("shutdown", "save"), ("ping",)])
    assert "not an RDB file" in str(replies[1]) and replies[2] == "PONG", replies
    file.unlink()
    client.send("shutdown", "save")
    assert client.file.read() == b"" and node.process.wait(30) == 0
    assert b"value" in file.read_bytes()


def test_the_files_of_a_cluster_backup_hold_each_key_once(directory):
    cluster = Cluster(directory, 3, ("--vnodes", 64)).start()
    reference = redis_in(directory, "reference")
    for server in (cluster[0], reference):
        fill_all_types(server)

    def contents(redis):
        with redis.client() as client:
            return [(db, key, client("debug", "digest-value", key))
                    for db in range(16) if client("select", db) for key in client("keys", "*")]

    for alive in (3, 2):
        (folder := pathlib.Path(directory, f"backup-{alive}")).mkdir()
        redis_cli(cluster[0], "--cluster", "backup", f"127.0.0.1:{cluster[0].cluster_port}", folder)
        found = []
        for number, file in enumerate(folder.glob("*.rdb")):
            os.mkdir(f"{directory}/{alive}-{number}")
            shutil.copy(file, f"{directory}/{alive}-{number}/dump.rdb")
            found += contents(redis_in(directory, f"{alive}-{number}"))
        assert sorted(found) == sorted(contents(reference))
        if alive == 3:
            cluster[2].kill()
            cluster.wait_ready(alive=2)


def test_a_replica_is_refused_and_a_bare_sync_ends_with_its_file(directory):
    node = Cluster(directory, 1).start()[0]
    node.client()("set", "key", 1)
    with Client(node.port) as client:
        client.send_raw(b"SYNC\r\n")
        length, file = client.file.read().lstrip(b"\n").split(b"\r\n", 1)
        assert length == b"$%d" % len(file) and file.startswith(b"REDIS") and b"key" in file
    for port, rule in ((node.port, "+replconf"), (node.cluster_port, "-replconf")):
        node.client()("acl", "setuser", "default", rule)
        replica = redis_in(directory, f"replica{rule}")
        replica.client()("replicaof", "127.0.0.1", port)
        wait_until(lambda: "cannot be the master of a Redis" in replica.log_text())
        assert replica.client()("dbsize") == 0


def test_a_file_leaves_and_returns_under_the_smallest_buffer_limits(directory):
    limits = ("--client-output-buffer-limit", "normal 100kb 0 0", "--client-query-buffer-limit", "1mb")
    client = (node := Cluster(directory, 1, limits).start()[0]).client()
    client.pipeline([("hset", "hash", field, os.urandom(1000)) for field in range(3000)])
    redis_cli(node, "--rdb", f"{directory}/dump.rdb")
    client("del", "hash")
    succeeds("import", f"{directory}/dump.rdb", address(node))
    assert client("hlen", "hash") == 3000


run(globals())
