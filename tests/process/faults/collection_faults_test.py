"""Large collections while nodes are killed, join, leave and return: nothing acknowledged is lost, no
job is handed out twice, and the pages of deleted collections are freed."""

import collections
import concurrent.futures
import itertools
import threading
import time

from kindred import (SLOWNESS, Cluster, ReplyError, Server, check_time, free_port, info, moves,
                     nodes_alive, run, run_binary, wait_until)
from large_collections import OPTIONS, TYPES, element, fill, is_whole, pages_of, reaped_pages

BACKLOG = 300  # jobs that are in each queue at the start
LOCAL = ("with", "r", "local")


class Workers:
    """Threads that add jobs to queues and to a hash, and take jobs, over one node after another.
    `popped` is a list that LPOP empties, `moved` one that LMOVE empties into `done`, which has
    another slot, and `stream` has a consumer group."""

    def __init__(self, servers):
        self.servers = list(servers)
        with self.servers[0].client() as client:
            for key, kind in (("popped", "list"), ("moved", "list"), ("stream", "stream"),
                              ("hash", "hash")):
                fill(client, kind, key, BACKLOG)
            client("xgroup", "create", "stream", "group", 0)
        self.numbers = itertools.count(BACKLOG)
        # (key, "acked", "unknown" or "refused") -> jobs. Appending to a list is atomic.
        self.added, self.taken = ({(key, outcome): [] for outcome in ("acked", "unknown", "refused")
                                   for key in ("popped", "moved", "stream", "hash")}
                                  for _ in range(2))
        self.strange = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self._run, args=(number,), daemon=True)
                        for number in range(4)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(60 * SLOWNESS)
            assert not thread.is_alive(), "a worker waits for a reply that does not come"

    def work(self):
        wanted = len(self.added["hash", "acked"]) + 40
        wait_until(lambda: len(self.added["hash", "acked"]) >= wanted, 60.0, "the work goes on")

    def _run(self, turn):
        while not self.stopping.is_set():
            turn += 1
            try:
                with self.servers[turn % len(self.servers)].client(timeout=40.0) as client:
                    for _ in range(5):
                        self._round(client, next(self.numbers))
            except OSError:
                time.sleep(0.01)  # before the next node is tried

    def _round(self, client, number):
        job = element(number)
        for command in (("rpush", "popped", job), ("rpush", "moved", job),
                        ("xadd", "stream", "*", "f", job), ("hset", "hash", job, number)):
            self._send(client, self.added, command[1], command, lambda _: job)
        self._send(client, self.taken, "popped", ("lpop", "popped"))
        self._send(client, self.taken, "moved", ("lmove", "moved", "done", "left", "right"))
        self._send(client, self.taken, "stream",
                   ("xreadgroup", "group", "group", "c", "count", 1, "streams", "stream", ">"),
                   lambda reply: reply and reply[0][1][0][1][1])

    def _send(self, client, notes, key, command, job_of=lambda reply: reply):
        outcome, reply = "unknown", None
        try:
            reply = client(*command)
            outcome = "acked"
        except ReplyError as error:
            if "nothing was done" in str(error):
                outcome = "refused"
            if not str(error).startswith(("NOQUORUM", "TRYAGAIN")):
                self.strange.append((command, error))
        finally:
            notes[key, outcome].append(job_of(reply))

    def check(self, server):
        assert not self.strange, self.strange[:5]
        handed_out = {key: [job for job in self.taken[key, "acked"] if job]
                      for key in ("popped", "moved", "stream")}
        with server.client(timeout=40.0) as client:
            # In one transaction, since a move with an unknown outcome may still take effect.
            popped, moved, done, entries, fields = client.pipeline([
                ("multi",), *(("lrange", key, 0, -1) for key in ("popped", "moved", "done")),
                ("xrange", "stream", "-", "+"), ("hkeys", "hash"), ("exec",)])[-1]
            pending = {each[0] for each in client("xpending", "stream", "group", "-", "+", 10**6)}
        for key, jobs in handed_out.items():
            assert jobs and not repeated(jobs), f"{key}: handed out twice: {repeated(jobs)}"
        assert set(handed_out["moved"]) <= set(done)
        assert set(handed_out["stream"]) <= {job for name, (_, job) in entries if name in pending}
        self._check_jobs("popped", popped + handed_out["popped"],
                         unanswered_pops=len(self.taken["popped", "unknown"]))
        self._check_jobs("moved", moved + done)
        self._check_jobs("stream", [job for _, (_, job) in entries])
        self._check_jobs("hash", fields)

    def _check_jobs(self, key, found, unanswered_pops=0):
        acked = {*map(element, range(BACKLOG)), *self.added[key, "acked"]}
        assert not repeated(found), f"{key}: there twice: {repeated(found)}"
        assert len(acked - set(found)) <= unanswered_pops, f"{key}: lost: {acked - set(found)}"
        unasked = set(found) - acked - set(self.added[key, "unknown"])
        assert not unasked, f"{key}: refused, but there: {unasked}"


