"""What records take in memory; what the heap asks of the system, and gives back."""

import os
from unittest import SkipTest

from kindred import Client, Server, free_port, info, run, wait_until

MIB = 1 << 20


def memory_bytes(server):
    """What is in memory of the heap: all of it, and what lies in small pages."""
    sizes = {}
    with open(f"/proc/{server.pid}/smaps_rollup", encoding="ascii") as rollup:
        for line in list(rollup)[1:]:
            name, kib, _ = line.split()
            sizes[name] = int(kib) * 1024
    return sizes["Anonymous:"], sizes["Anonymous:"] - sizes["AnonHugePages:"]


def resident_bytes(server):
    """As the allocator counts it: without what it has given back, or could have."""
    return int(info(server, "memory")["allocator_resident"])


def set_values(client, numbers, value):
    for begin in range(0, len(numbers), 1000):
        part = numbers[begin:begin + 1000]
        client.send_raw(b"".join(Client.encode("set", f"key:{i}", value) for i in part))
        assert all(client.read() == "OK" for _ in part)


def test_memory_that_is_given_back_leaves_huge_pages_whole(directory):
    server = Server(os.path.join(directory, "node"), free_port(), "--appendfsync", "no")
    server.start().wait_ready()
    with server.client(timeout=60.0) as client:
        numbers = range(200_000)
        set_values(client, numbers, "x" * 300)
        before, small_before = memory_bytes(server)
        if small_before > before / 2:
            raise SkipTest("this system has no huge pages, or another allocator")
        # Leaves holes between the values that stay.
        most = resident_bytes(server)
        for first in range(0, len(numbers), 10_000):
            set_values(client, [i for i in numbers[first:first + 10_000] if i % 100], "x")
            most = max(most, resident_bytes(server))  # the first is given back meanwhile

        wait_until(lambda: resident_bytes(server) < most - 40 * MIB, 60.0, "memory is given back")
        # The system takes it a moment later.
        wait_until(lambda: memory_bytes(server)[0] < before, 30.0, "the process has less")
        after, small_after = memory_bytes(server)
        print(f"    {before / MIB:.0f} MiB, {small_before / MIB:.0f} in small pages; "
              f"then {after / MIB:.0f}, {small_after / MIB:.0f}")
        assert small_after < small_before + 5 * MIB


def test_huge_pages_that_become_free_piece_by_piece_are_given_back(directory):
    """Each round frees a third of every page, which is too little to go back by itself."""
    server = Server(os.path.join(directory, "node"), free_port(), "--appendfsync", "no",
                    "--cache-bytes", "1gb")
    server.start().wait_ready()
    if not info(server, "memory")["mem_allocator"].startswith("jemalloc"):
        raise SkipTest("this system has no huge pages, or another allocator")

    def free_bytes():
        memory = info(server, "memory")
        return int(memory["allocator_resident"]) - int(memory["allocator_active"])

    count, value = 1200, "x" * 200_000
    with server.client(timeout=60.0) as client:
        assert all(client("set", i, value) == "OK" for i in range(count))
        for first in range(3):
            assert all(client("del", i) == 1 for i in range(first, count, 3))
            wait_until(lambda: free_bytes() < 20 * MIB, 60.0, "the allocator lets go of a third")
    wait_until(lambda: memory_bytes(server)[0] < resident_bytes(server) + count * len(value) / 2,
               30.0, "the process has given back half of the values' memory")
    print(f"    {memory_bytes(server)[0] / MIB:.0f} MiB are left")


def test_keys_that_nobody_works_on_take_little_and_are_all_there(directory):
    """More of them than are kept open."""
    count = 50_000
    server = Server(os.path.join(directory, "node"), free_port(), "--cache-bytes", "64mb",
                    "--appendfsync", "no", "--request-timeout-ms", 60_000)
    server.start().wait_ready()

    def pipeline(client, commands):
        """In portions, so that nobody sends without reading."""
        replies = []
        for begin in range(0, len(commands), 1000):
            replies += client.pipeline(commands[begin:begin + 1000])
        return replies

    def value(i):
        return f"{i}:".ljust(100, "v")

    keys = [f"key:{i:012}" for i in range(count)]
    with server.client(timeout=60.0) as client:
        stored = pipeline(client, [("set", key, value(i)) for i, key in enumerate(keys)])
        assert set(stored) == {"OK"}
        bytes_of_all = int(info(server, "memory")["cache_records_bytes"])
        print(f"    {bytes_of_all / count:.0f} bytes for each")
        assert count * 150 < bytes_of_all < count * 300  # some are open
        expected = [value(i).encode() for i in range(count)]
        assert pipeline(client, [("get", key) for key in keys]) == expected
        every_third = range(0, count, 3)
        pipeline(client, [("append", keys[i], "!") for i in every_third])
        pipeline(client, [("expire", keys[i], 1000) for i in every_third])
        for i in every_third:
            expected[i] += b"!"
        assert pipeline(client, [("get", key) for key in keys]) == expected
        ttls = pipeline(client, [("ttl", key) for key in keys])
        assert all((ttl > 0) == (i % 3 == 0) for i, ttl in enumerate(ttls))


if __name__ == "__main__":
    run(globals())
