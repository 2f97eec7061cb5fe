"""A disk that fills up: writes are refused and say why, reads go on, and when there is room again
so do writes, with nothing lost that was acknowledged. The data lies on a small tmpfs."""

import contextlib
import os
import time

from kindred import (SLOWNESS, Cluster, ReplyError, Server, check_time, free_port, info, run,
                     run_binary, wait_until)
from repeating import repeating
from small_disk import DISK_MIB, MIB, small_disk, why_skipped

TIMEOUT = 1.0 * SLOWNESS
OPTIONS = ("--request-timeout-ms", int(TIMEOUT * 1000))
# A request may take longer than its timeout by this, on a machine that does other things.
MARGIN = 0.5 * SLOWNESS


@contextlib.contextmanager
def server_on(disk):
    server = Server(os.path.join(disk.path, "node"), free_port(), *OPTIONS)
    server.log = disk.path + ".log"
    server.start().wait_ready()
    try:
        yield server
        # One line an event, also of what RocksDB says of the disk.
        assert all(line.startswith("20") for line in server.log_text().splitlines())
    finally:
        server.kill()


def timed(client, *command):
    """(reply or error, seconds)"""
    begun = time.monotonic()
    try:
        reply = client(*command)
    except ReplyError as error:
        reply = error
    return reply, time.monotonic() - begun


def assert_refused(reply, seconds):
    assert isinstance(reply, ReplyError), reply
    assert str(reply).startswith(("MISCONF", "NOQUORUM")), reply
    check_time(seconds, TIMEOUT + MARGIN, reply)


def is_refused(client):
    reply, seconds = timed(client, "set", "probe", "x")
    check_time(seconds, TIMEOUT + MARGIN, reply)
    return isinstance(reply, ReplyError)


def test_a_save_without_room_fails_and_harms_nothing(directory):
    with small_disk(directory) as disk:
        disk.grow(500)
        server = Server(os.path.join(disk.path, "node"), free_port(), "--dbfilename", "dump.rdb")
        client = server.start().wait_ready().client(timeout=60)
        assert client("save") == "OK"
        file = os.path.join(server.directory, "dump.rdb")
        size = os.path.getsize(file)
        for number in range(300):
            client("set", number, os.urandom(100_000))
        disk.leave(140)  # enough for the temporary file, but not for both
        assert "not enough space" in str(client.pipeline([("save",)])[0])
        assert info(server)["rdb_last_bgsave_status"] == "err"
        assert os.path.getsize(file) == size and not os.path.exists(file + ".partial")
        assert client("set", "key", "value") == "OK"
        disk.make_room()
        assert client("save") == "OK" and os.path.getsize(file) > 30_000_000


def test_writes_are_refused_and_go_on_when_there_is_room(directory):
    with small_disk(directory) as disk, server_on(disk) as server:
        with server.client() as client:
            pairs = [(f"key:{n}", f"value:{n}".encode()) for n in range(1000)]
            assert set(client.pipeline([("set", *pair) for pair in pairs])) == {"OK"}
            for _ in range(2):
                disk.leave(mib=1)
                wait_until(lambda: is_refused(client), 2.0, "writes are refused")
                for command in (("set", "k", "v"), ("incr", "n"), ("append", "key:1", "more"),
                                ("mset", "a", "1", "b", "2")):
                    reply, seconds = timed(client, *command)
                    assert_refused(reply, seconds)
                    assert str(reply).startswith("MISCONF the disk"), reply
                assert [client("get", key) for key, _ in pairs] == [v for _, v in pairs]
                assert info(server, "persistence")["aof_last_write_status"] == "err"
                assert "no writes" in run_binary("status", f"127.0.0.1:{server.port}")[1]
                disk.make_room()
                begun = time.monotonic()
                wait_until(lambda: not is_refused(client), what="writes go on")
                print(f"    writes went on {time.monotonic() - begun:.2f} s after there was room")
                assert client("incr", "n") >= 1
                assert client("del", "n") == 1
        server.kill()
        server.start().wait_ready()
        with server.client() as client:
            assert client.pipeline([("get", key) for key, _ in pairs]) == [v for _, v in pairs]


def test_a_full_disk_keeps_no_server_from_ending_or_starting(directory):
    with small_disk(directory) as disk, server_on(disk) as server:
        with server.client() as client:
            assert client("set", "k", "v") == "OK"
            disk.leave(mib=1)
            wait_until(lambda: is_refused(client), 2.0, "writes are refused")
        begun = time.monotonic()
        code = server.stop()
        print(f"    ended after {time.monotonic() - begun:.2f} s with exit code {code}")
        assert time.monotonic() - begun < 5.0 * SLOWNESS
        for _ in range(2):
            disk.leave(mib=0)  # a part was given back
            server.start().wait_ready()
            with server.client() as client:
                assert client("get", "k") == b"v"
                assert is_refused(client)
                assert info(server, "persistence")["aof_last_write_status"] == "err"
            server.kill()
        server.start().wait_ready()
        with server.client() as client:
            assert is_refused(client)
            disk.make_room()
            wait_until(lambda: not is_refused(client), 5.0, "writes go on")
            assert client("get", "k") == b"v"
            assert client("set", "k", "w") == "OK"
        server.kill()
        server.start().wait_ready()
        with server.client() as client:
            assert client("get", "k") == b"w"


