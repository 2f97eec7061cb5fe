#!/usr/bin/python3
"""The console in a real browser, against real nodes. The executable is in KINDRED_BINARY."""

import base64
import datetime
import errno
import os
import pathlib
import random
import re
import struct
import sys
import time
import unittest
import urllib.error
import urllib.request

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "process/lib"))
from browser import Console, origin  # noqa: E402  (the path has to be set first)
from disk_faults import FaultyDisk, why_skipped as why_no_faults  # noqa: E402
from faulty_network import RELAY_HOST, RelayedCluster, SitesCluster  # noqa: E402
from flood import flood  # noqa: E402
from kindred import Cluster, Server, check_time, free_port, info, run, wait_until  # noqa: E402
from load import Load  # noqa: E402
from outages import tool  # noqa: E402
from released_data import give_released_data  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)><script>alert(2)</script>"
STATES = "#nodes .badge"


def address(server):
    return f"127.0.0.1:{server.port}"


def single_node(directory, *options):
    return Server(f"{directory}/node", free_port(), *options).start().wait_ready()


def make_siblings(client, key, *values):
    client("set", key, "first")
    context = client("siblings", key)[0]
    for value in values:
        client("with", "context", context, "set", key, value)


def open_key(console, key):
    console.go(f"keys/0/{key}")
    console.wait_for("#key-name", [key])


def test_the_overview_says_what_the_loss_of_each_site_would_mean(directory):
    with SitesCluster(directory, "aab") as cluster, Console(cluster[0]) as console:
        console.wait_for("#sites .badge", ["No majority", "Majority remains"])
        cluster[2].kill()
        console.wait_for("#sites .badge", ["No copy", "Majority remains"])


def test_the_overview_names_the_way_out_of_a_lost_majority(directory):
    cluster = Cluster(directory, options=("--vnodes", 64)).start()
    with Console(cluster[0]) as console:
        cluster[1].kill()
        cluster[2].kill()
        wait_until(lambda: any("64 vnodes without a majority" in text and "kindred recover" in text
                               for text in console.texts("#activity")))


def test_a_store_that_is_behind_shows_it(directory):
    if reason := why_no_faults():
        raise unittest.SkipTest(reason)
    disk = FaultyDisk(directory)
    server = disk.server(directory, "--cache-bytes", "32mb", "--maxmemory", "400mb")
    server.start().wait_ready()
    disk.fail("slow", errno.EAGAIN, files=".vlog")  # which holds up the reclaimer
    with Console(server) as console, server.client() as client:
        console.wait_for(STATES, ["Alive"])
        for number in range(1000):
            client.pipeline([("set", "hot", os.urandom(200_000)),
                             *(("set", f"{number}:{key}", os.urandom(5000)) for key in range(5))])
            if info(server, "kindred")["write_throttled_ms"] != "0":
                break
        client("set", "hot", os.urandom(200_000))
        console.wait_for(STATES, ["Throttled"])
        for note in (r"\S+ \w*B dead", r"value log: \S+ \w+ live, \S+ \w+ dead, \S+ \w+ overdue",
                     r"[1-7]% of maxmemory"):
            wait_until(lambda n=note: any(re.fullmatch(n, text) for text in console.texts("#nodes small")),
                       what=note)
        disk.end()
        console.wait_for(STATES, ["Alive"])


def test_a_migration_shows_what_is_left(directory):
    if reason := why_no_faults():
        raise unittest.SkipTest(reason)
    disk = FaultyDisk(directory)
    server = give_released_data(disk.server(directory), "eda40d59").start().wait_ready()
    disk.fail("hang", errno.EAGAIN, files=".blob")
    with Console(server) as console:
        def is_shown():
            return any(re.search(r"to its value log\s*\S+ \w+ left", text)
                       for text in console.texts("#activity"))

        console.wait_for(STATES, ["Alive"])
        assert not is_shown()
        tool("finalize", server)
        wait_until(is_shown)
        disk.end()
        wait_until(lambda: not is_shown(), 30.0)


