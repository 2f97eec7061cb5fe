"""Keys that are only in files: the event loop reads them from the page cache, and never waits for
the disk."""

import errno
import os

from disk_faults import FaultyDisk, why_skipped
from kindred import info, run, wait_until
from released_data import give_released_data

KEYS = 400
LARGE_BYTES = 5000


def with_cold_keys(directory, value_bytes=990, is_finalized=True):
    """One event loop, and about a block for four keys."""
    disk = FaultyDisk(directory)
    server = disk.server(directory, "--threads", 1)
    if not is_finalized:
        give_released_data(server)
    server.start().wait_ready()
    values = [os.urandom(value_bytes) for _ in range(KEYS)]
    with server.client() as client:
        client.pipeline([("set", key, value) for key, value in enumerate(values)])
    server.kill()
    return disk, server.start().wait_ready(), values  # which brings the log into a file


def read_all(server, values):
    """Returns the percentage of lookups that needed no worker."""
    with server.client() as client:
        assert [client("get", key) for key in range(KEYS)] == values
    assert info(server, "persistence")["aof_last_write_status"] == "ok"
    return float(info(server, "memory")["cache_blocks_hits"].rstrip("%"))


def check_that_others_are_served(disk, server, values, files):
    with server.client() as first, server.client() as second, server.client() as other:
        assert other("incr", "hot") == 1
        disk.fail("hang", errno.EAGAIN, files=files)
        first.send("get", 1)
        wait_until(lambda: "a read hangs" in server.log_text())
        for key in range(2, 22):
            second.send("get", key)
            assert other("incr", "hot") == key
        disk.end()
        assert first.read() == values[1]
        assert [second.read() for _ in range(2, 22)] == values[2:22]


def test_a_disk_that_hangs_stalls_no_other_client(directory):
    disk, server, values = with_cold_keys(directory)
    check_that_others_are_served(disk, server, values, ".sst")
    read_all(server, values)


def test_nor_does_a_value_log_that_hangs(directory):
    disk, server, values = with_cold_keys(directory, LARGE_BYTES)
    check_that_others_are_served(disk, server, values, ".vlog")
    read_all(server, values)


def test_nor_does_a_blob_file_that_a_worker_is_opening(directory):
    disk, server, values = with_cold_keys(directory, LARGE_BYTES, is_finalized=False)
    check_that_others_are_served(disk, server, values, ".blob")
    read_all(server, values)


def test_without_rwf_nowait_workers_read_all_files(directory):
    disk, server, values = with_cold_keys(directory, LARGE_BYTES)
    disk.fail("nowait", errno.EOPNOTSUPP)
    assert read_all(server, values) < 10


if __name__ == "__main__":
    run(globals(), why_skipped())
