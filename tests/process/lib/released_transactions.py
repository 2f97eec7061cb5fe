"""The cluster in released_data/: three nodes that were killed together during transactions.

Each transaction changes its own keys from OLD to NEW."""

import collections
import random
import re
import signal
import time

from clock_faults import ServerWithClock
from kindred import Cluster
from rocksdb_log import logged_entries

OLD, NEW = b"old", b"new"
TRANSACTIONS = range(12)
# The folders remember their peers, and dial them. No other test listens on these ports.
FIRST_PORT = 19001
DECISION = rb"[0-9a-f]{11}(?:\.[0-9a-f]+){3}(?=$|[\x02\x03])"  # in a part record, a share follows


def keys_of(transaction):
    return [f"transaction:{transaction}:{n}" for n in range(8)]


def mset(transaction, value):
    return "mset", *(word for key in keys_of(transaction) for word in (key, value))


def stored_outcomes(cluster):
    """The transactions of which a majority has every share prepared, and not applied: "committed" if
    a majority has the decision, and "aborted" if no node has."""
    copies, decisions = collections.defaultdict(collections.Counter), collections.defaultdict(list)
    for server in cluster:
        columns = logged_entries(server.directory)
        for key, value in columns["meta"].items():
            if key.startswith(b"group/") and (name := re.search(DECISION, value)):
                copies[name[0]].update(re.findall(rb"transaction:\d+:\d", value))
        for key, value in columns["records"].items():
            if name := re.search(DECISION, key):
                decisions[name[0]].append(b"done" in value)
    outcomes = {"committed": [], "aborted": []}
    for name, keys in copies.items():
        prepared = [n for n in TRANSACTIONS if all(keys[key.encode()] >= 2 for key in keys_of(n))]
        if sum(decisions[name]) >= 2:
            outcomes["committed"] += prepared
        elif not decisions[name]:
            outcomes["aborted"] += prepared
    return outcomes


def write_cluster(directory, written_at):
    """Returns whether the kill has left both outcomes."""
    cluster = Cluster(directory, 3)
    cluster.servers = [ServerWithClock(server.directory, FIRST_PORT + i, "--threads", 1, "--vnodes", 16)
                       for i, server in enumerate(cluster)]
    for server in cluster:
        server.ahead(written_at - time.time())
    cluster.start()
    clients = [cluster[n % 3].client() for n in TRANSACTIONS]
    for n, client in zip(TRANSACTIONS, clients):
        for key in keys_of(n):
            client("set", key, OLD)
    for n, client in zip(TRANSACTIONS, clients):
        client.send(*mset(n, NEW))
        time.sleep(random.random() / 500)
    for server in cluster:
        server.signal(signal.SIGKILL)
    for server in cluster:
        server.process.wait()
    return all(stored_outcomes(cluster).values())
