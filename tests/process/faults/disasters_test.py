"""What operators do to a cluster, and the ways out that docs/operate/runbook.md names."""

import os
import random
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

from kindred import SLOWNESS, Cluster, ReplyError, Server, info, run, run_binary, wait_until
from large_collections import fill, is_whole
from load import Load
from ports import free_port
from snapshots import address, fails, fill_strings, succeeds, write_all

KEYS = [f"key:{n}" for n in range(200)]
SMALL = ("--vnodes", 64, "--threads", 1)


def field(server, name):
    """None while it does not answer."""
    try:
        return info(server, "kindred").get(name)
    except (OSError, ReplyError, AssertionError):
        return None


def values(server, keys=KEYS):
    with server.client(timeout=30) as client:
        return client("mget", *keys)


def set_at_all(server, value):
    write_all(server, [("with", "w", "all", "set", key, value) for key in KEYS])


def delete_and_collect(cluster):
    before = [int(field(each, "settled_keys")) for each in cluster]
    write_all(cluster[0], [("del", key) for key in KEYS])
    wait_until(lambda: all(int(field(each, "settled_keys")) >= count + len(KEYS)
                           for each, count in zip(cluster, before)), 30.0, "they are collected")


def snapshot(server, name="snapshot"):
    """As of one moment, while it runs."""
    server.pause()
    copy = shutil.copytree(server.directory, f"{server.directory}-{name}", dirs_exist_ok=True)
    server.resume()
    return copy


def restore(server, copy):
    server.kill()
    shutil.rmtree(server.directory)
    shutil.copytree(copy, server.directory)


def lose(*servers):
    for server in servers:
        server.kill()
        shutil.rmtree(server.directory)


def status(server):
    return run_binary("status", address(server))


def increments(server):
    """Whether all of them succeed."""
    with server.client() as client:
        replies = client.pipeline([("incr", f"counter:{n}") for n in range(100)])
    return not any(isinstance(reply, ReplyError) for reply in replies)


def join_anew(cluster, index, member=0):
    shutil.rmtree(cluster[index].directory, ignore_errors=True)
    cluster[index].start("--join", f"127.0.0.1:{cluster[member].peer_port}").wait_ready(60.0)


def begin_slow_join(directory, cluster):
    fill_strings(cluster[0], 3000)
    joiner = Server(os.path.join(directory, "joiner"), free_port(), *SMALL)
    joiner.start("--join", f"127.0.0.1:{cluster[0].peer_port}", "--move-rate-bytes", "16kb")
    wait_until(lambda: field(joiner, "filling") == "1", 20.0, "it fills")
    return joiner


# --- disks that go back

def test_a_node_that_is_restored_from_a_snapshot_is_refilled(directory):
    cluster = Cluster(directory).start()
    set_at_all(cluster[0], "old")
    copy, old_id = snapshot(cluster[2]), field(cluster[2], "node_id")
    delete_and_collect(cluster)
    for server in cluster:
        server.kill()
    restore(cluster[2], copy)
    cluster.restart()
    wait_until(lambda: field(cluster[2], "filling") == "0", 20.0, "it is filled")
    assert [values(each) for each in cluster] == [[None] * len(KEYS)] * 3
    assert field(cluster[2], "node_id") != old_id and "gone back in time" in cluster[2].log_text()
    assert os.path.exists(f"{cluster[2].directory}/outdated/CURRENT")


def test_a_clone_exits_and_does_not_take_the_place_of_its_original(directory):
    cluster = Cluster(directory, options=SMALL).start()
    set_at_all(cluster[0], "old")
    clone = Server(snapshot(cluster[2]), free_port(), *SMALL).start()
    assert clone.process.wait(20) == 1
    write_all(cluster[0], [("with", "w", "all", "del", key) for key in KEYS])
    cluster[2].stop()
    assert clone.start().process.wait(20) == 1
    assert clone.log_text().count("start with an empty one and --join") == 2
    cluster[2].start()
    cluster.wait_ready()
    assert values(cluster[2]) == [None] * len(KEYS)


def test_no_false_alarm_after_kills_a_moved_folder_or_a_restore_of_all(directory):
    for fsync in ("always", "everysec", "no"):
        os.mkdir(f"{directory}/{fsync}")
        cluster = Cluster(f"{directory}/{fsync}", options=(*SMALL, "--appendfsync", fsync)).start()
        ids = [field(each, "node_id") for each in cluster]
        with Load(cluster, threads=2) as load:
            for server in (*cluster, *cluster):
                load.wait_for_acks(50, "between kills")
                server.kill()
                server.start().wait_ready()
        cluster.stop()
        copies = [shutil.copytree(each.directory, f"{each.directory}-all") for each in cluster]
        cluster.servers[2] = Server(cluster[2].directory, free_port(), *cluster[2].options)
        cluster.restart()
        set_at_all(cluster[0], "later")
        cluster.stop()
        for server, copy in zip(cluster, copies):
            restore(server, copy)
        cluster.restart()
        assert [field(each, "node_id") for each in cluster] == ids
        assert not any("older than" in each.log_text() for each in cluster)
        cluster.stop()


