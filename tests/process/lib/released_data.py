"""The data folders in released_data/: one for each release, written by that release's binary.

    KINDRED_BINARY=<binary of the release> python3 tests/process/lib/released_data.py <commit>

writes released_data/<commit>.tar.xz, <commit>-backup.tar.xz with a full and an incremental backup
of the same data, and <commit>-cluster.tar.xz with prepared transactions. A folder that is committed
is never written again. What later releases can store in addition goes into a new part, with a new
name in FEATURES; released_data_test.py checks each part in the folders that have it."""

import glob
import os
import random
import subprocess
import sys
import tarfile
import time

from clock_faults import ServerWithClock
from kindred import free_port, run_binary, temporary_directory, wait_until
from large_collections import pages_of
from released_collections import FAR_MS, write_collections
from released_redis8 import LAST_ROW, write_redis8
from released_search import write_filtered, write_search
from released_transactions import write_cluster
from rocksdb_log import logged_entries

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "released_data")
# What each release has beyond strings, TTLs, siblings, flushes and users.
FEATURES = {"274757f": set(), "e6e01cb": {"patches", "functions", "swapdb"},
            "991f2197": {"patches", "functions", "swapdb", "collections", "backup"},
            "ec3d8ae5": {"patches", "functions", "swapdb", "collections", "backup", "redis8",
                         "detached"},
            "582d6cf2": {"patches", "functions", "swapdb", "collections", "backup", "redis8",
                         "detached", "blobs", "search", "cluster"},
            "eda40d59": {"patches", "functions", "swapdb", "collections", "backup", "redis8",
                         "detached", "blobs", "search", "cluster", "headers", "filters"}}

# The writer's clock is set back to this, so that no reader's clock is behind the data.
WRITTEN_AT = 1_700_000_000
LARGE = random.Random(1).randbytes(12_000)
PATCHED = LARGE[:100] + b"in a table" + LARGE[110:5000] + b"in the log" + LARGE[5010:] + b"the end"
LIBRARY = ("#!lua name={0}\n"
           "redis.register_function('{0}_get', function(keys) return redis.call('get', keys[1]) end)")
# A list that is trimmed to its last element just before the kill. Each has a page of its own.
TRIMMED = [b"%1500d" % n for n in range(3000)]
# Each kind of data is written twice, under these prefixes.
PLACES = ("table", "log")


def give_released_data(server, release="e6e01cb"):
    os.mkdir(server.directory)
    subprocess.run(["tar", "-xJf", os.path.join(FOLDER, f"{release}.tar.xz"), "-m",
                    "--no-same-owner", "-C", server.directory], check=True)
    return server


def strings(place):
    return {f"{place}:text".encode(): b"some text", f"{place}:empty".encode(): b"",
            f"{place}:\0\xff".encode(): bytes(range(256)),
            f"{place}:blob".encode(): random.Random(place).randbytes(4500),
            **{f"{place}:{n}".encode(): b"%d" % (n * n) for n in range(50)}}


def write_place(client, place, features):
    for key, value in strings(place).items():
        client("set", key, value)
    client("set", f"{place}:counter", 40)
    client("incrby", f"{place}:counter", 2)
    client("set", f"{place}:ttl", "stays", "pxat", FAR_MS)
    client("set", f"{place}:expired", "goes", "pxat", (WRITTEN_AT + 3600) * 1000)
    client("set", f"{place}:siblings", "first")
    seen = client("siblings", f"{place}:siblings")[0]
    for value in ("older", "newer"):
        client("with", "context", seen, "set", f"{place}:siblings", value)
    client("acl", "setuser", f"{place}-user", "on", f">{place}-password", f"~{place}:*", "+get")
    if "functions" in features:
        client("function", "load", LIBRARY.format(place))
    if "collections" in features:
        write_collections(client, place)
    if "redis8" in features:
        write_redis8(client, place)
    if "search" in features:
        write_search(client, place)
    if "filters" in features:
        write_filtered(client, place)
    client("select", 5)
    client("set", f"{place}:elsewhere", "in another database")
    client("select", 0)


