"""Switch-overs in both directions: the feed of changed keys, pausing the writers, clusters as
targets, and what is named because it is not copied."""

import contextlib
import re
import shlex
import signal
import threading
import time

from kindred import Cluster, ReplyError, info, run, run_binary, wait_until
from live_import import (Export, Import, assert_equal, fill, run_all, start_node, start_redis,
                         start_redis_cluster, writing)
from redis_contents import check_same_contents, pairs

FILLER = "x" * 10_000


def refusal(server, *command):
    with server.client() as client:
        return str(client.pipeline([command])[0])


def calls(server, command):
    return int(re.match(r"calls=(\d+)", info(server, "commandstats").get(f"cmdstat_{command}", "calls=0"))[1])


@contextlib.contextmanager
def counting(*servers):
    """Each server has a client that counts until it is disconnected or refused. Yields the last
    numbers that they were told, by key."""
    told, done = {}, threading.Event()

    def count(server, key):
        with contextlib.suppress(OSError, EOFError, ReplyError), server.client(timeout=60) as client:
            while not done.is_set():
                told[key] = client("incr", key)

    threads = [threading.Thread(target=count, args=(server, f"{{{'bac'[i]}}}count"))
               for i, server in enumerate(servers)]
    for thread in threads:
        thread.start()
    try:
        wait_until(lambda: len(told) == len(servers))
        yield told
    finally:
        done.set()
        for thread in threads:
            thread.join()


def check_has_counts(target, told):
    for key, number in told.items():
        assert int(run_all(target, ("get", key))) in (number, number + 1), (key, number)


def test_the_feed_tells_changes_at_any_node(directory):
    cluster = Cluster(directory, 3).start()
    first = pairs(run_all(cluster[0], ("kindred", "feed", 0)))
    assert (first[b"gap"], first[b"keys"]) == (b"yes", [])
    run_all(cluster[1], ("swapdb", 2, 5))
    page = pairs(run_all(cluster[2], ("kindred", "feed", first[b"cursor"])))
    assert page[b"gap"] == b"yes"
    run_all(cluster[1], ("select", 5), ("rpush", "list", *[FILLER] * 20))
    page = pairs(run_all(cluster[0], ("kindred", "feed", page[b"cursor"], "final")))
    assert (page[b"gap"], set(page[b"keys"]), page[b"silent-nodes"]) == (b"no", {5, b"list"}, 0)
    assert "invalid cursor" in refusal(cluster[0], "kindred", "feed", "garbage")
    assert "syntax" in refusal(cluster[0], "kindred", "feed", 0, "soon")
    run_all(cluster[0], ("acl", "setuser", "default", "db=0"))
    assert "NOPERM" in refusal(cluster[0], "kindred", "feed", 0)


def test_a_switch_over_reads_only_what_has_changed(directory):
    node, redis = start_node(directory), start_redis(directory)
    run_all(node, *(("set", i, i) for i in range(2000)))
    running = Export(directory, node, redis, "--follow").wait_for("a switch-over would take about")
    running.wait_for("following")
    run_all(node, ("config", "resetstat"), ("set", 1, "new"), ("del", 2))
    running.switch_over()
    assert node.log_text().count("kindred feed") <= 2  # its first call, and a count of repeats
    assert calls(node, "scan") == 0 and calls(node, "type") < 20
    check_same_contents(node, redis)


def test_an_export_pauses_and_refuses_the_writers_of_all_nodes(directory):
    cluster, redis = Cluster(directory, 3).start(), start_redis(directory)
    fill(cluster[0])
    with counting(*cluster) as told:
        running = Export(directory, cluster[0], redis, "--follow", "--pause-writers").switch_over()
        running.ends(0, "the pause will take about", "writes were paused for", "refuses writes")
    check_has_counts(redis, told)
    for node in cluster:
        for command in (("set", "k", 1), ("eval", "return redis.call('set', 'k', 1)", 0)):
            assert "NOREPLICAS" in refusal(node, *command)
    check_same_contents(cluster[0], redis)
    Import(directory, redis, cluster[0], "--follow", "--replace").ends(1, "KINDRED WRITES ALLOW")


def test_the_refusal_outlasts_restarts_and_covers_a_node_that_was_down(directory):
    cluster, redis = Cluster(directory, 3).start(), start_redis(directory)
    fill(cluster[0])
    with counting(cluster[0], cluster[1]) as told:
        running = Export(directory, cluster[0], redis, "--follow", "--pause-writers")
        running.wait_for("following")
        cluster[2].kill()
        running.wait_for("comparing all keys").switch_over()
    check_has_counts(redis, told)
    check_same_contents(cluster[0], redis)
    cluster[2].start().wait_ready()
    assert "NOREPLICAS" in refusal(cluster[2], "set", "late", 1)
    for node in cluster:
        node.kill()
    for node in cluster:
        node.start()
    cluster.wait_ready()
    assert all("NOREPLICAS" in refusal(node, "set", "late", 1) for node in cluster)
    assert "KINDRED WRITES ALLOW" in run_binary("status", f"127.0.0.1:{cluster[1].port}")[1]
    run_all(cluster[1], ("kindred", "writes", "allow"))
    for node in cluster:
        run_all(node, ("set", "late", 1), ("fcall", "first", 0))


