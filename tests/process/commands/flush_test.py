"""FLUSHALL, FLUSHDB and SWAPDB while clients write: each takes effect at one moment."""

import threading
import time

from kindred import SLOWNESS, Cluster, ReplyError, run, wait_until
from repeating import repeating

FLUSHES = 30
COMMANDS = [("flushall",), ("flushdb",)]
SCRIPTS = [("eval", source, 0) for source in (
    "redis.call('keys', '*') return redis.call('flushall')",
    "redis.call('swapdb', 0, 1) redis.call('select', 1) return redis.call('flushdb')")]


class Counting:
    """A thread that increments one counter over one node and writes down what it is told."""

    def __init__(self, server, key, moment):
        self.replies = []  # (asked, answered, value), the first two by the clock that all share
        self.key = key
        self.moment = moment
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._run, args=(server,), daemon=True)
        self.thread.start()

    def _run(self, server):
        with server.client() as client:
            while not self.stopping.is_set():
                asked = self.moment()
                try:
                    value = client("incr", self.key)
                except ReplyError:
                    value = None
                self.replies.append((asked, self.moment(), value))

    def stop(self):
        self.stopping.set()
        self.thread.join(20 * SLOWNESS)
        assert not self.thread.is_alive()


def clock():
    """Numbers in the order in which they are asked for, by whichever thread."""
    lock = threading.Lock()
    last = [0]

    def moment():
        with lock:
            last[0] += 1
            return last[0]

    return moment


def flush_while_counting(directory, nodes):
    cluster = Cluster(directory, nodes).start()
    moment = clock()
    counting = [Counting(cluster[thread % nodes], f"counter:{thread % 2}", moment)
                for thread in range(4)]
    flushes = []
    with cluster[nodes - 1].client() as client:
        for _ in range(FLUSHES):
            before = len(counting[0].replies)
            wait_until(lambda b=before: len(counting[0].replies) > b + 10, what="more is counted")
            asked = moment()
            assert client("flushall") == "OK"
            flushes.append((asked, moment()))
        for each in counting:
            each.stop()
        for key in ("counter:0", "counter:1"):
            check(flushes, sorted(reply for each in counting if each.key == key
                                  for reply in each.replies))
        assert client("flushall") == "OK"
        assert client("dbsize") == 0
        assert client("exists", "counter:0", "counter:1") == 0
        assert client("incr", "counter:0") == 1
        assert client("dbsize") == 1


def check(flushes, replies):
    """An INCR that was asked for after a flush counts no INCR that was answered before it."""
    unknown = sum(value is None for _, _, value in replies)
    print(f"    {len(replies)} INCRs, {unknown} of them without an answer in time")
    for number, (asked, answered) in enumerate(flushes):
        until = flushes[number + 1][0] if number + 1 < len(flushes) else 1 << 60
        for begun, ended, value in replies:
            if value is None or begun < answered or ended > until:
                continue
            counted = sum(other[1] >= asked and other[0] <= ended for other in replies)
            assert value <= counted, \
                f"after flush {number} INCR tells {value}, but only {counted} can have counted"


def test_a_cluster_forgets_what_was_counted_before(directory):
    flush_while_counting(directory, nodes=3)


def test_a_single_server_forgets_what_was_counted_before(directory):
    flush_while_counting(directory, nodes=1)


