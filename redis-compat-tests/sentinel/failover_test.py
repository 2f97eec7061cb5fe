#!/usr/bin/python3
"""Clients that are set up for Redis Sentinel, while the node that it names is killed. The
executable is in KINDRED_BINARY."""

import contextlib
import pathlib
import select
import subprocess
import sys
import time

sys.dont_write_bytecode = True
FOLDER = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(FOLDER.parent), str(FOLDER.parents[1] / "tests" / "process/lib")]
from kindred import SLOWNESS, check_time, run  # noqa: E402  (the path has to be set first)
from lib import suite  # noqa: E402
from sentinel_ports import agreed_master, sentinel_cluster, sentinel_port  # noqa: E402

NODE_WRITER = FOLDER.parent / "node" / "sentinel" / "writer.js"


def writer_commands():
    commands = {"redis-py": [sys.executable, FOLDER / "writer.py"],
                "redis-rb": ["ruby", FOLDER / "writer.rb"],
                "ioredis": ["node", NODE_WRITER, "ioredis"]}
    version = subprocess.check_output(["node", "--version"], text=True)
    if int(version[1:].split(".")[0]) >= 20:
        commands["ioredis6"] = ["node", NODE_WRITER, "ioredis6"]
    return commands


def write_with_all(writers, value):
    """Returns the port at which each has written."""
    for writer in writers.values():
        print(value, file=writer.stdin, flush=True)
    ports = {}
    for name, writer in writers.items():
        assert select.select([writer.stdout], [], [], 30 * SLOWNESS)[0], f"{name} does not write"
        ports[name] = int(writer.stdout.readline())
    return ports


def test_clients_write_again_within_two_seconds_after_their_node_is_killed(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    cluster = sentinel_cluster(directory)
    master = agreed_master(cluster)
    # The node that will be killed is also the first Sentinel that they ask.
    ports = [str(sentinel_port(server)) for server in sorted(cluster, key=lambda s: s != master)]
    with contextlib.ExitStack() as stack:
        writers = {}
        for name, command in writer_commands().items():
            writers[name] = stack.enter_context(subprocess.Popen(
                [*command, *ports], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            stack.callback(writers[name].kill)
        assert write_with_all(writers, "before") == dict.fromkeys(writers, master.port)

        killed = time.monotonic()
        master.kill()
        written_at = write_with_all(writers, "after")
        took = time.monotonic() - killed

    successor = agreed_master(cluster)
    assert written_at == dict.fromkeys(writers, successor.port), written_at
    with successor.client() as client:
        assert client("mget", *writers) == [b"after"] * len(writers)
    print(f"    all have written again after {took:.3f} s")
    check_time(took, 2 * SLOWNESS, "the failover of all clients")


def test_node_redis_leaves_a_frozen_master(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    cluster = sentinel_cluster(directory)
    master = agreed_master(cluster)
    others = [server for server in cluster if server is not master]
    # It listens to one Sentinel only, so that must not be the one that freezes.
    command = ["node", NODE_WRITER.with_name("node_redis_writer.js"),
               *(str(sentinel_port(server)) for server in others)]
    with contextlib.ExitStack() as stack:
        writer = stack.enter_context(
            subprocess.Popen(command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        stack.callback(writer.kill)
        assert write_with_all({"node-redis": writer}, "before") == {"node-redis": master.port}
        master.pause()
        written_at = write_with_all({"node-redis": writer}, "after")
    master.kill()
    assert written_at == {"node-redis": agreed_master(cluster).port}


if __name__ == "__main__":
    run(globals())