def test_writers_are_released_if_the_switch_over_fails(directory):
    node, redis = start_node(directory), start_redis(directory, "redis", "--databases", 4)
    run_all(node, ("select", 9), ("set", "far", 1))
    with counting(node) as told:
        running = Export(directory, node, redis, "--follow", "--pause-writers")
        running.wait_for("following").signal(signal.SIGINT)
        assert "paused" not in running.ends(1, "--skip-unknown").log_text()
        running = Export(directory, node, redis, "--follow", "--pause-writers", "--skip-unknown", "--verify")
        running.wait_for("following")
        run_all(redis, ("set", "stray", 1))
        running.signal(signal.SIGINT)
        running.ends(1, "writers are paused", "takes writes again", '"stray"')
        before = dict(told)
        wait_until(lambda: told["{b}count"] > before["{b}count"] + 1)


def test_an_import_pauses_the_writers_and_the_way_back_writes_only_what_differs(directory):
    redis, node = start_redis(directory, "redis", "--min-replicas-max-lag", 0), start_node(directory)
    fill(redis)
    with counting(redis) as told:
        running = Import(directory, redis, node, "--follow", "--pause-writers", "--verify")
        running.switch_over().ends(0, "writes were paused for", "both sides are equal")
    check_has_counts(node, told)
    assert "NOREPLICAS" in refusal(redis, "set", "k", 1)

    run_all(node, ("lset", "queue", 0, "new"), ("del", "ranks"), ("xtrim", "log", "maxlen", 9))
    Export(directory, node, redis, "--update").ends(1, "min-replicas-to-write 0")
    run_all(redis, ("config", "set", "min-replicas-to-write", 0), ("config", "resetstat"))
    Export(directory, node, redis).ends(1, "--update writes")
    Export(directory, node, redis, "--update", "--verify").ends(0, "both sides are equal")
    assert (calls(redis, "restore"), calls(redis, "flushall")) == (2, 0)
    check_same_contents(node, redis)


def test_pausing_needs_a_master_that_allows_it(directory):
    redis, node = start_redis(directory), start_node(directory)
    replica = start_redis(directory, "replica", "--replicaof", "127.0.0.1", redis.port)
    Import(directory, replica, node, "--follow", "--pause-writers").ends(1, "needs the master")
    run_all(redis, ("acl", "setuser", "default", "-client|pause"))
    Import(directory, redis, node, "--follow", "--pause-writers").ends(1, "does not allow --pause-writers")
    assert run_all(node, ("select", 15), ("dbsize",)) == 0


def test_a_redis_cluster_is_paused_and_is_a_target_through_a_failover(directory):
    (first, second, replica), node = start_redis_cluster(directory), start_node(directory)
    with counting(first, second) as told:
        Import(directory, first, node, "--follow", "--pause-writers").switch_over()
    check_has_counts(node, told)
    for master, key in ((first, "{b}"), (second, "{a}")):
        assert "NOREPLICAS" in refusal(master, "set", key, 1)
        run_all(master, ("config", "set", "min-replicas-to-write", 0))

    fill(node)
    run_all(node, ("del", "{a}count"), ("rpush", "large{}", *[FILLER] * 500), *(("set", i, i) for i in range(500)))
    Export(directory, node, second, "--update").ends(1, "lacks that database")
    run_all(node, ("select", 3), ("flushdb",), ("select", 15), ("flushdb",))
    running = Export(directory, node, second, "--follow", "--verify").wait_for("following")
    with writing(node):
        first.kill()
        run_all(replica, ("cluster", "failover", "takeover"))
        running.wait_for("following", 2)
    run_all(node, *(command for db in range(1, 16) for command in (("select", db), ("flushdb",))))
    running.switch_over().ends(0, "both sides are equal")
    assert run_all(second, ("function", "list")) == run_all(replica, ("function", "list")) != []
    assert sum(run_all(each, ("dbsize",)) for each in (second, replica)) == run_all(node, ("dbsize",))


def test_another_kindred_is_a_target(directory):
    node, cluster = start_node(directory), Cluster(directory, 3).start()
    fill(node)
    run_all(node, ("rpush", "large", *[FILLER] * 500), ("json.set", "json", "$", '{"b":1,"a":2}'))
    first = Export(directory, node, cluster[0], "--follow").wait_for("following")
    with writing(node):
        running = Export(directory, node, cluster[1], "--follow", "--verify").wait_for("following")
        first.ends(1, "another export has taken over")
        cluster[2].kill()
        time.sleep(1)
    running.switch_over().ends(0, "both sides are equal")
    assert run_all(cluster[0], ("json.get", "json")) == b'{"b":1,"a":2}'
    assert run_all(cluster[0], ("llen", "large")) == 500
    assert run_all(cluster[0], ("keys", "kindred:*")) == []


def test_users_and_settings_are_named_with_commands_that_work(directory):
    redis, node = start_redis(directory), start_node(directory)
    run_all(redis, ("set", "app:k", 1),
            ("acl", "setuser", "app", "on", ">s3cret", "~app:*", "+@read", "(~log:* +set)"),
            ("config", "set", "maxmemory-policy", "volatile-lru", "notify-keyspace-events", "Ex"))
    said = Import(directory, redis, node).ends(0, 'the user "app"').log_text()
    commands = set(re.findall(r"run: (.*)", said))
    assert len(commands) == 3 and "s3cret" not in said
    run_all(node, *map(shlex.split, commands))
    assert run_all(node, ("auth", "app", "s3cret"), ("set", "log:1", 1), ("get", "app:k")) == b"1"
    assert "not copied" not in Import(directory, redis, node).ends(0).log_text()
    run_all(node, ("del", "log:1"), ("acl", "setuser", "app", "+@all"))
    Import(directory, redis, node).ends(0, 'the user "app"')
    assert_equal(directory, node, redis)


run(globals())
