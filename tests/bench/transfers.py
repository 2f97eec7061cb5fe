#!/usr/bin/env python3
"""How fast data moves in bulk: imports, backups and the refill of a node, beside a Redis or Valkey
(PEER in the environment), and what clients notice of it. It prints tables for docs/benchmarks/transfers.md.

The keys have incompressible values. All is on the loopback address, and is gone when the script
ends.
"""

import argparse
import contextlib
import os
import pathlib
import random
import shutil
import signal
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

sys.dont_write_bytecode = True
from disk import head, row  # noqa: E402
from leases import load  # noqa: E402
from servers import Group, Peer, kindred  # noqa: E402
from flood import flood  # noqa: E402

SECONDS_MAX = 3600.0
FULL_PACE_SECONDS = 2  # after the last client
PARTS = ("set", "zset", "import", "backup", "overload", "refill", "clients")


def seconds_of(action: Callable[[], object]) -> float:
    begun = time.monotonic()
    action()
    return time.monotonic() - begun


def tool(*words: object) -> None:
    subprocess.run([kindred.BINARY, *map(str, words)], stdout=subprocess.DEVNULL, check=True,
                   timeout=SECONDS_MAX)


def address(server: kindred.Server) -> str:
    return f"127.0.0.1:{server.port}"


def peak_mib(server: kindred.Server) -> int:
    with open(f"/proc/{server.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM:")) // 1024


def start_peer(folder: str, name: str, *options: object) -> Peer:
    peer = Peer(os.path.join(folder, name), kindred.free_port(), "--repl-diskless-sync-delay", 0,
                *options)
    return peer.start().wait_ready(SECONDS_MAX)


def add_members(peer: Peer, command: str, key: str, count: int) -> None:
    score = (lambda n: (n * 7919 % count,)) if command == "zadd" else (lambda n: ())
    with peer.client() as client:
        client.pipeline([(command, key, *score(n), f"member:{n:012}") for n in range(count)])


def saved(peer: Peer) -> pathlib.Path:
    with peer.client(timeout=SECONDS_MAX) as client:
        client("save")
    return pathlib.Path(peer.directory, "dump.rdb")


