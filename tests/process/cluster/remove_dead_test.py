"""`remove-dead-after`: the others remove a node that stays dead and restore its copies, but only if
a majority of all members wants that, its keys have a majority, and enough nodes remain."""

import re
import time

from faulty_network import RelayedCluster
from kindred import SLOWNESS, Cluster, info, moves, run, run_binary, wait_until

AFTER_SECONDS = int(2 * SLOWNESS)
FEW_VNODES = ("--vnodes", 64)
REMOVING = (*FEW_VNODES, "--remove-dead-after", AFTER_SECONDS)
# A node that is to be removed would be by then: gossip marks it dead within 4 s, and the option's
# time may count from there.
SURELY_SECONDS = AFTER_SECONDS + 4.5 * SLOWNESS
KEYS = [f"key:{number}" for number in range(500)]


def node_id(server):
    return info(server, "kindred")["node_id"]


def status(server):
    """In one line, however it is wrapped."""
    return " ".join(run_binary("status", f"127.0.0.1:{server.port}")[1].split())


def set_option(servers, seconds):
    for server in servers:
        with server.client() as client:
            assert client("config", "set", "remove-dead-after", seconds) == "OK"


def for_all_keys(server, command):
    """The different replies."""
    with server.client() as client:
        return set(client.pipeline([command(key) for key in KEYS]))


def own_copies(server):
    return for_all_keys(server, lambda key: ("with", "r", "local", "get", key))


def membership(servers):
    """Every change of the members begins a new epoch."""
    return [(facts["nodes"], facts["epoch"]) for facts in (info(s, "kindred") for s in servers)]


def settled_membership(servers):
    wait_until(lambda: len(set(membership(servers))) == 1 and not any(map(moves, servers)), 10.0,
               "all nodes are in one epoch")
    return membership(servers)[0]


def check_nobody_is_removed(servers, before, seconds=SURELY_SECONDS):
    time.sleep(seconds)
    assert set(membership(servers)) == {before}, (before, membership(servers))


def wait_for_removal(servers):
    wait_until(lambda: all(info(server, "kindred")["nodes"] == str(len(servers))
                           and not moves(server) for server in servers),
               30.0, "the dead node is removed")


def test_by_default_a_dead_node_stays_and_the_status_says_for_how_long(directory):
    cluster = Cluster(directory, 4, FEW_VNODES).start()
    with cluster[0].client() as client:
        assert client("config", "get", "remove-dead-after") == [b"remove-dead-after", b"0"]
    before = settled_membership(cluster)
    report = rf"No node has heard from {node_id(cluster[3])[:8]} for (\d+) s"
    killed_at = time.monotonic()
    cluster[3].kill()
    assert "No node has heard from" not in status(cluster[0])
    time.sleep(9.0)
    found = wait_until(lambda: re.search(report, status(cluster[0])), 15.0, "the status reports it")
    # The node may last have been heard of a round or two of gossip before its end.
    assert 10 <= int(found[1]) <= time.monotonic() - killed_at + 3 * SLOWNESS, found.string
    assert "one copy less" in found.string, found.string
    check_nobody_is_removed(cluster[:3], before, seconds=0)


def test_a_dead_node_is_removed_its_copies_are_restored_and_it_cannot_return(directory):
    cluster = Cluster(directory, 4, REMOVING).start()
    *living, dead = cluster
    assert for_all_keys(living[0], lambda key: ("mset", key, "v", f"{{{key}}}:gone", "v")) == {"OK"}
    dead.kill()
    cluster.wait_ready(alive=3)
    assert for_all_keys(living[0], lambda key: ("del", f"{{{key}}}:gone")) == {1}
    wait_for_removal(living)
    for server in living:
        wait_until(lambda s=server: own_copies(s) == {b"v"}, 5.0, "each node has every key")
    # A node need not have got the tombstones of the vnodes that are new to it.
    wait_until(lambda: sum(int(info(s, "kindred")["settled_keys"]) for s in living) >= 2 * len(KEYS)
               and all(info(s, "kindred")["oldest_floor_age_sec"] == "0" for s in living),
               30.0, "the tombstones are collected")
    assert "No node has heard from" not in status(living[0])

    dead.start()
    assert dead.process.wait(20 * SLOWNESS) == 1
    assert "it needs an empty directory" in dead.log_text()
    assert for_all_keys(living[0],
                        lambda key: ("with", "r", "all", "get", f"{{{key}}}:gone")) == {None}


def test_no_node_is_removed_if_too_few_would_remain(directory):
    cluster = Cluster(directory, 3, REMOVING).start()
    before = settled_membership(cluster)
    cluster[2].kill()
    check_nobody_is_removed(cluster[:2], before)


def test_a_node_is_removed_only_when_a_majority_of_all_members_has_the_option(directory):
    cluster = Cluster(directory, 4, FEW_VNODES).start()
    before = settled_membership(cluster)
    set_option(cluster[:2], AFTER_SECONDS)  # most of the living, but only half of the members
    cluster[3].kill()
    check_nobody_is_removed(cluster[:3], before)
    set_option([cluster[2]], AFTER_SECONDS)
    wait_for_removal(cluster[:3])


def test_a_node_that_one_other_still_reaches_is_not_removed(directory):
    with RelayedCluster(directory, 5, REMOVING) as cluster:
        before = settled_membership(cluster)
        for server in cluster[:3]:  # a majority
            cluster.cut(server, cluster[4])
        check_nobody_is_removed(cluster, before)


def test_of_two_dead_nodes_that_share_keys_none_is_removed(directory):
    cluster = Cluster(directory, 5, REMOVING).start()
    before = settled_membership(cluster)
    cluster[3].kill()
    cluster[4].kill()
    check_nobody_is_removed(cluster[:3], before)


def test_a_node_that_is_back_in_time_stays(directory):
    after_seconds = 2 * AFTER_SECONDS
    cluster = Cluster(directory, 4, (*FEW_VNODES, "--remove-dead-after", after_seconds)).start()
    before = settled_membership(cluster)
    cluster[3].kill()
    cluster.wait_ready(alive=3)
    time.sleep(1.0 * SLOWNESS)
    cluster[3].start()
    cluster.wait_ready()
    check_nobody_is_removed(cluster, before, after_seconds)


run(globals())
