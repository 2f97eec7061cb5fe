"""One link of three is broken or slow, so every node still reaches a majority. The clients of all
nodes are served again within two seconds, at half their earlier rate or more.

The faulty link is the one between the first and the last node. tests/bench/partitions.py prints
the figures of the same runs.

If several links of the last node are faulty, the clients of the two others are served as soon.
tests/sim/third_node_test.cc has all such states.
"""

import collections
import math
import random
import socket
import time

from faulty_network import RelayedCluster
from kindred import SLOWNESS, Cluster, ReplyError, check_time, info, run, wait_until
from timed_clients import TimedClients, owner_ports, print_errors, was_refused

RECOVERY_SECONDS = 2.0 * SLOWNESS
FAULT_SECONDS = 5.0
INCR_BOTH = "return {redis.call('incr', KEYS[1]), redis.call('incr', KEYS[2])}"


def keys_of_all_orders(server, prefix):
    """One key for each order of the replicas, so that no run depends on the ids of its nodes."""
    keys = [f"{prefix}:{number}" for number in range(100)]
    with server.client() as client:
        by_order = dict(zip(owner_ports(client, keys), keys))
    return [by_order[order] for order in sorted(by_order)]


class Counters(TimedClients):
    """All clients increment and read the same few counters, and the same pairs in one slot. Each
    has its own pairs in two slots, as contention for those can time out without any fault."""

    def __init__(self, servers):
        super().__init__(servers)
        self.singles = keys_of_all_orders(servers[0], "counter")
        self.one_slot = [(f"{{{key}}}:a", f"{{{key}}}:b") for key in self.singles]
        self.two_slots = {}
        for client in self.clients:
            left, right = (keys_of_all_orders(servers[0], f"{side}:{client.number}")
                           for side in ("left", "right"))
            self.two_slots[client] = list(zip(left, right[2:] + right[:2]))
        self.draws = {client: random.Random(client.number) for client in self.clients}
        # For each client, by key.
        self.acked, self.unknown, self.seen = (
            {client: collections.Counter() for client in self.clients} for _ in range(3))

    def step(self, client, number):
        draw = self.draws[client]
        if number % 2 == 0:
            key = draw.choice(self.singles)
            self._increment(client, [key], "incr", key)
        elif number % 6 == 1:
            self._read(client, draw.choice(self.singles))
        else:
            pair = draw.choice(self.one_slot if number % 6 == 3 else self.two_slots[client])
            self._increment(client, pair, "eval", INCR_BOTH, 2, *pair)

    def _increment(self, client, keys, *command):
        reply = client.ask(command)
        if isinstance(reply, ReplyError):
            self.unknown[client].update([] if was_refused(reply) else keys)
            return
        self.acked[client].update(keys)
        values = reply if isinstance(reply, list) else [reply]
        assert len(set(values)) == 1, f"{keys} are {values}"
        self._see(client, keys[0], values[0], self.seen[client][keys[0]] + 1)

    def _read(self, client, key):
        reply = client.ask(("get", key))
        if not isinstance(reply, ReplyError):
            self._see(client, key, int(reply or 0), self.seen[client][key])

    def _see(self, client, key, value, at_least):
        assert value >= at_least, f"{key} is {value}, and has to be {at_least} or more"
        self.seen[client][key] = value

    def check_counts(self, servers):
        acked, unknown = (sum(counts.values(), collections.Counter())
                          for counts in (self.acked, self.unknown))
        keys = list(acked + unknown)
        for server in servers:
            for key, value in zip(keys, wait_until(lambda s=server: read_counters(s, keys), 15.0,
                                                   f"port {server.port} answers reads")):
                assert acked[key] <= value <= acked[key] + unknown[key], \
                    f"{key} is {value}: {acked[key]} acked, {unknown[key]} unknown"


def read_counters(server, keys):
    """None if a read fails."""
    with server.client() as client:
        replies = client.pipeline([("get", key) for key in keys])
    if any(isinstance(reply, ReplyError) for reply in replies):
        return None
    return [int(reply or 0) for reply in replies]


class Outcome:
    """What the clients have noticed. Each period is a pair of times."""

    def __init__(self, load, before, during, after):
        begin, end = during
        self.load = load
        self.before = before
        self.during = during
        self.recovered = (begin + RECOVERY_SECONDS, end)
        self.longest_wait = load.longest_wait(begin, end)
        self.errors = load.errors(begin, end)
        self.rate_ratio = load.lowest_rate_ratio(before, self.recovered)
        self.longest_wait_after = load.longest_wait(*after)
        self.errors_after = load.errors(end)

    def report(self):
        rates = ", ".join(f"{client.rate(*self.before):.0f} to {client.rate(*self.recovered):.0f}"
                          for client in self.load.clients)
        print(f"    longest wait {self.longest_wait:.2f} s, after the heal "
              f"{self.longest_wait_after:.2f} s; replies per second: {rates}")
        print_errors("before the fault", self.load.errors(*self.before))
        print_errors("during the fault", self.errors)
        print_errors("after the heal", self.errors_after)

    def check_recovery(self, servers):
        """A request may fail only between the fault and the end of the time for recovery. Errors
        are checked first, because a missed time limit has the case run again."""
        clients = [client for client in self.load.clients if client.server in servers]
        errors = [f"{client}, at {when - self.during[0]:+.2f} s: {text}" for client in clients
                  for when, text in client.errors if not self.before[1] <= when < self.recovered[0]]
        assert not errors, errors[:5]
        for client in clients:
            check_time(client.longest_wait(*self.during), RECOVERY_SECONDS, f"a reply to {client}")

    def check_rates(self):
        for client in self.load.clients:
            check_time(1 / client.rate(*self.recovered), 2 / max(client.rate(*self.before), 1),
                       f"the average request of {client}")


