"""Replicas that have missed writes agree again within five seconds of the last fault, at default
settings, so without the periodic comparison. And that comparison never holds up a move.

tests/bench/partitions.py prints the figures of the same runs.
"""

import collections
import math
import random
import time

from faulty_network import RelayedCluster
from kindred import (SLOWNESS, Cluster, ReplyError, check_time, info, moves, nodes_alive, run,
                     wait_until)
from timed_clients import TimedClients, owner_ports, print_errors, was_refused

AGREEMENT_SECONDS = 5.0 * SLOWNESS
# After so long, a difference is a failure of its own and no stall of the machine.
PATIENCE_SECONDS = 2 * AGREEMENT_SECONDS
# So many steps after its SET a key is deleted, if not at once.
LATER_STEPS = 10
# A write is missed only if it is under way at the right moment. So clients set several keys at
# once, and each node has a link that lags.
BATCH = 18
LAG_SECONDS = 0.03
# Fresh keys share so many hash tags, so that few questions tell the owners of all.
TAGS = 1000
# Replies are read in portions of so many, so that a check does not send without reading.
PORTION = 1000
VALUE = b"value"
ACCOUNTS = 200
TRANSFER = "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])"


class FreshKeys(TimedClients):
    """Even steps set a batch of new keys. Odd steps delete a third of them and a third of an
    earlier batch. The last third stays."""

    def __init__(self, servers):
        super().__init__(servers)
        self.allowed = {}  # key -> the values that it may have; only its own client changes them

    def step(self, client, number):
        def batch(of_number):
            first = of_number // 2 * BATCH
            return [f"{{{(serial + 100 * client.number) % TAGS}}}:{client.number}:{serial}"
                    for serial in range(first, first + BATCH)]

        if number % 2 == 0:
            self._write(client, VALUE, [("set", key, VALUE) for key in batch(number)])
        else:
            earlier = batch(number - LATER_STEPS)[1::3] if number > LATER_STEPS else []
            self._write(client, None, [("del", key) for key in batch(number)[::3] + earlier])

    def _write(self, client, value, commands):
        for (_, key, *_), reply in zip(commands, client.ask_all(commands)):
            allowed = self.allowed.setdefault(key, {None})
            if not isinstance(reply, ReplyError) and len(allowed) == 1:
                allowed.clear()  # otherwise an earlier write may still take effect
            if not was_refused(reply):
                allowed.add(value)


class FewFreshKeys(FreshKeys):
    """Leaves the cores time for other work."""

    def step(self, client, number):
        super().step(client, number)
        self.stopping.wait(0.1)


def in_portions(keys):
    return [keys[first:first + PORTION] for first in range(0, len(keys), PORTION)]


def own_copies(servers, owners):
    """key -> port -> what that replica has itself. `owners` has the ports for each key."""
    copies = collections.defaultdict(dict)
    for server in servers:
        with server.client() as client:
            for keys in in_portions([key for key in owners if server.port in owners[key]]):
                replies = client.pipeline([("with", "r", "local", "get", key) for key in keys])
                for key, reply in zip(keys, replies):
                    copies[key][server.port] = reply
    return copies


class Outcome:
    """Watches the replicas at `servers` until they agree. Each period is a pair of times."""

    def __init__(self, load, servers, before, during):
        self.load = load
        self.servers = servers
        self.longest_wait = load.longest_wait(*during)
        self.errors = load.errors()
        self.rate_ratio = load.lowest_rate_ratio(before, during)
        tags = [f"{{{tag}}}" for tag in range(TAGS)]
        with servers[0].client() as client:
            by_tag = dict(zip(tags, owner_ports(client, tags)))
        self.owners = {key: by_tag[key.partition(":")[0]] for key in load.allowed}
        self.differing = self._differing(self.owners)
        self.differing_at_first = len(self.differing)
        self.agreement_seconds = self._wait_for_agreement(since=during[1])

    def _differing(self, keys):
        copies = own_copies(self.servers, {key: self.owners[key] for key in keys})
        return {key: by_port for key, by_port in copies.items() if len(set(by_port.values())) > 1}

    def _wait_for_agreement(self, since):
        while self.differing:
            if time.monotonic() > since + PATIENCE_SECONDS:
                return math.inf
            time.sleep(0.1)
            self.differing = self._differing(self.differing)
        return time.monotonic() - since

    def check(self):
        print(f"    of {len(self.owners)} keys, {self.differing_at_first} differed at first and "
              f"{len(self.differing)} after {min(self.agreement_seconds, PATIENCE_SECONDS):.1f} s")
        print_errors("clients", self.errors)
        self.load.check_replies_and_logs(self.servers)
        assert not self.differing, list(self.differing.items())[:3]
        for key, by_port in own_copies(self.servers, self.owners).items():
            assert set(by_port.values()) <= self.load.allowed[key], (key, by_port)
        check_time(self.agreement_seconds, AGREEMENT_SECONDS, "the agreement of all replicas")


