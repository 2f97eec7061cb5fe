"""/metrics and the health checks follow what happens to a real cluster."""

import os
import re
import subprocess

from kindred import Cluster, ReplyError, Server, free_port, info, run, wait_until
from monitoring import ROOT, Scrape, get, health

OPTIONS = ("--threads", 2, "--vnodes", 64)


def total(servers, name, **labels):
    return sum(Scrape(server)(name, **labels) for server in servers)


def write_keys(server, prefix, count=200):
    with server.client() as client:
        client("client", "pipeline-order", "slot")  # Each is then one write, and no transaction.
        assert client.pipeline([("set", f"{prefix}{i}", "v") for i in range(count)]) == ["OK"] * count


def wait_all_ready(servers):
    wait_until(lambda: all(health(server, "ready") == (200, "ok\n") for server in servers), 30.0,
               "all nodes are ready")


def lone_server(directory, *options):
    return Server(os.path.join(directory, "one"), free_port(), *options).start().wait_ready()


def test_commands_stages_and_storage_are_counted(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    write_keys(cluster[0], "k")
    with cluster[0].client() as client:
        # One at a time: without a lease, pipelined reads of a key share one lookup.
        assert {client("get", "k1") for _ in range(500)} == {b"v"}
        client.pipeline([("incr", "k1"), ("get",)])
    scrape = Scrape(cluster[0])
    assert scrape("commands_total", command="set", kind="write", outcome="ok") == 200
    assert scrape("commands_total", command="get", kind="read", outcome="ok") == 500
    assert scrape("commands_total", outcome="error") == 2
    assert scrape("commands_total", outcome="unavailable") == 0
    assert scrape("command_duration_seconds_count", command="set") == 200
    assert scrape("hottest_key_commands_per_second") > 5
    assert scrape("cache_hits_total") >= 500
    assert 0 < scrape("disk_free_bytes") < scrape("disk_size_bytes")
    assert total(cluster, "stage_duration_seconds_count", stage="queue") >= 200
    assert total(cluster, "stage_duration_seconds_count", stage="replication") >= 200
    for stage in ("queue", "replication", "sync"):
        assert total(cluster, "stage_duration_seconds_sum", stage=stage) > 0, stage
    wait_until(lambda: total(cluster, "keys") == 200, what="each key is counted once")

    assert total(cluster, "siblings_total") == 0
    with cluster[0].client() as client:
        context = client("siblings", "k2")[0]
        for value in ("mine", "yours"):
            client("with", "w", "all", "context", context, "set", "k2", value)
    assert [Scrape(server)("siblings_total") for server in cluster] == [1, 1, 1]


def test_a_lost_node_shows_until_it_has_caught_up(directory):
    cluster = Cluster(directory, options=OPTIONS).start()
    first, second, lost = cluster
    peer = info(lost, "kindred")["node_id"][:8]
    wait_all_ready(cluster)
    assert total(cluster, "vnodes_under_replicated") == 0
    lost.kill()
    wait_until(lambda: total((first, second), "peer_up", peer=peer) == 0, what="it is missed")
    write_keys(first, "k")
    with first.client() as client:
        client("del", "k0")
    wait_until(lambda: Scrape(first)("replication_lag_seconds", peer=peer) > 1, what="lag grows")
    wait_until(lambda: total((first, second), "oldest_tombstone_age_seconds") > 0, 20.0,
               "the tombstone is kept")
    assert total((first, second), "replication_missed_keys", peer=peer) == 200
    scrape = Scrape(first)
    assert scrape("replication_lag_seconds") == scrape("replication_lag_seconds", peer=peer)
    assert (scrape("vnodes_under_replicated"), scrape("vnodes_without_majority")) == (64, 0)
    assert scrape("ready") == 0
    assert health(first, "ready") == (503, "1 of 3 nodes down, or with a wrong clock\n")
    assert health(first, "serving")[0] == 200

    second.kill()
    wait_until(lambda: Scrape(first)("vnodes_without_majority") == 64, what="no majority is left")
    with first.client() as client:
        assert isinstance(client.pipeline([("incr", "n")])[0], ReplyError)
    assert Scrape(first)("commands_total", command="incr", outcome="unavailable") == 1
    assert (health(first, "live")[0], health(first, "serving")[0]) == (200, 503)

    second.start()
    lost.start()
    wait_all_ready(cluster)
    with lost.client() as client:
        copies = client.pipeline([("with", "r", "local", "get", f"k{i}") for i in range(1, 200)])
    assert copies == [b"v"] * 199, "it was ready before it had caught up"
    assert total(cluster, "differing_keys_total") > 0, "the second node forgot what was missed"
    assert total(cluster, "healed_keys_total") > 0
    for name in ("replication_lag_seconds", "vnodes_under_replicated", "oldest_tombstone_age_seconds"):
        wait_until(lambda n=name: total(cluster, n) == 0, 20.0, f"{name} is 0 again")


def test_moves_and_hints_are_counted(directory):
    cluster = Cluster(directory, nodes=4, options=OPTIONS)
    first, *others, last = cluster
    first.start().wait_ready()
    join = ("--join", f"127.0.0.1:{first.peer_port}")
    for server in others:
        server.start(*join).wait_ready(60.0)
    wait_all_ready((first, *others))
    with first.client() as client:
        client.pipeline([("set", f"large{i}", "v" * 10000) for i in range(600)])
    last.start(*join, "--move-rate-bytes", "1mb")
    wait_until(lambda: Scrape(first)("vnodes_moving") == 48, what="three quarters move")
    assert "data is moving between nodes" in health(first, "ready")[1]
    wait_all_ready(cluster)
    assert Scrape(last)("filled_keys_total") > 300
    assert total(cluster, "vnodes_moving") == 0

    for server in others:
        server.kill()

    def has_hints():
        with first.client() as client:
            client.pipeline([("with", "sloppy", "set", f"k{i}", "v") for i in range(20)])
        return total((first, last), "hints") > 0

    wait_until(has_hints, 20.0, "writes are held for the lost nodes")
    assert total((first, last), "hint_bytes") > 0


def test_a_node_without_a_cluster_is_live_but_not_ready(directory):
    port = free_port(3)
    seeds = ",".join(f"127.0.0.1:{port + 200 + i}" for i in range(3))
    server = Server(os.path.join(directory, "one"), port, "--join", seeds).start()
    wait_until(lambda: health(server, "live") == (200, "ok\n"), what="it is live")
    for check in ("serving", "ready"):
        assert health(server, check) == (503, "this node is looking for its cluster\n")


def test_metrics_need_the_right_to_info_and_health_checks_need_none(directory):
    server = lone_server(directory)
    with server.client() as client:
        client("acl", "setuser", "prometheus", "on", ">scrape", "+info")
        client("acl", "setuser", "app", "on", ">app", "~*", "+get")
        client("config", "set", "requirepass", "sesame")
    statuses = [get(server.http_port, "/metrics", login=login)[0]
                for login in (None, "app:app", "prometheus:scrape")]
    assert statuses == [401, 403, 200], statuses
    assert [health(server, check)[0] for check in ("live", "serving", "ready")] == [200] * 3


def test_clients_cannot_add_series_and_all_metrics_are_valid_and_documented(directory):
    server = lone_server(directory)

    def series_after(numbers):
        with server.client() as client:
            for i in numbers:
                client.pipeline([("set", f'key"\n{i}', "v"), (f"unknown{i}",),
                                 ("eval", f"return redis.error_reply('CODE{i} x')", 0)])
        return [(name, labels) for name, labels, _ in Scrape(server).series]

    assert series_after(range(1)) == series_after(range(1, 200))
    text = Scrape(server).text
    lint = subprocess.run(["promtool", "check", "metrics"], input=text, text=True,
                          capture_output=True, check=False)
    assert lint.returncode == 0, lint.stdout + lint.stderr
    rows = re.findall(r"^\| (`.*?) \|", (ROOT / "docs/reference/metrics.md").read_text(), re.MULTILINE)
    documented = set(re.findall(r"`(\w+)", " ".join(rows)))
    served = set(re.findall(r"^# TYPE kindred_(\w+)", text, re.MULTILINE))
    assert documented == served, documented ^ served


if __name__ == "__main__":
    run(globals())
