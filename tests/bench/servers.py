"""The servers that are compared: Kindred, Redis or Valkey, Kvrocks, and RocksDB by itself.

Each of SERVERS is a function (folder, keys) -> Group: it starts real processes on free loopback
ports with their data below that folder, and returns when they are ready. There will be so many
keys. The processes end with the `with kindred.temporary_directory()` around the folder, however it
is left.
"""

import ctypes
import os
import pathlib
import re
import socket
import subprocess
import sys
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "process/lib"))
import kindred  # noqa: E402  (the path has to be set first)
from load import KEY_BYTES, VALUE_BYTES  # noqa: E402

MASTERS = 3
REPLICAS = 2  # of each master: as many copies as Kindred keeps
CLUSTER_NODES = MASTERS * (1 + REPLICAS)
# The path of a Redis or Valkey server.
PEER = os.environ.get("PEER") or "redis-server"
KVROCKS = os.environ.get("KVROCKS")  # the path of a Kvrocks server, if there is one
START_SECONDS = 60.0
PLAIN_STORE = os.environ.get("KINDRED_PLAIN_STORE",
                             os.path.join(os.getcwd(), "build", "tests", "bench", "plain_store"))
# Where there is more data than memory.
DATA_PER_CACHE = 10
CACHE_BYTES_MIN = 56_000_000  # or memtables would be tiny
COLD_CACHE_MIB = 64
SYS_PIDFD_GETFD = 438
TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


class Group:
    """What is measured as one: its processes, and where clients connect."""

    def __init__(self, servers, endpoints=None):
        """`endpoints`: (port, prefix of the keys) of each server that takes clients."""
        self.servers = list(servers)
        self.endpoints = endpoints or [(server.port, "key:") for server in self.servers]
        program, *words = self._shown(self.servers[0])
        self.command_line = " ".join([os.path.basename(program), *words])

    @staticmethod
    def _shown(server):
        for word in server.command():
            word = word.replace(server.directory, "DIR")
            word = word.replace(str(server.cluster_port), "PORT+100")
            yield word.replace(str(server.port), "PORT") or '""'

    @property
    def prefixes(self):
        """An endpoint for each set of keys, to write each key once."""
        return list({prefix: (port, prefix) for port, prefix in self.endpoints}.values())

    def cpu_seconds(self):
        """User and system time of all processes so far, with children that have ended."""
        ticks = 0
        for server in self.servers:
            with open(f"/proc/{server.pid}/stat", encoding="ascii") as stat:
                # After the name, which may hold anything but ends with the last bracket, come the
                # fields from the third on: utime, stime, cutime and cstime are 14 to 17.
                fields = stat.read().rpartition(")")[2].split()
            ticks += sum(int(field) for field in fields[11:15])
        return ticks / TICKS_PER_SECOND

    def exact_cpu_seconds(self):
        """The scheduler's count for all threads, in nanoseconds rather than ticks. It leaves out
        children, and lags for a thread that is running."""
        # This is how clock_getcpuclockid(3), which Python lacks, names the clock of a process.
        return sum(time.clock_gettime(~server.pid << 3 | 2) for server in self.servers)

    def end(self):
        """Kills the processes. Returns the most memory that was resident, in MiB, summed over them."""
        kib = 0
        ended = [server for server in self.servers if server.process.poll() is not None]
        for server in self.servers:
            if server in ended:
                continue
            with open(f"/proc/{server.pid}/status", encoding="ascii") as status:
                kib += next(int(line.split()[1]) for line in status if line.startswith("VmHWM:"))
            server.kill()
        if ended:
            raise AssertionError(f"a server has ended by itself: {ended[0].log_text()[-2000:]}")
        return kib / 1024


class Peer(kindred.RedisServer):
    def command(self, *more):
        return [PEER, *super().command(*more)[1:]]


def peer_has_waitaof():
    with kindred.temporary_directory() as folder:
        (server,) = redis_memory(folder, 0).servers
        with server.client() as client:
            return client("command", "info", "waitaof") != [None]


def redis_memory(folder, _keys):
    server = Peer(os.path.join(folder, "redis"), kindred.free_port(),
                  "--appendonly", "no")
    return Group([server.start().wait_ready(START_SECONDS)])


def redis_always(folder, _keys):
    server = Peer(os.path.join(folder, "redis"), kindred.free_port(),
                  "--appendonly", "yes", "--appendfsync", "always")
    return Group([server.start().wait_ready(START_SECONDS)])


