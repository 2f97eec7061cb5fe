"""Transactions in the shapes that rspamd and JuiceFS send. The clients are spread over the nodes."""

import concurrent.futures
import functools
import random
import statistics
import time

import load
from pipeline_load import connect, encoded, exchange

TOKENS = 1500  # of a mail
COMMON_TOKENS = 300  # that all mails have
MAILS = 16  # different ones for each client, which are encoded beforehand


@functools.lru_cache(maxsize=1 << 18)
def _command(text):
    return encoded(text.split())


def _transaction(commands):
    return b"".join(_command(command) for command in ["MULTI", *commands, "EXEC"])


def _mails(commands, keys, client):
    draw = random.Random(client)
    for _ in range(MAILS):
        rare = draw.sample(range(COMMON_TOKENS, keys), TOKENS - COMMON_TOKENS)
        yield [_transaction(command.format(f"token:{token}")
                            for token in [*range(COMMON_TOKENS), *rare] for command in commands)]


def _learn(keys, client):
    """These three yield operations. Each is a list of requests that wait for each other."""
    return _mails(("HINCRBY {} spam 1", "EXPIRE {} 8640000"), keys, client)


def _scan(keys, client):
    return _mails(("HGET {} spam",), keys, client)


def _create_file(keys, client):
    directory = f"directory:{client}"
    for file in random.sample(range(keys), 500):
        yield [encoded(["WATCH", directory]), encoded(["GET", directory]),
               _transaction([f"SET {directory} {file}", f"SET inode:{client}:{file} attributes",
                             "INCRBY used-space 4096", "INCR total-inodes"])]


# The operations of a client, and the number of clients.
SHAPES = {
    "rspamd learns a mail": (_learn, 1),
    "rspamd learns a mail, 16 clients": (_learn, 16),
    "rspamd scans a mail": (_scan, 1),
    "JuiceFS creates a file, 16 clients": (_create_file, 16),
}


def runs(work):
    return work.tool == "transaction"


def full_load(group, work, seconds, _rate=None):
    shape, clients = SHAPES[work.command]
    operations = [list(shape(work.data.keys, client)) for client in range(clients)]
    cpu_before, begun = group.cpu_seconds(), time.perf_counter()

    def run(client):
        times_ms = []
        with connect(group.endpoints[client % len(group.endpoints)][0]) as connection:
            while (sent := time.perf_counter()) < begun + seconds or not times_ms:
                for request in operations[client][len(times_ms) % len(operations[client])]:
                    if b"\r\n*-1\r\n" in exchange(connection, request):
                        raise load.LoadError("the WATCH of a client's own key has failed")
                times_ms.append((time.perf_counter() - sent) * 1000)
        return times_ms

    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        times_ms = sorted(ms for each in pool.map(run, range(clients)) for ms in each)
    took, count = time.perf_counter() - begun, len(times_ms)
    return load.Figures(count / took, statistics.median(times_ms), times_ms[count * 99 // 100],
                        (group.cpu_seconds() - cpu_before) / count * 1e6, took)


def command_lines(_group, work):
    return [f"{work.command}  # see tests/bench/transaction_load.py"]
