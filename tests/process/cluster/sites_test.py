"""Several sites with a round trip of 40 ms between them. tests/bench/sites.py has the timings."""

import math
import re
import select

from faulty_network import RelayedCluster, SitesCluster
from http_client import request
from kindred import ReplyError, info, run, run_binary, wait_until
from timed_clients import owner_ports

ROUND_TRIP = 0.04
SMALL = ("--threads", 1, "--vnodes", 64)
LOCAL = ("--read-quorum", "LOCAL_QUORUM", "--write-quorum", "LOCAL_QUORUM")
KEYS = [f"key:{number}" for number in range(100)]


def sites_of(server):
    lines = (value for name, value in info(server, "kindred").items() if name.startswith("site"))
    sites = (dict(part.split("=") for part in line.split(",")) for line in lines)
    return {site["name"]: site for site in sites}


def own_copies(server, keys):
    with server.client() as client:
        return client.pipeline([("with", "r", "local", "get", key) for key in keys])


def change(cluster, verb, *words):
    code, _, error = run_binary(verb, f"127.0.0.1:{cluster[0].port}", *words, seconds=60.0)
    assert code == 0, error
    cluster.wait_ready()


def work_while_cut_off(zone, servers):
    keys = [zone + key for key in KEYS]
    with servers[0].client() as one, servers[1].client() as other:
        assert one.pipeline([("set", key, zone) for key in keys]) == ["OK"] * len(keys)
        assert other("mget", *keys) == [zone.encode()] * len(keys)
        assert one("set", "both", "first") == other("set", "both", zone) == "OK"
        assert one("sadd", "cart", zone) == 1
        assert one("wait", 0, 0) == 1
        for command in (("incr", "n"), ("eval", "return redis.call('set', KEYS[1], 1)", 1, "s")):
            refusal, = one.pipeline([command])
            assert "needs a majority across all sites" in str(refusal), refusal
    assert request(servers[2], "PUT", "/kv/web?w=LOCAL_QUORUM", zone).status < 300
    assert request(servers[0], "GET", "/kv/web?r=LOCAL_QUORUM",
                   headers={"Accept": "application/octet-stream"}).body == zone.encode()
    assert request(servers[0], "GET", "/health/serving").status == 200


def test_two_sites_work_through_a_cut_and_agree_afterwards(directory):
    with SitesCluster(directory, "aaabbb", (*SMALL, *LOCAL, "--replicas", 6)) as cluster:
        cluster.set_round_trip(ROUND_TRIP)
        wait_until(lambda: int(sites_of(cluster[0])["b"]["round_trip_ms"]) >= 30, 20.0, "distance")
        with cluster[0].client() as watcher:
            watcher("watch", "w")
            cluster.set_round_trip(math.inf)
            assert isinstance(watcher.pipeline([("get", "w")])[0], ReplyError)
        for zone, servers in cluster.sites.items():
            work_while_cut_off(zone, servers)
        far = sites_of(cluster[0])["b"]
        assert far["up"] == "0" and int(far["lag_ms"]) > 0, far
        metrics = request(cluster[0], "GET", "/metrics").body
        assert b'kindred_site_loss_keeps_copy{site="a"} 0' in metrics

        cluster.set_round_trip(ROUND_TRIP)
        keys = [zone + key for zone in "ab" for key in KEYS]
        values = [key[0].encode() for key in keys]
        wait_until(lambda: all(own_copies(each, keys) == values for each in cluster), 30.0, "copies")
        cluster.wait_ready()
        with cluster[4].client() as client:
            assert sorted(client("with", "r", "all", "siblings", "both")[1]) == [b"a", b"b"]
            assert sorted(client("with", "r", "all", "smembers", "cart")) == [b"a", b"b"]
        status = run_binary("status", f"127.0.0.1:{cluster[0].port}")[1]
        assert status.count("a copy remains, but no majority") == 2, status


def refresh(tracker, reader, cache):
    """Reads again what the tracking connection has been told to drop. Returns the cached values."""
    while select.select([tracker.socket], [], [], 0.2)[0]:
        tracker.send("ping")
        dropped = set()
        while (push := tracker.read()) != "PONG":
            dropped.update(cache if push[1] is None else push[1])
        cache.update(zip(dropped, reader.pipeline([("get", key) for key in dropped])))
    return set(cache.values())