def suffer(cluster, fault, seconds=FAULT_SECONDS):
    """Runs the load before, during and after `fault(cluster)`."""
    with Counters(cluster) as load:
        load.watch(0.3)  # primaries get their grants
        before = load.watch(1.0)
        fault(cluster)
        during = load.watch(seconds)
        cluster.heal()
        after = load.watch(1.0)
    return Outcome(load, before, during, after)


def check(directory, fault):
    with RelayedCluster(directory) as cluster:
        outcome = suffer(cluster, fault)
        outcome.report()
        outcome.load.check_counts(cluster)
        outcome.load.check_replies_and_logs(cluster)
        outcome.check_recovery(cluster)
        outcome.check_rates()


def check_first_two(directory, fault, *pairs):
    """`fault` is a method of the cluster, which is called for each pair of node numbers."""

    def begin(cluster):
        for one, other in pairs:
            fault(cluster, cluster[one], cluster[other])

    with RelayedCluster(directory) as cluster:
        outcome = suffer(cluster, begin, seconds=3.5)
        outcome.report()
        outcome.load.check_counts(cluster)
        outcome.load.check_replies_and_logs(cluster)
        outcome.check_recovery(cluster[:2])


# --- the faults -----------------------------------------------------------------------------------


def cut(cluster):
    cluster.cut(cluster[0], cluster[2])


def refuse_dialing(cluster):
    cluster.refuse(cluster[0], cluster[2])


def delay_by(seconds):
    return lambda cluster: cluster.delay(cluster[0], cluster[2], seconds)


def kill_all(cluster):
    for server in cluster:
        server.process.kill()
    for server in cluster:
        server.process.wait()


def listens(server):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", server.port)) == 0


def cut_and_restart(stop):
    """The time for the recovery counts from when the nodes listen again."""

    def fault(cluster):
        cut(cluster)
        time.sleep(1.0 * SLOWNESS)
        stop(cluster)
        for server in cluster:
            server.start()
        wait_until(lambda: all(listens(server) for server in cluster), 20.0, "all nodes listen")

    return fault


def test_clients_are_served_while_a_link_is_cut(directory):
    check(directory, cut)


def test_clients_are_served_while_only_one_side_of_a_link_can_dial(directory):
    check(directory, refuse_dialing)


def test_clients_are_served_while_a_link_takes_150_ms(directory):
    check(directory, delay_by(0.15))


def test_clients_are_served_while_a_link_takes_a_second(directory):
    check(directory, delay_by(1.0))


def test_clients_are_served_after_all_nodes_were_killed_while_a_link_is_cut(directory):
    check(directory, cut_and_restart(kill_all))


def test_clients_are_served_after_all_nodes_were_stopped_while_a_link_is_cut(directory):
    check(directory, cut_and_restart(Cluster.stop))


def test_two_nodes_serve_while_a_firewall_drops_what_the_third_dials(directory):
    check_first_two(directory, RelayedCluster.drop, (2, 0), (2, 1))


def test_two_nodes_serve_while_they_cannot_dial_the_third(directory):
    check_first_two(directory, RelayedCluster.drop, (0, 2), (1, 2))


def test_two_nodes_serve_while_the_third_dials_one_and_is_dialed_by_the_other(directory):
    check_first_two(directory, RelayedCluster.refuse, (0, 2), (2, 1))


def test_two_nodes_serve_while_the_third_gets_no_bytes_from_one(directory):
    check_first_two(directory, lambda cluster, *pair: cluster.delay_one_way(*pair, math.inf), (0, 2))


def test_a_node_that_joins_beside_a_dead_one_has_all_features(directory):
    def check_features(joiner, length):
        fields = info(joiner, "kindred")
        assert fields["cluster_peer_protocol"] == fields["peer_protocol"]
        with joiner.client() as client:
            for key in range(30):
                assert client("eval", "return redis.call('rpush', KEYS[1], 1)", 1, key) == length

    with RelayedCluster(directory) as cluster:
        cluster[2].kill()
        joiner = cluster.add_node()
        check_features(joiner, 1)
        joiner.kill()
        check_features(joiner.start().wait_ready(), 2)


if __name__ == "__main__":
    run(globals())
