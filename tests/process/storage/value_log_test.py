"""The value log through kills, power cuts, full disks and damage, and what it costs in space and in
copying. sync_order_test, disk_faults_test and succession_test have further cases of it."""

import contextlib
import errno
import os
import pathlib
import random
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from unittest import SkipTest

import disk_faults
import small_disk as disks
from disk_damage_test import refusal
from kindred import Cluster, ReplyError, Server, free_port, info, run, run_binary, wait_until
from large_collections import fill, reaped_pages
from monitoring import Scrape
from small_jobs import send
from snapshots import address, fails, succeeds
from value_log import damage_value, figure, places_of, segments, stored_bytes

MIB = 1 << 20
SEED = int(os.environ.get("KINDRED_SEED", "1"))
# Nearly every read goes to the files, and the reclaimer allows the fewest dead bytes.
OPTIONS = ("--cache-bytes", "4mb", "--vnodes", 16, "--request-timeout-ms", 30_000)
CONSTANT_BYTES = 192 * MIB  # docs/operate/capacity.md
NOISE = random.Random(SEED).randbytes(MIB)
VALUE_BYTES = 50_000


def node(directory, *options, name="node"):
    return Server(os.path.join(directory, name), free_port(), *OPTIONS, *options)


def faulty_node(directory, *options):
    if reason := disk_faults.why_skipped():
        raise SkipTest(reason)
    disk = disk_faults.FaultyDisk(directory)
    return disk, disk.server(directory, *OPTIONS, *options)


def small_disk(directory):
    if reason := disks.why_skipped():
        raise SkipTest(reason)
    return disks.small_disk(directory)


def value(key, turn=0):
    """It has little in common with that of another turn, or it would be stored as a patch."""
    name = f"<{key} {turn}>".encode()
    at = (zlib.crc32(str(key).encode()) + 1009 * turn) % (len(NOISE) - VALUE_BYTES)
    return name + NOISE[at:at + VALUE_BYTES - len(name)]


def put(server, keys, turn=0):
    with server.client(timeout=60) as client:
        for at in range(0, len(keys), 50):
            sets = [("set", key, value(key, turn)) for key in keys[at:at + 50]]
            assert set(replies := client.pipeline(sets)) == {"OK"}, set(map(str, replies))


def wrong_keys(server, turns):
    """`turns`: key -> the turn in which it was put last, or None if it is deleted."""
    with server.client() as client:
        return [key for key, turn in turns.items()
                if client("get", key) != (None if turn is None else value(key, turn))]