def restore_two(cluster):
    set_at_all(cluster[0], "old")
    copies = [snapshot(each) for each in cluster.servers[1:]]
    delete_and_collect(cluster)
    for server, copy in zip(cluster.servers[1:], copies):
        restore(server, copy)
    for server in cluster.servers[1:]:
        server.start()
    wait_until(lambda: [field(each, "outdated") for each in cluster] == ["0", "1", "1"], 20.0)
    code, text, _ = status(cluster[0])
    assert code == 1 and text.count(" outdated ") == 2 and "kindred recover" in text, text
    assert "this node is outdated" in run_binary("recover", address(cluster[1]), "--force")[2]
    plan = succeeds("recover", address(cluster[0]))
    assert plan.count("runs on outdated data") == 2 and "--keep-old" in plan, plan
    assert not os.path.exists(f"{cluster[1].directory}/outdated")


def test_two_restored_nodes_wait_and_are_given_up(directory):
    cluster = Cluster(directory, options=SMALL).start()
    restore_two(cluster)
    succeeds("recover", address(cluster[0]), "--force")
    assert [each.process.wait(20) for each in cluster.servers[1:]] == [1, 1]
    assert values(cluster[0]) == [None] * len(KEYS)


def test_two_restored_nodes_are_kept_on_request(directory):
    cluster = Cluster(directory, options=SMALL).start()
    assert run_binary("recover", address(cluster[0]), "--keep-old")[0] == 1
    restore_two(cluster)
    succeeds("recover", address(cluster[0]), "--keep-old")
    cluster.wait_ready()
    assert increments(cluster[1]) and status(cluster[0])[0] == 0


# --- stuck changes

def test_a_join_that_blocks_the_old_majority_is_cancelled(directory):
    cluster = Cluster(directory, options=SMALL).start()
    joiner = begin_slow_join(directory, cluster)
    joiner.kill()
    wait_until(lambda: "kindred cancel" in status(cluster[0])[1], 5.0, "status names the way out")
    cluster[2].stop()
    code, text, _ = status(cluster[0])
    assert code == 1 and "only because of the change in progress" in text, text
    wait_until(lambda: field(cluster[1], "moving") == "0", 10.0, "it is cancelled")
    assert increments(cluster[0]) and increments(cluster[1]) and status(cluster[0])[0] == 0
    wait_until(lambda: "was cancelled" in cluster[0].log_text(), 5.0, "the log says so")
    cluster[2].start()
    cluster.wait_ready()
    assert joiner.start().process.wait(20) == 1


def test_a_join_is_cancelled_under_load_and_repeated(directory):
    cluster = Cluster(directory, options=SMALL).start()
    assert "no change is in progress" in run_binary("cancel", address(cluster[0]))[2]
    with Load(cluster, threads=3) as load:
        joiner = begin_slow_join(directory, cluster)
        load.wait_for_acks(200, "during the move")
        succeeds("cancel", address(cluster[1]))
        assert joiner.process.wait(20) == 1
        load.wait_for_acks(200, "after it")
    assert not load.errors, load.errors
    cluster.servers.append(joiner)
    join_anew(cluster, 3)
    load.check(cluster.wait_ready().servers)


def test_a_command_whose_change_is_cancelled_fails(directory):
    cluster = Cluster(directory, 4, (*SMALL, "--move-rate-bytes", "16kb")).start()
    fill_strings(cluster[0], 5000)
    node = field(cluster[3], "node_id")
    for change, *words in (("leave", node), ("weight", node, 3), ("replicas", 4)):
        with ThreadPoolExecutor() as pool:
            ended = pool.submit(run_binary, change, address(cluster[0]), *words)
            wait_until(lambda: field(cluster[1], "moving") == "1", 10.0, "data moves")
            succeeds("cancel", address(cluster[1]))
            code, text, error = ended.result()
        assert code == 1 and "was cancelled" in error and "done" not in text, (change, text, error)


# --- lost majorities

