#!/usr/bin/env python3
"""What clients notice while a cluster that holds keys grows from 3 nodes to 5, and shrinks to 3
again with each of the first ones replaced. `tests/bench/moves.py --keys 50000` prints a table.

Clients ask at a fixed rate, however long the answers take, and a latency counts from the moment at
which its request was due. They talk to nodes that stay, as behind a proxy that knows who leaves.
All of it is on the loopback address, and is gone when the script ends.
"""

import argparse
import contextlib
import os
import pathlib
import random
import signal
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process/lib"))
import kindred  # noqa: E402  (the path has to be set first)

REPLICAS = 3
CLIENTS = 4
PORTION = 1000  # keys that are written or read at once
VALUE = "x" * 88  # and the key's twelve digits: 100 bytes
KEY_BYTES = len("key:") + 12


def key(number):
    return f"key:{number:012}"


def value(number):
    return f"{number:012}{VALUE}".encode()


class Clients:
    """Every other request reads a key and looks at the value, the others write keys of their own."""

    def __init__(self, servers, keys, rate):
        self.servers = servers  # may be exchanged at any time
        self.keys = keys
        self.interval = CLIENTS / rate
        self.is_over = False
        self.lock = threading.Lock()
        self.row = 0  # each has a timetable of its own: none pays for what the last one has left
        self.latencies, self.errors = [], []  # since the last take(); guarded by the lock
        self.written = {}  # key -> value that was acknowledged last; likewise
        self.threads = [threading.Thread(target=self._run, args=(number,), daemon=True)
                        for number in range(CLIENTS)]
        for thread in self.threads:
            thread.start()

    def take(self):
        """Latencies in ms, sorted, and errors since the last time."""
        with self.lock:
            self.row += 1
            latencies, self.latencies = self.latencies, []
            errors, self.errors = self.errors, []
        return sorted(latencies), errors

    def end(self):
        self.is_over = True
        for thread in self.threads:
            thread.join(30)

    def _run(self, number):
        chance = random.Random(number)
        row, due, count, server, client = 0, time.monotonic(), 0, None, None
        while not self.is_over:
            due = due + self.interval if row == self.row else time.monotonic()
            row = self.row
            time.sleep(max(0.0, due - time.monotonic()))
            error = None
            try:
                servers = self.servers
                if client is None or server not in servers:
                    server = servers[number % len(servers)]
                    client = server.client()
                self._ask(client, f"own:{number}:{count % 1000}", count, chance)
            except (OSError, kindred.ReplyError, AssertionError) as failure:
                error = f"{type(failure).__name__}: {failure}"
                if isinstance(failure, OSError):
                    client = None
            with self.lock:
                if row == self.row:
                    self.latencies.append((time.monotonic() - due) * 1000)
                if error is not None:
                    self.errors.append(error)
            count += 1

    def _ask(self, client, own, count, chance):
        if count % 2 == 0:
            read = chance.randrange(self.keys)
            if client("get", key(read)) != value(read):
                raise AssertionError(f"{key(read)} has another value")
            return
        with self.lock:
            self.written.pop(own, None)  # it may be the old or the new value, if this fails
        client("set", own, value(count))
        with self.lock:
            self.written[own] = value(count)


def fill(server, keys):
    with server.client(timeout=60.0) as client:
        for first in range(0, keys, PORTION):
            numbers = range(first, min(keys, first + PORTION))
            for reply in client.pipeline([("set", key(n), value(n)) for n in numbers]):
                if reply != "OK":
                    raise reply


def lost(server, wanted):
    """How many of these (key, value) pairs the cluster does not have."""
    missing = 0
    with server.client(timeout=60.0) as client:
        for first in range(0, len(wanted), PORTION):
            part = wanted[first:first + PORTION]
            values = client("mget", *(name for name, _ in part))
            missing += sum(found != expected for found, (_, expected) in zip(values, part))
    return missing


def least(before, after):
    """What has to move, in copies of all keys, if all nodes hold the same."""
    def share(nodes):
        return min(1.0, REPLICAS / len(nodes))
    return sum(max(0.0, share(after) - (share(before) if node in before else 0.0))
               for node in after)


def stolen_seconds():
    """For which a virtual machine's host has kept its cores from it, on average."""
    ticks = int(pathlib.Path("/proc/stat").read_text().split()[8])
    return ticks / os.sysconf("SC_CLK_TCK") / os.cpu_count()


