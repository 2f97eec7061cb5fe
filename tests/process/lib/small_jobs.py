"""Jobs that need no large value, and how many bytes the nodes read for each. The cluster has large
values in database 0, which its caches cannot hold."""

import pathlib
import time
from collections.abc import Callable, Iterator

from kindred import Cluster, Server, info, wait_until
from snapshots import address, succeeds


def read_bytes(server: Server) -> int:
    """From files, whether or not the page cache has them, and from sockets."""
    return int(pathlib.Path(f"/proc/{server.pid}/io").read_text().split()[1])


def read_until_quiet(cluster: Cluster, quiet_s: float) -> int:
    """By the running processes since their starts."""
    for _ in range(120):
        before = sum(map(read_bytes, cluster))
        time.sleep(quiet_s)
        if (now := sum(map(read_bytes, cluster))) < before + 100_000:
            return now
    raise AssertionError("the nodes keep reading")


def send(server: Server, commands: list[tuple]) -> list:
    with server.client(timeout=120) as client:
        return [reply for at in range(0, len(commands), 100)
                for reply in client.pipeline(commands[at:at + 100])]


def small_jobs(cluster: Cluster, small_keys: int, quiet_s: float) -> Iterator[tuple[str, int]]:
    first, away = cluster[0], cluster[2]
    keys = [f"small:{number}" for number in range(small_keys)]
    assert set(send(first, [("with", "w", "all", "set", key, 1) for key in keys])) == {"OK"}
    total = read_until_quiet(cluster, quiet_s)

    def cost(is_done: Callable[[], bool] = lambda: True) -> int:
        nonlocal total
        wait_until(is_done, 120)
        before, total = total, read_until_quiet(cluster, quiet_s)
        return total - before

    assert send(first, [("keys", "nothing*")]) == [[]]
    yield "`KEYS` that matches nothing", cost()
    assert set(send(first, [("select", 1), ("set", "k", 1), ("flushdb",)])) == {"OK"}
    yield "`FLUSHDB` of a database with one key", cost()
    assert send(first, [("config", "set", "maxmemory", "1000gb")]) == ["OK"]
    yield "counting the data for `maxmemory`", cost()
    assert send(first, [("ft.create", "index", "schema", "n", "numeric")]) == ["OK"]
    yield "building a search index", cost()

    backup = ("backup", address(first), f"{first.directory}.backups")
    succeeds(*backup)
    assert set(send(first, [("with", "w", "all", "set", key, 2) for key in keys])) == {"OK"}
    cost()
    assert "incremental" in succeeds(*backup)
    yield "an incremental backup after the small keys have changed", cost()

    away.stop()
    assert set(send(first, [("del", key) for key in keys])) == {1}
    away.start().wait_ready(120)
    total = sum(map(read_bytes, cluster))  # without the replay of its log
    cluster.wait_ready()
    yield "a node returns that has missed the deletion of the small keys", cost(
        lambda: all(info(server, "kindred")["vnodes_to_compare"] == "0" for server in cluster))
    assert set(send(away, [("with", "r", "local", "exists", key) for key in keys])) == {0}