def test_the_overview_follows_a_node_that_is_killed_and_comes_back(directory):
    cluster = Cluster(directory).start()
    victim = cluster[2]
    victim_id = info(victim, "kindred")["node_id"]
    with Console(cluster[0]) as console:
        def ring_color():
            return console.find(f"#ring [data-node='{victim_id}']").get_attribute("fill")

        with Load(cluster, threads=3):
            console.wait_for(STATES, ["Alive"] * 3)
            assert console.texts("#nodes .node") == [address(server) for server in cluster]
            console.wait_for("#health", ["Healthy"])
            build = "v{kindred_version} ({kindred_commit})".format(**info(victim, "server"))
            wait_until(lambda: [build in text for text in console.texts("#nodes small.indented")]
                       == [True] * 3, 20, "each node shows its version and commit")
            for chart in ("ops", "p99", "disk"):
                wait_until(lambda c=chart: [any(line) for line in console.lines(c).values()] == [True] * 3,
                           20, f"the chart of {chart} shows three nodes")
            color = ring_color()

            victim.kill()
            console.wait_for(STATES, ["Alive", "Alive", "Dead"], 40)
            assert console.texts("#health") == ["Degraded"]
            figures = console.facts("#summary")
            assert (figures["Nodes up"], figures["Under-replicated vnodes"],
                    figures["Unavailable vnodes"]) == ("2 of 3", "1,024", "0"), figures
            assert f"{address(victim)} is unavailable" in console.texts("#activity b")
            assert any("kindred status prints" in text for text in console.texts("#activity span"))
            assert ring_color() != color
            wait_until(lambda: [line[-1] is None for line in console.lines("ops").values()]
                       == [False, False, True], 20, "only the dead node's line ends")

        cluster[1].kill()
        console.wait_for("#health", ["Data unavailable"])
        cluster[1].start()
        victim.start()
        console.wait_for(STATES, ["Alive"] * 3)
        console.wait_for("#activity b", ["Nothing to do"], 60)
        assert ring_color() == color

        with flood(cluster[0], "lpush", 50, 200):
            console.wait_for("#overload b",
                             lambda titles: f"{address(cluster[0])} is queueing commands" in titles)

        cluster[0].kill()
        console.wait_for("#health", ["Disconnected"])
        assert console.texts(STATES) == ["No answer", "Unknown", "Unknown"]
        links = console.evaluate("[...document.querySelectorAll('#trouble a')].map((a) => a.href)")
        assert links == [f"{origin(server)}/#overview" for server in cluster[1:]], links
        cluster[0].start()
        console.wait_for("#health", ["Healthy"])
        assert console.texts("#trouble") == []


def test_a_returning_node_is_catching_up_until_all_are_ready_and_no_key_counts_twice(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64, "--threads", 1)).start()
    with Console(cluster[0]) as console, cluster[0].client(timeout=120.0) as client:
        client("ft.create", "vectors", "prefix", 1, "v:", "schema", "v", "vector", "hnsw", 6,
               "type", "float32", "dim", 64, "distance_metric", "l2")
        cluster[3].kill()
        cluster.wait_ready(alive=3)
        for first in range(0, 6000, 200):
            assert client.pipeline([
                ("hset", f"v:{i}", "v", struct.pack("64f", *(random.random() for _ in range(64))))
                for i in range(first, first + 200)]) == [1] * 200
        console.wait_for("#health", ["Degraded"])
        console.wait_for("#summary dd", lambda figures: "6,000" in figures)
        cluster[3].start()
        seen = set()

        def is_healthy():
            health, *texts = console.texts("#health, #not-ready li, #summary dd, #nodes .badge, #activity b")
            seen.update(texts, [f"health: {health}"])
            assert "6,000" in texts, texts
            assert health == "Healthy" or "Nothing to do" not in texts, (health, texts)
            if health == "Catching up":
                assert {"Catching up", f"{address(cluster[3])} is catching up"} <= set(texts), texts
            return health == "Healthy"

        wait_until(is_healthy, 120.0)
        assert [get(server, "/health/ready")[0] for server in cluster] == [200] * 4
        assert {"health: Catching up", "1 of 4 nodes catching up"} <= seen, seen
        assert console.texts("#not-ready") == []


