"""Random commands and pipelines against real servers with a tiny cache, between flushes,
compactions and restarts. Each answer is compared with a dictionary.

KINDRED_SEED=n runs another seed, and KINDRED_ROUNDS=n a longer run.

A type of value joins with one more class like Strings, named in FAMILIES. Its steps change
`model.values`, and return the command with the reply that it has to get."""

import os
import random

from kindred import Cluster, Server, free_port, run
from released_data import give_released_data
from value_log import segments

SEED = int(os.environ.get("KINDRED_SEED", "1"))
ROUNDS = int(os.environ.get("KINDRED_ROUNDS", "12"))
KEYS = [b"key:%d" % n for n in range(48)]
FAR_MS = 7_258_118_400_000  # the year 2200
# Sizes at which a value takes another way: inside a string, packed in the cache, in the value log,
# patched, across blocks of the log, loaded by itself and sent in pieces.
THRESHOLDS = (0, 15, 1024, 4096, 8192, 32 << 10, 256 << 10, 1 << 20)


class Model:
    """What the server has to hold, and the chance that draws what happens to it."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.values = {}  # by key; the Python type stands for the type of value
        self.expiries = {}
        self.noise = self.random.randbytes(2 << 20)

    def key(self, kind=object):
        """One that is missing, or holds a value of this type."""
        return self.random.choice(
            [key for key in KEYS if key not in self.values or isinstance(self.values[key], kind)])

    def keys(self):
        return self.random.choices(KEYS, k=self.random.choice((1, 3, 12, 40)))

    def bytes(self, size=None):
        """Around a threshold, by more than the key and the head of a record take."""
        if size is None:
            threshold = self.random.choices(THRESHOLDS, (4, 2, 4, 12, 8, 3, 3, 1))[0]
            size = max(0, threshold + self.random.choice((0, 1, -1, self.random.randint(-80, 80))))
        begin = self.random.randrange(len(self.noise) - size)
        return self.noise[begin:begin + size] if self.random.random() < 0.8 else b"z" * size

    def put(self, key, value):
        self.values[key] = value
        self.expiries.pop(key, None)

    def remove(self, key):
        self.expiries.pop(key, None)
        return self.values.pop(key, None) is not None


class Strings:
    kind = bytes

    @staticmethod
    def read_whole(key, value):
        return ("get", key), value

    def set(self, model):
        key = model.key()
        model.put(key, model.bytes())
        return ("set", key, model.values[key]), "OK"

    def mset(self, model):
        pairs = [(model.key(), model.bytes()) for _ in range(4)]
        for key, value in pairs:
            model.put(key, value)
        return ("mset", *(each for pair in pairs for each in pair)), "OK"

    def append(self, model):
        key, more = model.key(bytes), model.bytes(model.random.choice((1, 1, 30, 2000)))
        model.values[key] = model.values.get(key, b"") + more
        return ("append", key, more), len(model.values[key])

    def setrange(self, model):
        key, part = model.key(bytes), model.bytes(model.random.choice((1, 100)))
        old = model.values.get(key, b"")
        at = model.random.randint(0, len(old) + 10)
        model.values[key] = old[:at].ljust(at, b"\0") + part + old[at + len(part):]
        return ("setrange", key, at, part), len(model.values[key])

    def get(self, model):
        key = model.key(bytes)
        return ("get", key), model.values.get(key)

    def mget(self, model):
        keys = model.keys()
        values = [model.values.get(key) for key in keys]
        return ("mget", *keys), [value if isinstance(value, bytes) else None for value in values]

    def getrange(self, model):
        key, at = model.key(bytes), model.random.randrange(9000)
        return ("getrange", key, at, at + 99), model.values.get(key, b"")[at:at + 100]

    steps = (set, set, mset, append, append, append, setrange, setrange, get, mget, getrange)


class AnyType:
    kind = None

    def delete(self, model):
        key = model.key()
        return ("del", key), int(model.remove(key))

    def exists(self, model):
        keys = model.keys()
        return ("exists", *keys), sum(key in model.values for key in keys)

    def expire(self, model):
        key, at_ms = model.key(), FAR_MS + model.random.randrange(1000)
        if key in model.values:
            model.expiries[key] = at_ms
        return ("pexpireat", key, at_ms), int(key in model.values)

    def expiry(self, model):
        key = model.key()
        return ("pexpiretime", key), model.expiries.get(key, -1) if key in model.values else -2

    steps = (delete, exists, expire, expiry)


FAMILIES = (Strings(), AnyType())


def shown(value):
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(shown(each) for each in value)}]"
    return f"<{len(value)} bytes>" if isinstance(value, bytes) and len(value) > 40 else repr(value)


def compare(client, steps):
    for (command, wanted), got in zip(steps, client.pipeline([command for command, _ in steps])):
        assert got == wanted, f"seed {SEED}: {shown(command)}: {shown(got)}, not {shown(wanted)}"


def compare_all(client, model):
    readers = {family.kind: family for family in FAMILIES}
    compare(client, [readers[type(value)].read_whole(key, value)
                     for key, value in model.values.items()])
    assert sorted(client("keys", "*")) == sorted(model.values), f"seed {SEED}"


def run_round(client, model):
    """Reads come first, as the cache may be empty."""
    if model.random.random() < 0.7:
        compare_all(client, model)
    all_steps = [(family, step) for family in FAMILIES for step in family.steps]
    for _ in range(12):
        chosen = model.random.choices(all_steps, k=model.random.choice((1, 4, 16)))
        compare(client, [step(family, model) for family, step in chosen])
    if model.random.random() < 0.08:
        assert client("flushall") == "OK"
        for key in KEYS:
            model.remove(key)


def restart(server, model):
    """A start flushes the log into a table, and every fourth table begins a compaction."""
    if model.random.random() < 0.5:
        server.kill()
    else:
        assert server.stop() == 0
    server.start().wait_ready()


OPTIONS = ("--cache-bytes", "1mb", "--request-timeout-ms", 30000, "--threads", 2, "--vnodes", 16)


def test_a_node_answers_as_a_dictionary_does(directory):
    model = Model(SEED)
    server = Server(os.path.join(directory, "node"), free_port(), *OPTIONS).start().wait_ready()
    files = set()
    for _ in range(ROUNDS):
        with server.client(timeout=40.0) as client:
            run_round(client, model)
        restart(server, model)
        files.update(segments(server))
    with server.client(timeout=40.0) as client:
        compare_all(client, model)
        assert client("dbsize") == len(model.values)
    assert not all(map(os.path.exists, files)), "no segment of the value log was freed"


def test_a_cluster_answers_as_a_dictionary_does(directory):
    model = Model(SEED)
    cluster = Cluster(directory, options=OPTIONS).start()
    for number in range(ROUNDS // 2):
        with model.random.choice(cluster).client(timeout=40.0) as client:
            run_round(client, model)
        restart(cluster[number % len(cluster)], model)
        cluster.wait_ready()
    for server in cluster:
        with server.client(timeout=40.0) as client:
            compare_all(client, model)


def test_a_patched_large_value_is_read_together_with_others(directory):
    read_patched_with_others(Server(os.path.join(directory, "node"), free_port()))


def test_and_so_it_is_from_the_blob_files_of_a_node_that_is_not_finalized(directory):
    """RocksDB 7.8's MultiGet answered the small ones with the index of their blob."""
    read_patched_with_others(give_released_data(Server(os.path.join(directory, "node"), free_port())))