def redis_cluster(folder, _keys, *arguments):
    first = kindred.free_port(CLUSTER_NODES)
    servers = [Peer(
        os.path.join(folder, f"redis-{port}"), port, "--appendonly", "yes", "--appendfsync",
        "always", "--cluster-enabled", "yes", "--cluster-port", port + 100,
        "--repl-diskless-sync-delay", "0", *arguments)
               for port in range(first, first + CLUSTER_NODES)]
    for server in servers:
        server.start()
    for server in servers:
        server.wait_ready(START_SECONDS)
    made = subprocess.run(
        ["redis-cli", "--cluster", "create", *(f"127.0.0.1:{server.port}" for server in servers),
         "--cluster-replicas", str(REPLICAS), "--cluster-yes"],
        capture_output=True, text=True, timeout=START_SECONDS * kindred.SLOWNESS, check=False)
    if made.returncode != 0:
        raise AssertionError(f"redis-cli --cluster create: {made.stdout}{made.stderr}")
    for server in servers:
        kindred.wait_until(lambda s=server: _is_settled(s), START_SECONDS,
                           f"port {server.port} has its place in the Redis Cluster")
    endpoints = [(port, f"key:{{{tag}}}:") for port, tag in _hash_tags(servers).items()]
    return _replicated_group(servers, endpoints)


def redis_replicated(folder, _keys, *arguments):
    """One master and its replicas."""
    first = kindred.free_port(1 + REPLICAS)
    servers = [Peer(
        os.path.join(folder, f"redis-{port}"), port, "--appendonly", "yes", "--appendfsync",
        "always", "--repl-diskless-sync-delay", "0", *arguments,
        *(("--replicaof", "127.0.0.1", first) if port != first else ())
    ).start().wait_ready(START_SECONDS) for port in range(first, first + 1 + REPLICAS)]
    kindred.wait_until(lambda: all(map(_replicates, servers)), START_SECONDS, "replicas are online")
    return _replicated_group(servers, [(first, "key:")])


def _replicated_group(servers, endpoints):
    group = Group(servers, endpoints)
    try:
        if sum(_acknowledge_without_delay(server) for server in servers):
            group.command_line += "  # and TCP_NODELAY on the replicas' links, set from outside"
    except OSError as error:
        group.command_line += f"  # TCP_NODELAY on the replicas' links is unchecked: {error}"
    return group


def _acknowledge_without_delay(server):
    """Sets TCP_NODELAY on a replica's connection to its master. Returns whether it was missing.

    Valkey 9.1 leaves Nagle's algorithm on there, and has no setting for it. When all clients of a
    master wait, the master sends nothing, and the kernel holds back the replica's acknowledgement
    for the 40 ms of a delayed ACK. That would be the peer's p99, and would flatter Kindred."""
    with server.client() as client:
        link = re.search(rb" fd=(\d+)", client("client", "list", "type", "master"))
    if link is None:
        return False
    process = os.pidfd_open(server.pid)
    copy = ctypes.CDLL(None, use_errno=True).syscall(SYS_PIDFD_GETFD, process, int(link[1]), 0)
    os.close(process)
    if copy < 0:
        raise OSError(f"pidfd_getfd: {os.strerror(ctypes.get_errno())}")
    with socket.socket(fileno=copy) as connection:
        missing = not connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return missing


def _is_settled(server):
    with server.client() as client:
        return b"cluster_state:ok" in client("cluster", "info") and _replicates(server)


def _replicates(server):
    """This master has its replicas, or this replica has the data."""
    replication = kindred.info(server, "replication")
    if replication["role"] == "master":
        return all("state=online" in replication.get(f"slave{number}", "")
                   for number in range(REPLICAS))
    return replication.get("master_link_status") == "up"


def _hash_tags(servers):
    """Each master's port with a hash tag whose keys live there: what redis-benchmark --cluster
    does, too, and the only way to tell a redis-benchmark process to stay with one master."""
    with servers[0].client() as client:
        ranges = [(first, last, master[1])
                  for first, last, master, *_ in client("cluster", "slots")]
        tags = {}
        for number in range(1000):
            slot = client("cluster", "keyslot", str(number))
            port = next(port for first, last, port in ranges if first <= slot <= last)
            tags.setdefault(port, number)
            if len(tags) == MASTERS:
                return tags
    raise AssertionError(f"not {MASTERS} masters: {ranges}")


def kindred_one(folder, _keys, *arguments):
    server = kindred.Server(os.path.join(folder, "node-1"), kindred.free_port(), *arguments)
    return Group([server.start().wait_ready(START_SECONDS)])


