"""A cluster heals, changes and collects tombstones while some of its nodes are down."""

import math
import os
import re
import shutil
import subprocess
import time

from faulty_network import SitesCluster
from kindred import BINARY, SLOWNESS, Cluster, Server, free_port, run, run_binary, wait_until
from load import Load
from monitoring import Scrape
from outages import (KEYS, SMALL, attempt, field, for_keys, kill, short_id, start_empty, tombstones,
                     tool, wait_whole, write_keys, zoned_cluster)
from value_log import damage_value


def newcomer(directory, name, *options):
    return Server(os.path.join(directory, name), free_port(), *SMALL, *options).start()


def check_unharmed(load, servers):
    assert not load.errors and not load.unknown, (load.errors, load.unknown)
    load.check(servers)


def test_the_pods_of_a_zone_come_back_empty_at_once(directory):
    cluster = zoned_cluster(directory)
    with Load(cluster[:4], threads=2) as load:
        kill(cluster, cluster[4:])
        start_empty(cluster[4:], seeds=cluster[3:])
        wait_whole(cluster.servers)
    for server in cluster:  # The others learn by gossip that a node is filled.
        wait_until(lambda s=server: Scrape(s)("vnodes_under_replicated") == 0)
    kill(cluster, cluster[:2])
    check_unharmed(load, [cluster[5]])
    values = set(map(str, for_keys(cluster[4], "get", "KEY")))
    assert values == {"b'v'"}, values


def test_the_commands_that_status_prints_work(directory):
    cluster = zoned_cluster(directory)
    kill(cluster, cluster[4:])

    def advice(word):
        return [line.split() for line in
                re.findall(rf"^    kindred ({word} .*)", tool("status", cluster[0]), re.MULTILINE)]

    wait_until(lambda: len(advice("server")) == 2, 20.0, "there is advice")
    assert run_binary(*advice("give-up")[1])[0] == 0
    successor = newcomer(directory, "successor", *advice("server")[0][3:]).wait_ready()
    wait_until(lambda: field(successor, "filling") == "0")
    assert run_binary(*advice("leave")[0])[0] == 0
    wait_whole([*cluster[:4], successor])
    assert "kindred " not in tool("status", cluster[0])


def test_every_change_ends_while_a_zone_is_down(directory):
    cluster = zoned_cluster(directory)
    with Load(cluster[:2], threads=2) as load:
        ids = kill(cluster, cluster[4:])
        joiner = newcomer(directory, "joiner", "--zone", "a").wait_ready()
        tool("join", joiner, f"127.0.0.1:{cluster[0].port}")
        tool("weight", cluster[0], short_id(cluster[1]), 2)
        tool("zone", cluster[0], short_id(joiner), "b")
        assert "cannot go where they belong" in tool("leave", cluster[0], ids[0])
        tool("leave", cluster[0], short_id(cluster[3]))
        cluster[5].start()
        members = [*cluster[:3], joiner, cluster[5]]
        wait_whole(members)
        assert "kindred rebalance" in tool("status", cluster[0])
        tool("rebalance", cluster[0])
    assert "kindred rebalance" not in tool("status", cluster[0])
    check_unharmed(load, [cluster[5]])


def test_a_zone_that_is_cut_off_is_removed_and_has_acknowledged_nothing(directory):
    with SitesCluster(directory, "aabbcc", (*SMALL, "--remove-dead-after", 8)) as cluster:
        write_keys(cluster[0])
        with Load(cluster[:4], threads=1) as load, Load(cluster[4:], "cut", threads=2) as cut:
            cluster.set_round_trip(math.inf, "c")
            wait_whole(cluster[:4])
            assert field(cluster[4], "nodes") == "6"
        cluster.heal()
        assert [server.process.wait(20 * SLOWNESS) for server in cluster[4:]] == [1, 1]
        check_unharmed(load, [cluster[0]])
        cut.check([cluster[0]])


def test_what_cannot_be_done_names_the_nodes_that_it_waits_for(directory):
    cluster = Cluster(directory, 5, SMALL).start()
    write_keys(cluster[0])
    ids = kill(cluster, cluster[3:])
    time.sleep(1.0 * SLOWNESS)
    for command in ("leave", "give-up"):
        code, said = attempt(command, cluster[0], ids[0])
        assert code == 1 and ids[1] in said and "kindred recover" in said, said
    # Two newcomers are a majority of their seeds, and wait longer than founders would.
    start_empty([cluster[3]], seeds=[cluster[0], cluster[3], cluster[4]])
    os.rename(cluster[4].directory, cluster[4].directory + "-kept")
    os.mkdir(cluster[4].directory)
    start_empty([cluster[4]], seeds=[cluster[0], cluster[3], cluster[4]])
    time.sleep(5.0)
    assert ids[1] in attempt("status", cluster[3])[1] and ids[0] in cluster[4].log_text()
    cluster[4].kill()
    cluster[4].directory += "-kept"
    cluster[4].start()
    wait_whole(cluster.servers)