def suffer(cluster, fault, clients=FreshKeys):
    """Runs the load at the first three nodes until `fault(cluster)` is over. That returns the nodes
    that are members and alive then."""
    for one, other in zip(cluster[:2], cluster[2:]):
        cluster.delay(one, other, LAG_SECONDS)
    with clients(cluster[:3]) as load:
        before = load.watch(1.0)
        servers = fault(cluster)
        during = (before[1], time.monotonic())
    return Outcome(load, servers, before, during)


# --- the faults -----------------------------------------------------------------------------------


def wait_for_moves(servers, seconds=30.0):
    wait_until(lambda: all(info(server, "kindred")["nodes"] == str(len(servers))
                           and not moves(server) for server in servers), seconds, "all has moved")
    return servers


def leave(cluster):
    command = ("kindred", "leave", info(cluster[3], "kindred")["node_id"])
    with cluster[0].client() as client:  # it is refused until the last join is cleaned up
        wait_until(lambda: not isinstance(client.pipeline([command])[0], ReplyError), 10.0,
                   "the leave is accepted")
    return wait_for_moves(cluster[:3])


def join(cluster):
    cluster.delay(cluster[1], cluster.add_node(), LAG_SECONDS)
    return wait_for_moves(cluster[:])


def isolate_and_heal(cluster):
    """One connection comes back later than the others, so writes are missed after the first
    comparison too."""
    cluster.isolate(cluster[3])
    time.sleep(2.0 * SLOWNESS)
    cluster.heal()
    cluster.refuse(cluster[0], cluster[3])
    time.sleep(2.0 * SLOWNESS)
    cluster.heal()
    return cluster[:]


def kill_primary(cluster, seconds=1.0):
    """The last writes of the node that dies reach only some of the other replicas."""
    cluster.cut(cluster[3], cluster[2])
    time.sleep(0.1)
    cluster[3].kill()
    time.sleep(seconds * SLOWNESS)
    return cluster[:3]


def test_replicas_agree_after_a_leave(directory):
    with RelayedCluster(directory, 4) as cluster:
        suffer(cluster, leave).check()


def test_replicas_agree_after_a_join(directory):
    with RelayedCluster(directory, 3) as cluster:
        suffer(cluster, join).check()


def test_replicas_agree_after_a_join_under_a_light_load(directory):
    with RelayedCluster(directory, 3, ("--vnodes", 16)) as cluster:
        outcome = suffer(cluster, join, FewFreshKeys)
        assert any(cluster[3].port in ports and outcome.load.allowed[key] == {VALUE}
                   for key, ports in outcome.owners.items()), "the new node has no key to compare"
        outcome.check()


def test_replicas_agree_after_a_partition_has_healed(directory):
    with RelayedCluster(directory, 4) as cluster:
        suffer(cluster, isolate_and_heal).check()


def test_replicas_agree_after_a_primary_has_died(directory):
    with RelayedCluster(directory, 4) as cluster:
        suffer(cluster, kill_primary).check()


# --- a node that was away -------------------------------------------------------------------------