def test_a_frozen_node_is_named_in_every_view(directory):
    cluster = Cluster(directory, options=("--vnodes", 64)).start()
    with Console(cluster[0], "slow") as console:
        console.wait_for(".scope", ["all nodes"])
        cluster[2].pause()
        for view in ("slow", "hot", "indexes"):
            console.go(view)
            console.wait_for(f"#view-{view} :is(.scope, .notice)",
                             ["2 of 3 nodes", f"Not included, for lack of an answer: {address(cluster[2])}"])
            assert console.texts("#health") != ["Disconnected"]
        cluster[2].resume()
        console.wait_for("#health, .scope", ["Healthy", "all nodes"], 60)

        cluster[0].pause()
        begun = time.monotonic()
        console.wait_for("#health", ["Disconnected"])
        seconds = time.monotonic() - begun
        console.wait_for(".scope, td.empty", ["", "The node that serves this page does not answer."])
        console.go("overview")
        console.wait_for(STATES, ["No answer", "Unknown", "Unknown"])
        assert set(console.texts("#summary dd")) == {"–"} and console.texts("#activity b") == ["Unknown"]
        [trouble] = console.texts("#trouble")
        assert trouble.startswith(address(cluster[0])) and "64 of 64 vnodes under-replicated" in trouble, trouble
        cluster[0].resume()
        console.wait_for("#health", ["Healthy"], 60)
        check_time(seconds, 6.0, "noticing that the node stands still")


def test_a_joining_node_shows_its_progress(directory):
    cluster = Cluster(directory, nodes=2, options=("--move-rate-bytes", "100kb"))
    with cluster[0].start().wait_ready().client() as client:
        client.pipeline([("set", f"key:{i}", "v" * 2000) for i in range(3000)])
    with Console(cluster[0]) as console:
        console.wait_for(STATES, ["Alive"])
        cluster[1].start("--join", f"127.0.0.1:{cluster[0].peer_port}")
        console.wait_for(STATES, ["Alive", "Filling"])
        assert console.texts("#activity b")[0] == "Rebalancing"
        console.wait_for("#activity span", lambda texts: any(
            re.fullmatch(r"[1-9][\d,]* of about 3,000 keys, [\d.]+ .iB at [\d.]+ KiB/s, about .+ left", text)
            for text in texts))
        assert 0 < console.evaluate("document.querySelector('#activity progress[max=\"3000\"]').position") < 1


def wait_for_activities(console, word, pattern):
    """Waits until the rows with `word` match, as sorted lines of "title: text"."""
    def fits(texts):
        rows = [f"{title}: {text}" for title, text in zip(texts[::2], texts[1::2]) if word in title]
        return re.fullmatch(pattern, "\n".join(sorted(rows)))

    console.wait_for("#activity b, #activity span", fits, 60)


def test_hints_are_shown_until_they_are_delivered(directory):
    cluster = Cluster(directory, 4, ("--vnodes", 64)).start()
    holder, gone = cluster[1], cluster.servers[2:]
    with Console(cluster[0]) as console, cluster[0].client(timeout=60.0) as client:
        tag = next(tag for tag in range(1000)
                   if holder.port not in [replica[5] for replica in client("owners", tag)[5]])
        for server in gone:
            server.kill()
        cluster.wait_ready(60.0, alive=2)
        writes = [("with", "sloppy", "set", f"{{{tag}}}:{i}", "v") for i in range(7)]
        wait_until(lambda: client.pipeline(writes) == ["OK"] * 7, 60.0, "a fallback node takes the writes")
        wait_for_activities(console, "hints", "\n".join(
            rf"{address(holder)} holds hints for {address(server)}: 7 writes, the oldest \d+ s old"
            for server in gone))
        for server in gone:
            server.start()
        console.wait_for("#activity b", ["Nothing to do"], 90)