def back_up(server, kind):
    code, out, err = run_binary("backup", f"127.0.0.1:{server.port}", server.directory + "-backup")
    assert code == 0 and kind in out, out + err


def write_folder(server, features):
    """A start makes tables of the log; a kill leaves the log as it is."""
    with server.start().wait_ready().client() as client:
        client("set", "patched", LARGE)
        client("mset", "overwritten", "old", "deleted", "old")
        client("acl", "setuser", "deleted-user", "on", "nopass", "+@all")
        client("select", 7)
        client("set", "flushed", "old")
    assert server.stop() == 0
    with server.start().wait_ready().client() as client:
        write_place(client, "table", features)
        client("setrange", "patched", 100, "in a table")
        if "detached" in features:
            client("rpush", "trimmed", *TRIMMED)
    if "backup" in features:
        back_up(server, "full")
    assert server.stop() == 0
    with server.start().wait_ready().client() as client:
        write_place(client, "log", features)
        client("get", "patched")
        client("setrange", "patched", 5000, "in the log")
        client("append", "patched", "the end")
        client("set", "overwritten", "new")
        client("del", "deleted")
        client("acl", "deluser", "deleted-user")
        client("select", 7)
        client("flushdb")
        if "swapdb" in features:
            client("swapdb", 5, 6)
        if "detached" in features:
            client("select", 0)
            client("ltrim", "trimmed", -1, -1)
    server.kill()


def check_files(directory, features):
    def bytes_of(kind):
        return b"".join(open(path, "rb").read() for path in glob.glob(f"{directory}/*.{kind}"))

    assert bytes_of("sst") and b"log:siblings" in bytes_of("log")
    assert b"table:siblings" not in bytes_of("log")
    if "blobs" in features:
        value = strings("table")[b"table:blob"]
        kinds = [kind for kind in ("blob", "vlog", "sst", "log") if value in bytes_of(kind)]
        assert kinds == ["vlog" if "value log" in features else "blob"], kinds
    if "value log" in features:
        assert strings("log")[b"log:blob"] in bytes_of("vlog")
    elif "headers" in features:
        assert any(key.endswith(b"log:blob") for key in logged_entries(directory)["bodies"])
    if "search" in features:
        assert any(b"steam" in key for key in logged_entries(directory)["search"]), "no index is stored"
    # Now and then a change is written whole: run this again.
    copies = (bytes_of("blob") + bytes_of("vlog") + bytes_of("log")).count(LARGE[-64:])
    assert "patches" not in features or copies == 1, "the large value was not patched"
    assert "redis8" not in features or bytes_of("log").count(LAST_ROW) == 1, "nor was the document"


def pack(directory, archive_name, names=None):
    def without_reserve(entry):
        return None if os.path.basename(entry.name) == "reserve" else entry  # only zeros

    with tarfile.open(os.path.join(FOLDER, f"{archive_name}.tar.xz"), "x:xz") as archive:
        for name in names or sorted(os.listdir(directory)):
            archive.add(os.path.join(directory, name), name, filter=without_reserve)


def try_cluster(release):
    with temporary_directory() as directory:
        if not write_cluster(directory, WRITTEN_AT):
            return False
        pack(directory, f"{release}-cluster", ["node-1", "node-2", "node-3"])
        return True


def main(release):
    with temporary_directory() as directory:
        server = ServerWithClock(os.path.join(directory, "data"), free_port(), "--threads", 1)
        server.ahead(WRITTEN_AT - time.time())
        write_folder(server, FEATURES[release])
        check_files(server.directory, FEATURES[release])
        pack(server.directory, release)
        if "backup" in FEATURES[release]:
            with server.start().wait_ready().client() as client:
                assert "detached" not in FEATURES[release] or pages_of(client, "trimmed") > 1
            back_up(server, "incremental")
            pack(server.directory + "-backup", f"{release}-backup")
    if "cluster" in FEATURES[release]:
        wait_until(lambda: try_cluster(release), 300, "a kill leaves prepared transactions")


if __name__ == "__main__":
    main(sys.argv[1])