def test_a_killed_node_catches_up_without_reading_its_data(directory):
    cluster = Cluster(directory, 3).start()
    keys = [f"key:{number}" for number in range(100_000)]
    # They are in more than half of the slots.
    changed = [key for number, key in enumerate(keys) if number % 7 == 0 and number % 500 != 1]
    with cluster[0].client() as client:
        for portion in in_portions(keys):
            assert set(client.pipeline([("set", key, "old") for key in portion])) == {"OK"}
        cluster[2].kill()
        wait_until(lambda: nodes_alive(cluster[0]) == nodes_alive(cluster[1]) == 2)
        for portion in in_portions(changed):
            assert set(client.pipeline([("set", key, "new") for key in portion])) == {"OK"}
        assert client.pipeline([("del", key) for key in keys[1::500]]) == [1] * 200
    assert sum(int(info(server, "kindred")["missed_keys"]) for server in cluster[:2]) > 0
    cluster[2].start().wait_ready()
    back = time.monotonic()
    cluster.wait_ready()
    wait_until(lambda: all(info(server, "kindred")[field] == "0" for server in cluster
                           for field in ("missed_keys", "vnodes_to_compare")), 20.0)
    seconds = time.monotonic() - back
    copies = own_copies([cluster[2]], {key: {cluster[2].port} for key in changed})
    assert {by_port[cluster[2].port] for by_port in copies.values()} == {b"new"}
    read = max(int(info(server, "kindred")["compared_keys"]) for server in cluster)
    print(f"    {len(changed)} keys were mended in {seconds:.1f} s, and {read} were read for that")
    assert read < len(keys) / 10, read
    check_time(seconds, AGREEMENT_SECONDS, "catching up")


def test_a_node_catches_up_on_more_keys_than_the_others_remember(directory):
    cluster = Cluster(directory, 3, ("--cache-bytes", "16mb")).start()
    keys = [f"key:{number}" for number in range(100_000)]
    cluster[2].kill()
    wait_until(lambda: nodes_alive(cluster[0]) == nodes_alive(cluster[1]) == 2)
    with cluster[0].client() as client:
        for portion in in_portions(keys):
            assert set(client.pipeline([("set", key, "new") for key in portion])) == {"OK"}
    # 2 MiB hold about 23,000 of them.
    assert 10_000 < max(int(info(each, "kindred")["missed_keys"]) for each in cluster[:2]) < 25_000
    cluster[2].start().wait_ready()
    cluster.wait_ready()
    wait_until(lambda: all(info(server, "kindred")[field] == "0" for server in cluster
                           for field in ("missed_keys", "vnodes_to_compare")), 60.0)
    copies = own_copies([cluster[2]], {key: {cluster[2].port} for key in keys})
    assert {by_port[cluster[2].port] for by_port in copies.values()} == {b"new"}


# --- moves under transactions ---------------------------------------------------------------------


class Transfers(TimedClients):
    """Transactions and scripts move money between accounts, in one slot and in two."""

    def step(self, client, number):
        one, other = random.sample(range(ACCOUNTS), 2)
        source, target = f"{{{one}}}:a", f"{{{one if number % 2 else other}}}:b"
        if number % 4 < 2:
            client.ask(("multi",), ("decr", source), ("incr", target), ("exec",))
        else:
            client.ask(("eval", TRANSFER, 2, source, target))


def sum_of_accounts(server):
    with server.client() as client:
        keys = [f"{{{number}}}:{side}" for number in range(ACCOUNTS) for side in "ab"]
        return sum(int(client("get", key) or 0) for key in keys)


def test_a_leave_finishes_under_transactions_and_frequent_comparisons(directory):
    cluster = Cluster(directory, 4, ("--anti-entropy-interval", 1)).start()
    with Transfers(cluster[:3]) as load:
        load.watch(2.0)
        leave(cluster)
        assert cluster[3].process.wait(10 * SLOWNESS) == 0
    print_errors("clients", load.errors())
    load.check_replies_and_logs(cluster)
    wait_until(lambda: sum_of_accounts(cluster[0]) == 0, 5.0, "no money is lost or made")


if __name__ == "__main__":
    run(globals())
