"""`kindred export HOST:PORT redis://...` into real Redis servers: one copy, following under writes
and faults, the switch-over, what is refused or left out, and --verify."""

import pathlib
import re
import shutil
import signal
import threading
import time
import types

from clock_faults import ServerWithClock
from kindred import (Cluster, RedisServer, free_port, info, peer_binary, require_redis_7_0, run,
                     run_binary, wait_until)
from live_import import (FAR_MS, Export, Import, Link, fill, library, run_all, start_node,
                         start_redis, writing)
from redis_contents import check_same_contents, pairs
from connections.tls_test import TLS, Authority

MARKER = "kindred:export"
FILLER = "x" * 10_000
MANY = range(500)  # of these, a key is copied in pages


def arrives(redis, wanted, *commands):
    wait_until(lambda: run_all(redis, *commands) == wanted, 60, f"{commands} gives {wanted!r:.50}")


def is_followed(node, redis):
    arrives(redis, b"%d" % run_all(node, ("incr", "mark")), ("get", "mark"))


def test_one_copy_needs_an_empty_target_and_verify_names_differences(directory):
    node, redis = start_node(directory), start_redis(directory, "redis", "--databases", 20)
    fill(node)
    run_all(redis, ("function", "load", library("own")))
    Export(directory, node, redis).ends(1, "the target has data", "--replace")
    run_all(redis, ("function", "flush"), ("select", 19), ("set", "own", 1))
    Export(directory, node, redis, "--follow").ends(1, "the target has data")
    assert list(info(redis, "keyspace")) == ["db19"]
    Export(directory, node, redis, "--replace", "--verify").ends(0, "equal; keys compared: 9")
    assert "db19" not in info(redis, "keyspace")
    check_same_contents(node, redis)

    run_all(redis, ("lset", "queue", -1, "y"), ("persist", b"\xff\r\n"), ("function", "flush"),
            ("select", 3), ("move", "third", 4))
    Export(directory, node, redis, "--verify").ends(
        1, '"queue" of database 0 has another value', "has another expiry", '"first" differs',
        '"third" of database 3 is missing', '"third" of database 4 is only in', "differences: 5")
    Export(directory, node, redis).ends(1, "the target has data")
    assert run_all(redis, ("lindex", "queue", -1)) == b"y"


def test_wrong_servers_and_options_are_refused(directory):
    node, redis = start_node(directory), start_redis(directory)
    replica = start_redis(directory, "replica", "--replicaof", "127.0.0.1", redis.port)
    member = start_redis(directory, "member", "--cluster-enabled", "yes",
                         "--cluster-port", free_port())
    run_all(node, ("set", "own", 1))
    run_all(redis, ("set", "own", 2))
    for source, target, text in (
            (node, node, "a node of the source"), (node, replica, "is a replica"),
            (node, member, "serves no slots"), (redis, redis, "standalone port of a Kindred"),
            (types.SimpleNamespace(port=node.cluster_port), redis, "standalone port"),
            (node, f"redis://127.0.0.1:{redis.port}/3", "the target must have the form")):
        Export(directory, source, target, "--follow", "--replace").ends(1, text)
    member.kill()
    Export(directory, node, member, "--follow").ends(1, str(member.port))
    Export(directory, node, redis, "--partial").ends(1, "only for an export to a file")
    code, _, error = run_binary("export", f"127.0.0.1:{node.port}", f"{directory}/f", "--follow")
    assert code == 1 and "--follow needs a target that begins with redis://" in error
    run_all(node, ("select", 15), ("set", "kindred:import", "finishing"))
    Export(directory, node, redis, "--replace").ends(1, "unfinished import")
    assert [run_all(each, ("get", "own")) for each in (node, redis)] == [b"1", b"2"]


