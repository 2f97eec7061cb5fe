"""For the tests of imports from a Redis and exports to one: the running command, links that break,
a writing client, and a comparison that does not depend on --verify."""

import contextlib
import os
import signal
import socket
import threading

from kindred import SLOWNESS, RedisServer, ReplyError, Server, free_port, info, wait_until
from random_commands import RandomCommands

FAR_MS = 4_000_000_000_000


def library(name):
    return f"#!lua name={name}\nredis.register_function('{name}', function() return 7 end)"


def start_redis(directory, name="redis", *options):
    return RedisServer(os.path.join(directory, name), free_port(), "--repl-diskless-sync-delay", 0,
                       "--repl-backlog-size", "64mb", "--enable-debug-command", "yes",
                       *options).start().wait_ready()


def start_node(directory, *options):
    return Server(os.path.join(directory, "node"), free_port(), *options).start().wait_ready()


def run_all(server, *commands):
    with server.client() as client:
        replies = client.pipeline(commands)
    assert not [reply for reply in replies if isinstance(reply, ReplyError)], replies
    return replies[-1]


def fill(server):
    """Keys of each type, long enough for several pages of --verify."""
    many = range(450)
    run_all(server, ("set", "text", "x" * 300_000), ("set", b"\xff\r\n", 1, "pxat", FAR_MS),
            ("rpush", "queue", *many), ("sadd", "members", *(f"m{i}" for i in many)),
            *(("hset", "fields", i, i) for i in many), *(("zadd", "ranks", i / 7, i) for i in many),
            *(("xadd", "log", f"1-{i}", "n", i) for i in many), ("xgroup", "create", "log", "g", 0),
            ("xreadgroup", "group", "g", "c", "count", 300, "streams", "log", ">"),
            ("function", "load", library("first")),
            ("select", 3), ("set", "third", 3), ("select", 15), ("set", "last", 15))


def contents(scratch, *servers):
    """Each key's expiry time and digest, as the Redis `scratch` computes it; and the libraries."""
    found = {}
    for server in servers:
        with server.client() as client, scratch.client() as judge:
            for db in range(1 if info(server, "cluster")["cluster_enabled"] == "1" else 16):
                client("select", db)
                for key in client("keys", "*"):
                    payload, expiry = client.pipeline([("dump", key), ("pexpiretime", key)])
                    judge("restore", "key", 0, payload, "replace")
                    found[db, key] = expiry, judge("debug", "digest-value", "key")[0]
            found.update({each[1]: each[-1] for each in client("function", "list", "withcode")})
    return found


def assert_equal(directory, target, *sources):
    scratch = start_redis(directory, "scratch")
    wanted, got = contents(scratch, *sources), contents(scratch, target)
    scratch.kill()
    assert wanted
    assert got == wanted, [(key, wanted.get(key), got.get(key)) for key in {*wanted, *got}
                           if wanted.get(key) != got.get(key)][:10]


def url_of(redis):
    return redis if isinstance(redis, str) else f"redis://127.0.0.1:{redis.port}"


class Transfer(Server):
    """A running subcommand. Its Redis is a URL or has a port, as its node has."""

    def __init__(self, directory, name, *words):
        super().__init__(os.path.join(directory, f"{name}-{len(os.listdir(directory))}"), 0,
                         name, *words)
        self.start()

    def command(self, *more):
        return [self.binary, *self.options, *more]

    def wait_for(self, text, times=1):
        wait_until(lambda: self.log_text().count(text) >= times or self.process.poll() is not None,
                   60, f"the {self.options[0]} says {text!r}")
        assert self.log_text().count(text) >= times, self.log_text()
        return self

    def ends(self, code, *texts):
        assert self.process.wait(90 * SLOWNESS) == code, self.log_text()
        for text in texts:
            assert text in self.log_text(), (text, self.log_text())
        return self

    def switch_over(self):
        self.wait_for("following").signal(signal.SIGINT)
        return self.ends(0, "switched over")


class Import(Transfer):
    def __init__(self, directory, source, target, *options):
        super().__init__(directory, "import", url_of(source), f"127.0.0.1:{target.port}", *options)


class Export(Transfer):
    def __init__(self, directory, source, target, *options):
        super().__init__(directory, "export", f"127.0.0.1:{source.port}", url_of(target), *options)


def wait_applied(redis, key="mark", replicas=1):
    """The import acknowledges only what the target has."""
    with redis.client(timeout=70) as client:
        client("incr", key)
        assert client("wait", replicas, 60_000) == replicas


def full_copies(redis):
    return int(info(redis, "stats")["sync_full"])


def start_redis_cluster(directory):
    """Two masters, with the tags {b} and {a}, and a replica of the first."""
    buses = [free_port() for _ in range(3)]
    nodes = [start_redis(directory, f"redis-{i}", "--cluster-enabled", "yes", "--cluster-port", bus)
             for i, bus in enumerate(buses)]
    for i, node in enumerate(nodes):
        run_all(node, ("cluster", "set-config-epoch", i + 1))
    run_all(nodes[0], ("cluster", "addslotsrange", 0, 8191))
    run_all(nodes[1], ("cluster", "addslotsrange", 8192, 16383))
    for i, node in enumerate(nodes):
        run_all(node, ("cluster", "meet", "127.0.0.1", nodes[i - 1].port, buses[i - 1]))
    wait_until(lambda: all(b"state:ok" in run_all(node, ("cluster", "info")) for node in nodes), 60)
    run_all(nodes[2], ("cluster", "replicate", run_all(nodes[0], ("cluster", "myid"))))
    wait_applied(nodes[0], "{b}")
    return nodes


class Link:
    """A relay to a local port. While `lose` is set, it ends a connection instead of passing on
    a reply for which lose(reply) is true."""

    def __init__(self, server):
        self.server = server
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.is_up = True
        self.lose = None
        self.lost = 0
        self.sockets = []
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._end(self.listener, *self.sockets)
        for each in (self.listener, *self.sockets):
            each.close()

    def cut(self):
        self.is_up = False
        self._end(*self.sockets)

    def heal(self):
        self.is_up = True

    @staticmethod
    def _end(*sockets):
        for each in sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                near = self.listener.accept()[0]
                far = socket.create_connection(("127.0.0.1", self.server.port))
                self.sockets += [near, far]
                for ends in ((near, far, False), (far, near, True)):
                    threading.Thread(target=self._pass_on, args=ends, daemon=True).start()

    def _pass_on(self, sender, receiver, is_reply):
        with contextlib.suppress(OSError):
            receiver.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := sender.recv(65536)) and self.is_up:
                if is_reply and (lose := self.lose) and lose(data):
                    self.lost += 1
                    break
                receiver.sendall(data)
        self._end(sender, receiver)


@contextlib.contextmanager
def writing(redis, seed=1):
    """Random commands of all types, and a counter and a list that show a repeated write."""
    done = threading.Event()

    def write():
        commands = RandomCommands(seed)
        with redis.client() as client:
            while not done.wait(0.005):
                # In a transaction, no command blocks.
                client.pipeline([("incr", "count"), ("multi",), ("rpush", "history", "x"),
                                 *(each for _ in range(3) for each in commands.next()), ("exec",)])

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
        assert thread.is_alive()
    finally:
        done.set()
        thread.join()
