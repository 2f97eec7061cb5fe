"""A command that changes thousands of pages is interrupted by a fault. Finding out what became of it
stays within the nodes' memory, and the key works afterwards. Timeouts and pages are the defaults."""

import pathlib
import re
import time

from kindred import SLOWNESS, Cluster, ReplyError, run, wait_until
from large_collections import element, fill

OPTIONS = ("--cache-bytes", "256mb")
PEAK_MIB_MAX = 800
MEMBERS = 400_000
TRIMMED = 10_000
BACKLOG = 200_000
TRIM = ("zremrangebyrank", "z", 0, TRIMMED - 1)


def check_memory(cluster):
    if SLOWNESS != 1:
        return  # A sanitizer has memory of its own.
    for server in cluster:
        if server.process.returncode is not None:
            continue  # The test has killed it.
        status = pathlib.Path(f"/proc/{server.pid}/status").read_text()
        peak_mib = int(re.search(r"VmHWM:\s*(\d+)", status)[1]) // 1024
        assert peak_mib < PEAK_MIB_MAX, f"port {server.port} has used {peak_mib} MiB"


def replicas_of(cluster, key):
    """The primary comes first."""
    with cluster[0].client() as client:
        client("hello", 3)
        ports = [replica[b"port"] for replica in client("owners", key)[b"replicas"]]
    return sorted(cluster, key=lambda server: ports.index(server.port))


def until_served(cluster, server, *command):
    """Repeats a command while it gets NOQUORUM, as a program would. Returns its reply."""
    def attempt():
        with server.client(timeout=60.0) as client:
            replies = client.pipeline([command])
        check_memory(cluster)
        if isinstance(replies[0], ReplyError):
            assert str(replies[0]).startswith("NOQUORUM"), replies[0]
            return None
        return replies

    return wait_until(attempt, 60.0, f"{command[0]} is served")[0]


def trim_and_check(cluster, server, size_before):
    """Both trees of the set have lost the same whole number of trims. Returns its size."""
    for _ in range(2):
        assert until_served(cluster, server, *TRIM) == TRIMMED
    size = until_served(cluster, server, "zcard", "z")
    assert size % TRIMMED == 0 and size <= size_before - 2 * TRIMMED
    first = MEMBERS - size
    sample = range(0, MEMBERS, 997)
    for each in cluster:
        assert until_served(cluster, each, "zrange", "z", 0, 0) == [element(first)]
        scores = until_served(cluster, each, "zmscore", "z", *map(element, sample))
        assert scores == [b"%d" % n if n >= first else None for n in sample]
    return size


def test_trims_of_a_sorted_set_after_a_restart_and_a_freeze(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    primary, *others = replicas_of(cluster, "z")
    for first in range(0, MEMBERS, 2000):
        words = (word for n in range(first, first + 2000) for word in (n, element(n)))
        until_served(cluster, primary, "zadd", "z", *words)

    others[0].kill()
    until_served(cluster, primary, *TRIM)
    others[0].start().wait_ready()
    size = trim_and_check(cluster, primary, MEMBERS - TRIMMED)

    with primary.client(timeout=60.0) as client:
        for server in others:
            server.pause()
        client.send(*TRIM)
        time.sleep(1.5)
        for server in others:
            server.resume()
        client.read()
    trim_and_check(cluster, primary, size)


def test_a_whole_backlog_is_read_away_from_the_primary(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    primary, other, _ = replicas_of(cluster, "x")
    with primary.client() as client:
        fill(client, "stream", "x", BACKLOG)
        client("xgroup", "create", "x", "g", 0)
    read = ("xreadgroup", "group", "g", "c", "streams", "x")
    # After an unknown outcome the entries are pending for this consumer.
    reply = until_served(cluster, other, *read, ">") or until_served(cluster, other, *read, 0)
    assert [words[1] for _, words in reply[0][1]] == [element(n) for n in range(BACKLOG)]
    assert until_served(cluster, other, "xpending", "x", "g")[0] == BACKLOG


run(globals())
