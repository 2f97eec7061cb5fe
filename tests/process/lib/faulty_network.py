"""A cluster whose peer links are under the test's control. It needs no privileges.

Every node listens on 127.0.0.1 and announces RELAY_HOST, where a relay listens on the node's peer
port. The relay reads from the hello of each link who has dialed (src/replication/message/handshake_messages.h).
Links always pass through the relays, so rates with and without a fault can be compared. Clients
connect to the nodes directly.

The relays run in a process of their own, which is this file run as a program. It takes one order
per line from its standard input, confirms each, and ends when that input is closed.
"""

import asyncio
import collections
import contextlib
import itertools
import json
import math
import os
import subprocess
import sys

from kindred import Cluster, Server, free_port

RELAY_HOST = "127.0.0.2"
HEADER_BYTES = 9
# A relay that holds so much of one connection stops reading from it, as a full TCP window does.
HELD_BYTES_MAX = 4 << 20


class RelayedCluster(Cluster):
    """`with RelayedCluster(directory) as cluster:` starts the relays and the nodes. A fault is in
    force when its method returns, and lasts until heal(), also across restarts of nodes."""

    def __init__(self, directory, nodes=3, options=()):
        super().__init__(directory, nodes, ("--advertise-host", RELAY_HOST, *options))
        self.relays = None

    def __enter__(self):
        self.relays = subprocess.Popen([sys.executable, __file__], text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            for server in self:
                self._order("listen", server.port, server.peer_port)
            self.start()
            on_failure.pop_all()
        return self

    def __exit__(self, *_):
        self.relays.kill()
        self.relays.communicate()

    def start(self):
        self[0].start().wait_ready()
        for server in self.servers[1:]:
            self._join(server)
        return self.wait_ready()

    def add_node(self, *options):
        """Returns when it is a member; its data may still be on the way."""
        directory = os.path.join(os.path.dirname(self[0].directory), f"node-{len(self) + 1}")
        server = Server(directory, free_port(), *self[0].options, *options)
        self.servers.append(server)
        self._order("listen", server.port, server.peer_port)
        self._join(server)
        return server

    def delay_one_way(self, sender, receiver, seconds):
        """Concerns all bytes in that direction, whichever of the two has dialed."""
        self._order("delay", sender.port, receiver.port, seconds)

    def delay(self, one, other, seconds):
        """So long each way."""
        self.delay_one_way(one, other, seconds)
        self.delay_one_way(other, one, seconds)

    def cut(self, one, other):
        """A black hole: nothing arrives, not even the end of a connection. As with TCP, what was
        sent meanwhile arrives after heal()."""
        self.delay(one, other, math.inf)

    def isolate(self, server):
        for other in self:
            if other is not server:
                self.cut(server, other)

    def refuse(self, dialer, accepter):
        """Closes the connections that `dialer` has opened to `accepter`, and each new one."""
        self._order("refuse", dialer.port, accepter.port)

    def drop(self, dialer, accepter):
        """A black hole for what `dialer` sends on the connections that it opens to `accepter`, as a
        firewall's rule for the peer port makes one."""
        self._order("drop", dialer.port, accepter.port)

    def heal(self):
        self._order("heal")

    def _join(self, server):
        server.start("--join", f"{RELAY_HOST}:{self[0].peer_port}").wait_ready(60.0)

    def _order(self, *words):
        print(json.dumps(words), file=self.relays.stdin, flush=True)
        assert self.relays.stdout.readline() == "done\n", f"the relays have ended at {words}"


class SitesCluster(RelayedCluster):
    """A node for each letter of `zones`. The nodes of a zone are in `sites[zone]`."""

    def __init__(self, directory, zones, options=()):
        super().__init__(directory, len(zones), options)
        self.sites = collections.defaultdict(list)
        for server, zone in zip(self, zones):
            server.options += ["--zone", zone]
            self.sites[zone].append(server)

    def set_round_trip(self, seconds, zone=None):
        """Between all sites, or between one and the others. math.inf cuts them off."""
        for pair in itertools.combinations(self.sites, 2):
            if zone is None or zone in pair:
                for one, other in itertools.product(*(self.sites[name] for name in pair)):
                    self.delay(one, other, seconds / 2)


# --- the process of the relays --------------------------------------------------------------------


def read_varint(data, at):
    """The number, and where the next field begins."""
    number = shift = 0
    while data[at] & 0x80:
        number |= (data[at] & 0x7f) << shift
        at, shift = at + 1, shift + 7
    return number | data[at] << shift, at + 1


def dialer_port(hello):
    """The client port of the node that says this hello; None if more bytes are needed."""
    if len(hello) < HEADER_BYTES + int.from_bytes(hello[HEADER_BYTES - 2:HEADER_BYTES], "big"):
        return None
    at = HEADER_BYTES
    for _ in ("cluster id", "node id", "host"):
        length, at = read_varint(hello, at)
        at += length
    return read_varint(hello, at)[0]


class End(asyncio.Protocol):
    """One of the two sockets of a relayed connection. It holds what it has read until that is due
    at the other one."""

    def __init__(self, relays, path, other=None):
        self.relays = relays
        self.path = path  # the client ports of the node that sends and of the one that receives
        self.other = other
        self.transport = None
        self.held = collections.deque()  # (when it was read, bytes or None for the end)
        self.held_bytes = 0
        self.timer = None

    def connection_made(self, transport):
        self.transport = transport
        self.relays.ends.add(self)

    def data_received(self, data):
        self.held.append((self.relays.loop.time(), data))
        self.held_bytes += len(data)
        if self.held_bytes > HELD_BYTES_MAX:
            self.transport.pause_reading()
        self.deliver()

    def connection_lost(self, _):
        self.held.append((self.relays.loop.time(), None))
        self.deliver()

    def deliver(self):
        if self.timer:
            self.timer.cancel()
            self.timer = None
        delay = self.relays.delays.get(self.path, 0)
        while self.held and self.other and delay != math.inf:
            read_at, data = self.held[0]
            if delay and read_at + delay > self.relays.loop.time():
                self.timer = self.relays.loop.call_at(read_at + delay, self.deliver)
                return
            self.held.popleft()
            self._pass_on(data)

    def _pass_on(self, data):
        if data is None:
            self.other.transport.close()
            self.relays.ends.discard(self)
            return
        if not self.other.transport.is_closing():
            self.other.transport.write(data)
        self.held_bytes -= len(data)
        if self.held_bytes <= HELD_BYTES_MAX:
            self.transport.resume_reading()


class DialerEnd(End):
    """The socket that a relay has accepted. The other is opened when the hello has named the
    dialer."""

    def __init__(self, relays, port, peer_port):
        super().__init__(relays, None)
        self.port, self.peer_port = port, peer_port
        self.dialing = None  # the loop keeps only a weak reference to a task

    def data_received(self, data):
        super().data_received(data)
        if self.path is None and (dialer := dialer_port(b"".join(part for _, part in self.held))):
            assert dialer in self.relays.listeners, f"the hello names the unknown port {dialer}"
            self.path = (dialer, self.port)
            self.deliver()

    def deliver(self):
        if self.path in self.relays.refused:
            self._hang_up()
        elif self.path in self.relays.dropped:
            return
        elif self.dialing:
            super().deliver()
        elif self.transport.is_closing():
            self.relays.ends.discard(self)
        elif self.path and self.relays.delays.get(self.path) != math.inf:
            self.dialing = self.relays.loop.create_task(self._dial())

    async def _dial(self):
        try:
            _, self.other = await self.relays.loop.create_connection(
                lambda: End(self.relays, self.path[::-1], self), "127.0.0.1", self.peer_port)
        except OSError:  # the node is down
            self._hang_up()
        else:
            self.deliver()

    def _hang_up(self):
        self.relays.ends.discard(self)
        self.transport.abort()
        if self.other:
            self.other.transport.abort()


class Relays:
    """Nodes are named by their client ports."""

    def __init__(self):
        self.loop = asyncio.get_running_loop()
        self.listeners = {}
        self.ends = set()
        self.delays = {}  # (sender, receiver) -> seconds
        self.refused = set()  # (dialer, accepter)
        self.dropped = set()  # likewise

    async def listen(self, port, peer_port):
        self.listeners[port] = await self.loop.create_server(
            lambda: DialerEnd(self, port, peer_port), RELAY_HOST, peer_port)

    async def delay(self, sender, receiver, seconds):
        self.delays[sender, receiver] = seconds

    async def refuse(self, dialer, accepter):
        self.refused.add((dialer, accepter))

    async def drop(self, dialer, accepter):
        self.dropped.add((dialer, accepter))

    async def heal(self):
        self.dropped.clear()
        self.delays.clear()
        self.refused.clear()


async def obey():
    relays = Relays()
    while line := await asyncio.to_thread(sys.stdin.readline):
        verb, *arguments = json.loads(line)
        await getattr(relays, verb)(*arguments)
        for end in list(relays.ends):
            end.deliver()
        print("done", flush=True)


if __name__ == "__main__":
    asyncio.run(obey())
