"""What the tests of search in a cluster share: an index of numbered hashes, and a client that
searches for each of its writes."""

import struct
import threading

from kindred import ReplyError

SCHEMA = ("prefix", 1, "doc:", "schema", "n", "numeric", "sortable", "kind", "tag")


def document(number):
    """Every tenth one has pages."""
    embedding = struct.pack("1536f", *[number] * 1536) if number % 10 == 0 else b""
    return ("hset", f"doc:{number}", "n", number, "kind", f"k{number % 7}", "blob", embedding)


def count(client, query="*", index="docs"):
    return client("ft.search", index, query, "limit", 0, 0)[0]


def index_format(server, index="docs"):
    with server.client(timeout=30) as client:
        facts = client("ft.info", index)
    return dict(zip(facts[::2], facts[1::2]))["index_format"]


def error_of(client, *command):
    reply = client.pipeline([command])[0]
    assert isinstance(reply, ReplyError), reply
    return str(reply)


class WriteAndSearch(threading.Thread):
    """Adds documents at one node, and expects each at once at another. No command may fail."""

    def __init__(self, writer, reader, documents):
        super().__init__(daemon=True)
        self.writer, self.reader = writer.client(timeout=30), reader.client(timeout=30)
        self.documents = documents
        self.failure = None
        self.stops = threading.Event()

    def run(self):
        try:
            while not self.stops.is_set():
                added = [document(self.documents + i) for i in range(1 + self.documents % 3)]
                commands = added if len(added) == 1 else [("multi",), *added, ("exec",)]
                reply = self.writer.pipeline(commands)[-1]
                assert reply in (3, [3] * len(added)), reply
                self.documents += len(added)
                last = b"%d" % (self.documents - 1)
                found = self.reader("ft.search", "docs", "@n:[0 inf]", "sortby", "n", "desc",
                                    "return", 1, "n", "limit", 0, 1)
                assert found == [self.documents, b"doc:" + last, [b"n", last]], (found, last)
        except Exception as error:  # pylint: disable=broad-except
            self.failure = error

    def work(self, documents):
        wanted = self.documents + documents
        while self.documents < wanted and self.is_alive():
            self.join(0.01)
        assert self.failure is None, repr(self.failure)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stops.set()
        self.join()
        assert self.failure is None, repr(self.failure)