def flush_once_beside(servers, command, work):
    with repeating([(server, work) for server in servers * (6 // len(servers))]) as wait_for, \
            servers[0].client() as client:
        wait_for(2)
        assert client(*command) == "OK"
        wait_for(2)


def expect_no_half(servers, client, command):
    names = []

    def write_pair(writer, name):
        assert writer("mset", f"a{name}", 1, f"b{name}", 1) == "OK"
        names.append(name)

    flush_once_beside(servers, command, write_pair)
    assert set(client.pipeline([("exists", f"a{name}", f"b{name}") for name in names])) == {0, 2}


def expect_nothing_carried_over(servers, client, command):
    client("mset", *(word for i in range(6) for word in (f"old{i}", 1)))
    copies = []

    def copy(copier, name):
        copier("copy", f"old{name[0]}", f"copy{name}")
        copies.append(f"copy{name}")

    flush_once_beside(servers, command, copy)
    assert client("exists", *copies) == 0
    assert client("dbsize") == 0


def expect_one_restart(servers, client, command):
    client("set", "n", 10**9)
    counts = []
    flush_once_beside(servers, command, lambda counter, _: counts.append(counter("incr", "n")))
    assert sorted(count for count in counts if count < 10**9) == list(range(1, int(client("get", "n")) + 1))


def expect_one_moment(servers, times, commands=COMMANDS):
    with servers[-1].client() as client:
        for command in commands * times:
            for expect in (expect_no_half, expect_nothing_carried_over, expect_one_restart):
                expect(servers, client, command)


def test_a_flush_is_one_moment_on_three_nodes(directory):
    expect_one_moment(Cluster(directory).start().servers, times=3)


def test_a_flush_is_one_moment_on_a_single_node(directory):
    expect_one_moment(Cluster(directory, 1).start().servers, times=2)


def test_a_flush_in_a_script_is_one_moment_on_three_nodes(directory):
    expect_one_moment(Cluster(directory).start().servers, times=1, commands=SCRIPTS)


def test_a_flush_in_a_script_is_one_moment_on_a_single_node(directory):
    expect_one_moment(Cluster(directory, 1).start().servers, times=1, commands=SCRIPTS)


def test_functions_that_flush_in_transactions_take_turns(directory):
    cluster = Cluster(directory).start()

    def replace_all(client, name):
        replies = client.pipeline([("multi",), ("fcall", "clear", 0), ("set", f"key{name}", 1), ("exec",)])
        removed.extend(replies[-1][0])
        written.append(f"key{name}".encode())

    removed, written = [], []
    with cluster[0].client() as client:
        client("function", "load", """#!lua name=flushes
            redis.register_function('clear', function()
                local keys = redis.call('keys', '*')
                redis.call('flushdb')
                return keys
            end)""")
        with repeating([(server, replace_all) for server in cluster.servers * 2]) as wait_for:
            wait_for(3)
        assert client("dbsize") == 1
        assert sorted(removed + client("keys", "*")) == sorted(written)


def test_a_flush_is_one_moment_on_five_nodes_and_with_one_down(directory):
    cluster = Cluster(directory, 5).start()
    expect_one_moment(cluster.servers, times=8)
    expect_one_moment(cluster.servers, times=3, commands=SCRIPTS)
    cluster[4].kill()
    cluster.wait_ready(alive=4)
    expect_one_moment(cluster.servers[:4], times=3, commands=COMMANDS + SCRIPTS)


def test_no_node_shows_the_old_database_after_another_has_shown_the_new(directory):
    cluster = Cluster(directory).start()
    seen = [0]

    def read(reader, _):
        before = seen[-1]
        now = int(reader("get", "generation") or 0)
        assert now >= before
        if now > before:
            seen.append(now)

    with repeating([(server, read) for server in cluster.servers * 2]), cluster[1].client() as client:
        client("select", 1)
        for generation in range(1, 21):
            assert client("set", "generation", generation) == "OK"
            assert client("swapdb", 0, 1) == "OK"
            wait_until(lambda wanted=generation: wanted in seen)


def test_a_flush_acts_once_though_its_node_stalls(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client(timeout=40) as flusher, cluster[1].client(timeout=40) as client:
        for delay in (0, 0.0005, 0.001, 0.002, 0.004):
            client("set", "n", 10**9)
            counts = []
            with repeating([(cluster[2], lambda counter, _, seen=counts: seen.append(counter("incr", "n")))]) as wait_for:
                wait_for(2)
                flusher.send("flushall")
                time.sleep(delay)
                cluster[0].pause()
                wait_for(20)
                cluster[0].resume()
                assert flusher.read() == "OK"
                wait_for(2)
            assert [count for count in counts if count < 10**9] == list(range(1, int(client("get", "n")) + 1))
            cluster.wait_ready()


def test_a_swap_does_nothing_if_a_command_does_not_end(directory):
    cluster = Cluster(directory, 3, ("--busy-reply-threshold", 60_000)).start()
    with cluster[0].client(timeout=40) as client, cluster[1].client(timeout=40) as slow:
        client("set", "k", "v")
        slow.send("eval", "redis.call('set', 'other', 1) while true do end", 0)
        with cluster[1].client() as other:
            wait_until(lambda: b"cmd=eval" in other("client", "list"))
        reply = client.pipeline([("swapdb", 0, 1)])[0]
        assert "commands are still running" in str(reply) and "nothing was done" in str(reply), reply
        assert client("get", "k") == b"v"
        wait_until(lambda: client.pipeline([("script", "kill")]) == ["OK"])
        assert "killed" in str(slow.read())
        assert client("swapdb", 0, 1) == "OK" and client("get", "k") is None


def test_one_kill_ends_a_script_whose_lock_has_lapsed(directory):
    cluster = Cluster(directory, 3).start()
    code = ("#!lua name=l\nredis.register_function('f', function() redis.call('flushdb') "
            "if redis.call('get', 'k') == false then while true do end end end)")
    with cluster[2].client(timeout=40.0) as caller, cluster[2].client() as operator:
        caller("function", "load", code)
        caller("set", "k", "v")
        caller.send("fcall", "f", 0)

        def running_ms():
            running = operator("function", "stats")[1]
            return running[-1] if running else 0

        wait_until(lambda: running_ms() > 1000, 30.0)
        cluster[2].pause()
        with cluster[0].client(timeout=40.0) as other:
            assert other("get", "k") == b"v"
        cluster[2].resume()
        assert operator("function", "kill") == "OK"
        assert "killed" in str(caller.read())


if __name__ == "__main__":
    run(globals())