def measure_peer(folder: str, options: argparse.Namespace) -> tuple[pathlib.Path, float, float]:
    """Its RDB file, and its seconds to load that and to sync a new replica."""
    peer, values = start_peer(folder, "peer"), random.Random(1)
    with subprocess.Popen(["redis-cli", "-p", str(peer.port), "--pipe"], stdin=subprocess.PIPE,
                          stdout=subprocess.DEVNULL) as pipe:
        for n in range(options.keys):
            pipe.stdin.write(
                kindred.Client.encode("set", f"key:{n:012}", values.randbytes(options.value_bytes)))
    add_members(peer, "sadd", "set", min(options.keys // 10, 100_000))
    add_members(peer, "zadd", "sorted", min(options.keys // 10, 100_000))
    file = saved(peer)
    peer.kill()
    load_s = seconds_of(lambda: peer.start().wait_ready(SECONDS_MAX))
    replica = start_peer(folder, "replica")
    with replica.client() as client:
        client("replicaof", "127.0.0.1", peer.port)
    sync_s = seconds_of(lambda: kindred.wait_until(
        lambda: kindred.info(replica, "replication")["master_link_status"] == "up", SECONDS_MAX))
    replica.kill()
    peer.kill()
    return file, load_s, sync_s


def measure_one_set(folder: str, members: int) -> None:
    peer = start_peer(folder, "set")
    add_members(peer, "sadd", "set", members)
    node = kindred.Server(os.path.join(folder, "one"), kindred.free_port()).start().wait_ready()
    cpu = Group([node]).cpu_seconds
    with peer.client() as source, node.client(timeout=SECONDS_MAX) as client:
        client("restore", "warm", 0, source("dump", "set"))
        before = cpu()
        client("restore", "copy", 0, source("dump", "set"))
    restore_s, before = cpu() - before, cpu()
    tool("import", saved(peer), address(node))
    import_s = cpu() - before
    row(f"import of a set of {members:,}, CPU time of one node", f"{import_s:.2f}",
        f"our `RESTORE`: {restore_s:.2f}", f"{import_s / max(restore_s, 0.01):.1f}")
    peer.kill()
    node.kill()


def measure_sorted_set(folder: str, members: int, settings: tuple) -> None:
    peer = start_peer(folder, "zset")
    add_members(peer, "zadd", "sorted", members)
    file = saved(peer)
    cluster = kindred.Cluster(peer.directory, 3, settings).start()
    with peer.client(timeout=SECONDS_MAX) as source, cluster[0].client(timeout=SECONDS_MAX) as client:
        payload = source("dump", "sorted")
        restore_s = seconds_of(lambda: client("restore", "copy", 0, payload))
    import_s = seconds_of(lambda: tool("import", file, address(cluster[0])))
    row(f"import of a sorted set of {members:,}", f"{import_s:.1f}",
        f"our `RESTORE`: {restore_s:.1f}", f"{import_s / restore_s:.1f}")
    for server in (peer, *cluster):
        server.kill()


def begin_refill(cluster: kindred.Cluster) -> None:
    cluster[2].kill()
    shutil.rmtree(cluster[2].directory)
    kindred.wait_until(lambda: all(kindred.nodes_alive(each) == 2 for each in cluster.servers[:2]))
    cluster[2].start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready()


def await_refill(cluster: kindred.Cluster) -> None:
    while kindred.info(cluster[2], "kindred")["filling"] == "1":
        time.sleep(0.1)


def refill_seconds(cluster: kindred.Cluster) -> float:
    begin_refill(cluster)
    seconds = seconds_of(lambda: await_refill(cluster))
    cluster.wait_ready()
    return seconds


def backup(cluster: kindred.Cluster, folder: str, *flags: str) -> None:
    tool("backup", address(cluster[0]), f"{folder}/backup", *flags)


@contextlib.contextmanager
def timed_in_background(action: Callable[[], object], seconds: list[float]) -> Iterator[None]:
    thread = threading.Thread(target=lambda: seconds.append(seconds_of(action)))
    thread.start()
    yield
    thread.join()


def measure_clients(cluster: kindred.Cluster, folder: str,
                    options: argparse.Namespace) -> list[tuple[str, ...]]:
    """Clients of two nodes send 90 % GET at a share of their full rate. Each p99 is the median of
    those of turns. Every turn fails if there is an error."""
    def turn(seconds: float, *more: object) -> dict:
        return load(cluster.servers[:2], "mixed", 1, options.keys, "--random-values",
                    "--value-bytes", options.value_bytes, "--seconds", seconds, *more)

    turn(2 * options.seconds)
    rate = int(turn(options.seconds)["rate"] * options.load)
    rows = [(f"with clients at {rate:,} op/s", "p99 without, ms", "with", "ratio",
             "speed beside that without clients")]
    jobs = {"backup": (lambda: None, lambda: backup(cluster, folder, "--full")),
            "refill": (lambda: begin_refill(cluster), lambda: await_refill(cluster))}
    for name, (begin, finish) in jobs.items():
        time.sleep(FULL_PACE_SECONDS)
        begin()
        idle_s = seconds_of(finish)
        cluster.wait_ready()
        quiet, busy, took = [], [], []
        for _ in range(options.rounds):
            quiet += [turn(options.seconds, "--rate", rate)["p99_ms"] for _ in range(2)]
            ended = len(took)
            begin()
            with timed_in_background(finish, took):
                while len(took) == ended:
                    busy.append(turn(options.seconds, "--rate", rate)["p99_ms"])
            cluster.wait_ready()
        without, with_it = statistics.median(quiet), statistics.median(busy)
        rows.append((name, f"{without:.1f}", f"{with_it:.1f}", f"{with_it / without:.1f}",
                     f"{idle_s / statistics.median(took):.2f}"))
    return rows


def measure(folder: str, options: argparse.Namespace) -> None:
    def compare(name: str, seconds: float, peer_s: float, peer_does: str) -> None:
        row(name, f"{seconds:.1f}", f"{peer_does}: {peer_s:.1f}", f"{seconds / peer_s:.1f}")

    file, load_s, sync_s = measure_peer(folder, options)
    head(f"{options.keys:,} keys of {options.value_bytes:,} bytes", "Kindred, s", "peer, s", "ratio")
    if "set" in options.only:
        measure_one_set(folder, min(options.keys, 200_000))
    threads = max(1, (os.cpu_count() or 1) // 3)
    cache = ("--cache-bytes", options.cache_bytes) if options.cache_bytes else ()
    if "zset" in options.only:
        measure_sorted_set(folder, min(options.keys, 1_000_000), ("--threads", threads, *cache))
    cluster = kindred.Cluster(folder, 3, ("--threads", threads, *cache)).start()
    compare("import", seconds_of(lambda: tool("import", file, address(cluster[0]))), load_s, "load")
    if "backup" in options.only:
        time.sleep(FULL_PACE_SECONDS)
        compare("backup", seconds_of(lambda: backup(cluster, folder)), sync_s, "full sync")
        load(cluster.servers, "set", 16, options.keys // 1000, "--fill", "--random-values")
        time.sleep(FULL_PACE_SECONDS)
        compare("incremental backup, 0.1 % changed", seconds_of(lambda: backup(cluster, folder)),
                sync_s, "full sync")
    peaks = []
    client_rows = measure_clients(cluster, folder, options) if "clients" in options.only else []
    if "refill" in options.only:
        time.sleep(FULL_PACE_SECONDS)
        compare("refill of a node", refill_seconds(cluster), sync_s, "full sync")
        peaks = [peak_mib(each) for each in cluster]
        cluster.stop()
        cluster.restart()
        compare("refill after a restart of all", refill_seconds(cluster), sync_s, "full sync")
    if "overload" in options.only:
        time.sleep(FULL_PACE_SECONDS)
        idle_s = seconds_of(lambda: backup(cluster, folder, "--full"))
        with flood(cluster[0], "set", 200, 16):
            time.sleep(FULL_PACE_SECONDS)
            compare("backup under overload", seconds_of(lambda: backup(cluster, folder, "--full")),
                    idle_s, "ours without clients")
    if client_rows:
        head(*client_rows[0])
        for cells in client_rows[1:]:
            row(*cells)
    if peaks:
        print(f"\nPeak memory, MiB: {max(peaks[:2])} of the others, {peaks[2]} of the refilled node")


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # which ends the servers
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--keys", type=int, default=1_000_000, help="strings")
    parser.add_argument("--value-bytes", type=int, default=100, help="of each")
    parser.add_argument("--cache-bytes", help="of each node, as in 256mb")
    parser.add_argument("--seconds", type=float, default=2.0, help="of a turn of clients")
    parser.add_argument("--load", type=float, default=0.5, help="share of their full rate")
    parser.add_argument("--rounds", type=int, default=3, help="of each job beside clients")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS,
                        help="the import always runs")
    options = parser.parse_args()
    with kindred.temporary_directory() as folder:
        measure(folder, options)


if __name__ == "__main__":
    main()