def test_each_kind_of_change_arrives_and_the_switch_over_is_exact(directory):
    node, redis = start_node(directory), start_redis(directory)
    fill(node)
    running = Export(directory, node, redis, "--follow", "--verify").wait_for("following")
    run_all(node, ("xack", "log", "g", "1-0"), ("rename", "text", "moved"),
            ("pexpireat", "queue", FAR_MS), ("function", "flush"),
            ("function", "load", library("second")), ("select", 7), ("set", "queue", 7))
    arrives(redis, [], ("xpending", "log", "g", "1-0", "1-0", 1))
    arrives(redis, [None, b"x" * 300_000], ("mget", "text", "moved"))
    arrives(redis, FAR_MS, ("pexpiretime", "queue"))
    arrives(redis, b"7", ("select", 7), ("get", "queue"))
    wait_until(lambda: [each[1] for each in run_all(redis, ("function", "list"))] == [b"second"])
    run_all(node, ("swapdb", 3, 9), ("select", 15), ("flushdb",))
    wait_until(lambda: set(info(redis, "keyspace")) == {"db0", "db7", "db9"}, 60)

    # Keys that expire are no writes.
    brief = [f"brief{i}" for i in range(300)]
    run_all(node, *(("set", key, 1) for key in brief), ("select", 7),
            *(("set", key, 1, "px", 100 * (i + 1)) for i, key in enumerate(brief)))
    running.switch_over().ends(0, "both sides are equal", "lag: ")
    for server in (node, redis):
        run_all(server, ("select", 7), ("del", *brief))
    check_same_contents(node, redis)


def test_it_is_exact_after_kills_of_a_node_the_target_and_the_tool(directory):
    cluster, redis = Cluster(directory, 3).start(), start_redis(directory)
    node = cluster[1]
    fill(node)
    with writing(node):
        running = Export(directory, cluster[0], redis, "--follow").wait_for("following")
        run_all(redis, ("save",))
        run_all(node, ("del", "members"))
        arrives(redis, 0, ("exists", "members"))
        redis.kill()
        redis.start().wait_ready()
        arrives(redis, 0, ("exists", "members"))
        running.kill()
        run_all(node, ("del", "ranks"))
        running = Export(directory, cluster[2], redis, "--follow", "--verify").wait_for("following")
        assert run_all(redis, ("exists", "ranks")) == 0
        cluster[2].kill()
        is_followed(node, redis)
    running.switch_over().ends(0, "both sides are equal")
    check_same_contents(node, redis)


def test_a_switch_over_outlasts_kills_of_all_nodes_and_of_the_target(directory):
    cluster, redis = Cluster(directory, 5).start(), start_redis(directory)
    fill(cluster[0])
    running = Export(directory, cluster[0], redis, "--follow", "--verify").wait_for("following")
    with writing(cluster[0]):
        cluster[3].kill()
        is_followed(cluster[0], redis)
        cluster[3].start()
        cluster.wait_ready()
        is_followed(cluster[3], redis)
    for server in cluster:
        server.kill()
    running.wait_for("trying again").signal(signal.SIGINT)
    for server in cluster:
        server.start()
    running.wait_for("the last changes")
    redis.kill()
    redis.start().wait_ready()
    running.ends(0, "both sides are equal", "switched over")
    cluster.wait_ready()
    check_same_contents(cluster[0], redis)


def test_it_leaves_a_node_that_hangs(directory):
    cluster, redis = Cluster(directory, 3).start(), start_redis(directory)
    fill(cluster[1])
    running = Export(directory, cluster[0], redis, "--follow").wait_for("following")
    cluster[0].pause()
    is_followed(cluster[1], redis)
    running.switch_over()
    check_same_contents(cluster[1], redis)


def test_changes_do_not_wait_for_a_scan_that_fails(directory):
    node, redis = start_node(directory), start_redis(directory)
    run_all(node, ("set", "scanned", 1))
    with Link(node) as link:
        link.lose = lambda reply: b"scanned" in reply
        running = Export(directory, link, redis, "--follow")
        wait_until(lambda: link.lost, 30)
        is_followed(node, redis)
        assert "trying again" not in running.log_text()
        link.lose = None
        arrives(redis, b"1", ("get", "scanned"))