def test_a_cache_hears_of_what_is_repaired_after_a_cut(directory):
    """At this rate the repair ends long after the links have returned."""
    options = (*SMALL, *LOCAL, "--replicas", 2, "--move-rate-bytes", "1mb")
    with SitesCluster(directory, "ab", options) as cluster:
        writer, tracker, reader = cluster[0].client(), cluster[1].client(), cluster[1].client()
        for client in (writer, tracker):
            client("hello", 3)
            client("client", "tracking", "on", *(["bcast"] if client is tracker else []))
        cache = dict.fromkeys(b"%d" % number for number in range(1000))
        cluster.set_round_trip(math.inf)
        assert writer.read() == [b"invalidate", None]  # its link has been closed
        value = b"v" * 1000
        writer.pipeline([("set", key, value) for key in cache])
        cluster.set_round_trip(ROUND_TRIP)
        wait_until(lambda: refresh(tracker, reader, cache) == {value}, 30.0, "the cache")


def test_a_site_that_is_alone_repairs_a_node_that_was_down(directory):
    with SitesCluster(directory, "aaabbb", (*SMALL, *LOCAL, "--replicas", 6)) as cluster:
        for server in cluster.servers[2:]:
            server.kill()
        cluster.wait_ready(alive=2)
        with cluster[0].client() as client:
            assert client.pipeline([("set", key, "v") for key in KEYS]) == ["OK"] * len(KEYS)
            cluster[2].start().wait_ready()
            wait_until(lambda: own_copies(cluster[2], KEYS) == [b"v"] * len(KEYS), 30.0, "copies")
            assert client("dbsize") == len(KEYS)


def test_a_site_that_is_cut_off_reads_a_large_hash_at_every_node(directory):
    """Each site has two replicas, and one node without the hash."""
    with SitesCluster(directory, "aaabbb", (*SMALL, *LOCAL, "--replicas", 4)) as cluster:
        fields = {b"%d" % number: b"%0100d" % number for number in range(1000)}
        with cluster[0].client() as client:
            pairs = (word for pair in fields.items() for word in pair)
            assert client("with", "w", "all", "hset", "big", *pairs) == len(fields)
            assert client("with", "r", "all", "hlen", "big") == len(fields)
        cluster.set_round_trip(math.inf)
        for server in cluster:
            with server.client() as client:
                assert client("hmget", "big", *fields) == list(fields.values())


def test_a_site_that_is_cut_off_combines_keys_as_the_whole_cluster_does(directory):
    members = [b"%0100d" % number for number in range(1500)]
    writes = [("sadd", "one", *members[:1000]), ("sadd", "two", *members[500:]),
              ("zadd", "ranks", 1, members[0], 2, "b"), ("pfadd", "seen", *members),
              ("xadd", "log", "1-1", "f", "v"), ("mset", "x", "ohmytext", "y", "mynewtext")]
    reads = [("sinter", "one", "two"), ("sdiff", "one", "two", "none"), ("sunion", "one", "one"),
             ("zinter", 2, "ranks", "one", "withscores"), ("pfcount", "seen"), ("lcs", "x", "y"),
             ("xread", "streams", "log", "none", 0, 0), ("xread", "block", 20, "streams", "log", "$")]
    with SitesCluster(directory, "aaabbb", (*SMALL, *LOCAL, "--replicas", 4)) as cluster:
        with cluster[3].client() as client:
            for write in writes:
                client(*write)
            client("consistency", "r", "quorum")
            expected = [client(*read) for read in reads]
        cluster.set_round_trip(math.inf)
        for server in cluster.sites["b"]:
            with server.client() as client:
                assert [client(*read) for read in reads] == expected
                assert "WRONGTYPE" in str(client.pipeline([("sunion", "one", "x")])[0])


