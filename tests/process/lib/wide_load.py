"""Clients that send wide commands on keys of their own, beside one that sends small ones."""

import concurrent.futures
import dataclasses
import os
import pathlib
import time

from kindred import Client, ReplyError

SET_KEYS = "for _, key in ipairs(KEYS) do redis.call('set', key, ARGV[1]) end"
SET_BUILT_KEYS = "for i = 1, ARGV[3] do redis.call('set', ARGV[2] .. ':' .. i, ARGV[1]) end"


def pairs(keys, value):
    return [word for key in keys for word in (key, value)]


def multi(commands):
    return [("multi",), *commands, ("exec",)]


def after_mset(*name):
    return lambda keys, value: [("mset", *pairs(keys, value)), (*name, *keys)]


# What a client sends in one round, for its keys and a value.
ROUNDS = {
    "mset": lambda keys, value: [("mset", *pairs(keys, value))],
    "msetnx": lambda keys, value: [("msetnx", *pairs(keys, value)), ("del", *keys)],
    "msetex": lambda keys, value: [("msetex", len(keys), *pairs(keys, value), "ex", 1000)],
    **{name: after_mset(name) for name in ("mget", "exists", "touch", "del", "unlink")},
    "bitop": after_mset("bitop", "or"),
    "pfmerge": lambda keys, value: [*multi(("pfadd", key, value) for key in keys), ("pfmerge", *keys)],
    "sunionstore": lambda keys, value: [*multi(("sadd", key, value) for key in keys), ("sunionstore", *keys)],
    "zunion": lambda keys, value: [*multi(("zadd", key, 1, value) for key in keys), ("zunion", len(keys), *keys)],
    "lmpop": lambda keys, value: [("lpush", keys[-1], value), ("lmpop", len(keys), *keys, "left")],
    "json.mset": lambda keys, value: [("json.mset", *(word for key in keys for word in (key, "$", f'"{value}"')))],
    "multi": lambda keys, value: multi(("getset", key, value) for key in keys),
    "watch": lambda keys, value: [("watch", *keys), *multi(("set", key, value) for key in keys)],
    "script": lambda keys, value: [("eval", SET_KEYS, len(keys), *keys, value)],
    "undeclared": lambda keys, value: [("eval", SET_BUILT_KEYS, 0, value, keys[0], len(keys))],
}


def cpu_seconds(cluster):
    ticks = (pathlib.Path(f"/proc/{server.pid}/stat").read_text().split()[13:15] for server in cluster)
    return sum(int(user) + int(system) for user, system in ticks) / os.sysconf("SC_CLK_TCK")


@dataclasses.dataclass
class Result:
    seconds: float
    rounds: int
    errors: list
    small_seconds: list  # of each SET of the other client, sorted


def wide_load(servers, kind, clients, keys, value_bytes=10, seconds=0.0, in_turn=False):
    """Each client sends one round, and more until `seconds` are over."""
    def encoded(number):
        commands = ROUNDS[kind]([f"{kind}:{number}:{i}" for i in range(keys)], "v" * value_bytes)
        return b"".join(Client.encode(*command) for command in commands), len(commands)

    def send(number):
        (data, replies), rounds = requests[number], 0
        with servers[number % len(servers)].client(timeout=120) as client:
            while rounds == 0 or time.monotonic() < begun + seconds:
                client.send_raw(data)
                note_errors([client.read() for _ in range(replies)])
                rounds += 1
        return rounds

    def note_errors(replies):
        errors.extend([reply for reply in replies if isinstance(reply, ReplyError)])

    requests, errors, small = [encoded(number) for number in range(clients)], [], []
    with concurrent.futures.ThreadPoolExecutor(1 if in_turn else clients) as pool, \
            servers[0].client(timeout=120) as other:
        begun = time.monotonic()
        sent = [pool.submit(send, number) for number in range(clients)]
        while not small or concurrent.futures.wait(sent, timeout=0.02).not_done:
            before = time.monotonic()
            note_errors(other.pipeline([("set", f"small:{len(small)}", "v")]))
            small.append(time.monotonic() - before)
        return Result(time.monotonic() - begun, sum(each.result() for each in sent), errors, sorted(small))
