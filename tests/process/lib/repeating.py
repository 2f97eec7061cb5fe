"""Clients that work in the background of a test."""

import collections
import concurrent.futures
import contextlib
import threading

from kindred import wait_until


@contextlib.contextmanager
def repeating(works):
    """Repeats each (server, work) on a connection of its own. Yields a function that waits until
    each has run so many more times. A work that fails fails the test."""
    over, counts = threading.Event(), collections.Counter()

    def repeat(number, server, work):
        with server.client(timeout=40) as client:
            while not over.is_set():
                work(client, f"{number}-{counts[number]}")
                counts[number] += 1

    def wait_for(times):
        before = counts.copy()
        wait_until(lambda: any(each.done() for each in futures) or
                   all(counts[i] >= before[i] + times for i in range(len(works))), 60)

    with concurrent.futures.ThreadPoolExecutor(len(works)) as pool:
        futures = [pool.submit(repeat, number, *each) for number, each in enumerate(works)]
        try:
            yield wait_for
        finally:
            over.set()
    for each in futures:
        each.result()
