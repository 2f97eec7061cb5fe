"""Clients that each stay with one node, send one request after the other, and note when each was
answered and how. Afterwards they tell what a fault has cost them. All times are time.monotonic().
"""

import collections
import math
import threading
import time

from kindred import SLOWNESS, ReplyError

LOST = "the connection was lost"
# Any other error is wrong, whatever the fault.
EXPECTED_ERRORS = ("NOQUORUM", "TRYAGAIN", "LOADING", LOST)
# No fault of the network explains these, in a reply or in a log: all nodes share one clock.
FALSE_REPORTS = ("far ahead", "not understood")


def owner_ports(client, keys):
    """For each key, the client ports of its replicas. The primary is first."""
    return [tuple(replica[replica.index(b"port") + 1] for replica in reply[-1])
            for reply in client.pipeline([("owners", key) for key in keys])]


def was_refused(error):
    return "nothing was done" in str(error) or str(error).startswith("LOADING")


class TimedClient:
    """Owned by its thread until the load has ended."""

    def __init__(self, server, number):
        self.server = server
        self.number = number
        self.connection = None
        self.served = []  # when
        self.errors = []  # (when, text)

    def __str__(self):
        return f"client {self.number} at port {self.server.port}"

    def connect(self):
        """False while the node is down."""
        try:
            self.connection = self.connection or self.server.client()
        except OSError:
            time.sleep(0.01)
        return self.connection is not None

    def close(self):
        if self.connection:
            self.connection.close()
            self.connection = None

    def ask(self, *commands):
        """Returns the reply to the last command, which may be an error."""
        return self.ask_all(commands)[-1]

    def ask_all(self, commands):
        """Sends the commands at once. They count as one request. REQUIRES: connect()"""
        try:
            replies = self.connection.pipeline(commands)
        except OSError:
            self.close()
            replies = [ReplyError(LOST)] * len(commands)
        now = time.monotonic()
        errors = [(now, str(reply)) for reply in replies if isinstance(reply, ReplyError)]
        self.errors += errors
        if not errors:
            self.served.append(now)
        return replies

    def rate(self, begin, end):
        return sum(begin <= when < end for when in self.served) / (end - begin)

    def longest_wait(self, begin, end):
        """The longest time without a successful reply."""
        times = [begin, *(when for when in self.served if begin < when < end), end]
        return max(later - earlier for earlier, later in zip(times, times[1:]))


class TimedClients:
    """`with` runs a thread for each client. A subclass says in step() what a client does next."""

    def __init__(self, servers, clients_per_node=2):
        self.clients = [TimedClient(server, number)
                        for number, server in enumerate(list(servers) * clients_per_node)]
        self.wrong = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self._run, args=(client,), daemon=True)
                        for client in self.clients]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for thread in self.threads:
            thread.join(30 * SLOWNESS)
            assert not thread.is_alive(), "a client waits for a reply that does not come"

    def step(self, client, number):
        raise NotImplementedError

    def _run(self, client):
        number = 0
        try:
            while not self.stopping.is_set():
                if client.connect():
                    self.step(client, number)
                    number += 1
        except Exception as error:  # pylint: disable=broad-except
            self.wrong.append(f"{client}: {error!r}")
        finally:
            client.close()

    def watch(self, seconds):
        """Lets the clients work, and returns when that began and ended."""
        begin = time.monotonic()
        time.sleep(seconds * SLOWNESS)
        return begin, time.monotonic()

    # --- afterwards ------------------------------------------------------------------------------

    def errors(self, begin=-math.inf, end=math.inf):
        """How often each text was seen."""
        return collections.Counter(text for client in self.clients for when, text in client.errors
                                   if begin <= when < end)

    def longest_wait(self, begin, end):
        return max(client.longest_wait(begin, end) for client in self.clients)

    def lowest_rate_ratio(self, before, during):
        """Of the client whose rate has fallen most from one period to the other."""
        return min(client.rate(*during) / client.rate(*before) if client.rate(*before) else math.inf
                   for client in self.clients)

    def check_replies_and_logs(self, servers):
        assert not self.wrong, self.wrong[:5]
        strange = [text for text in self.errors() if not text.startswith(EXPECTED_ERRORS)]
        assert not strange, strange
        lines = [*self.errors(),
                 *(line for server in servers for line in server.log_text().splitlines())]
        false = [line for line in lines if any(words in line for words in FALSE_REPORTS)]
        assert not false, false[:5]


def print_errors(title, errors):
    for text, times in sorted(errors.items()):
        print(f"    {title}: {times} x {text}")
