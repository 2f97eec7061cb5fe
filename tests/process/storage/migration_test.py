"""Data format 7: finalizing moves large values from blob files to the value log. A node starts on
the folder of a release, and keeps its format until then. Memtables have their smallest size."""

import glob
import os
import random
from unittest import SkipTest

from kindred import Server, free_port, run, wait_until
from large_collections import TYPES, fill, is_whole
from monitoring import Scrape
from outages import tool
from released_data import PATCHED, give_released_data
from repeating import repeating
from small_disk import MIB, small_disk, why_skipped
from small_jobs import send

VALUE_BYTES = 20_000
ELEMENTS = 3000
BEGUN, ENDED = "moving large values", "all large values are in the value log"


def files(server, kind):
    return glob.glob(f"{server.directory}/*.{kind}")


def loaded(directory, release, mib):
    """The server, and the strings that it holds."""
    server = Server(os.path.join(directory, "node"), free_port(), "--cache-bytes", "32mb")
    give_released_data(server, release).start().wait_ready()
    values = {key: os.urandom(VALUE_BYTES) for key in range(mib * MIB // VALUE_BYTES)}
    values.update({"huge": os.urandom(3 * MIB), "compressible": b"ab" * MIB})
    assert set(send(server, [("set", *item) for item in values.items()])) == {"OK"}
    assert files(server, "blob") and not files(server, "vlog")
    return server, {**values, "patched": PATCHED}


def change(client, values, key, draw):
    """Compares the value, and then patches, replaces, shrinks or deletes it."""
    old = values[key]
    assert client("get", key) == old, key
    kind = draw.randrange(5) if old else 2
    if kind == 0:
        values[key] = old + b"more"
        client("append", key, "more")
    elif kind == 1:
        values[key] = old[:3] + b"**" + old[5:]
        client("setrange", key, 3, "**")
    elif kind == 4:
        values[key] = None
        client("del", key)
    else:
        values[key] = draw.randbytes(VALUE_BYTES if kind == 2 else 10)
        client("set", key, values[key])


def changing(server, values, keys):
    draw = random.Random(1)
    return repeating([(server, lambda client, _: change(client, values, draw.choice(keys), draw))])


def assert_whole(server, values):
    replies = send(server, [("get", key) for key in values])
    assert [key for key, reply in zip(values, replies) if reply != values[key]] == []


def wait_migrated(server):
    wait_until(lambda: ENDED in server.log_text() and not files(server, "blob"), 60,
               "no blob file is left")


def test_kills_and_writes_during_the_migration_lose_nothing(directory):
    server, values = loaded(directory, "eda40d59", 60)
    with server.client() as client:
        for kind in TYPES:
            fill(client, kind, kind, ELEMENTS)
    with changing(server, values, range(500)) as wait_for:
        wait_for(500)
        assert BEGUN not in server.log_text()
        tool("finalize", server)
        wait_until(lambda: BEGUN in server.log_text())
    for _ in range(3):
        with changing(server, values, range(500)):
            wait_until(lambda: Scrape(server)("relocated_bytes_total") > 2 * MIB)
        server.kill()
        assert files(server, "blob")
        server.start().wait_ready()
    with changing(server, values, range(500)):
        wait_migrated(server)
    server.kill()
    logged = server.log_text().count(BEGUN)
    with server.start().wait_ready().client() as client:
        assert all(is_whole(client, kind, kind, ELEMENTS) for kind in TYPES)
    assert_whole(server, values)
    assert not files(server, "blob") and server.log_text().count(BEGUN) == logged


def test_large_records_of_format_5_end_up_in_the_value_log_too(directory):
    server, values = loaded(directory, "582d6cf2", 10)
    tool("finalize", server)
    wait_migrated(server)
    assert_whole(server, values)
    assert sum(map(os.path.getsize, files(server, "sst"))) < 3 * MIB


def test_a_disk_that_is_70_percent_full_takes_writes_throughout(directory):
    if reason := why_skipped():
        raise SkipTest(reason)
    with small_disk(directory) as disk:
        disk.grow(600)
        server, values = loaded(disk.path, "eda40d59", 200)
        disk.leave(180)
        with changing(server, values, range(100)):
            tool("finalize", server)
            wait_migrated(server)
        assert_whole(server, values)
        server.kill()


def test_before_finalizing_deleting_some_values_frees_a_full_disk(directory):
    if reason := why_skipped():
        raise SkipTest(reason)
    with small_disk(directory) as disk:
        disk.grow(400)
        server, values = loaded(disk.path, "eda40d59", 90)
        server.stop()  # so that no log has space to give
        server.start().wait_ready()
        disk.leave(60)
        wait_until(lambda: send(server, [("set", "probe", 1)]) != ["OK"])
        deleted = list(values)[:-3:3]
        assert send(server, [("del", *deleted)]) == [len(deleted)]
        values.update(dict.fromkeys(deleted))
        wait_until(lambda: disk.free_bytes() > 75 * MIB, 30, "the space is back")
        wait_until(lambda: send(server, [("set", "probe", 1)]) == ["OK"])
        assert_whole(server, values)
        assert not files(server, "vlog")
        server.kill()


run(globals())
