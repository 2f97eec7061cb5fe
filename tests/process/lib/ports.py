"""Ports for the servers of tests and benchmarks that run side by side.

Each process takes its ports from a block of its own, so no other test takes a port between the
probe and the server's start, or while a node is stopped. A process holds a block by keeping one
port of it bound. The kernel releases that port when the process ends, however it ends.
"""

import functools
import itertools
import os
import socket

# Distances of a node's other ports from its plain one; the last two are those of TLS in tests.
OFFSETS = (0, 100, 200, 300, 400, 500)
# A block begins with so many plain ports. The port after them is the one that holds the block.
PLAIN_PORTS = 99
BLOCK_PORTS = 600
# The first port of each block. All end below 32768, where the ports of outgoing connections begin.
BLOCKS = range(20000, 32768 - BLOCK_PORTS, BLOCK_PORTS)

_turns = itertools.cycle(range(PLAIN_PORTS))


def free_port(nodes=1):
    """A plain port from which `nodes` nodes find all their ports free. Plain ports are given out in
    turn, so one is given out again only after all others of the block."""
    first, _ = _own_block()
    for turn in itertools.islice(_turns, PLAIN_PORTS):
        port = first + turn
        if turn + nodes <= PLAIN_PORTS and all(
                _is_free(port + node + offset) for node in range(nodes) for offset in OFFSETS):
            for _ in range(nodes - 1):
                next(_turns)
            return port
    raise AssertionError(f"no free ports for {nodes} nodes in the block that begins at {first}")


@functools.cache
def _own_block():
    """The first port of this process's block, and the socket that holds the block."""
    for number in range(len(BLOCKS)):
        first = BLOCKS[(os.getpid() + number) % len(BLOCKS)]
        holder = socket.socket()  # Without SO_REUSEADDR, only one socket can have the port.
        try:
            holder.bind(("127.0.0.1", first + PLAIN_PORTS))
            return first, holder
        except OSError:
            holder.close()
    raise AssertionError(f"other processes hold all {len(BLOCKS)} blocks of ports")


def _is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False