def little_cache(keys):
    return "--cache-bytes", max(keys * (KEY_BYTES + VALUE_BYTES) // DATA_PER_CACHE, CACHE_BYTES_MIN)


def kindred_little(folder, keys):
    return kindred_one(folder, keys, *little_cache(keys))


class PlainStore(kindred.Server):
    """plain_store.cc, with as many threads as Kindred has by default."""

    def command(self, *more):
        return [PLAIN_STORE, str(self.port), self.directory, *self.options, *more]


def plain_store(folder, keys):
    server = PlainStore(os.path.join(folder, "plain"), kindred.free_port(), *little_cache(keys))
    return Group([server.start().wait_ready(START_SECONDS)])


def kindred_cold(folder, keys):
    return kindred_one(folder, keys, "--cache-bytes", COLD_CACHE_MIB << 20)


class Kvrocks(kindred.Server):
    def command(self, *more):
        os.makedirs(self.directory, exist_ok=True)
        return [KVROCKS, "--port", str(self.port), "--bind", "127.0.0.1", "--dir", self.directory,
                "--log-dir", "stdout", *self.options, *more]


def kvrocks(folder, _keys, *arguments):
    server = Kvrocks(os.path.join(folder, "kvrocks"), kindred.free_port(),
                     "--workers", os.cpu_count() or 1, "--rocksdb.block_cache_size", COLD_CACHE_MIB,
                     *arguments)
    return Group([server.start().wait_ready(START_SECONDS)])


def kindred_three(folder, _keys, *arguments):
    # Each node has its share of the machine, as `kindred local` gives it.
    threads = max(1, (os.cpu_count() or 1) // 3)
    return Group(kindred.Cluster(folder, 3, ("--threads", threads, *arguments)).start())


def kindred_five(folder, _keys, *arguments):
    threads = max(1, (os.cpu_count() or 1) // 5)
    return Group(kindred.Cluster(folder, 5, ("--threads", threads, *arguments)).start())


def kindred_five_not_atomic(folder, keys):
    return kindred_five(folder, keys, "--atomic-multi-key", "no")


def kindred_six(folder, _keys):
    threads = max(1, (os.cpu_count() or 1) // 6)
    return Group(kindred.Cluster(folder, 6, ("--threads", threads)).start())


def kindred_three_by_slot(folder, keys, *arguments):
    """Its clients use the cluster port, which orders a pipeline as Redis Cluster does."""
    nodes = kindred_three(folder, keys, *arguments).servers
    return Group(nodes, [(node.cluster_port, "key:") for node in nodes])


def full_cache(keys):
    return "--maxmemory", keys * (KEY_BYTES + VALUE_BYTES), "--maxmemory-policy", "allkeys-lru"


def redis_cluster_full(folder, keys):
    # The backlog counts against maxmemory, and its default of 10 MB would leave no room for keys.
    return redis_cluster(folder, keys, *full_cache(keys), "--repl-backlog-size", "1mb")


def kindred_three_full(folder, keys):
    return kindred_three_by_slot(folder, keys, *full_cache(keys))


def kindred_three_read_one(folder, keys):
    return kindred_three_by_slot(folder, keys, "--read-quorum", "1")


def kindred_three_atomic(folder, keys):
    return kindred_three(folder, keys, "--atomic-multi-key", "yes")


def kindred_three_not_atomic(folder, keys):
    return kindred_three(folder, keys, "--atomic-multi-key", "no")


def kindred_three_colocated(folder, keys):
    return kindred_three(folder, keys, "--colocate", "bull:*:")


# By name, with what the report calls them. Clients use the standalone port unless that says otherwise.
SERVERS = {
    "redis_memory": (redis_memory, "one server without persistence"),
    "redis_always": (redis_always, "one server, appendfsync always"),
    "redis_cluster": (redis_cluster, "cluster of 3 + 6, appendfsync always"),
    "redis_cluster_full": (redis_cluster_full, "cluster of 3 + 6, at maxmemory"),
    "plain_store": (plain_store, "RocksDB by itself, cache of a tenth"),
    "kvrocks": (kvrocks, "Kvrocks, 64 MB of cache"),
    "kindred_one": (kindred_one, "Kindred, one node"),
    "kindred_little": (kindred_little, "Kindred, one node, cache of a tenth"),
    "kindred_cold": (kindred_cold, "Kindred, one node, 64 MB of cache"),
    "kindred_three": (kindred_three, "Kindred, three nodes"),
    "kindred_five": (kindred_five, "Kindred, five nodes"),
    "kindred_five_not_atomic": (kindred_five_not_atomic, "Kindred, five nodes, atomic-multi-key no"),
    "kindred_six": (kindred_six, "Kindred, six nodes"),
    "kindred_three_by_slot": (kindred_three_by_slot, "Kindred, three nodes, cluster port"),
    "kindred_three_full": (kindred_three_full, "Kindred, three nodes, cluster port, at maxmemory"),
    "kindred_three_read_one": (kindred_three_read_one,
                               "Kindred, three nodes, cluster port, read-quorum 1"),
    "kindred_three_colocated": (kindred_three_colocated, "Kindred, three nodes, colocate bull:*:"),
    "kindred_three_atomic": (kindred_three_atomic, "Kindred, three nodes, atomic-multi-key yes"),
    "kindred_three_not_atomic": (kindred_three_not_atomic,
                                 "Kindred, three nodes, atomic-multi-key no"),
}