def test_the_last_of_three_gives_its_data_out_recovers_and_grows_back(directory):
    cluster = Cluster(directory, options=SMALL).start()
    everybody = ",".join(f"127.0.0.1:{each.peer_port}" for each in cluster)
    set_at_all(cluster[0], "kept")
    with cluster[0].client() as client:
        fill(client, "zset", "sorted", 3000)
        client("acl", "setuser", "app", "on", "nopass", "~*", "+@all", "-@admin")
    succeeds("repair", address(cluster[0]))
    old = snapshot(cluster[1])
    lose(cluster[1], cluster[2])
    with cluster[0].client() as client:
        client("consistency", "r", "one")
        assert len(client("scan", 0, "count", 1000)[1]) == len(KEYS) + 1
    assert "may be out of date" in succeeds("export", address(cluster[0]), f"{directory}/a.rdb",
                                            "--partial")
    assert "may be out of date" in succeeds("backup", address(cluster[0]), f"{directory}/backup",
                                            "--partial")
    assert "a folder of its own" in run_binary("backup", address(cluster[0]), f"{directory}/backup",
                                               "--partial")[2]
    assert "NOPERM" in run_binary("recover", address(cluster[0]), "--force", "--user", "app")[2]
    command = succeeds("recover", address(cluster[0])).splitlines()[-1].split()[1:]
    assert field(cluster[0], "nodes") == "3" and len(command) == 5
    assert "was not named" in run_binary(*command[:-1])[2]
    assert "no collection lacks pages" in succeeds(*command)
    assert increments(cluster[0])

    cluster[0].kill()
    cluster[0].start("--join", everybody).wait_ready()
    shutil.copytree(old, cluster[1].directory)
    assert cluster[1].start().process.wait(20) == 1 and "forced recovery" in cluster[1].log_text()
    shutil.rmtree(cluster[1].directory)
    for server in cluster.servers[1:]:
        server.start("--join", everybody)
    cluster.wait_ready(60.0)
    cluster[0].kill()
    assert values(cluster[1]) == [b"kept"] * len(KEYS)
    with cluster[2].client() as client:
        assert is_whole(client, "zset", "sorted", 3000)

    other = Server(f"{directory}/other", free_port()).start().wait_ready()
    assert "partial copy" in succeeds("restore", f"{directory}/backup", address(other))
    assert values(other) == [b"kept"] * len(KEYS)


def test_two_of_five_cannot_leave_but_are_given_up(directory):
    cluster = Cluster(directory, 5, SMALL).start()
    set_at_all(cluster[0], "kept")
    gone, epoch = field(cluster[4], "node_id"), field(cluster[0], "epoch")
    others = [field(cluster[3], "node_id")]
    lose(cluster[3], cluster[4])
    time.sleep(1 * SLOWNESS)  # until then they may be back in a moment
    code, _, error = run_binary("leave", address(cluster[0]), gone)
    assert code == 1 and "kindred recover" in error and field(cluster[0], "epoch") == epoch, error
    assert "is reachable" in run_binary("recover", address(cluster[0]), "--force", *others, gone,
                                        field(cluster[1], "node_id"))[2]
    succeeds("recover", address(cluster[1]), "--force")
    for server in cluster.servers[:3]:
        assert values(server) == [b"kept"] * len(KEYS) and increments(server)
    cluster[0].kill()
    assert values(cluster[1]) == [b"kept"] * len(KEYS)


def test_one_of_two_sites_is_given_up_with_all_acknowledged_writes(directory):
    cluster = Cluster(directory, 6, (*SMALL, "--replicas", 6))
    for server, zone in zip(cluster, "aaabbb"):
        server.options += ["--zone", zone]
    cluster.start()
    cluster[0].kill()
    cluster[1].kill()
    write_all(cluster[2], [("getset", key, "kept") for key in KEYS])
    cluster[2].kill()
    lose(*cluster.servers[3:])
    for server in cluster.servers[:3]:
        server.start()
    cluster.servers = cluster.servers[:3]
    wait_until(lambda: [field(each, "nodes_alive") for each in cluster] == ["3"] * 3, 20.0)
    assert "is on a survivor" in succeeds("recover", address(cluster[0]), "--force")
    cluster[2].kill()
    assert values(cluster[0]) == [b"kept"] * len(KEYS) and increments(cluster[1])


def test_a_collection_that_lacks_pages_is_named_and_left_out(directory):
    cluster = Cluster(directory, options=(*SMALL, "--anti-entropy-interval", 0)).start()
    cluster[0].kill()
    with cluster[1].client() as client:
        fill(client, "zset", "torn", 3000)
    cluster[0].start().wait_ready()
    with cluster[0].client() as client:  # which repairs the root alone
        wait_until(lambda: client("with", "r", "all", "zcard", "torn")
                   and client("with", "r", "local", "exists", "torn"))
    lose(cluster[1], cluster[2])
    assert '"torn" of database 0 lacks pages' in succeeds(
        "export", address(cluster[0]), f"{directory}/a.rdb", "--partial")
    assert 'the key "torn" of database 0' in succeeds("recover", address(cluster[0]), "--force")
    fails('the key "torn" of database 0', "backup", address(cluster[0]), f"{directory}/backup")
    write_all(cluster[0], [("del", "torn")])
    succeeds("backup", address(cluster[0]), f"{directory}/backup", "--verify")