def test_a_pause_does_not_wait_for_a_scan_that_hangs(directory):
    node, redis = start_node(directory), start_redis(directory)
    run_all(node, ("set", "scanned", 1))
    hangs, has_ended = threading.Event(), threading.Event()
    with Link(node) as link:
        link.lose = lambda reply: b"scanned" in reply and (hangs.set() or has_ended.wait())
        running = Export(directory, link, redis, "--follow")
        assert hangs.wait(30)
        is_followed(node, redis)
        running.signal(signal.SIGTERM)
        running.ends(130, "has not finished")
        has_ended.set()


def test_only_ctrl_c_with_a_quiet_source_switches_over(directory):
    node, redis = start_node(directory), start_redis(directory)
    fill(node)
    running = Export(directory, node, redis, "--follow", "--rate", "1kb")
    running.wait_for("lag: ").signal(signal.SIGINT)
    running.ends(130, "has not finished")
    assert Export(directory, node, redis, "--follow").wait_for("following").stop() == 130
    with writing(node):
        running = Export(directory, node, redis, "--follow").wait_for("following")
        running.signal(signal.SIGINT)
        running.ends(130, "clients still write")
        Export(directory, node, redis).ends(1, "one copy cannot be exact")
    assert run_all(redis, ("exists", MARKER)) == 1


def test_an_empty_cluster_at_the_same_address_deletes_nothing(directory):
    node, redis = start_node(directory), start_redis(directory)
    run_all(node, ("set", "only copy", 1))
    running = Export(directory, node, redis, "--follow", "--replace").wait_for("following")
    node.kill()
    shutil.rmtree(node.directory)
    node.start().wait_ready()
    running.wait_for("now belongs to another cluster").kill()
    Export(directory, node, redis, "--follow").ends(1, "export from another cluster")
    assert run_all(redis, ("get", "only copy")) == b"1"


def test_an_earlier_export_is_fenced_off(directory):
    node, redis = start_node(directory), start_redis(directory)
    first = Export(directory, node, redis, "--follow").wait_for("following")
    second = Export(directory, node, redis, "--follow", "--replace").wait_for("following")
    first.ends(1, "another export has taken over")
    second.pause()
    run_all(node, ("set", "key", "old"))
    Export(directory, node, redis).ends(0)
    run_all(redis, ("set", "key", "new"))
    second.resume()
    second.ends(1, "the target has data")
    assert run_all(redis, ("get", "key")) == b"new"


def test_the_lag_grows_while_a_link_is_broken_or_the_target_is_full(directory):
    def lag():
        return float(re.findall(r"lag: ([\d.]+)", running.log_text())[-1])

    node, redis = start_node(directory), start_redis(directory)
    with Link(redis) as link:
        running = Export(directory, node, link, "--follow").wait_for("following").wait_for("lag")
        for begin, end in ((link.cut, link.heal), (redis.pause, redis.resume),
                           (lambda: run_all(redis, ("config", "set", "maxmemory", 1)),
                            lambda: run_all(redis, ("config", "set", "maxmemory", 0)))):
            begin()
            count = run_all(node, ("incr", "count"))
            wait_until(lambda: lag() > 2, 30)
            end()
            arrives(redis, b"%d" % count, ("get", "count"))
            wait_until(lambda: lag() < 1, 30)
        running.switch_over().ends(0, "OOM")


def test_a_target_that_evicts_is_no_copy(directory):
    node = start_node(directory)
    redis = start_redis(directory, "redis", "--maxmemory", "4mb", "--maxmemory-policy",
                        "volatile-random")
    run_all(node, *(("set", i, FILLER, "pxat", FAR_MS) for i in MANY))
    Export(directory, node, redis).ends(1, "has evicted keys")