def test_local_commands_follow_a_transaction_of_their_site(directory):
    with SitesCluster(directory, "aabb", (*SMALL, *LOCAL, "--replicas", 4)) as cluster:
        change(cluster, "primary-zone", "a")
        cluster.set_round_trip(ROUND_TRIP)
        with cluster[2].client() as one, cluster[3].client() as other:
            for keys in (("{a}1", "{a}2"), ("{a}3", "{b}3")):
                replies = one.pipeline([("multi",), *(("set", key, "v") for key in keys), ("exec",)])
                assert replies[-1] == ["OK", "OK"]
                assert other("del", keys[0]) == 1
                assert other("mget", *keys) == [None, b"v"]


def test_an_operator_is_told_what_a_cut_means(directory):
    with SitesCluster(directory, "ab", (*SMALL, *LOCAL, "--replicas", 2)) as cluster:
        address = f"127.0.0.1:{cluster[0].port}"
        cluster.set_round_trip(math.inf)
        with cluster[0].client() as client:
            assert client("set", "k", "v") == "OK"
        cluster[0].kill()
        cluster[0].start().wait_ready()
        wait_until(lambda: int(sites_of(cluster[0])["b"]["lag_ms"]) > 2000, 20.0, "a lag")
        status = run_binary("status", address)[1]
        assert "Site a still serves" in status and re.search(r"(suspect|dead) .*  b\n", status), status
        code, _, error = run_binary("primary-zone", address, "a")
        assert code == 1 and "needs a majority" in error, error

        cluster.set_round_trip(ROUND_TRIP)
        wait_until(lambda: sites_of(cluster[0])["b"]["lag_ms"] == "0", 20.0, "the end of the lag")
        wait_until(lambda: own_copies(cluster[1], ["k"]) == [b"v"], 20.0, "the copy")


def test_no_write_is_lost_with_the_home_site_of_three(directory):
    with SitesCluster(directory, "abc", SMALL) as cluster:
        cluster.set_round_trip(ROUND_TRIP)
        change(cluster, "primary-zone", "b")
        assert [site["loss_keeps_majority"] for site in sites_of(cluster[0]).values()] == ["1"] * 3
        with cluster[1].client() as client:
            assert {ports[0] for ports in owner_ports(client, KEYS)} == {cluster[1].port}
            assert client.pipeline([("incr", key) for key in KEYS]) == [1] * len(KEYS)
        cluster[1].kill()
        cluster.wait_ready(alive=2)
        with cluster[2].client() as client:
            assert client.pipeline([("incr", key) for key in KEYS]) == [2] * len(KEYS)
        cluster[1].start()
        cluster.wait_ready()
        wait_until(lambda: info(cluster[1], "kindred")["vnodes_primary"] == "64", 20.0, "its return")


def test_a_second_site_is_added_to_a_running_cluster(directory):
    with RelayedCluster(directory, 2, (*SMALL, *LOCAL, "--replicas", 2)) as cluster:
        home = list(cluster)
        with home[0].client() as client:
            assert client.pipeline([("set", key, "v") for key in KEYS]) == ["OK"] * len(KEYS)
        for server in home:
            change(cluster, "zone", info(server, "kindred")["node_id"], "a")
        with home[0].client() as client:
            assert client("config", "get", "zone") == [b"zone", b"a"]
        change(cluster, "primary-zone", "a")
        change(cluster, "replicas", 4)
        for _ in range(2):
            added = cluster.add_node("--zone", "b,=")
            for server in home:
                cluster.delay(server, added, ROUND_TRIP / 2)
            cluster.wait_ready()
        assert {name: (site["replicas"], site["primary"]) for name, site in
                sites_of(added).items()} == {"a": ("2", "1"), "b%2c%3d": ("2", "0")}
        for server in home:
            server.kill()
        with added.client() as client:
            assert client("mget", *KEYS) == [b"v"] * len(KEYS)
            cursor, found = client("scan", 0, "count", 1000)
            while cursor != b"0":
                cursor, more = client("scan", cursor, "count", 1000)
                found += more
            assert sorted(key.decode() for key in found) == sorted(KEYS)
            assert client("del", *KEYS) == len(KEYS)


if __name__ == "__main__":
    run(globals())