def test_a_repair_shows_its_progress_until_it_ends(directory):
    options = ("--anti-entropy-interval", 0, "--suspect-after-ms", 10_000)
    with (RelayedCluster(directory, 2, options) as cluster, Console(cluster[0]) as console,
          cluster[0].client(timeout=60.0) as client):
        title = f"{RELAY_HOST}:{cluster[0].port} is running a repair"

        def progress_beyond(least):
            client("kindred", "repair")  # joins the one that runs, or replaces one that lost its link
            for text, value, most in console.evaluate(
                    "[...document.querySelectorAll('#activity progress')].map((bar) => "
                    "[bar.parentNode.innerText, bar.value, bar.max])"):
                if title in text and value > least:
                    assert most == 1024 and text.split("\n")[1] == f"{value:,} of 1,024 vnode comparisons", text
                    return value
            return None

        # 16 vnodes are compared in each round trip, so the repair would take two minutes.
        cluster.delay(cluster[0], cluster[1], 1.0)
        first = wait_until(lambda: progress_beyond(0), 60.0, "the repair is shown")
        wait_until(lambda: progress_beyond(first), 60.0, "its progress grows")
        cluster.heal()
        console.wait_for("#activity b", ["Nothing to do"], 90)


def test_a_broken_link_is_shown_until_it_heals(directory):
    with RelayedCluster(directory, options=("--vnodes", 64)) as cluster, Console(cluster[1]) as console:
        cluster.cut(cluster[0], cluster[2])
        one, other = (f"{RELAY_HOST}:{server.port}" for server in (cluster[0], cluster[2]))
        wait_for_activities(console, "link",
                            f"Broken link: from {one} to {other}\nBroken link: from {other} to {one}")
        cluster.heal()
        console.wait_for("#activity b", ["Nothing to do"], 90)


def test_hot_keys_and_slow_commands_of_all_nodes_are_shown_as_text(directory):
    cluster = Cluster(directory).start()
    with Console(cluster[0], "slow") as console, cluster[1].client() as client:
        client("config", "set", "slowlog-log-slower-than", 0)
        client("set", MARKUP, b"\xff\x00")
        client("config", "set", "slowlog-log-slower-than", -1)
        console.wait_for("#view-slow tbody tr", lambda rows: any(
            f"SET {MARKUP} \\xff\\x00" in row and address(cluster[1]) in row for row in rows))

        def is_hottest(keys):
            for server in cluster[1:]:
                with server.client() as other:
                    other.pipeline([("get", MARKUP)] * 50 + [("get", "warm")] * 5)
            return keys == [MARKUP, "warm"]

        console.find("nav a[href='#hot']").click()
        console.wait_for("#view-hot .key", is_hottest)
        console.go(console.evaluate("document.querySelector('#view-hot .key').hash")[1:])
        console.wait_for("#key-name", [MARKUP])
        assert console.texts("#key pre") == ["\\xff\\x00"]
        assert console.texts("#key .owner") == [
            f"127.0.0.1:{replica[5]}" for replica in client("owners", MARKUP)[5]]
        assert console.evaluate("document.querySelectorAll('main img, main script').length") == 0


def test_indexes_are_shown_as_text(directory):
    server = single_node(directory)
    with Console(server, "indexes") as console, server.client() as client:
        client("ft.create", MARKUP, "prefix", 1, "doc:", "schema", "kind", "tag")
        console.wait_for("#view-indexes tbody tr", lambda rows: len(rows) == 1 and all(
            text in rows[0] for text in (MARKUP, "doc:*", "kind TAG", "100%")))