def fill_large(node):
    run_all(node, ("select", 2), ("set", "string", "".join(f"{i}{FILLER}" for i in MANY)),
            ("rpush", "list", *(f"{i}{FILLER}" for i in MANY)), ("pexpireat", "list", FAR_MS),
            ("sadd", "set", *(f"{i}{FILLER}" for i in MANY)),
            ("zadd", "zset", "-inf", "low", *(x for i in MANY for x in (i / 7, f"{i}{FILLER}"))),
            ("hset", "hash", *(x for i in MANY for x in (i, FILLER))),
            *(("xadd", "stream", f"1-{i}", "n", FILLER) for i in MANY),
            ("xgroup", "create", "stream", "g", 0), ("xgroup", "create", "stream", "late", "$"),
            ("xgroup", "createconsumer", "stream", "g", "idle"),
            *(("xreadgroup", "group", "g", name, "count", 30, "streams", "stream", ">")
              for name in "ab"), ("xdel", "stream", "1-7", "1-499"))


def test_large_keys_of_each_type_are_copied_in_pages(directory):
    node, redis = start_node(directory), start_redis(directory)
    fill_large(node)
    Export(directory, node, redis).ends(0, "copied 6 keys")
    assert info(redis, "commandstats")["cmdstat_rename"].startswith("calls=6,")
    check_same_contents(node, redis)


def test_pending_entries_need_not_fit_one_reply(directory):
    node, redis = start_node(directory), start_redis(directory)
    run_all(node, *(("xadd", "jobs", f"1-{i}", "n", "x" * 1100) for i in range(1, 5001)),
            *(("xgroup", "create", "jobs", group, 0) for group in "gh"))
    for n in range(50):
        run_all(node, ("xreadgroup", "group", "g", f"c{n % 3}", "count", 100, "streams", "jobs", ">"))
    run_all(node, ("xreadgroup", "group", "h", "c", "count", 2000, "streams", "jobs", ">"),
            ("xclaim", "jobs", "g", "late", 0, "1-2000", "1-3000", "idle", 86_400_000),
            ("xdel", "jobs", "1-2001"),
            ("config", "set", "client-output-buffer-limit", "normal 2mb 0 0"))
    Export(directory, node, redis).ends(0, "copied 1 key")
    run_all(node, ("config", "set", "client-output-buffer-limit", "normal 0 0 0"))
    check_same_contents(node, redis)


def verify_while_expiring(directory, node, redis, command_of):
    """One element expires each millisecond, and one stays."""
    now_ms = int(time.time() * 1000)
    for server in (node, redis):
        run_all(server, *(command_of(n, now_ms + n) for n in range(4000)), command_of("stays", FAR_MS))
    for transfer in (Export(directory, node, redis, "--verify"), Import(directory, redis, node, "--verify")):
        transfer.ends(0, "equal")
    run_all(redis, command_of("stays", FAR_MS + 1))
    Export(directory, node, redis, "--verify").ends(1, "differences: 1")


def test_keys_that_expire_by_different_clocks_are_verified_as_equal(directory):
    node, redis = ServerWithClock(f"{directory}/node", free_port()), start_redis(directory)
    node.ahead(-1)
    node.start().wait_ready()
    verify_while_expiring(directory, node, redis, lambda name, ms: ("set", name, 1, "pxat", ms))


def test_fields_that_expire_are_verified_as_equal_to_redis_8(directory):
    redis = RedisServer(f"{directory}/peer", free_port(),
                        binary=peer_binary("KINDRED_REDIS_8")).start().wait_ready()
    verify_while_expiring(directory, start_node(directory), redis,
                          lambda name, ms: ("hsetex", "h", "pxat", ms, "fields", 1, name, 1))