def test_what_a_killed_compaction_has_left_is_no_reason_to_refuse_writes(directory):
    with small_disk(directory) as disk, server_on(disk) as server:
        with server.client() as client:
            assert client("set", "k", "v") == "OK"
        server.kill()
        leftover = os.path.join(server.directory, "000999.sst")
        with open(leftover, "wb") as file:
            os.posix_fallocate(file.fileno(), 0, disk.free_bytes())
        server.start().wait_ready()
        with server.client() as client:
            wait_until(lambda: not is_refused(client), 5.0, "writes go on")
            assert client("get", "k") == b"v"
        assert not os.path.exists(leftover)


def test_a_new_node_needs_room(directory):
    with small_disk(directory) as disk:
        disk.leave(mib=1)
        server = Server(os.path.join(disk.path, "node"), free_port())
        code, _, error = run_binary(*server.command()[1:])
        assert code == 1 and "is full" in error, error


def test_a_disk_that_is_filled_by_writes(directory):
    with small_disk(directory) as disk, server_on(disk) as server:
        acked = {}
        with server.client() as client:
            for number in range(100_000):
                value = os.urandom(100_000)
                reply, seconds = timed(client, "set", f"key:{number}", value)
                if reply != "OK":
                    break
                acked[f"key:{number}"] = value
            print(f"    {len(acked)} values of 100 kB, then: {reply}, after {seconds:.2f} s; "
                  f"{disk.free_bytes() // MIB} MiB of {DISK_MIB} are free")
            assert acked, reply
            assert_refused(reply, seconds)
            for number in range(20):
                assert_refused(*timed(client, "set", f"more:{number}", os.urandom(100_000)))
            assert all(client("get", key) == value for key, value in acked.items())
            disk.grow(3 * DISK_MIB)
            wait_until(lambda: not is_refused(client), what="writes go on")
            for number in range(300):
                value = os.urandom(100_000)
                assert client("set", f"late:{number}", value) == "OK"
                acked[f"late:{number}"] = value
        server.kill()
        server.start().wait_ready()
        with server.client() as client:
            assert all(client("get", key) == value for key, value in acked.items())


def test_a_disk_full_of_small_values_can_be_emptied_after_a_crash(directory):
    empty_after_a_crash(directory, 900)


def test_a_disk_full_of_large_values_can_be_emptied_after_a_crash(directory):
    empty_after_a_crash(directory, 4000)


def empty_after_a_crash(directory, value_bytes):
    with small_disk(directory) as disk, server_on(disk) as server:
        number = 0
        with server.client() as client:
            while not is_refused(client):
                client.pipeline([("set", f"key:{number + n}", os.urandom(value_bytes))
                                 for n in range(200)])
                number += 200
            reply, _ = timed(client, "set", "k", "v")
            assert "takes only deletions" in str(reply), reply
            assert client("del", "key:0") == 1
        server.kill()
        server.start().wait_ready()
        with server.client() as client:
            assert client("strlen", "key:1") == value_bytes
            print(f"    {number} keys, {disk.free_bytes() // MIB} MiB are free")
            keys = client("dbsize")
            deleted = client.pipeline([("del", f"key:{n}") for n in range(number)])
            assert set(deleted) == {0, 1} and sum(deleted) >= keys - 1, set(map(str, deleted))
            begun = time.monotonic()
            wait_until(lambda: not is_refused(client), 20.0, "writes go on")
            print(f"    writes went on {time.monotonic() - begun:.2f} s after all was deleted")


def test_deleting_some_large_values_frees_a_full_disk(directory):
    with small_disk(directory) as disk, server_on(disk) as server, server.client() as client:
        disk.grow(600)
        keys, value = 1500, os.urandom(100_000)
        for key in range(keys):
            client("set", key, value)
        server.stop()  # so that no write-ahead log has space to give
        server.start().wait_ready()
        wait_until(lambda: disk.free_bytes() > 420 * MIB, what="the old logs are gone")
        disk.leave(mib=60)
        with server.client() as client:
            wait_until(lambda: is_refused(client), 2.0, "writes are refused")
            assert client("del", *range(0, keys, 3)) == keys // 3
            # Of these 48 MiB, half as much may stay as is free beyond 64 MiB.
            wait_until(lambda: disk.free_bytes() > 90 * MIB and not is_refused(client), 30.0,
                       "writes go on")
            assert all(client("get", key) == value for key in range(keys) if key % 3)


