"""More load than a cluster can take, from redis-benchmark, and nodes that are short of CPU."""

import contextlib
import os
import signal
import subprocess
import threading
import time

KEY = "key:__rand_int__"
BOTH = "redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])"
LOADS = {
    "set": ("set", KEY, "value"),
    "get": ("get", KEY),
    "lpush": ("lpush", "list", "value"),
    "zadd": ("zadd", "sorted", "0", KEY),
    "mset": ("mset", *(KEY, "value") * 10),
    "large": ("set", KEY, "v" * 50_000),
    "script": ("eval", BOTH, "2", "{tag}a", "{tag}b"),
    "slots": ("eval", BOTH, "2", f"a:{KEY}", f"b:{KEY}"),
    "hot-slots": ("eval", BOTH, "2", "a", "b"),
    "publish": ("publish", "channel", "message"),
    "scan": ("scan", "0"),
}


@contextlib.contextmanager
def flood(server, load, connections, pipeline):
    """Fails if there was an error reply, at which redis-benchmark ends."""
    command = ["redis-benchmark", "-q", "-p", server.port, "-r", 1_000_000, "-n", 2_000_000_000,
               "-c", connections, "-P", pipeline, *LOADS[load]]
    with subprocess.Popen([str(word) for word in command], stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, text=True) as benchmark:
        try:
            yield
            assert benchmark.poll() is None, f"{load}: {benchmark.stderr.read()}"
        finally:
            benchmark.kill()


@contextlib.contextmanager
def fifth_of_a_core(servers):
    """Each runs on one core for 20 ms in 100, as under a container's CPU quota."""
    cores = sorted(os.sched_getaffinity(0))
    for number, server in enumerate(servers):
        for thread in os.listdir(f"/proc/{server.pid}/task"):
            os.sched_setaffinity(int(thread), {cores[number % len(cores)]})
    over = threading.Event()

    def throttle():
        while not over.wait(0.02):
            for server in servers:
                server.signal(signal.SIGSTOP)
            time.sleep(0.08)
            for server in servers:
                server.signal(signal.SIGCONT)

    throttler = threading.Thread(target=throttle)
    throttler.start()
    try:
        yield
    finally:
        over.set()
        throttler.join()


def probe(server, seconds):
    """One command at a time, each of which has to succeed. Returns their times, sorted."""
    times, until = [], time.monotonic() + seconds
    with server.client(timeout=60) as client:
        while (begun := time.monotonic()) < until:
            assert client("set", f"probe:{len(times)}", "value") == "OK"
            times.append(time.monotonic() - begun)
    return sorted(times)