def test_siblings_are_shown_side_by_side_and_merged_by_hand(directory):
    server = single_node(directory)
    with Console(server, "keys") as console, server.client() as client:
        key = "cart/ü?#%"
        make_siblings(client, key, "milk, eggs", MARKUP)
        client("set", "other", "x")
        console.type("#prefix", "cart\n")
        console.wait_for("#key-list a", [key])
        console.find("#key-list a").click()
        console.wait_for(".sibling pre", [MARKUP, "milk, eggs"])
        left, right = (each.rect for each in console.driver.find_elements("css selector", ".sibling"))
        assert left["y"] == right["y"] and left["x"] + left["width"] <= right["x"]

        console.find(".sibling:nth-child(2) .edit").click()
        console.find("#merged").send_keys(", crème")
        client("with", "context", "", "set", key, "unseen")
        console.find("#merge").click()
        console.wait_for(".sibling pre", ["milk, eggs, crème", "unseen"])
        console.find("#merge").click()
        console.wait_for("#key pre", ["milk, eggs, crème"])
        assert client("siblings", key)[1] == ["milk, eggs, crème".encode()]

        make_siblings(client, "bytes", "a", b"\xff\r\n")
        console.go("keys/0/bytes")
        console.wait_for("#key-name", ["bytes"])
        console.find("#merged").send_keys(" 0")
        console.find("#merge").click()
        console.wait_for(".merge .notice", ["Write each byte as two hex digits."])
        console.find("#merged").send_keys("1")
        console.find("#merged-expiry option:last-child").click()
        console.type("#merged-ttl", "500")
        console.find("#merge").click()
        console.wait_for(".sibling", [])
        assert client("siblings", "bytes")[1] == [b"\xff\r\n\x01"]
        assert 400 < client("ttl", "bytes") <= 500

        make_siblings(client, ".", "older", "newer")
        console.go("keys/0/.")
        console.wait_for(".sibling pre", ["newer", "older"])
        console.find("#merge").click()
        console.wait_for(".sibling", [])
        assert client("siblings", ".")[1] == [b"newer"] and client("exists", "") == 0

        check_siblings_that_cannot_be_edited(console, client)
        check_a_merge_keeps_the_expiry(console, client)


def check_siblings_that_cannot_be_edited(console, client):
    older, newer = os.urandom(70_000), os.urandom(70_000)
    make_siblings(client, "long", older, newer)
    open_key(console, "long")
    assert not console.find("#merge").is_enabled() and console.texts(".edit") == []
    client("with", "context", "", "set", "long", "unseen")
    console.press(".sibling:nth-child(2) .keep")
    console.wait_for("#key > .notice", ["The key has changed since it was read. Nothing was written."])
    assert client("siblings", "long")[1] == [b"unseen", newer, older]
    console.press(".sibling:nth-child(3) .keep")
    console.wait_for("#key > .notice", ["Sibling 3 was kept."])
    assert client("siblings", "long")[1] == [older] and console.has_focus("#key")

    for key, kept, values in (("gone", 1, [None]), ("back", 2, [b"value"])):
        make_siblings(client, key, "value")
        client("with", "context", "", "del", key)
        open_key(console, key)
        assert console.texts(".keep") == ["Keep the deletion", "Keep only this"]
        assert not console.find("#merge").is_enabled()
        console.press(f".sibling:nth-child({kept}) .keep")
        console.wait_for(".sibling", [])
        assert client("siblings", key)[1] in (values, []) and client("get", key) == values[0]


def check_a_merge_keeps_the_expiry(console, client):
    for key, button in (("edited", "#merge"), ("kept", ".keep")):
        make_siblings(client, key, "stays")
        client("with", "context", "", "set", key, "expires", "ex", 500)
        expires_ms = client("pexpiretime", key)
        open_key(console, key)
        console.press(button)
        console.wait_for("#key pre", ["expires"])
        assert client("pexpiretime", key) == expires_ms and console.has_focus("#key")


