"""Scripts on three nodes: what one does is done as a whole or not at all, also through `kill -9`;
functions outlive their nodes; and one that does not end is in nobody's way."""

import random
import threading
import time

from kindred import Client, Cluster, ReplyError, info, run, wait_until

ACCOUNTS = 8
MONEY = 100

# The accounts are not declared: the script finds out itself which they are.
TRANSFER = """
    local from, to = ARGV[1] .. ARGV[2], ARGV[1] .. ARGV[3]
    local has = tonumber(redis.call('get', from))
    local moves = math.min(has, tonumber(ARGV[4]))
    redis.call('set', from, has - moves)
    redis.call('incrby', to, moves)
    return moves"""
SUM = """
    local sum = 0
    for i = 0, ARGV[2] - 1 do sum = sum + redis.call('get', ARGV[1] .. i) end
    return sum"""


class Transfers:
    """Clients that move money to and fro, each at any node."""

    def __init__(self, servers):
        self.servers = list(servers)
        self.over = threading.Event()
        self.done = self.unknown = 0
        self.lock = threading.Lock()
        self.threads = [threading.Thread(target=self.run, args=(seed,)) for seed in range(3)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        for thread in self.threads:
            thread.join()

    def run(self, seed):
        draw = random.Random(seed)
        while not self.over.is_set():
            try:
                with Client(draw.choice(self.servers).port, timeout=3.0) as client:
                    for _ in range(20):
                        self.transfer(client, draw)
            except OSError:
                time.sleep(0.01)  # the node is dead: others are tried

    def transfer(self, client, draw):
        one, other = draw.sample(range(ACCOUNTS), 2)
        try:
            client("EVAL", TRANSFER, 0, "{bank}", one, other, draw.randrange(50))
            done = 1
        except ReplyError as error:
            assert "NOQUORUM" in str(error) or "TRYAGAIN" in str(error), error
            done = 0
        with self.lock:
            self.done += done
            self.unknown += 1 - done


def test_no_money_is_lost_when_nodes_die(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        for account in range(ACCOUNTS):
            client("SET", f"{{bank}}{account}", MONEY)
    with Transfers(cluster) as transfers:
        for server in cluster:
            done = transfers.done
            wait_until(lambda d=done: transfers.done > d + 100, what="money moves")
            server.kill()
            done = transfers.done
            wait_until(lambda d=done: transfers.done > d + 100, what="money moves without a node")
            server.start()
            cluster.wait_ready()
    print(f"    {transfers.done} transfers, {transfers.unknown} refused or of unknown outcome")
    for server in cluster:
        with server.client() as client:
            assert client("EVAL", SUM, 0, "{bank}", ACCOUNTS) == ACCOUNTS * MONEY


def test_functions_and_scripts_are_known_everywhere(directory):
    cluster = Cluster(directory).start()
    code = "#!lua name=mine\nredis.register_function('twice', function(_, a) return a[1] * 2 end)"
    with cluster[0].client() as client:
        assert client("FUNCTION", "LOAD", code) == b"mine"
        first = client("SCRIPT", "LOAD", "return 'first'")
    cluster[2].kill()
    with cluster[1].client() as client:
        assert client("FCALL", "twice", 0, 21) == 42
        assert client("EVALSHA", first, 0) == b"first"
        second = client("SCRIPT", "LOAD", "return 'second'")
    cluster[2].start()
    cluster.wait_ready()
    with Client(cluster[2].cluster_port) as client:  # which fetches no script on demand
        assert client("FCALL", "twice", 0, 4) == 8
        wait_until(lambda: client("SCRIPT", "EXISTS", first, second) == [1, 1],
                   what="the node has heard of the scripts")
    for server in cluster:
        server.kill()
    cluster.restart()
    for server in cluster:
        with server.client() as client:
            assert client("FCALL", "twice", 0, 3) == 6


def test_an_endless_script_is_in_nobodys_way(directory):
    cluster = Cluster(directory).start()
    errors = []

    def never_end():
        with cluster[0].client() as client:
            try:
                script = "redis.call('set', KEYS[1], 'never') while true do end"
                client("EVAL", script, 2, "k", "in another slot")
            except ReplyError as error:
                errors.append(str(error))

    thread = threading.Thread(target=never_end)
    thread.start()
    with cluster[0].client() as client, cluster[1].client() as other:
        for number in range(200):
            assert client("SET", "k", number) == "OK"
            assert other("GET", "k") == str(number).encode()

        def is_killed():
            try:
                return other("SCRIPT", "KILL") == "OK"
            except ReplyError:
                return False

        wait_until(is_killed, what="the script can be killed")
        thread.join(10)
        assert "killed" in errors[0], errors
        assert client("GET", "k") == b"199"


def test_a_pipeline_of_scripts_on_one_key_keeps_its_order(directory):
    # Some read a key that they have not declared, and one takes long: these run twice.
    script = ("if ARGV[1] % 500 == 7 then redis.call('get', 'other') end "
              "if ARGV[1] == '100' then for i = 1, 1e7 do end end "
              "return redis.call('incr', KEYS[1])")
    for key, server in enumerate(Cluster(directory).start()):
        with server.client(timeout=60.0) as client:
            replies = client.pipeline([("eval", f"{script} -- {n // 10}", 1, key, n)
                                       for n in range(2000)])
        assert replies == list(range(1, 2001)), replies


def test_a_pipeline_keeps_its_order_at_keys_that_a_script_does_not_declare(directory):
    for number, server in enumerate(Cluster(directory).start()):
        for calls in (1, 3):
            key = f"undeclared {number} {calls}"
            script = f"if ARGV[1] then return redis.call('incr', '{key}') end"
            with server.client() as client:
                assert client("eval", script, 1, "k") is None  # which tells nothing of the next
                replies = client.pipeline([("set", key, 10), *[("eval", script, 1, "k", 1)] * calls,
                                           ("get", key)])
            assert replies == ["OK", *range(11, 11 + calls), b"%d" % (10 + calls)], replies


def test_a_reply_of_any_depth_passes_through_a_transaction(directory):
    script = "local t = 7 for i = 1, 100 do t = {t} end return t"
    with Cluster(directory, 1).start()[0].client() as client:
        [reply] = client.pipeline([("multi",), ("eval", script, 0), ("exec",)])[-1]
        assert reply == client("eval", script, 0)


def test_min_replicas_to_write_counts_those_that_are_alive(directory):
    cluster = Cluster(directory).start()
    writes = [("set", "k", "v"), ("eval", "return redis.call('set', KEYS[1], 'v')", 1, "k")]
    with cluster[0].client() as client:
        client("config", "set", "min-replicas-to-write", 2)
        assert client.pipeline(writes) == ["OK", "OK"]
        cluster[2].kill()
        wait_until(lambda: all(str(each).startswith("NOREPLICAS ") for each in client.pipeline(writes)),
                   what="writes are refused")
        assert client("get", "k") == b"v"
        client("config", "set", "min-replicas-to-write", 1)
        assert client.pipeline(writes) == ["OK", "OK"]


def test_what_a_script_calls_is_counted_once(directory):
    server = Cluster(directory, 1).start()[0]
    with server.client() as client:
        # It runs twice, as it does not declare its key.
        client.pipeline([("eval", "redis.call('set', 'k', 'v') redis.pcall('incr', 'k') "
                                  "redis.pcall('get') redis.call('incr', 'k')", 0)])
    figures = info(server, "all")
    for name, calls, rejected, failed in ("set", 1, 0, 0), ("incr", 2, 0, 2), ("get", 0, 1, 0):
        line = figures[f"cmdstat_{name}"]
        assert line.startswith(f"calls={calls},"), line
        assert line.endswith(f"rejected_calls={rejected},failed_calls={failed}"), line
    assert figures["errorstat_ERR"] == "count=3" and figures["total_error_replies"] == "3"


def test_a_new_maxmemory_holds_for_the_next_script_wherever_that_runs(directory):
    writes = [("eval", "return redis.call('set', KEYS[1], 1)", 1, key) for key in range(20)]
    with Cluster(directory).start()[0].client() as client:
        replies = client.pipeline([("config", "set", "maxmemory", 1), *writes])[1:]
    assert all(str(reply).startswith("OOM ") for reply in replies), replies


def test_a_user_with_an_empty_name_has_only_its_permissions_in_a_script(directory):
    with Cluster(directory).start()[0].client() as client:
        client("acl", "setuser", "", "on", ">secret", "+eval", "+get", "~*")
        client("auth", "", "secret")
        for key in "abcdefgh":  # of several primaries
            assert client("eval", "return redis.call('get', KEYS[1])", 1, key) is None
            denied = client("eval", "return redis.pcall('set', KEYS[1], 1).err", 1, key)
            assert b"permissions" in (denied or b""), denied


if __name__ == "__main__":
    run(globals())