def test_where_others_have_filled_the_disk_a_node_starts_and_takes_deletions(directory):
    with small_disk(directory) as disk, server_on(disk) as server:
        with server.client() as client:
            assert client("mset", "a", "1", "b", "2") == "OK"
        server.kill()
        disk.leave(mib=0)
        server.start().wait_ready()
        with server.client() as client:
            assert client("get", "a") == b"1"
            assert is_refused(client)
            assert client("del", "a") == 1
            disk.make_room()
            wait_until(lambda: not is_refused(client), 5.0, "writes go on")
            assert client("mget", "a", "b") == [None, b"2"]
        wait_until(lambda: os.path.exists(os.path.join(server.directory, "reserve")), 5.0)


def test_writes_in_flight_when_the_disk_fills_up_do_not_hang(directory):
    with small_disk(directory) as disk, server_on(disk) as server:
        clients = [server.client() for _ in range(20)]
        outcomes = {}
        filled = False
        for number in range(2000):
            for thread, client in enumerate(clients):
                client.send("set", f"key:{thread}:{number}", number)
            begun = time.monotonic()
            if number == 50:
                disk.leave(mib=0)
                filled = True
            replies = [client.read() for client in clients]
            took = time.monotonic() - begun
            check_time(took, TIMEOUT + MARGIN, "the replies")
            for thread, reply in enumerate(replies):
                outcomes[f"key:{thread}:{number}"] = (number, reply)
            if filled and all(isinstance(reply, ReplyError) for reply in replies):
                break
        disk.make_room()
        with clients[0] as client:
            wait_until(lambda: not is_refused(client), what="writes go on")
        texts = {str(reply) for _, reply in outcomes.values()}
        for text in sorted(texts):
            print("     ", text)
        server.kill()
        server.start().wait_ready()
        with server.client() as client:
            values = client.pipeline([("get", key) for key in outcomes])
        for (key, (number, reply)), value in zip(outcomes.items(), values):
            if reply == "OK":
                assert value == b"%d" % number, f"acked {key} is {value}"
            elif "; nothing was done" in str(reply):
                assert value is None, f"refused {key} is {value}"


def test_a_cluster_serves_while_one_disk_is_full(directory):
    with small_disk(directory) as disk:
        cluster = Cluster(directory, options=OPTIONS)
        cluster[0].directory = os.path.join(disk.path, "node")
        try:
            cluster.start()
            serve_while_one_disk_is_full(cluster, disk)
        finally:
            cluster[0].kill()


def test_several_keys_are_read_and_deleted_as_one_while_all_disks_are_full(directory):
    keys = [f"key:{number}" for number in range(1200)]
    with contextlib.ExitStack() as stack:
        disks = [stack.enter_context(small_disk(directory, f"disk{i}")) for i in range(3)]
        cluster = Cluster(directory, options=OPTIONS)
        for server, disk in zip(cluster, disks):
            server.directory = os.path.join(disk.path, "node")
            stack.callback(server.kill)
        client = cluster.start()[0].client()
        assert client("mset", *(word for key in keys for word in (key, "v"))) == "OK"
        for server, disk in zip(cluster, disks):
            disk.leave(mib=40)
            wait_until(lambda s=server: info(s, "persistence")["aof_last_write_status"] == "err")
        assert_refused(*timed(client, "mset", keys[0], "w", keys[1], "w"))
        assert client("mget", *keys) == [b"v"] * len(keys)

        def read(reader, _):
            assert len(set(reader("mget", *keys[:1100:50]))) == 1

        with repeating([(server, read) for server in cluster]) as wait_for:
            wait_for(2)
            assert client("del", *keys[:1100]) == 1100
            wait_for(2)
        assert client.pipeline([("del", key) for key in keys[1100:]]) == [1] * 100
        assert client("exists", *keys) == 0


def test_whatever_frees_space_works_on_one_node(directory):
    free_space_on_full_disks(directory, 1)


def test_whatever_frees_space_works_on_three_nodes(directory):
    free_space_on_full_disks(directory, 3)