def test_a_key_is_shown_as_it_is_now_and_the_view_is_in_the_address(directory):
    server = single_node(directory)
    with Console(server, "keys/5/k") as console, server.client() as client:
        client.pipeline([("set", "k", "zero"), ("select", 5), ("set", "k", "five"),
                         ("set", "a\0b", "nul"), ("set", r"a\x00b", "six"), ("set", "a ", "a\n")])
        console.wait_for("#key-name", ["k"])
        console.press("#search button")
        console.wait_for("#key-list a", [r"a\x00b", r"a\x20", r"a\x5cx00b", "k"])
        for value, seconds, left, again in (("hours", 10_800, "in 3 h", "#key-list [aria-current]"),
                                            ("days", 259_200, "in 3 d", "#read-again")):
            client("set", "k", value, "ex", seconds)
            console.press(again)
            console.wait_for("#expires-in, #key pre", [left, value])
            local = datetime.datetime.fromtimestamp(client("pexpiretime", "k") // 1000)
            assert console.texts("#expires-at")[0].startswith(f"{local} GMT") and console.has_focus(again)
        assert console.facts("#key")["Database"] == "5"
        console.find("#db [value='0']").click()
        console.wait_for("#key pre", ["zero"])
        assert console.facts("#key")["Database"] == "0"

        console.find("#db [value='5']").click()
        console.wait_for("#key pre", ["days"])
        for shown, value in ((r"a\x00b", "nul"), (r"a\x20", r"a\x0a"), (r"a\x5cx00b", "six")):
            console.type("#prefix", f"{shown}\n")
            console.wait_for("#key-list a", [shown])
            console.press("#key-list a")
            console.wait_for("#key pre", [value])
        console.press("nav a[href^='#overview']")
        console.press("#window [value='300']")
        console.wait_for("[aria-pressed=true]", ["By node", "5 min"])
        console.press("nav a[href^='#keys']")
        console.wait_for("#title", ["Keys"])
        console.driver.refresh()
        console.wait_for("#key-list a, #key pre", [r"a\x5cx00b", "six"])
        assert [console.find(field).get_property("value") for field in ("#db", "#prefix")] == ["5", r"a\x5cx00b"]
        console.driver.back()
        console.wait_for("[aria-pressed=true]", ["By node", "5 min"])


def test_each_type_is_shown_and_no_view_is_wider_than_a_phone(directory):
    server = single_node(directory, "--slowlog-log-slower-than", 0)
    with Console(server) as console, server.client() as client:
        client.pipeline([("select", 3), ("hset", "hash", "f", MARKUP), ("sadd", "set", "m"),
                         ("rpush", "list", *range(150)), ("zadd", "zset", 1.5, "m"),
                         ("xadd", "stream", "1-1", "f", "v"), ("set", "long" * 50, "x" * 100_000),
                         ("json.set", "json", "$", '{"a": "<b>"}'), ("bf.add", "bloom", "item"),
                         *[("set", f"many:{i}", "") for i in range(298)]])
        make_siblings(client, "two", "a" * 500)
        client("with", "context", "", "set", "two", "b", "ex", 500)
        console.go("keys/3/json")
        console.wait_for("#key pre", ['{"a":"<b>"}'])
        console.go("keys/3/bloom")
        console.wait_for(".elements td", lambda cells: cells[:2] == ["Capacity", "100"])
        for key, cells in (("hash", ["f", MARKUP]), ("set", ["m"]), ("zset", ["m", "1.5"]),
                           ("stream", ["1-1", "f: v"]),
                           ("list", [str(i) for i in range(100) for _ in "ie"])):
            console.go(f"keys/3/{key}")
            console.wait_for(".elements td", cells)
        assert "100 of 150 elements" in console.texts("#key small")
        for _ in range(307):
            console.wait_for("#key-count", lambda texts: texts[0][0].isdigit())
            if not console.texts("#more"):
                break
            console.press("#more")
            console.wait_for("#key-count", lambda texts: texts[0][0].isdigit())
            assert console.has_focus("#more" if console.texts("#more") else "#key-list a, #key-count")
        assert len(console.texts("#key-list a")) == 307
        console.go("keys/0/hash")
        console.wait_for("#key .empty", ["This key does not exist."])

        for width in (1280, 900, 768, 320):
            console.resize(width, 740)
            assert console.find("aside").rect["height"] < 130, width
        for view, shown in (("overview", STATES), ("slow", "td code"), ("hot", "#view-hot tbody td"),
                            ("keys/3/two", ".sibling"), ("keys/3/" + "long" * 50, ".card > pre")):
            console.go(view)
            console.wait_for(shown, bool)
            wait_until(lambda: console.evaluate("document.documentElement.scrollWidth <= document.body.clientWidth"),
                       5, view)
        assert console.texts("#key pre") == ["x" * 65536 + "… (97.7 KiB)"]


def get(server, path, login=None, body=None):
    """The status and the headers."""
    headers = {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"} if login else {}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(urllib.request.Request(origin(server) + path, body, headers)) as response:
            return response.status, response.headers
    except urllib.error.HTTPError as error:
        return error.code, error.headers


def test_a_user_sees_and_merges_only_what_the_acl_allows(directory):
    server = single_node(directory)
    with server.client() as client:
        make_siblings(client, "public:a", "one", "two")
        context = client("siblings", "public:a")[0].decode()
        client("set", "secret", "hidden")
        client("rpush", "list", "element")
        client("acl", "setuser", "reader", "on", ">pw", "%R~public:*", "+@read", "+@connection",
               "+owners", "+info", "+kindred|report")
        client("config", "set", "requirepass", "root")
    for path in ("/", "/console/cluster", "/console/slowlog", "/console/hot", "/console/key?key=secret"):
        assert get(server, path)[0] == 401, path
    for path in ("/console/cluster?samples=x", "/console/cluster?samples=0", "/console/key"):
        assert get(server, path, "default:root")[0] == 400, path
    merge = "/console/merge?key=public:a&context="
    for path, login, status in ((merge, None, 401), (merge, "reader:pw", 403), (f"{merge}x", "default:root", 400),
                                (f"{merge}{context}&keep=2", "default:root", 400),
                                (f"{merge}{context}&ex=0", "default:root", 400),
                                ("/console/merge?key=secret", "default:root", 400),
                                ("/console/merge?key=list&context=", "default:root", 409)):
        assert get(server, path, login, b"value")[0] == status, path
    policy = get(server, "/", "reader:pw")[1]["Content-Security-Policy"]
    assert policy.startswith("default-src 'none'; script-src 'self';") and "unsafe" not in policy

    with Console(server, login="reader:pw") as console:
        console.wait_for(STATES, ["Alive"])
        for view, selector in (("slow", "#view-slow .empty"), ("hot", "#view-hot .empty"),
                               ("keys/0/secret", "#key .notice")):
            console.go(view)
            console.wait_for(selector, lambda texts: "no permissions" in "".join(texts).lower())
        console.go("keys/0/public:a")
        console.wait_for(".sibling pre", ["two", "one"])
        assert console.texts("#merge, .sibling button") == []

        with server.client() as client:
            client("auth", "root")
            client("acl", "setuser", "reader", "%W~public:*", "+set", "+with")
        console.driver.refresh()
        console.find("#merge").click()
        console.wait_for("#key pre", ["two"])


def test_a_password_that_is_set_meanwhile_is_asked_for_once(directory):
    server = single_node(directory)
    password, dialogs = None, []

    def answer():
        dialogs.append(password)
        return password

    with (Console(server, "keys/0/k") as console, server.client() as client,
          console.answering_logins(answer)):
        console.wait_for("#health, #key-name", ["Healthy", "k"])
        client("config", "set", "requirepass", "one")
        console.wait_for("#health, #log-in, .view", ["Login needed", "Log in"])
        time.sleep(2.5)  # two refreshes
        assert dialogs == [None]
        password = "one"
        console.press("#log-in")
        console.wait_for("#health, #key-name", ["Healthy", "k"])

        password = "two"
        client("config", "set", "requirepass", "two")
        client("set", "k", "new")
        wait_until(lambda: dialogs == [None, "one", "two"])
        console.press("#read-again")
        console.wait_for("#health, #key pre", ["Healthy", "new"])


if __name__ == "__main__":
    run(globals())