class Trial:
    """A cluster, its clients, and a row of the table for each change."""

    def __init__(self, folder, options):
        self.folder, self.options = folder, options
        self.nodes = list(kindred.Cluster(folder, REPLICAS, self._options()).start())
        self.filled = {}  # keys that a node has got from others, by its port
        self.moved = self.least = 0.0
        self.failed_between = 0
        self.stolen = 0.0  # when the row began
        fill(self.nodes[0], options.keys)
        self.clients = Clients(list(self.nodes), options.keys, options.rate)

    def _options(self):
        return "--threads", max(1, (os.cpu_count() or 1) // 3)

    def _begin_row(self):
        self.clients.take()
        self.stolen = stolen_seconds()

    def quiet(self, name):
        self._begin_row()
        time.sleep(self.options.seconds)
        self._print(name, self.options.seconds, "", "")

    def change(self, name, leaving=None):
        """This one leaves, or a new one joins; returns when all has moved. One at a time, as a key
        that two nodes lack is counted once when it is filled."""
        before = list(self.nodes)
        self._count_filled()
        self._begin_row()
        begun = time.monotonic()
        if leaving is not None:
            self.nodes.remove(leaving)
            self.clients.servers = list(self.nodes)
            self._leave(leaving)
        else:
            port = kindred.free_port()
            self.nodes.append(kindred.Server(
                os.path.join(self.folder, f"node-{port}"), port, *self._options(), "--join",
                f"127.0.0.1:{before[0].peer_port}").start())
        for node in self.nodes:
            kindred.wait_until(lambda n=node: self._is_settled(n), self.options.limit,
                               f"port {node.port} has its part")
        seconds = time.monotonic() - begun
        moved = self._count_filled()
        with self.nodes[0].client() as client:
            wanted = least(before, self.nodes) * client("dbsize")
        self.moved += moved
        self.least += wanted
        self._print(name, seconds, self._megabytes(moved), self._megabytes(wanted))
        self.clients.servers = list(self.nodes)

    def _leave(self, node):
        code, text, error = kindred.run_binary(
            "leave", f"127.0.0.1:{self.nodes[0].port}", kindred.info(node, "kindred")["node_id"],
            seconds=self.options.limit)
        if code != 0:
            raise AssertionError(f"kindred leave: {text}{error}")

    def _is_settled(self, node):
        time.sleep(0.2)  # asking all the time would hold up the clients, in this process
        if not node.answers():
            return False
        facts = kindred.info(node, "kindred")
        return facts["nodes"] == str(len(self.nodes)) and facts["moving"] == "0"

    def _count_filled(self):
        """Keys that the nodes have got from each other since the last time."""
        new = 0
        for node in self.nodes:
            filled = int(kindred.info(node, "kindred")["filled_keys"])
            new += filled - self.filled.get(node.port, 0)
            self.filled[node.port] = filled
        return new

    @staticmethod
    def _megabytes(keys):
        return f"{keys * (KEY_BYTES + len(value(0))) / 1e6:.1f}"

    def _print(self, name, seconds, moved, wanted):
        latencies, errors = self.clients.take()
        stolen = (stolen_seconds() - self.stolen) / seconds
        known = latencies or [float("nan")]
        p50, p99 = (known[int(len(known) * part)] for part in (0.5, 0.99))
        keys = [(key(n), value(n)) for n in range(self.options.keys)]
        missing = lost(self.nodes[-1], keys)
        # Looking for them slows the clients: that is no part of any row, but for what has failed.
        self.failed_between += len(self.clients.take()[1])
        print(f"| {name} | {seconds:.1f} | {len(latencies)} | {len(errors)} | {missing} | "
              f"{p50:.1f} | {p99:.1f} | {stolen:.0%} | {moved} | {wanted} |", flush=True)
        for error in sorted(set(errors))[:3]:
            print(f"  {error}", file=sys.stderr)

    def end(self):
        self.clients.end()
        missing = lost(self.nodes[0], list(self.clients.written.items()))
        print(f"\nOf {len(self.clients.written)} keys that were written meanwhile {missing} are lost."
              f"\nWhile lost keys were looked for {self.failed_between} requests failed."
              f"\nMoved: {self._megabytes(self.moved)} MB, the least for these changes is "
              f"{self._megabytes(self.least)} MB.")


def run(options):
    with kindred.temporary_directory() as folder:
        trial = Trial(folder, options)
        first = list(trial.nodes)
        print("| | s | requests | failed | lost keys | p50 ms | p99 ms | stolen | MB moved | "
              "at least |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |")
        trial.quiet("3 nodes")
        trial.change("a fourth joins")
        trial.change("a fifth joins")
        trial.quiet("5 nodes")
        trial.change("a new one joins")
        for name, node in zip(("first", "second", "third"), first):
            trial.change(f"the {name} one leaves", leaving=node)
        trial.quiet("3 other nodes")
        trial.end()


def positive(text):
    number = float(text)
    if not 0 < number < float("inf"):
        raise argparse.ArgumentTypeError(f"{text} is not above 0")
    return number


def whole(text):
    return int(positive(text)) or 1


def main():
    # A SIGTERM, too, must end the servers that were started here; Ctrl-C does so anyway.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n", maxsplit=1)[0])
    parser.add_argument("--keys", type=whole, default=1_000_000, help="of 116 bytes")
    parser.add_argument("--rate", type=positive, default=400, help="requests a second, in all")
    parser.add_argument("--seconds", type=positive, default=10, help="between the changes")
    parser.add_argument("--limit", type=positive, default=600, help="seconds that a change may take")
    options = parser.parse_args()
    if not os.access(kindred.BINARY, os.X_OK):
        sys.exit(f"there is no executable {kindred.BINARY}; `make build` makes it")
    with contextlib.suppress(KeyboardInterrupt):
        try:
            run(options)
        except (AssertionError, OSError, kindred.ReplyError) as error:
            sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
