"""With few open files allowed the store keeps its share: fewer clients are let in, and writes go on
however many come."""

import os

from kindred import ReplyError, Server, free_port, info, run

ALLOWED = 400


class FewFiles(Server):
    """A server that may have so many files open."""

    def __init__(self, allowed, *arguments):
        super().__init__(*arguments)
        self.allowed = allowed

    def command(self, *more):
        return ["prlimit", f"--nofile={self.allowed}:{self.allowed}", *super().command(*more)]


def test_clients_get_what_the_store_leaves(directory):
    server = FewFiles(ALLOWED, os.path.join(directory, "node"), free_port(),
                      "--request-timeout-ms", 10_000, "--cache-bytes", "32mb").start().wait_ready()
    maxclients = int(info(server, "clients")["maxclients"])
    print(f"    {ALLOWED} open files, {maxclients} clients")
    assert 50 <= maxclients < ALLOWED
    assert f"maxclients is lowered from 10000 to {maxclients}" in server.log_text()
    # Each comes when the one before has been served, so all that are let in stay.
    clients = []
    refused = 0
    for _ in range(ALLOWED):
        client = server.client()
        try:
            client("ping")
            clients.append(client)
        except (ReplyError, ConnectionError, OSError) as error:
            refused += 1
            assert "max number of clients" in str(error) or not isinstance(error, ReplyError), error
            client.close()
    assert len(clients) == maxclients and refused == ALLOWED - maxclients
    # Beyond several memtables, each of which brings a new log and new tables, and many segments.
    small, large = os.urandom(900), os.urandom(10_000)
    for number in range(250):
        replies = clients[number % len(clients)].pipeline(
            [("set", f"key:{number}:{n}", small if n % 3 else large) for n in range(150)])
        assert set(replies) == {"OK"}, (number, replies[-1])
    assert "disk failure" not in server.log_text()


def test_too_few_are_refused(directory):
    server = FewFiles(200, os.path.join(directory, "node"), free_port())
    server.start()
    assert server.process.wait(20) == 1
    assert "200 open files are allowed, and at least" in server.log_text()


if __name__ == "__main__":
    run(globals())