def test_a_move_says_which_dead_node_it_waits_for(directory):
    cluster = zoned_cluster(directory, "--move-rate-bytes", "16kb")
    for_keys(cluster[0], "set", "KEY", "v" * 2000)
    leave = [BINARY, "leave", f"127.0.0.1:{cluster[0].port}", short_id(cluster[4])]
    with subprocess.Popen(["timeout", "60", *leave], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as command:
        assert command.stdout.readline().startswith("accepted")
        [dead] = kill(cluster, [cluster[5]])
        waits = f"waits for nodes that are down: {dead}"
        assert any(waits in line for line in command.stdout)
        assert waits in tool("status", cluster[0])
        for server in cluster[:4]:
            with server.client() as client:
                client("config", "set", "move-rate-bytes", "50mb")
        tool("leave", cluster[0], dead)
        assert command.stdout.read().endswith("done\n")


def test_an_outdated_or_damaged_node_is_refilled_while_an_unrelated_one_is_down(directory):
    cluster = zoned_cluster(directory)
    server, image = cluster[4], os.path.join(directory, "image")

    def wait_refilled(set_aside):
        wait_until(lambda: os.path.isdir(os.path.join(server.directory, set_aside)), 30.0)
        wait_until(lambda: server.answers() and field(server, "vnodes_held") == "32", 30.0)

    assert server.stop() == 0
    shutil.copytree(server.directory, image)
    server.start().wait_ready()
    kill(cluster, [cluster[5]])
    value = os.urandom(8000)
    assert set(for_keys(cluster[0], "set", "KEY", value)) == {"OK"}
    time.sleep(1.0 * SLOWNESS)
    server.kill()
    shutil.rmtree(server.directory)
    os.rename(image, server.directory)
    server.start()
    wait_refilled("outdated")

    assert server.stop() == 0 and server.start().wait_ready().stop() == 0  # which ends the log
    damage_value(server, value)
    with server.start().wait_ready().client() as client:
        client("kindred", "repair", "deep")
    wait_refilled("damaged")
    assert set(for_keys(server, "get", "KEY")) == {value}


def test_one_of_eight_holds_back_only_some_tombstones_and_fails_its_watches(directory):
    cluster = Cluster(directory, 8, SMALL).start()
    *others, away = cluster
    time.sleep(1.0 * SLOWNESS)
    watchers = [(away.client(), key) for key in KEYS[:40]] + [(others[0].client(), f"absent:{n}")
                                                              for n in range(40)]
    for client, key in watchers:
        client("watch", key)
    away.pause()
    time.sleep(7.0 * SLOWNESS)  # its links end
    for_keys(others[0], "set", "KEY", "v")
    assert set(for_keys(others[0], "del", "KEY")) == {1}
    # Three of eight vnodes are unrelated to it.
    wait_until(lambda: sum(int(field(s, "settled_keys")) for s in others) > 3 * len(KEYS) / 6, 15.0)
    assert tombstones(others) > len(KEYS) / 2
    away.resume()
    cluster.wait_ready()
    for client, key in watchers:
        with client:
            done = client.pipeline([("multi",), ("exists", key), ("exec",)])[-1]
        assert done == (None if key in KEYS else [0]), (key, done)
    wait_until(lambda: tombstones(cluster.servers) == 0, 30.0, "the rest is collected")


def test_one_of_three_is_given_up_and_refilled_when_it_returns(directory):
    cluster = Cluster(directory, 3, SMALL).start()
    write_keys(cluster[0])
    for flags in ((), ("--plan",)):
        assert "is alive" in attempt("give-up", cluster[0], short_id(cluster[2]), *flags)[1]
    [dead] = kill(cluster, [cluster[2]])
    assert set(for_keys(cluster[0], "del", "KEY")) == {1}
    assert "Nothing was changed" in tool("give-up", cluster[0], dead, "--plan")
    wait_until(lambda: dead in field(cluster[0], "oldest_floor_held_by"))
    assert tombstones(cluster[:2]) == 2 * len(KEYS)
    assert int(field(cluster[0], "tombstone_bytes")) > 50 * len(KEYS)
    assert "Writes that only this node has are lost" in tool("give-up", cluster[0], dead)
    assert "given up already" in tool("give-up", cluster[1], dead)
    assert re.search(rf"^{dead} .* given up ", tool("status", cluster[0]), re.MULTILINE)
    wait_until(lambda: tombstones(cluster[:2]) == 0, 15.0, "the tombstones are collected")
    cluster[2].start()
    wait_until(lambda: "all data will be copied" in cluster[2].log_text(), 30.0)
    wait_whole(cluster.servers, None)
    assert set(for_keys(cluster[2], "with", "r", "local", "get", "KEY")) == {None}


def test_a_restart_during_a_refill_is_not_taken_for_damage(directory):
    cluster = Cluster(directory, 3, SMALL).start()
    write_keys(cluster[0])
    tool("give-up", cluster[0], *kill(cluster, [cluster[1]]))
    kill(cluster, [cluster[2]])
    cluster[1].start()
    wait_until(lambda: "cannot do without" in cluster[1].log_text())
    cluster[1].kill()
    for server in cluster[1:]:
        server.start()
    wait_whole(cluster.servers)
    assert [name for name in os.listdir(cluster[1].directory)
            if name.startswith(("outdated", "damaged"))] == ["outdated"]


run(globals())
