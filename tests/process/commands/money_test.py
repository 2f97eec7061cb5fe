"""Money goes to and fro between accounts that are keys of different slots, by transactions and by
scripts, on a node that stands alone and on three: whoever reads all accounts as one finds the same
sum, also after each `kill -9`."""

import itertools
import random
import threading

from kindred import Cluster, ReplyError, Server, free_port, run, wait_until

ACCOUNTS = [f"account{number}" for number in range(6)]
SUM = 100 * len(ACCOUNTS)
MOVE = """redis.call('decrby', KEYS[1], ARGV[1])
          return redis.call('incrby', KEYS[2], ARGV[1])"""


def sum_of_all(client):
    *_, balances = client.pipeline([("MULTI",), *(("GET", name) for name in ACCOUNTS), ("EXEC",)])
    if isinstance(balances, ReplyError):
        raise balances
    return sum(int(balance) for balance in balances)


def open_accounts(client):
    client("MSET", *itertools.chain.from_iterable((name, 100) for name in ACCOUNTS))


class Bank:
    """Clients that move money, and others that look at all accounts, each at a server until that is
    killed; then at the next one, if there is one that lives."""

    def __init__(self, *servers):
        self.servers = servers
        self.is_open = True
        self.done = {"transactions": 0, "scripts": 0, "reads": 0}
        self.wrong = []
        work = [self.transact, self.transact, self.run_script, self.run_script, self.read, self.read]
        self.threads = [threading.Thread(target=self.run, args=(each, number))
                        for number, each in enumerate(work)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_open = len(self.servers) == 1  # who works at the only server ends with it
        for thread in self.threads:
            thread.join()

    def run(self, work, number):
        draw = random.Random(number)
        while self.is_open:
            try:
                with self.servers[number % len(self.servers)].client() as client:
                    self.work_at(client, work, draw)
            except OSError:  # it is dead
                if len(self.servers) == 1:
                    return
                number += 1

    def work_at(self, client, work, draw):
        while self.is_open:
            try:
                work(client, *draw.sample(ACCOUNTS, 2), draw.randrange(1, 10))
            except ReplyError as error:  # a busy machine may have it refused
                is_unknown = len(self.servers) > 1 and str(error).startswith("NOQUORUM")
                if "nothing was done" not in str(error) and not is_unknown:
                    self.wrong.append(str(error))

    def transact(self, client, source, target, amount):
        *_, reply = client.pipeline([("MULTI",), ("DECRBY", source, amount),
                                     ("INCRBY", target, amount), ("EXEC",)])
        if isinstance(reply, ReplyError):
            raise reply
        self.done["transactions"] += 1

    def run_script(self, client, source, target, amount):
        client("EVAL", MOVE, 2, source, target, amount)
        self.done["scripts"] += 1

    def read(self, client, *_):
        total = sum_of_all(client)
        if total != SUM:
            self.wrong.append(total)
        self.done["reads"] += 1

    def wait_for_more(self, number):
        before = dict(self.done)
        wait_until(lambda: all(self.done[each] >= before[each] + number for each in before), 60)


def test_no_money_is_lost_or_made(directory):
    server = Server(f"{directory}/node", free_port()).start().wait_ready()
    with server.client() as client:
        open_accounts(client)
    for _ in range(4):
        with Bank(server) as bank:
            bank.wait_for_more(60)
            server.kill()
        assert not bank.wrong, bank.wrong[:5]
        server.start().wait_ready()
        with server.client() as client:
            assert sum_of_all(client) == SUM, "after a crash"


def test_no_money_is_lost_or_made_by_three_nodes(directory):
    cluster = Cluster(directory).start()
    with cluster[0].client() as client:
        open_accounts(client)
    with Bank(*cluster) as bank:
        for server in cluster:
            bank.wait_for_more(20)
            server.kill()
            bank.wait_for_more(20)
            server.start()
            cluster.wait_ready()
        for server in cluster:
            server.process.kill()
    assert not bank.wrong, bank.wrong[:5]
    for server in cluster:
        server.process.wait()
    cluster.restart()
    for server in cluster:
        with server.client() as client:
            wait_until(lambda client=client: sum_when_it_can(client) is not None, 20)
            assert sum_of_all(client) == SUM, "after all have died"


def sum_when_it_can(client):
    """None: what the crash has left is still being looked into."""
    try:
        return sum_of_all(client)
    except ReplyError:
        return None


def test_what_needs_several_keys_sees_them_as_one(directory):
    """Two names of which one is there at each moment; each of these commands has keys of several
    slots."""
    server = Server(f"{directory}/node", free_port()).start().wait_ready()
    over = threading.Event()
    seen, wrong = set(), []

    def look():
        with server.client() as client:
            while not over.is_set():
                *_, reply = client.pipeline(
                    [("MULTI",), ("EXISTS", "here", "there"), ("GET", "source"),
                     ("MGET", "copy", "bits"), ("EXEC",)])
                if not isinstance(reply, list) or reply[0] != 1 or reply[2] != [reply[1]] * 2:
                    wrong.append(reply)
                    return
                seen.add(reply[1])

    with server.client() as client:
        assert client("MSETNX", "here", 1, "source", 0, "copy", 0, "bits", 0) == 1
        assert client("MSETNX", "there", 1, "source", 1) == 0
        reader = threading.Thread(target=look)
        reader.start()
        for number in range(1, 100):
            client("RENAME", *(("here", "there") if number % 2 else ("there", "here")))
            client.pipeline([("MULTI",), ("SET", "source", number),
                             ("COPY", "source", "copy", "REPLACE"),
                             ("BITOP", "OR", "bits", "source", "copy"), ("EXEC",)])
        over.set()
        reader.join()
        assert client("MGET", "source", "copy", "bits") == [b"99"] * 3
    assert not wrong, wrong
    assert len(seen) > 1, "nobody has looked while the keys changed"


if __name__ == "__main__":
    run(globals())