def test_after_an_interruption_or_a_gap_only_keys_that_differ_are_written(directory):
    def copies():
        stats = info(redis, "commandstats")
        return [stats.get(f"cmdstat_{name}", "").partition(",")[0] for name in ("restore", "rename")]

    node, redis = start_node(directory), start_redis(directory)
    fill(node)
    fill_large(node)
    Export(directory, node, redis, "--follow").wait_for("following").kill()
    run_all(node, ("lset", "queue", -1, "y"), ("pexpireat", "text", FAR_MS), ("del", "ranks"),
            ("select", 2), ("hset", "hash", 7, "y"))
    run_all(redis, ("config", "resetstat"))
    Export(directory, node, redis, "--follow").wait_for("following")
    assert copies() == ["calls=4", "calls=2"], copies()  # with the two streams
    run_all(redis, ("select", 3), ("set", "third", "stray"))
    run_all(node, ("select", 15), ("flushdb",))
    arrives(redis, 0, ("select", 15), ("dbsize",))
    wait_until(lambda: copies()[1] != "calls=2", 60)
    assert copies() == ["calls=7", "calls=3"], copies()
    run_all(redis, ("del", MARKER))
    check_same_contents(node, redis)


def test_small_keys_pass_a_large_one_whose_copy_never_overwrites_them(directory):
    node, redis = start_node(directory), start_redis(directory)
    Export(directory, node, redis, "--follow", "--rate", "100kb").wait_for("following")
    run_all(node, ("hset", "large", *(x for i in MANY for x in (i, FILLER))))
    wait_until(lambda: run_all(redis, ("keys", f"{MARKER}:*")), 60)
    is_followed(node, redis)
    assert run_all(redis, ("exists", "large")) == 0
    run_all(node, ("hset", "small", "a", 1), ("rename", "small", "large"))
    arrives(redis, [], ("keys", f"{MARKER}:*"))
    arrives(redis, [b"a", b"1"], ("hgetall", "large"))


def fill_with_newer_features(node):
    run_all(node, ("json.set", "json", "$", '{"a":[1]}'), ("bf.add", "bloom", "a"),
            ("bf.reserve", "wide", 0.01, 5_000_000), ("bf.add", "wide", "a"),
            ("hset", "brief", "a", 1, "b", 2), ("hpexpireat", "brief", FAR_MS, "fields", 1, "a"),
            ("xadd", "once", "idmp", "producer", "message", "*", "a", 1),
            ("xadd", "nacked", 1, "a", 1), ("xgroup", "create", "nacked", "g", 0),
            ("xreadgroup", "group", "g", "c", "streams", "nacked", ">"),
            ("xnack", "nacked", "g", "fail", "ids", 1, "1-0"))


def test_what_the_target_cannot_hold_is_named(directory):
    require_redis_7_0()
    node = start_node(directory)
    redis = start_redis(directory, "redis", "--databases", 4, "--proto-max-bulk-len", "1mb")
    fill_with_newer_features(node)
    run_all(node, ("set", "long", "x" * 2_000_000), ("rpush", "fits", *[FILLER] * 200),
            ("set", MARKER, 1), ("ft.create", "idx", "prefix", 1, "doc:", "schema", "a", "tag"),
            ("acl", "setuser", "alice"), ("select", 4), ("set", "far", 1))
    Export(directory, node, redis).ends(
        1, *(f'"{key}" of database 0 is left out'
             for key in ("json", "bloom", "wide", "long", MARKER)),
        *(f'"{key}" of database 0 loses' for key in ("brief", "once", "nacked")),
        '"far" of database 4 is left out', 'index "idx"', 'user "alice"', "9; --skip-unknown")
    running = Export(directory, node, redis, "--follow", "--verify", "--skip-unknown")
    running.switch_over().ends(0, "cannot hold whole: 9")
    assert set(run_all(redis, ("keys", "*"))) == {b"brief", b"once", b"nacked", b"fits"}
    assert pairs(run_all(redis, ("hgetall", "brief"))) == {b"a": b"1", b"b": b"2"}
    assert run_all(redis, ("xpending", "nacked", "g"))[0] == 1