def test_a_lost_disk_with_one_replica_is_accepted(directory):
    cluster = Cluster(directory, options=(*SMALL, "--replicas", 1)).start()
    set_at_all(cluster[0], "kept")
    cluster[2].kill()
    join_anew(cluster, 2)
    assert "have no copy left" in succeeds("recover", address(cluster[0]), "--force")
    assert set(values(cluster[2])) == {b"kept", None} and increments(cluster[2])


# --- an operator who does anything

class Operator:
    def __init__(self, directory, seed):
        self.draw = random.Random(seed)
        self.cluster = Cluster(directory, 4, (*SMALL, "--move-rate-bytes", "100kb")).start()
        self.copies, self.story = {}, []
        fill_strings(self.cluster[0], 1000)

    @staticmethod
    def runs(server):
        return server.process.poll() is None

    def members(self):
        return [each for each in self.cluster if self.runs(each)
                and int(field(each, "epoch") or 0) > 1 and field(each, "outdated") == "0"]

    def ask(self, server, *words):
        try:
            with server.client(timeout=1) as client:
                client("kindred", *words)
        except (OSError, ReplyError):
            pass

    def start(self, server):
        if not self.runs(server):
            members = ",".join(f"127.0.0.1:{each.peer_port}" for each in self.members()[:1])
            is_empty = not os.path.exists(server.directory)
            if members or not is_empty:
                server.start(*(("--join", members) if is_empty else ()))

    def act(self):
        """Node 0 keeps its disk, so that something is left."""
        server, at = self.draw.choice(self.cluster.servers[1:]), self.draw.choice(self.cluster.servers)
        what = self.draw.choice(["kill", "start", "start", "snapshot", "restore", "wipe", "leave",
                                 "cancel", "recover", "weight"])
        self.story.append((what, server.port, at.port))
        node = field(server, "node_id") or "none"
        if what == "kill":
            at.kill()
        elif what == "start":
            self.start(at)
        elif what == "snapshot" and self.runs(server) and node != "none":
            self.copies[server] = snapshot(server, len(self.story))
        elif what == "restore" and server in self.copies:
            os.makedirs(server.directory, exist_ok=True)
            restore(server, self.copies[server])
            server.start()
        elif what == "wipe":
            server.kill()
            shutil.rmtree(server.directory, ignore_errors=True)
            self.start(server)
        elif what in ("leave", "cancel", "weight"):
            self.ask(at, what, *{"leave": [node, "force"], "cancel": [], "weight": [node, 2]}[what])
        elif what == "recover":
            self.ask(self.cluster[0], "recover", "force")
        time.sleep(self.draw.choice((0, 0.05, 0.3, 1.5)))

    def is_healthy(self):
        wanted = {"nodes": "4", "nodes_alive": "4", "moving": "0", "filling": "0"}
        return all(field(each, name) == value for each in self.cluster
                   for name, value in wanted.items())

    def follow_runbook(self):
        for server in self.cluster:
            if not self.runs(server) and "an empty" in server.log_text().splitlines()[-1]:
                shutil.rmtree(server.directory, ignore_errors=True)
            if not self.runs(server) and "can be deleted" in server.log_text()[-600:]:
                shutil.rmtree(server.directory, ignore_errors=True)
            self.start(server)
        time.sleep(3)
        for server in self.members()[:1]:
            code, text, _ = status(server)
            if code != 0 and "kindred recover" in text:
                run_binary("recover", address(server), "--force", seconds=60)
            elif "kindred cancel" in text:
                run_binary("cancel", address(server))
            elif " dead " in text:
                dead = next(line for line in text.splitlines() if " dead " in line)
                run_binary("leave", address(server), dead.split()[0], "--force", seconds=60)


def test_the_runbook_leads_back_from_whatever_an_operator_does(directory):
    first = int(os.environ.get("DISASTER_SEED", 1))
    for seed in range(first, first + 3):
        os.mkdir(f"{directory}/{seed}")
        operator = Operator(f"{directory}/{seed}", seed)
        for _ in range(14):
            operator.act()
        for _ in range(15):
            if operator.is_healthy():
                break
            operator.follow_runbook()
        assert operator.is_healthy(), (seed, operator.story, status(operator.cluster[0]))
        keys = [f"key:{n}" for n in range(1000)]
        assert all(increments(each) and values(each, keys) == values(operator.cluster[0], keys)
                   for each in operator.cluster)
        operator.cluster.stop()


if __name__ == "__main__":
    run(globals())
