"""A disk that fails for a moment: the server refuses writes meanwhile, goes on by itself when the
cause is gone, and has neither lost nor counted twice what it answered."""

import os
import resource
import threading
import time

from disk_faults import ERRORS, FaultyDisk, FaultyServer, why_skipped
from kindred import SLOWNESS, Cluster, ReplyError, Server, free_port, info, run, wait_until

# As long as it takes the server to try several times.
FAILS_SECONDS = 2.0
SECONDS_TO_MEND = 5.0
LARGE_BYTES = 5000  # such a value goes to the value log
TIMEOUT = ("--request-timeout-ms", int(1000 * SLOWNESS))


class Writer:
    """Writes new keys and counts, until it is stopped, and keeps what it was answered."""

    def __init__(self, server, value_bytes=100):
        self.server = server
        self.value = os.urandom(value_bytes // 2).hex()
        self.answers = []
        self.stopped = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        with self.server.client() as client:
            while not self.stopped:
                number = len(self.answers)
                client.send("set", f"key:{number}", f"{number}:{self.value}")
                client.send("incr", "counter")
                self.answers.append((client.read(), client.read()))

    def stop(self):
        self.stopped = True
        self.thread.join()

    def writes_go_on(self):
        """Two answers in a row from now on."""
        return all(reply == "OK" for reply, _ in self.answers[-2:])

    def refusals(self):
        return [str(reply) for reply, _ in self.answers if isinstance(reply, ReplyError)]

    def check(self):
        """All that was answered is there, once."""
        with self.server.client() as client:
            values = client.pipeline([("get", f"key:{n}") for n in range(len(self.answers))])
            counter = int(client("get", "counter"))
        for number, ((reply, _), value) in enumerate(zip(self.answers, values)):
            wanted = f"{number}:{self.value}".encode()
            if reply == "OK":
                assert value == wanted, f"answered key:{number} is {value}"
            elif "nothing was done" in str(reply):
                assert value is None, f"refused key:{number} is {value}"
        counts = [reply for _, reply in self.answers]
        acked = sum(isinstance(reply, int) for reply in counts)
        unknown = sum("may still" in str(reply) for reply in counts)
        print(f"    {acked} counted, {unknown} unknown of {len(counts)}: the counter is {counter}")
        assert acked <= counter <= acked + unknown
        assert acked > 100


def survives(server, begin, end=None, value_bytes=100):
    """`begin` makes the disk fail, `end` makes it well again; without it, it is so by itself."""
    server.start().wait_ready()
    pid = server.pid
    writer = Writer(server, value_bytes)
    try:
        wait_until(lambda: len(writer.answers) > 100, what="writes are answered")
        before = len(writer.answers)
        begin()
        if end is not None:
            wait_until(writer.refusals, 20.0, "a write is refused")
            wait_until(lambda: info(server, "persistence")["aof_last_write_status"] == "err")
            with server.client() as client:
                assert client("get", "key:1").startswith(b"1:")
            time.sleep(FAILS_SECONDS)
            end()
        else:
            wait_until(lambda: "disk failure" in server.log_text(), what="the disk has failed")
            server.disk.end()  # or it would fail once in the next process too
        begun = time.monotonic()
        wait_until(lambda: "the disk has recovered" in server.log_text(), SECONDS_TO_MEND, "mended")
        mended = len(writer.answers)
        wait_until(lambda: len(writer.answers) > mended + 100 and writer.writes_go_on(),
                   SECONDS_TO_MEND, "writes go on")
        print(f"    {before} writes, {len(writer.refusals())} refused; "
              f"went on after {time.monotonic() - begun:.2f} s")
    finally:
        writer.stop()
    assert server.pid == pid and server.process.poll() is None
    writer.check()
    server.kill()
    server.start().wait_ready()
    writer.check()


def once(directory, call, error, files, *options, value_bytes=100):
    disk = FaultyDisk(directory)
    survives(disk.server(directory, *TIMEOUT, *options),
             lambda: disk.fail(call, ERRORS[error], times=1, files=files),
             value_bytes=value_bytes)


def test_one_sync_that_fails(directory):
    once(directory, "sync", "EIO", ".log")


def test_one_sync_that_fails_where_a_sync_comes_each_second(directory):
    once(directory, "sync", "EIO", ".log", "--appendfsync", "everysec")


def test_one_sync_that_is_interrupted(directory):
    once(directory, "sync", "EINTR", ".log")


def test_one_write_that_fails(directory):
    once(directory, "write", "EIO", ".log")


def test_one_sync_of_the_value_log_that_fails(directory):
    once(directory, "sync", "EIO", ".vlog", value_bytes=LARGE_BYTES)


def test_one_sync_of_the_value_log_that_fails_where_a_sync_comes_each_second(directory):
    once(directory, "sync", "EIO", ".vlog", "--appendfsync", "everysec", value_bytes=LARGE_BYTES)


def test_one_sync_that_fails_after_large_values_were_written_each_second(directory):
    once(directory, "sync", "EIO", ".log", "--appendfsync", "everysec", value_bytes=LARGE_BYTES)


def test_one_write_to_the_value_log_that_fails(directory):
    once(directory, "write", "EIO", ".vlog", value_bytes=LARGE_BYTES)


def test_one_write_to_the_value_log_that_fails_without_syncs(directory):
    once(directory, "write", "EIO", ".vlog", "--appendfsync", "no", value_bytes=LARGE_BYTES)


def test_a_disk_that_has_room_for_all_but_the_value_log(directory):
    disk = FaultyDisk(directory)
    survives(disk.server(directory, *TIMEOUT),
             lambda: disk.fail("write", ERRORS["ENOSPC"], files=".vlog"), disk.end, LARGE_BYTES)


def test_several_keys_are_read_while_no_disk_of_a_cluster_takes_writes(directory):
    disk, cluster, keys = FaultyDisk(directory), Cluster(directory), range(50)
    cluster.servers = [FaultyServer(disk, each.directory, each.port) for each in cluster]
    client = cluster.start()[0].client()
    assert client("mset", *(word for key in keys for word in (key, "v"))) == "OK"
    wait_until(lambda: all(server.client()("dbsize") == len(keys) for server in cluster))
    disk.fail("write", ERRORS["ENOSPC"], files="/00")  # RocksDB's numbered files
    for server in cluster:
        server.client().pipeline([("with", "w", "one", "set", f"probe{i}", "v") for i in range(20)])
    for server in cluster:
        wait_until(lambda s=server: info(s, "persistence")["aof_last_write_status"] == "err")
    for server in cluster:
        assert server.client()("exists", *keys) == len(keys)
        assert server.client()("mget", *keys) == [b"v"] * len(keys)
    disk.end()


def test_a_quota(directory):
    disk = FaultyDisk(directory)
    survives(disk.server(directory, *TIMEOUT),
             lambda: disk.fail("write", ERRORS["EDQUOT"]), disk.end)


def test_a_full_disk(directory):
    disk = FaultyDisk(directory)
    survives(disk.server(directory, *TIMEOUT),
             lambda: disk.fail("write", ERRORS["ENOSPC"]), disk.end)


def test_a_disk_that_has_room_for_all_but_the_log(directory):
    """Whoever goes on with a log that has failed runs into an assertion of RocksDB's."""
    disk = FaultyDisk(directory)
    survives(disk.server(directory, *TIMEOUT),
             lambda: disk.fail("write", ERRORS["ENOSPC"], files=".log"), disk.end)


def test_no_descriptor_for_a_new_log(directory):
    """The log is changed with the memtable, after some 64 MB."""
    no_descriptor(directory, 900)


def test_no_descriptor_for_a_new_segment(directory):
    no_descriptor(directory, 20_000)


def no_descriptor(directory, value_bytes):
    server = Server(os.path.join(directory, "node"), free_port(), *TIMEOUT)

    def limit(files):
        _, hard = resource.prlimit(server.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(server.pid, resource.RLIMIT_NOFILE, (files, hard))

    def take_descriptors():
        # Descriptors are given out from the lowest, so this many are in use or none is free below.
        limit(len(os.listdir(f"/proc/{server.pid}/fd")))

    # A client for what the test asks meanwhile has to get one, as have those who ask for INFO: the
    # server may have none left for them, so they come first.
    server.start().wait_ready()
    with server.client() as client:
        value = os.urandom(value_bytes)
        assert client("set", "k", value) == "OK"
        take_descriptors()
        acked = 0
        begun = time.monotonic()
        while time.monotonic() - begun < 60.0 * SLOWNESS:
            replies = client.pipeline([("set", f"key:{acked + n}", value) for n in range(100)])
            if any(isinstance(reply, ReplyError) for reply in replies):
                break
            acked += 100
        print(f"    {acked} writes of {value_bytes} bytes, then: {replies[-1]}")
        assert "MISCONF" in str(replies[-1]) or "may still" in str(replies[-1]), replies[-1]
        assert "Too many open files" in server.log_text()
        limit(4096)
        wait_until(lambda: client.pipeline([("set", "again", "v")]) == ["OK"], SECONDS_TO_MEND,
                   "writes go on")
    server.kill()
    server.start().wait_ready()
    with server.client() as client:
        assert client("get", "again") == b"v"
        values = client.pipeline([("get", f"key:{n}") for n in range(acked)])
        assert all(found == value for found in values)


def test_a_disk_whose_errors_stay(directory):
    """The server says that the disk is bad, goes on reading, and does not end."""
    errors_stay(directory, "always")


def test_a_disk_whose_errors_stay_where_a_sync_comes_each_second(directory):
    errors_stay(directory, "everysec")


def errors_stay(directory, policy):
    disk = FaultyDisk(directory)
    server = disk.server(directory, *TIMEOUT, "--appendfsync", policy).start().wait_ready()
    with server.client() as client:
        assert client.pipeline([("set", "k", "v"), ("set", "other", "v")]) == ["OK", "OK"]
        disk.fail("sync", ERRORS["EIO"], files=".log")

        def is_called_bad():
            client.pipeline([("set", "k", "w")])
            return "the disk is bad" in server.log_text()

        wait_until(is_called_bad, 30.0, "the disk is called bad")
        assert info(server, "persistence")["aof_last_write_status"] == "err"
        assert "MISCONF" in str(client.pipeline([("set", "k", "w")])[0])
        assert client("get", "other") == b"v"
    assert len(server.log_text().splitlines()) < 100
    assert server.stop(20.0) == 0


def test_what_cannot_be_read_is_not_answered_and_ends_nobody(directory):
    disk = FaultyDisk(directory)
    server = disk.server(directory, *TIMEOUT).start().wait_ready()
    with server.client() as client:
        assert client("set", "cold", "v" * 10_000) == "OK"
    server.kill()
    server.start().wait_ready()  # which brings it from the log into a file
    with server.client() as client:
        assert client("set", "hot", "v") == "OK"
        disk.fail("read", ERRORS["EIO"])
        replies = client.pipeline([("get", "cold")] * 3)
        print(f"    {replies[0]}")
        assert all(str(reply).startswith("NOQUORUM") for reply in replies), replies
        assert client("get", "hot") == b"v"
        wait_until(lambda: info(server, "persistence")["aof_last_write_status"] == "err")
        assert "the disk is bad, a part of the data cannot be read" in server.log_text()
        assert "MISCONF" in str(client.pipeline([("set", "hot", "w")])[0])
        disk.end()
        wait_until(lambda: client.pipeline([("set", "hot", "w")]) == ["OK"], SECONDS_TO_MEND)
        assert client("get", "cold") == b"v" * 10_000
        disk.fail("read", ERRORS["EIO"])
        client.pipeline([("get", "cold")])
    assert server.stop(20.0) == 0


if __name__ == "__main__":
    run(globals(), why_skipped())