def free_space_on_full_disks(directory, nodes):
    with contextlib.ExitStack() as stack:
        disks = [stack.enter_context(small_disk(directory, f"disk{i}")) for i in range(nodes)]
        cluster = Cluster(directory, nodes, OPTIONS)
        for server, disk in zip(cluster, disks):
            server.directory = os.path.join(disk.path, "node")
            stack.callback(server.kill)
        client = cluster.start()[0].client()
        client("consistency", "w", "all")
        names = [f"element number {number}" for number in range(5000)]
        client("mset", *(word for key in "abcdefgh" for word in (key, "v" * 10_000)))
        client("hset", "hash", *(word for name in names for word in (name, 1)))
        client("zadd", "zset", *(word for name in names for word in (1, name)))
        client("rpush", "list", *names)
        client("sadd", "set", *names[:10])
        client("json.set", "json", "$", '{"a":[1,2,3],"b":1}')
        client.pipeline([("xadd", "stream", f"{number}-0", "f", "v") for number in range(1, 4)])
        client("xgroup", "create", "stream", "group", 0)
        for server, disk in zip(cluster, disks):
            disk.leave(mib=40)
            wait_until(lambda s=server: info(s, "persistence")["aof_last_write_status"] == "err")
        wait_until(lambda: run_binary("status", f"127.0.0.1:{cluster[0].port}")[1]
                   .count("no writes") >= nodes)

        def script(*calls):
            return "eval", " ".join(f"redis.call({call})" for call in calls) + " return 1", 0

        for command in (("set", "new", 1), ("rpush", "list", 1), ("rename", "list", "new"),
                        ("move", "a", 1), ("copy", "a", "new"), script("'incr', 'new'"),
                        script("'del', 'set'", "'setrange', 'new', 1000, 1")):
            assert "takes only deletions" in str(timed(client, *command)[0]), command
        for command, reply in (
                (("pexpire", "a", 1), 1), (("getex", "b", "px", 1), b"v" * 10_000),
                (("expire", "hash", 100), 1), (("hpexpire", "hash", 1, "fields", 1, names[0]), [1]),
                (("hdel", "hash", *names[1:100]), 99), (("zremrangebyrank", "zset", 0, 3999), 4000),
                (("ltrim", "list", 4990, -1), "OK"), (("lpop", "list"), names[4990].encode()),
                (("blpop", "list", 0), [b"list", names[4991].encode()]),
                (("srem", "set", names[0]), 1), (("with", "w", 2, "srem", "set", names[1]), 1),
                (("json.del", "json", "$.b"), 1), (("json.arrpop", "json", ".a"), b"3"),
                (("xreadgroup", "group", "group", "c", "count", 1, "streams", "stream", ">"),
                 [[b"stream", [[b"1-0", [b"f", b"v"]]]]]),
                (("xack", "stream", "group", "1-0"), 1), (("xdel", "stream", "1-0"), 1),
                (("set", "c", "small"), "OK"), (script("'del', 'd'"), 1),
                (script("'del', 'e'", "'zpopmin', 'zset'", "'expire', 'zset', 100"), 1),
                (script("'del', 'f'", "'incr', 'deleted'"), 1)):
            assert timed(client, *command)[0] == reply, command
        transaction = [("multi",), ("del", "g"), ("lpop", "list"), ("incr", "deleted"), ("exec",)]
        assert client.pipeline(transaction)[-1] == [1, names[4992].encode(), 2]
        pops = client.pipeline([("lpop", "list"), ("set", "new", 1), ("spop", "set", 0)] * 3)
        assert pops[::3] == [name.encode() for name in names[4993:4996]], pops
        wait_until(lambda: client("hlen", "hash") == 4900 and client("exists", *"abcdefgh") == 2)
        wait_until(lambda: client("memory", "usage", "list") < 10_000, what="its pages are gone")
        assert client(*script("'flushall'")) == 1 and client("keys", "*") == []


def serve_while_one_disk_is_full(cluster, disk):
    """The two others write in its place: whatever node a client asks, nothing is refused."""
    keys = [f"key:{number}" for number in range(100)]  # each node is the first replica of some
    with contextlib.ExitStack() as clients:
        full, second, third = [clients.enter_context(server.client()) for server in cluster]

        def takes_all(client):
            return set(client.pipeline([("set", key, "before") for key in keys])) == {"OK"}

        assert takes_all(second)
        disk.leave(mib=1)
        wait_until(lambda: info(cluster[0], "persistence")["aof_last_write_status"] == "err", 5.0)
        for client in (full, second, third):
            wait_until(lambda c=client: takes_all(c), 2.0, "the others take over")
        for name, client in (("full", full), ("second", second), ("third", third)):
            for key in keys:
                reply, seconds = timed(client, "set", key, f"{name} meanwhile")
                check_time(seconds, TIMEOUT, reply)
                assert reply == "OK", reply
            for reader in (full, second, third):
                assert set(reader("mget", *keys)) == {f"{name} meanwhile".encode()}
        assert full("del", *keys[:50]) == 50
        disk.make_room()
        wait_until(lambda: info(cluster[0], "persistence")["aof_last_write_status"] == "ok", 20.0)
        for client in (second, third, full):
            wait_until(lambda c=client: takes_all(c), what="writes go on")
    for server in cluster:
        with server.client() as reader:
            assert set(reader("mget", *keys)) == {b"before"}


if __name__ == "__main__":
    run(globals(), why_skipped())
