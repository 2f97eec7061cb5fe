"""A load of transactions, and the check that a snapshot holds each whole or not at all."""

import random
import threading

ACCOUNTS = [f"account:{i}" for i in range(20)]


class Bank(threading.Thread):
    """Transfers money, adds jobs, and moves jobs from one list to another."""

    def __init__(self, server, name):
        super().__init__(name=name, daemon=True)
        self.client, self.acknowledged, self.goes_on = server.client(timeout=30), [], True
        self.start()

    def run(self):
        draw = random.Random(self.name)
        for number in range(1_000_000):
            if not self.goes_on:
                return
            (payer, payee), job = draw.sample(ACCOUNTS, 2), f"{self.name}:{number:0200}".encode()
            *_, done, _ = self.client.pipeline([
                ("multi",), ("decrby", payer, number), ("incrby", payee, number),
                ("rpush", "waiting", job), ("incr", "jobs"), ("exec",),
                ("lmove", "waiting", "taken", "left", "right") if number % 2 else ("ping",)])
            if isinstance(done, list):
                self.acknowledged.append(job)

    def stop(self):
        assert self.is_alive()
        self.goes_on = False
        self.join()


def check_bank(client, acknowledged):
    assert sum(int(balance or 0) for balance in client("mget", *ACCOUNTS)) == 0
    jobs = client("lrange", "waiting", 0, -1) + client("lrange", "taken", 0, -1)
    assert len(jobs) == len(set(jobs)) == int(client("get", "jobs"))
    assert acknowledged <= set(jobs)
