"""Loads on more data than the servers cache, each under a stated condition.

Their speed depends on what the kernel's page cache holds, and some kernels evict idle files within
a minute. So each turn first reads the server's table files, or keeps evicting them.
"""

import contextlib
import os
import pathlib
import subprocess
import threading

import load

CACHED, DROPPED, BUSY = "page cache", "page cache dropped", "busy cores"
DROP_EVERY_SECONDS = 0.05


def runs(work):
    return work.condition is not None


def full_load(group, work, seconds, rate):
    condition = {CACHED: _cached, DROPPED: _dropped, BUSY: _busy}[work.condition]
    with condition(group):
        return load.full_load(group, work, seconds, rate)


command_lines = load.command_lines


def _table_files(group):
    for server in group.servers:
        for path in pathlib.Path(server.directory).rglob("*.sst"):
            # A compaction may have deleted it.
            with contextlib.suppress(FileNotFoundError), open(path, "rb", buffering=0) as file:
                yield file


@contextlib.contextmanager
def _cached(group):
    buffer = bytearray(1 << 20)
    for file in _table_files(group):
        while file.readinto(buffer):
            pass
    yield


@contextlib.contextmanager
def _dropped(group):
    def drop():
        for file in _table_files(group):
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def keep_dropping():
        while not ended.wait(DROP_EVERY_SECONDS):
            drop()

    drop()
    ended = threading.Event()
    thread = threading.Thread(target=keep_dropping)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


@contextlib.contextmanager
def _busy(group):
    """A process spins for each core, and ends with this one at the latest."""
    with _cached(group), contextlib.ExitStack() as stack:
        for _ in os.sched_getaffinity(0):
            spinner = subprocess.Popen(["sh", "-c", "while kill -0 $PPID; do :; done"])
            stack.enter_context(spinner)
            stack.callback(spinner.kill)
        yield
