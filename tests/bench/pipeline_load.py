"""Loads on one connection: pipelines of 100 units, where a unit is a few commands that a program
sends together. The next pipeline is sent when the last has been answered."""

import hashlib
import random
import socket
import statistics
import time

import load

UNITS_TOGETHER = 100
PIPELINES = 64  # different ones, which are encoded beforehand and sent in turn
SCRIPTS = {
    "BOTH": "redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])",
    "LIMIT": "local n = redis.call('incr', KEYS[1]) redis.call('expire', KEYS[1], 600) return n",
}
# N stands for a random number, VALUE for the data's value, and a name of SCRIPTS for its digest.
UNITS = {
    "SET": "SET key:N VALUE",
    "SET, GET of the same key": "SET key:N VALUE; GET key:N",
    "HSET job, LPUSH queue": "HSET job:N field VALUE; LPUSH jobs N",
    "ZADD, EXPIRE": "ZADD window:N 1 member; EXPIRE window:N 600",
    "LPUSH, LTRIM, LLEN": "LPUSH log N; LTRIM log 0 99; LLEN log",
    "MULTI, INCR, EXPIRE, EXEC": "MULTI; INCR rate:N; EXPIRE rate:N 600; EXEC",
    "Sidekiq's push": "MULTI; SADD queues default; LPUSH queue:default N; EXEC",
    "MULTI, SETEX, PUBLISH, EXEC": "MULTI; SETEX result:N 600 VALUE; PUBLISH result:N done; EXEC",
    "script on two keys of one slot": "EVALSHA BOTH 2 {q}a {q}b",
    "script, PUBLISH": "EVALSHA BOTH 2 {q}a {q}b; PUBLISH events N",
    "script on a random key": "EVALSHA LIMIT 1 limit:N",
    "SET, RENAME": "SET draft:N VALUE; RENAME draft:N final:N",
}
END = b"$3\r\nend\r\n"


def encoded(words):
    words = [word.encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def pipeline(unit, data, draw, units=UNITS_TOGETHER):
    names = {name: hashlib.sha1(text.encode()).hexdigest() for name, text in SCRIPTS.items()}
    names["VALUE"] = data.value
    commands = []
    for _ in range(units):
        number = f"{draw.randrange(data.keys):012}"
        names["N"] = number
        commands += [encoded(names.get(word, word.replace(":N", ":" + number))
                             for word in command.split()) for command in unit.split(";")]
    return b"".join(commands)


def connect(port):
    connection = socket.create_connection(("127.0.0.1", port), timeout=120)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def exchange(connection, request):
    connection.sendall(request + encoded(["ECHO", "end"]))
    replies = b"\r\n"
    while not replies.endswith(END):
        more = connection.recv(1 << 20)
        if not more:
            raise load.LoadError("the server has closed the connection")
        replies += more
    if b"\r\n-" in replies:
        raise load.LoadError(replies.partition(b"\r\n-")[2].partition(b"\r\n")[0].decode())
    return replies


def runs(work):
    return work.tool == "pipeline"


def full_load(group, work, seconds, _rate=None):
    """The latencies are those of whole pipelines."""
    draw = random.Random()
    requests = [pipeline(UNITS[work.command], work.data, draw) for _ in range(PIPELINES)]
    times_ms = []
    with connect(group.endpoints[0][0]) as connection:
        exchange(connection, b"".join(encoded(["SCRIPT", "LOAD", s]) for s in SCRIPTS.values()))
        exchange(connection, requests[-1])
        cpu_before = group.cpu_seconds()
        while sum(times_ms) < seconds * 1000:
            begun = time.perf_counter()
            exchange(connection, requests[len(times_ms) % PIPELINES])
            times_ms.append((time.perf_counter() - begun) * 1000)
    units = UNITS_TOGETHER * len(times_ms)
    return load.Figures(units / sum(times_ms) * 1000, statistics.median(times_ms),
                        sorted(times_ms)[len(times_ms) * 99 // 100],
                        (group.cpu_seconds() - cpu_before) / units * 1e6, sum(times_ms) / 1000)


def command_lines(_group, work):
    return [f"{UNITS[work.command]}  # {UNITS_TOGETHER} times in a pipeline, on one connection"]
