"""Keys that begin alike share a slot, if the cluster is told so: programs such as BullMQ use
several of them in one transaction, or script, without a hash tag."""

import threading
import time

from kindred import SLOWNESS, Cluster, ReplyError, run, wait_until
from load import Load

QUEUE = ["bull:mail:wait", "bull:mail:active", "bull:mail:id", "bull:mail:events"]
ADD = """
redis.call('INCR', KEYS[3])
redis.call('SET', KEYS[1], ARGV[1])
return redis.call('MGET', unpack(KEYS))
"""


def start(directory, *options):
    patient = ("--request-timeout-ms", "20000")  # also where the machine is busy
    cluster = Cluster(directory, options=(*patient, *options)).start()
    cluster.wait_ready()
    return cluster


def refusal(client, patterns="bull:*:"):
    """Empty: it is changed."""
    try:
        assert client("config", "set", "colocate", patterns) == "OK"
        return ""
    except ReplyError as error:
        assert "related to argument 'colocate'" in str(error), error
        return str(error)


def colocate(client, patterns):
    """Until all members see each other, and know of deletions, it may be refused."""
    wait_until(lambda: refusal(client, patterns) == "", 30, "colocate is changed")


def patterns_at(server):
    with server.client() as client:
        return client("config", "get", "colocate")[1].decode()


def add_in_transaction(client, value):
    *queued, reply = client.pipeline(
        [("MULTI",), *[("SET", key, value) for key in QUEUE], ("EXEC",)])
    assert queued == ["OK"] + ["QUEUED"] * len(QUEUE), queued
    return reply


def slots_of_queue(client):
    return {client("owners", key)[1] for key in QUEUE}


def expect_one_slot(cluster, value):
    """At every node, by transactions and by scripts."""
    for server in cluster:
        with server.client() as client:
            assert add_in_transaction(client, value) == ["OK"] * len(QUEUE)
            assert client("mget", *QUEUE) == [value.encode()] * len(QUEUE)
            assert client("eval", ADD, len(QUEUE), *QUEUE, 7)[0] == b"7"
            assert len(slots_of_queue(client)) == 1
            client("del", *QUEUE)


def test_any_node_changes_it_for_all_while_no_key_is_in_the_way(directory):
    cluster = start(directory)
    with cluster[1].client() as client:
        assert len(slots_of_queue(client)) > 1
        assert client("mset", "user:1", "a", "bull:{mail}:wait", "b") == "OK"
        client("select", 5)
        client("set", "bull:mail:wait", "here")
        wait_until(lambda: 'key "bull:mail:wait" of database 5' in refusal(client), 30, "it is named")
        assert client("get", "bull:mail:wait") == b"here"
        client("del", "bull:mail:wait")
        colocate(client, "bull:*:  rq:*:")
        client("select", 0)
        assert client("mget", "user:1", "bull:{mail}:wait") == [b"a", b"b"]
    assert {patterns_at(server) for server in cluster} == {"bull:*: rq:*:"}
    expect_one_slot(cluster, "2")
    cluster.stop()
    cluster.restart()
    assert {patterns_at(server) for server in cluster} == {"bull:*: rq:*:"}
    expect_one_slot(cluster, "3")
    with cluster[2].client() as client:
        colocate(client, "")
        assert len(slots_of_queue(client)) > 1


def test_who_founds_a_cluster_sets_it_for_who_joins(directory):
    cluster = start(directory, "--colocate", "bull:*:")
    assert {patterns_at(server) for server in cluster} == {"bull:*:"}
    expect_one_slot(cluster, "1")


def test_a_node_that_is_away_may_have_a_key_that_is_in_the_way(directory):
    cluster = start(directory)
    with cluster[0].client() as client:
        cluster[2].kill()
        assert "a member is down" in refusal(client)
        cluster[2].start().wait_ready()
        colocate(client, "bull:*:")


def test_clients_of_other_keys_notice_nothing(directory):
    cluster = start(directory)
    with Load(cluster) as load, cluster[1].client() as client:
        load.wait_for_acks(100, "before")
        for patterns in ("bull:*:", "rq:*:", ""):
            colocate(client, patterns)
            load.wait_for_acks(100, f"after {patterns!r}")
    assert not load.refused, load.errors
    load.check()


class Brief:
    """A client whose key comes and goes. Nobody else writes it."""

    @staticmethod
    def try_until_done(client, *command):
        while True:
            try:
                return client(*command)
            except ReplyError as error:
                if not str(error).startswith("TRYAGAIN"):
                    raise

    def __init__(self, cluster, number):
        self.cluster = cluster
        self.key = f"bull:{number}:job"
        self.writes = 0
        self.wrong = None
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self):
        clients = [server.client(timeout=30.0) for server in self.cluster]
        value = None
        try:
            while not self.stopping.is_set():
                value = None if value else str(self.writes).encode()
                write = ("set", self.key, value) if value else ("del", self.key)
                self.try_until_done(clients[self.writes % len(clients)], *write)
                self.writes += 1
                for client in clients:
                    seen = self.try_until_done(client, "get", self.key)
                    assert seen == value, f"{self.key} is {seen}, not {value}"
                time.sleep(0.01)
        except (AssertionError, OSError, ReplyError) as error:
            self.wrong = f"after {self.writes} writes: {error!r}"


def test_no_write_is_lost_that_comes_while_it_changes(directory):
    cluster = start(directory)
    writers = [Brief(cluster, number) for number in range(2)]
    for writer in writers:
        writer.thread.start()
    changes = 0
    deadline = time.monotonic() + 60 * SLOWNESS
    with cluster[0].client(timeout=30.0) as client:
        while changes < 6 and time.monotonic() < deadline:
            changes += refusal(client, "" if changes % 2 else "bull:*:") == ""
    for writer in writers:
        writer.stopping.set()
        writer.thread.join(30 * SLOWNESS)
        assert writer.wrong is None, writer.wrong
    assert changes == 6, f"only {changes} changes, all else was refused"


if __name__ == "__main__":
    run(globals())