class Writer:
    """Changes and reads keys of its own at random, and remembers each state that they have had."""

    def __init__(self, number):
        self.draw = random.Random(f"{SEED} {number}")
        self.values = {f"{number}:{key}": None for key in range(300)}
        self.keys = list(self.values)
        self._begin()

    def _begin(self):
        self.first = {key: self._digest(its) for key, its in self.values.items()}
        self.changes = []  # (key, digest)
        self.acknowledged = 0  # of these

    @staticmethod
    def _digest(its):
        return its if its is None else (len(its), zlib.crc32(its))

    def _bytes(self, size):
        at = self.draw.randrange(len(NOISE) - size)
        return NOISE[at:at + size] if self.draw.random() < 0.9 else NOISE[at:at + 8] * (size // 8 + 1)

    def _next(self):
        """A command and its reply."""
        key, kind = self.draw.choice(self.keys), self.draw.randrange(10)
        old = self.values[key]
        if kind == 0:
            return ("get", key), old
        if kind == 1:
            new, command, reply = None, ("del", key), int(old is not None)
        elif kind < 6 and old is not None:
            part = self._bytes(self.draw.choice((10, 300, 3000)))
            at = len(old) if kind < 4 else self.draw.randrange(len(old))
            new = old[:at] + part + old[at + len(part):]
            command = ("append", key, part) if kind < 4 else ("setrange", key, at, part)
            reply = len(new)
        else:
            new = self._bytes(self.draw.choice((20, 990, 1100, 5000, 20_000, 60_000, 200_000)))
            command, reply = ("set", key, new), "OK"
        self.values[key] = new
        self.changes.append((key, self._digest(new)))
        return command, reply

    def work(self, server, goes_on=lambda: True):
        """Or until the server dies."""
        with contextlib.suppress(ConnectionError), server.client(timeout=60) as client:
            while goes_on():
                steps = [self._next() for _ in range(self.draw.randint(1, 20))]
                client.send_raw(b"".join(client.encode(*command) for command, _ in steps))
                for command, wanted in steps:
                    if (reply := client.read()) != wanted:
                        is_cut_off = isinstance(reply, bytes) and (wanted or b"").startswith(reply)
                        assert is_cut_off and server.process.wait(5), (command[:2], str(reply)[:99])
                        return
                    self.acknowledged += command[0] != "get"

    def check(self, server, at_least=None):
        """The keys are as they were after some change, and not before the last acknowledged one.
        Goes on from there, and returns how many acknowledged changes are lost."""
        at_least = self.acknowledged if at_least is None else at_least
        with server.client() as client:  # The first that cannot be read ends the test.
            self.values = {key: client("get", key) for key in self.keys}
        found = {key: self._digest(its) for key, its in self.values.items()}
        differing = {key for key in self.keys if found[key] != self.first[key]}
        fewest, kept = None, None
        for count, (key, digest) in enumerate([(self.keys[0], self.first[self.keys[0]]), *self.changes]):
            (differing.discard if found[key] == digest else differing.add)(key)
            if count >= at_least and (fewest is None or len(differing) <= len(fewest)):
                fewest, kept = set(differing), count
        assert not fewest, f"closest to change {kept} of {len(self.changes)}, but for {fewest}"
        lost = max(0, self.acknowledged - kept)
        self._begin()
        return lost

    def live_keys(self):
        return sum(its is not None for its in self.values.values())


@contextlib.contextmanager
def working(server, writers):
    ended = False
    with ThreadPoolExecutor() as pool:
        jobs = [pool.submit(writer.work, server, lambda: not ended) for writer in writers]
        try:
            yield
        finally:
            ended = True
            for job in jobs:
                job.result()


def crash_again_and_again(server, crash, lives, may_lose=False):
    """Every second crash comes while the reclaimer moves bodies."""
    draw, writers, lost = random.Random(SEED), [Writer(number) for number in range(3)], 0
    server.start().wait_ready()
    for life in range(lives):
        with working(server, writers):
            if life % 2:
                moved = figure(server, "relocated_bytes")
                wait_until(lambda m=moved: figure(server, "relocated_bytes") > m, 60, "bodies move")
            time.sleep(draw.uniform(0, 0.05 if life % 2 else 0.5))
            crash()
        server.start().wait_ready()
        lost += sum(writer.check(server, 0 if may_lose else None) for writer in writers)
        with server.client() as client:
            assert client("dbsize") == sum(writer.live_keys() for writer in writers)
    assert "no damage" in succeeds("repair", address(server), "--deep")
    assert figure(server, "wrong_digests") == 0
    check_that_all_space_comes_back(server, [key for writer in writers for key in writer.keys])
    return lost


def check_that_all_space_comes_back(server, keys):
    send(server, [("del", key) for key in keys])
    wait_until(lambda: figure(server, "value_log_live_bytes") == 0, 30, "nothing counts as live")


def kills(directory, lives, *policies):
    for policy in policies:
        server = node(directory, "--appendfsync", policy, name=policy)
        crash_again_and_again(server, server.kill, lives)
        server.kill()


def test_a_kill_loses_nothing(directory):
    kills(directory, 2, "always")


def test_many_kills_lose_nothing_however_the_node_syncs(directory):
    kills(directory, 10, "always", "everysec", "no")


def reads_directly(server):
    return "[aio]" in pathlib.Path(f"/proc/{server.pid}/maps").read_text()


def power_cuts(directory, lives, policy, has_page_cache=True):
    disk, server = faulty_node(directory, "--appendfsync", policy)
    if not has_page_cache:
        disk.leave_no_page_cache()

    def cut():
        wait_until(lambda: reads_directly(server) != has_page_cache)
        disk.fail("cut", errno.EIO)
        server.process.wait(60)
        disk.end()

    return crash_again_and_again(server, cut, lives, may_lose=policy != "always")


def test_many_power_cuts_lose_nothing(directory):
    power_cuts(directory, 10, "always")


def test_a_power_cut_loses_nothing_of_a_log_that_bypasses_the_page_cache(directory):
    power_cuts(directory, 2, "always", has_page_cache=False)


def test_many_power_cuts_of_a_log_that_bypasses_the_page_cache(directory):
    for policy in "always", "everysec":
        os.mkdir(folder := os.path.join(directory, policy))
        power_cuts(folder, 8, policy, has_page_cache=False)


def test_a_log_that_bypasses_the_page_cache_loses_nothing_when_writes_and_syncs_fail(directory):
    disk, server = faulty_node(directory)
    disk.leave_no_page_cache()
    writers = [Writer(number) for number in range(3)]
    with working(server.start().wait_ready(), writers):
        wait_until(lambda: reads_directly(server))
    with server.client(timeout=60) as client:
        for turn, call in enumerate(("sync", "write") * 2):
            client("set", "before", value("before", turn))
            disk.fail(call, errno.EIO, times=1, files=".vlog")
            client.pipeline([("set", "failing", value("failing", turn))])
            wait_until(lambda t=turn: client.pipeline([("set", "after", value("after", t))]) == ["OK"])
    server.kill()
    server.start().wait_ready()
    assert not wrong_keys(server, {"before": turn, "after": turn})
    for writer in writers:
        writer.check(server)


def test_a_power_cut_under_everysec_leaves_an_earlier_state(directory):
    power_cuts(directory, 2, "everysec")


def test_many_power_cuts_under_everysec_leave_earlier_states(directory):
    assert power_cuts(directory, 10, "everysec") > 0, "no cut has met an unsynced write"


def test_the_log_is_cut_at_the_first_body_that_is_lost(directory):
    """Pages reach the disk in any order, so a later body may be there without an earlier one."""
    def hole(server):
        damage_value(server, value(12, 1))

    def tail(server):
        os.truncate(*places_of(server, value(12, 1))[0])

    def killed_before_a_sync():
        """None if the node has synced meanwhile for its own ends. A loss would then be damage."""
        server = node(directory, "--appendfsync", "no", name=next(names)).start().wait_ready()
        mark = pathlib.Path(server.directory, "000000.synced")
        put(server, range(20))
        assert server.stop() == 0
        with server.start().wait_ready().client() as client:
            for key in range(20):
                if key == 12:
                    synced = mark.read_bytes()
                client("set", key, value(key, 1))
                client("incr", "writes")
        server.kill()
        return server if mark.read_bytes() == synced else None

    names = (f"node{number}" for number in range(20))
    for lose in hole, tail:
        while (server := killed_before_a_sync()) is None:
            pass
        lose(server)
        for _ in range(2):  # what was cut off does not come back
            server.start().wait_ready()
            assert not wrong_keys(server, {key: int(key < 12) for key in range(20)})
            assert send(server, [("get", "writes")]) == [b"12"]
            put(server, ["later"], 2)
            server.kill()


def test_moves_whose_writes_or_syncs_fail_lose_nothing(directory):
    disk, server = faulty_node(directory)
    turns = {}
    for turn, call in enumerate(("sync", "write")):
        keys = range(turn * 1000, (turn + 1) * 1000)
        put(server.start().wait_ready(), keys)
        turns.update({key: None if key % 5 else 0 for key in keys})
        disk.fail(call, errno.EIO, times=3, files=".vlog")  # from now on only the reclaimer writes
        assert set(send(server, [("del", key) for key in keys if key % 5])) == {1}
        wait_until(lambda: figure(server, "value_log_dead_bytes") < 400 * VALUE_BYTES, 60,
                   "the space comes back")
        disk.end()
        server.kill()
    assert not wrong_keys(server.start().wait_ready(), turns)


def stopped_with_values(directory, name="node"):
    """Key 0 was overwritten, and key 1 deleted. The write-ahead log has none of the writes."""
    server = node(directory, name=name).start().wait_ready()
    put(server, range(20))
    put(server, [0], 1)
    assert send(server, [("del", 1), ("set", "small", "value")]) == [1, "OK"]
    assert server.stop() == 0 and server.start().wait_ready().stop() == 0
    return server, {**dict.fromkeys(range(20), 0), 0: 1, 1: None}


def check_salvage(server, turns, lost):
    code, output, errors = run_binary("salvage", server.directory)
    assert code == 0, errors
    print("   ", output.strip().replace("\n", "\n    ")[:500])
    assert {key for key in turns if f'"{key}"' in output} == set(lost), output
    turns = {**turns, **dict.fromkeys(lost)}
    assert not wrong_keys(server.start().wait_ready(), turns)
    live = sum(turn is not None for turn in turns.values())
    assert send(server, [("dbsize",), ("get", "small")]) == [live + 1, b"value"]
    assert figure(server, "value_log_live_bytes") // VALUE_BYTES == live
    said = succeeds("repair", address(server), "--deep")
    assert "no damage in them" in said and "backup --verify" in said, said
    put(server, lost, 2)
    server.kill()
    assert not wrong_keys(server.start().wait_ready(), {**turns, **dict.fromkeys(lost, 2)})


def check_that_damage_is_told(server, key):
    """By a start, or by a scrub and a read."""
    server.start("--request-timeout-ms", "300")
    wait_until(lambda: server.answers() or server.process.poll() is not None)
    if server.process.poll() is not None:
        assert f"kindred salvage {server.directory}" in refusal(server)
        return
    code, _, errors = run_binary("repair", address(server), "--deep")
    assert code == 1 and "damaged file" in errors, errors
    replies = send(server, [("get", key)])
    assert isinstance(replies[0], ReplyError), str(replies)[:100]
    assert send(server, [("get", "small")]) == [b"value"]
    assert info(server, "persistence")["aof_last_write_status"] == "err"
    assert send(server, [("eval_ro", "return redis.call('get', KEYS[1])", 1, "small")]) == [b"value"]
    assert ".vlog" in server.log_text() and f"kindred salvage {server.directory}" in server.log_text()
    assert "its data is damaged" in str(replies[0]), replies
    status = run_binary("status", address(server))[1]
    assert "is damaged" in status and "kindred salvage" in status, status
    server.kill()


def test_damage_to_dead_bytes_is_harmless(directory):
    server, turns = stopped_with_values(directory)
    damage_value(server, value(0))
    damage_value(server, value(1))
    assert "no damage" in succeeds("repair", address(server.start().wait_ready()), "--deep")
    assert not wrong_keys(server, turns)


def test_the_reclaimer_passes_over_damage_to_dead_bytes(directory):
    """It also hits the bytes between two dead values, which say how long the second is."""
    server, keys = node(directory).start().wait_ready(), range(1000)
    with server.client() as client:
        for key in keys:
            client("set", key, value(key))
        assert client("del", 1, 2) == 2
    assert server.stop() == 0 and server.start().wait_ready().stop() == 0
    [(path, at)] = places_of(server, value(2))
    with path.open("r+b") as file:
        file.seek(at - 500)
        file.write(b"\xff" * 1000)
    turns = {key: 0 if key == 3 or key in keys[500::5] else None for key in keys}
    send(server.start().wait_ready(), [("del", key) for key in keys if turns[key] is None])
    wait_until(lambda: not path.exists(), 30, "the segment is freed")
    assert not wrong_keys(server, turns)
    assert info(server, "persistence")["aof_last_write_status"] == "ok"


def test_a_damaged_body_is_told_and_salvage_drops_only_its_key(directory):
    server, turns = stopped_with_values(directory)
    damage_value(server, value(7))
    check_that_damage_is_told(server, 7)
    check_salvage(server, turns, [7])


def test_so_is_a_segment_that_is_cut_off(directory):
    server, turns = stopped_with_values(directory)
    os.truncate(*places_of(server, value(17))[0])
    lost = [key for key, turn in turns.items()
            if turn is not None and not places_of(server, value(key, turn))]
    check_that_damage_is_told(server, 17)
    check_salvage(server, turns, lost)


def test_so_is_a_missing_segment(directory):
    server, turns = stopped_with_values(directory)
    put(server.start().wait_ready(), [20, 21])  # into another one
    assert server.stop() == 0 and server.start().wait_ready().stop() == 0
    places_of(server, value(20))[0][0].unlink()
    check_that_damage_is_told(server, 20)
    check_salvage(server, {**turns, 20: 0, 21: 0}, [20, 21])


def test_two_salvaged_members_do_not_outvote_the_one_that_has_the_values(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    keys = range(200)
    put(cluster[0], keys)
    wait_until(lambda: all(figure(each, "value_log_live_bytes") > len(keys) * VALUE_BYTES
                           for each in cluster))
    assert [each.stop() for each in cluster] == [0, 0, 0]
    for server in cluster[:2]:
        for segment in segments(server):
            segment.unlink()
        succeeds("salvage", server.directory)
        server.start()
    wait_until(lambda: cluster[0].answers() and cluster[1].answers())
    deadline = time.monotonic() + 3
    while time.monotonic() < deadline:
        assert None not in send(cluster[0], [("get", key) for key in keys[:10]])
    cluster[2].start().wait_ready()
    wait_until(lambda: not any(isinstance(reply, ReplyError) for reply in
                               send(cluster[0], [("strlen", key) for key in keys])), 60)
    assert not wrong_keys(cluster[0], dict.fromkeys(keys, 0))


def write_collections(server, built_as="%s"):
    """Each has a value of its name in a page of its own. They are in database 3, stored as 0."""
    with server.client() as client:
        for key in "torn", "whole":
            fill(client, "list", built_as % key, 2000)
            client("rpush", built_as % key, value(key))
            client("rename", built_as % key, key)
            fill(client, "list", key, 2000)
        assert client("swapdb", 0, 3) == "OK"


def has_collection(server, key):
    elements = send(server, [("select", 3), ("lrange", key, 0, -1)])[1]
    return isinstance(elements, list) and len(elements) == 4001 and elements[2000] == value(key)


def salvage_torn_collection(server):
    assert server.stop() == 0
    damage_value(server, value("torn"))
    return succeeds("salvage", server.directory)


def test_salvage_drops_all_of_a_collection_that_has_no_other_copy(directory):
    server, backups = node(directory).start().wait_ready(), f"{directory}/backups"
    write_collections(server, built_as="{%s}next")
    succeeds("backup", address(server), backups)
    said = salvage_torn_collection(server)
    assert 'dropped the key "torn" of database 3' in said and "whole" not in said, said
    server.start().wait_ready()
    assert send(server, [("select", 3), ("keys", "*"), ("dbsize",)])[1:] == [[b"whole"], 1]
    succeeds("backup", address(server), backups, "--verify")
    wait_until(lambda: reaped_pages([server]) > 0, 30, "its other pages are deleted")
    succeeds("restore", backups, address(server), "--backup", 1, "--match", "torn", "--replace")
    assert has_collection(server, "torn") and has_collection(server, "whole")


def test_a_backup_of_a_collection_that_lacks_a_page_fails_and_removes_nothing(directory):
    cluster, backups = Cluster(directory, 2, OPTIONS).start(), f"{directory}/backups"
    write_collections(cluster[0])
    succeeds("backup", address(cluster[0]), backups)
    files = sorted(os.listdir(backups))
    for server in cluster:
        assert 'dropped a part of the key "torn"' in salvage_torn_collection(server)
    cluster.restart()
    wait_until(lambda: all(figure(each, "filling") == 0 for each in cluster), 30)
    for flags in ("--keep", 1), ():  # a full and an incremental one
        said = fails('the key "torn" of database 3', "backup", address(cluster[0]), backups, *flags)
        assert "--match KEY --replace" in said and "whole" not in said, said
        assert sorted(os.listdir(backups)) == files
    succeeds("restore", backups, address(cluster[0]), "--match", "torn", "--replace")
    assert has_collection(cluster[0], "torn")
    succeeds("backup", address(cluster[0]), backups, "--keep", 1, "--verify")


def test_a_synced_body_that_is_damaged_does_not_cut_the_log(directory):
    server = node(directory).start().wait_ready()
    with server.client() as client:
        for key in range(20):
            client("set", key, value(key))
        client("set", "small", "value")
    server.kill()
    damage_value(server, value(7))
    check_that_damage_is_told(server, 7)
    check_salvage(server, dict.fromkeys(range(20), 0), [7])


def fill_up(server, keys, turn):
    """Returns those that were taken before the first refusal."""
    with server.client() as client:
        for count, key in enumerate(keys):
            [reply] = client.pipeline([("set", key, value(key, turn))])
            if reply != "OK":
                assert str(reply).startswith("MISCONF"), reply
                return keys[:count]
    raise AssertionError("the disk is not full")


def test_a_disk_that_values_have_filled_takes_more_after_scattered_deletions(directory):
    with small_disk(directory) as disk:
        server, turns = node(disk.path), {}
        server.log = disk.path + ".log"
        server.start().wait_ready()
        for turn in range(3):
            taken = fill_up(server, range(turn * 10_000, (turn + 1) * 10_000), turn)
            turns.update(dict.fromkeys(taken, turn))
            live = [key for key, its in turns.items() if its is not None]
            print(f"    {len(taken)} taken, {len(live)} live, {disk.free_bytes() // MIB} MiB free")
            if turn == 1:
                server.kill()
                server.start().wait_ready()
            deleted = live[::3]  # which frees no segment without a move
            assert set(send(server, [("del", key) for key in deleted])) == {1}
            turns.update(dict.fromkeys(deleted))
            wait_until(lambda d=deleted: figure(server, "value_log_dead_bytes") < len(d) * VALUE_BYTES / 2
                       and send(server, [("set", "probe", 1)]) == ["OK"], 30, "writes go on")
            assert turn == 0 or len(taken) > len(live) / 10
        server.kill()
        assert not wrong_keys(server.start().wait_ready(), turns)
        server.kill()


def test_a_backup_during_overwrites_restores_one_moment(directory):
    server, writers = node(directory).start().wait_ready(), [Writer(number) for number in range(3)]
    with working(server, writers):
        wait_until(lambda: figure(server, "relocated_bytes") > 0, 60, "bodies move")
        before = [writer.acknowledged for writer in writers]
        succeeds("backup", address(server), f"{directory}/backups", "--rate", "15mb")
    target = node(directory, name="target").start().wait_ready()
    succeeds("restore", f"{directory}/backups", address(target))
    for writer, at_least in zip(writers, before):
        assert writer.check(target, at_least) > len(writer.keys), "too little was overwritten"


def test_a_backup_that_would_fill_the_disk_with_dead_bytes_is_cancelled(directory):
    with small_disk(directory) as disk, ThreadPoolExecutor() as pool:
        disk.grow(400)
        server, keys = node(disk.path), range(4000)
        server.log = disk.path + ".log"
        put(server.start().wait_ready(), keys)
        backup = pool.submit(run_binary, "backup", address(server), f"{directory}/backups",
                             "--rate", "4mb", seconds=60)
        wait_until(lambda: os.path.isdir(f"{directory}/backups") and os.listdir(f"{directory}/backups"))
        turn = 0
        while not backup.done():  # it starts again, and the disk cannot hold two turns
            put(server, keys, turn := turn + 1)
        code, _, errors = backup.result()
        assert code == 1 and "snapshot" in errors, errors
        assert not wrong_keys(server, dict.fromkeys(keys, turn))
        server.kill()


def test_cold_values_beside_hot_keys_are_not_moved_again_and_again(directory):
    server = node(directory, "--appendfsync", "no").start().wait_ready()
    cold, hot = [f"cold:{key}" for key in range(600)], [f"hot:{key}" for key in range(50)]
    for turn in range(120):  # ten times the cold bytes
        put(server, hot, turn)
        put(server, cold[turn * 15:(turn + 1) * 15])
    wait_until(lambda: figure(server, "value_log_debt_bytes") == 0, 30)
    moved = figure(server, "relocated_bytes") / (len(cold) * VALUE_BYTES)
    print(f"    {moved:.2f} times the cold bytes were moved")
    assert 0 < moved < 1.5
    assert stored_bytes(server) < 1.5 * len(cold + hot) * VALUE_BYTES + CONSTANT_BYTES
    assert not wrong_keys(server, {**dict.fromkeys(cold, 0), **dict.fromkeys(hot, turn)})


def test_steady_overwriting_reuses_its_files_and_stays_within_the_bound(directory):
    server, draw = node(directory).start().wait_ready(), random.Random(SEED)
    turns = dict.fromkeys(range(4000), 0)
    put(server, list(turns))
    files, names, created, peak = {}, set(), [], 0
    for turn in range(1, 241):  # six times the data
        keys = draw.sample(range(len(turns)), 100)
        put(server, keys, turn)
        turns.update(dict.fromkeys(keys, turn))
        peak = max(peak, stored_bytes(server))
        for path in set(segments(server)) - names:
            with contextlib.suppress(FileNotFoundError):
                file = os.open(path, os.O_PATH)  # so that no new file gets its inode
                names.add(path)
                if files.setdefault(os.fstat(file).st_ino, file) != file:
                    os.close(file)
        created.append((len(files), len(names)))
    for file in files.values():
        os.close(file)
    (files_before, names_before), (files_after, names_after) = created[120], created[-1]
    print(f"    {peak // MIB} MiB at most; the second half took {names_after - names_before} "
          f"segments, and {files_after - files_before} new files")
    assert peak < 1.5 * len(turns) * VALUE_BYTES + CONSTANT_BYTES
    assert files_after - files_before <= (names_after - names_before) / 10
    assert not wrong_keys(server, turns)


def test_a_huge_value_has_a_file_of_its_own_and_never_moves(directory):
    server, huge = node(directory).start().wait_ready(), os.urandom(MIB) * 80
    put(server, [0])
    assert send(server, [("set", "huge", huge), ("append", "huge", "!")]) == ["OK", len(huge) + 1]
    put(server, [1])
    path = max(segments(server), key=os.path.getsize)
    assert all(other != path for key in (0, 1) for other, _ in places_of(server, value(key)))
    for turn in range(10):
        put(server, range(200), turn)
    server.kill()
    assert send(server.start().wait_ready(), [("get", "huge")]) == [huge + b"!"]
    assert path.exists()
    assert send(server, [("del", "huge")]) == [1]
    wait_until(lambda: all(os.path.getsize(each) < len(huge) for each in segments(server)), 30,
               "its space comes back")


def test_the_figures_count_live_and_dead_bytes_as_they_are_stored(directory):
    server = node(directory).start().wait_ready()
    put(server, range(30))
    put(server, range(10), 1)
    assert send(server, [("del", 29), ("set", "zeros", bytes(20 * VALUE_BYTES))]) == [1, "OK"]
    for _ in range(2):
        wait_until(lambda: [figure(server, f"value_log_{name}_bytes") // VALUE_BYTES
                            for name in ("live", "dead", "debt")] == [29, 11, 0])
        scrape = Scrape(server)
        assert scrape("value_log_live_bytes") == figure(server, "value_log_live_bytes")
        assert scrape("dead_bytes") >= scrape("value_log_dead_bytes") >= 11 * VALUE_BYTES
        assert scrape("store_bytes") >= scrape("value_log_bytes") >= 40 * VALUE_BYTES
        assert scrape("value_log_debt_bytes") == scrape("bytes_to_migrate") == 0
        server.kill()
        server.start().wait_ready()


if __name__ == "__main__":
    run(globals())