def read_patched_with_others(server):
    model = Model(SEED)
    server.start().wait_ready()
    values = {b"large": model.noise[:300_000],
              **{b"small:%d" % n: model.noise[n:n + 5000] for n in range(10)}}
    for command in (("mset", *(each for pair in values.items() for each in pair)),
                    ("append", "large", "!")):
        with server.client() as client:
            client(*command)
        assert server.stop() == 0
        server.start().wait_ready()
    values[b"large"] += b"!"
    with server.client() as client:
        compare(client, [(("mget", *values), list(values.values()))])


def test_the_keys_of_one_command_may_be_larger_than_the_cache_together(directory):
    model = Model(SEED)
    values = {b"{tag}%d" % n: model.bytes(400_000) for n in range(12)}
    for nodes in (1, 2):
        os.mkdir(os.path.join(directory, str(nodes)))
        cluster = Cluster(os.path.join(directory, str(nodes)), nodes, OPTIONS).start()
        with cluster[0].client(timeout=40.0) as client:
            compare(client, [(("set", key, value), "OK") for key, value in values.items()])
        assert not any(cluster.stop())
        with cluster.restart()[0].client(timeout=40.0) as client:
            compare(client, [(("mget", *values), list(values.values()))])
            replies = client.pipeline([("multi",), *(("append", key, "!") for key in values),
                                       ("exec",)])
            assert replies[-1] == [400_001] * len(values), replies[-1]
        assert not any(cluster.stop())


if __name__ == "__main__":
    run(globals())
