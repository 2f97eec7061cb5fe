"""Three nodes with more data than cache, at `maxmemory` and under all the load that they take.
Transactions and flushes run beside it, and a node dies and returns."""

import os
import pathlib
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from bank import Bank, check_bank
from kindred import Cluster, info, run, wait_until
from small_jobs import send

MAXMEMORY, CACHE = 2 << 30, 1 << 30
VALUE = os.urandom(10_000)
KEYS = 2 * MAXMEMORY // len(VALUE)
# By default, AddressSanitizer's own data adds hundreds of MiB to a node's resident memory.
os.environ.setdefault("ASAN_OPTIONS", "quarantine_size_mb=16:max_redzone=64:malloc_context_size=2")


def disk_bytes(server):
    total = 0
    for file in pathlib.Path(server.directory).iterdir():
        with suppress(FileNotFoundError):
            total += file.stat().st_size
    return total


def peak_memory(server):
    return int(pathlib.Path(f"/proc/{server.pid}/status").read_text().split("VmHWM:")[1].split()[0]) << 10


def flood(server, ended):
    with server.client(timeout=60) as client:
        while not ended.is_set():
            *written, read = (b"%d" % key for key in random.sample(range(KEYS), 51))
            *replies, value = client.pipeline(
                [*(("set", key, key + VALUE, "ex", 9999) for key in written), ("get", read)])
            assert set(replies) == {"OK"}, set(replies)
            assert value in (None, read + VALUE), str(value)[:100]


def test_no_request_fails_and_space_and_memory_stay_bounded(directory):
    cluster = Cluster(directory, 3, ("--cache-bytes", CACHE, "--maxmemory", MAXMEMORY,
                                     "--maxmemory-policy", "volatile-lru")).start()
    first, away, ended, kept = cluster[0], cluster[2], threading.Event(), []
    bank = Bank(first, "bank")

    def go_on(seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            time.sleep(2)
            assert not [each.result() for each in floods if each.done()]
            kept.append(f"kept:{len(kept)}")
            assert send(first, [("set", kept[-1], VALUE), ("select", 1), ("set", "k", VALUE),
                                ("flushdb",), ("exists", "k")]) == ["OK"] * 4 + [0]
        sizes = [disk_bytes(server) for server in cluster]
        print("MiB on the disks:", *(size >> 20 for size in sizes), flush=True)
        return max(sizes)

    with ThreadPoolExecutor(8) as pool:
        floods = [pool.submit(flood, cluster[number % 2], ended) for number in range(8)]
        try:
            wait_until(lambda: go_on(10) and info(first, "stats")["evicted_keys"] != "0", 600)
            for _ in range(6):
                assert go_on(10) < 1.5 * MAXMEMORY + (1536 << 20)
            away.kill()
            go_on(20)
            away.start().wait_ready(120)
            go_on(40)
        finally:
            ended.set()
    assert not any(each.result() for each in floods)
    bank.stop()
    wait_until(lambda: all(disk_bytes(server) < 1.5 * MAXMEMORY for server in cluster), 300)
    print("MiB of memory at most:", *(peak_memory(server) >> 20 for server in cluster))
    for server in cluster:
        assert peak_memory(server) < CACHE * 9 // 8 + (512 << 20), peak_memory(server) >> 20
        assert "ing writes because" not in server.log_text()
    first.kill()
    assert set(send(away, [("get", key) for key in kept])) == {VALUE}
    check_bank(away.client(timeout=60), set(bank.acknowledged))


run(globals())