def repeated(jobs):
    return [job for job, times in collections.Counter(jobs).items() if times > 1]


def test_queues_and_a_hash_survive_the_death_of_each_node_and_of_all(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    with Workers(cluster) as workers:
        workers.work()
        for server in cluster:
            server.kill()
            workers.work()
            server.start()
            cluster.wait_ready()
            workers.work()
        for server in cluster:
            server.kill()
        cluster.restart()
        workers.work()
    for server in cluster:
        workers.check(server)


def test_collections_of_each_type_survive_the_death_of_all_nodes_at_once(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    with Workers(cluster) as workers:
        workers.work()
        with cluster[0].client(timeout=40.0) as client:
            for kind in TYPES:
                fill(client, kind, f"whole {kind}", 200)
                assert pages_of(client, f"whole {kind}") > 1
        for server in cluster:
            server.process.kill()
        for server in cluster:
            server.process.wait()
        cluster.restart()
        workers.work()
    for server in cluster:
        workers.check(server)
        with server.client(timeout=40.0) as client:
            for kind in TYPES:
                assert is_whole(client, kind, f"whole {kind}", 200), (server.port, kind)


def test_blocking_pops_lose_no_job_when_the_primary_dies(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    with cluster[0].client(timeout=40.0) as client:
        port = client("owners", "jobs")[5][0][5]
    primary = next(server for server in cluster if server.port == port)
    others = [server for server in cluster if server is not primary]

    def work(server, taken):
        with server.client(timeout=40.0) as worker:
            while (job := worker("blpop", "jobs", 0)[1]) != b"end":
                taken.append(job)

    for _ in range(3):
        taken = []
        with others[0].client(timeout=40.0) as client, \
                concurrent.futures.ThreadPoolExecutor(8) as pool:
            fill(client, "list", "jobs", BACKLOG)
            client("rpush", "jobs", *["end"] * 8)
            workers = [pool.submit(work, others[number % 2], taken) for number in range(8)]
            wait_until(lambda: len(taken) >= 50, 30.0, "jobs are taken")
            primary.kill()
            for worker in workers:
                worker.result()
        assert sorted(taken) == sorted(map(element, range(BACKLOG)))
        primary.start()
        cluster.wait_ready()


def test_they_move_to_a_node_that_joins_while_another_leaves(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    keys = {f"{kind}:{number}": kind for kind in TYPES for number in range(3)}
    with cluster[0].client(timeout=40.0) as client:
        for key, kind in keys.items():
            fill(client, kind, key, 300)
    with Workers(cluster.servers[:2]) as workers:
        new = Server(f"{directory}/new", free_port(), *cluster[0].options)
        new.start("--join", f"127.0.0.1:{cluster[0].peer_port}").wait_ready(60.0)
        wait_until(lambda: nodes_alive(cluster[0]) == 4 and not moves(cluster[0]), 60.0, "joined")
        workers.work()
        code, text, error = run_binary("leave", f"127.0.0.1:{cluster[0].port}",
                                       info(cluster[2], "kindred")["node_id"], seconds=120.0)
        assert code == 0 and "done" in text, (text, error)
        assert cluster[2].process.wait(20 * SLOWNESS) == 0
        workers.work()
    cluster[0].kill()
    workers.check(new)
    cluster[1].kill()
    with new.client() as client:
        for key, kind in keys.items():
            assert is_whole(client, kind, key, 300, *LOCAL), key


def test_a_node_that_was_down_gets_all_pages_though_nobody_reads_them(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    away, *others = cluster
    with others[0].client(timeout=40.0) as client:
        for kind in TYPES:
            fill(client, kind, f"grown {kind}", 200)
            fill(client, kind, f"deleted {kind}", 200)
        away.kill()
        for kind in TYPES:
            fill(client, kind, f"grown {kind}", 400, begin=200)
            fill(client, kind, f"new {kind}", 400)
            assert client("del", f"deleted {kind}") == 1
    away.start()
    cluster.wait_ready()
    wait_until(lambda: all(info(each, "kindred")["vnodes_to_compare"] == "0" for each in cluster),
               60.0, "all is compared")
    for server in others:
        server.kill()  # or they would serve what it lacks
    with away.client() as client:
        for kind in TYPES:
            assert is_whole(client, kind, f"grown {kind}", 400, *LOCAL), kind
            assert is_whole(client, kind, f"new {kind}", 400, *LOCAL), kind
            assert client(*LOCAL, "type", f"deleted {kind}") == "none"


def test_the_reaper_frees_the_pages_of_what_is_gone_and_no_others(directory):
    cluster = Cluster(directory, 3, OPTIONS).start()
    ways = (("del", "{t}gone"), ("set", "{t}gone", "text"), ("pexpire", "{t}gone", 1),
            ("sunionstore", "{t}gone", "absent"), ("rename", "{t}gone", "renamed"))
    gone = 0
    with cluster[0].client(timeout=40.0) as client:
        fill(client, "zset", "{t}kept", 400)
        for kind, way in zip(TYPES, ways):
            client("del", "{t}gone")
            fill(client, kind, "{t}gone", 600)
            pages = pages_of(client, "{t}gone")
            assert pages > 100
            gone += pages
            client(*way)
            wait_until(lambda: reaped_pages(cluster) >= gone, 30.0, f"{way} frees {pages} pages")
            assert reaped_pages(cluster) == gone
        assert is_whole(client, "zset", "{t}kept", 400)
        assert is_whole(client, TYPES[-1], "renamed", 600)


def test_the_reaper_finds_what_was_deleted_just_before_a_crash(directory):
    cluster = Cluster(directory, 1, OPTIONS).start()
    with cluster[0].client(timeout=40.0) as client:
        for key, size in (("{t}earlier", 10_000), ("{t}kept", 400), ("{t}gone", 10_000)):
            fill(client, "list", key, size)
        earlier, pages = pages_of(client, "{t}earlier"), pages_of(client, "{t}gone")
        client("del", "{t}earlier")
        wait_until(lambda: reaped_pages(cluster) == earlier, 30.0, "the first one is reaped")
        begun = time.monotonic()
        client("del", "{t}gone")
        cluster[0].kill()
        check_time(time.monotonic() - begun, 0.05 * SLOWNESS, "from DEL to the crash")
    cluster.restart()
    wait_until(lambda: reaped_pages(cluster) > pages / 2, 40.0, f"{pages} pages are reaped")
    with cluster[0].client() as client:
        assert is_whole(client, "list", "{t}kept", 400)
    assert reaped_pages(cluster) <= pages, "those that were reaped before have stayed away"


if __name__ == "__main__":
    run(globals())