def test_a_search_index_that_the_target_lacks_is_no_success(directory):
    node, redis = start_node(directory), start_redis(directory)
    run_all(node, ("ft.create", "idx", "schema", "a", "tag"))
    Export(directory, node, redis).ends(1, "lacks a search index")
    Export(directory, node, redis, "--skip-unknown").ends(0, 'index "idx"')


def export_to_peer(directory, variable, *options):
    peer = RedisServer(f"{directory}/peer", free_port(), *options,
                       binary=peer_binary(variable)).start().wait_ready()
    node = start_node(directory)
    for each in (fill, fill_large, fill_with_newer_features):
        each(node)
    run_all(node, ("select", 2), ("hpexpireat", "hash", FAR_MS, "fields", 1, 7),
            ("copy", "stream", "produced"), ("xadd", "produced", "idmp", "p", "m", "*", "a", 1))
    running = Export(directory, node, peer, "--follow", "--verify", "--skip-unknown").switch_over()
    assert run_all(peer, ("hpexpiretime", "brief", "fields", 2, "a", "b")) == [FAR_MS, -1]
    assert run_all(peer, ("select", 2), ("hpexpiretime", "hash", "fields", 2, 7, 8)) == [FAR_MS, -1]
    return peer, set(re.findall(r'the key "(\w+)"', running.log_text()))


def test_to_valkey_9(directory):
    _, named = export_to_peer(directory, "KINDRED_VALKEY_9")
    assert named == {"json", "bloom", "wide", "once", "nacked", "produced"}


def test_to_redis_8(directory):
    peer, named = export_to_peer(directory, "KINDRED_REDIS_8")
    assert named == (set() if run_all(peer, ("command", "info", "bf.add"))[0]
                     else {"json", "bloom", "wide"})
    assert pairs(run_all(peer, ("select", 2), ("xinfo", "stream", "produced")))[b"pids-tracked"] == 1


def test_passwords_and_tls(directory):
    authority, port = Authority(directory), free_port()
    redis = start_redis(directory, "redis", "--tls-port", port, *authority.options())
    node = start_node(directory, "--tls-port", port + TLS, *authority.options("node"))
    fill(node)
    run_all(redis, ("acl", "setuser", "mover", "on", ">s3cret", "~*", "+@all", "-config"))
    manual = (pathlib.Path(__file__).parents[3] / "docs/start/export.md").read_text()
    rules = re.search("ACL rules are enough: `(.*?)`", manual)[1].split()
    run_all(node, ("acl", "setuser", "reader", "on", "nopass", *rules))
    flags = authority.flags()
    flags += [flag.replace("--", "--target-", 1) for flag in flags[1:]]
    source, url = types.SimpleNamespace(port=port + TLS), f"rediss://mover:s3cret@127.0.0.1:{port}"
    runs = (Export(directory, source, url.replace("@", "2@"), *flags).ends(1, "WRONGPASS"),
            Export(directory, node, url).ends(1, "--target-cacert"),
            Export(directory, node, url.replace("rediss", "valkeys")).ends(1, "--target-cacert"),
            Export(directory, node, url.replace("rediss", "valkey")).ends(1, "use rediss://"),
            Export(directory, source, url, *flags, "--user", "reader", "--replace",
                   "--verify").ends(0))
    run_all(redis, ("config", "set", "tls-cert-file", authority.sign("server", hosts="DNS:other.example")[0]))
    Export(directory, source, url, *flags).ends(1, "not made for 127.0.0.1; pass the name in it with --target-sni")
    Export(directory, source, url, *flags, "--target-sni", "db.example").ends(1, "not made for db.example")
    assert not any("s3cret" in each.log_text() for each in runs)
    check_same_contents(node, redis)


run(globals())
