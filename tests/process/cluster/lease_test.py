"""Read leases with real processes: a node that stood still, or was cut off, does not answer by a
lease that has ended meanwhile, and a write waits for such a node no longer than a lease lasts."""

import select
import time

from kindred import SLOWNESS, Cluster, check_time, run

LEASE = 0.06
# For the way to the client, on a machine that does other things, too.
MARGIN = 0.3 * SLOWNESS
# A client at a node is answered by leases when it has read for so long: the first reads ask.
READING = LEASE / 3
ROUNDS = 12
# A node whose log was slow takes no leases for 2 s, and a start may well make it slow.
LEASES_WITHIN = 10.0 * SLOWNESS


def _reader_and_writer(cluster, key):
    """A node that is not the key's primary, and one that is another still."""
    with cluster[0].client() as client:
        owners = client("owners", key)
    replicas = owners[owners.index(b"replicas") + 1]
    ports = [replica[replica.index(b"port") + 1] for replica in replicas]
    primary, *others = [next(s for s in cluster if s.port == port) for port in ports]
    return others[0], primary


def _read_until_leased(client, key, value):
    end = time.monotonic() + READING
    while time.monotonic() < end:
        assert client("get", key) == value


def test_a_node_that_stood_still_does_not_answer_what_was_before(directory):
    cluster = Cluster(directory).start()
    key = "k"
    reader, writer = _reader_and_writer(cluster, key)
    took = []
    with reader.client() as read, writer.client() as write:
        write("set", key, "0")
        end = time.monotonic() + LEASES_WITHIN
        while len(took) < ROUNDS or (max(took) < LEASE / 4 and time.monotonic() < end):
            number = len(took) + 1
            _read_until_leased(read, key, str(number - 1).encode())
            reader.pause()
            began = time.monotonic()
            assert write("set", key, number) == "OK"
            took.append(time.monotonic() - began)
            read.send("get", key)  # it lies in the socket when the node goes on
            reader.resume()
            assert read.read() == str(number).encode()
    print("    writes while a reader stood still: "
          f"{', '.join(f'{1000 * seconds:.0f}' for seconds in took)} ms")
    assert max(took) >= LEASE / 4, "no lease was in use"
    check_time(max(took), LEASE + MARGIN, "the slowest write")


def test_a_write_waits_for_a_dead_reader_as_long_as_a_lease_lasts(directory):
    cluster = Cluster(directory).start()
    key = "k"
    reader, writer = _reader_and_writer(cluster, key)
    with reader.client() as read, writer.client() as write:
        write("set", key, "old")
        _read_until_leased(read, key, b"old")
        reader.kill()
        began = time.monotonic()
        assert write("set", key, "new") == "OK"
        first = time.monotonic() - began
        began = time.monotonic()
        assert write("set", key, "newer") == "OK"
        second = time.monotonic() - began
    print(f"    after kill -9 of a reader: {1000 * first:.0f} ms, then {1000 * second:.0f} ms")
    check_time(first, LEASE + MARGIN, "the first write")


def test_without_leases_every_read_asks(directory):
    cluster = Cluster(directory, options=("--read-lease-ms", 0)).start()
    key = "k"
    reader, writer = _reader_and_writer(cluster, key)
    with reader.client() as read, writer.client() as write:
        write("set", key, "0")
        _read_until_leased(read, key, b"0")
        others = [server for server in cluster if server is not reader]
        for server in others:
            server.pause()
        read.send("get", key)
        answered, _, _ = select.select([read.socket], [], [], 2 * LEASE)
        for server in others:
            server.resume()
        assert not answered, "nobody else has been asked"
        assert read.read() == b"0"


if __name__ == "__main__":
    run(globals())
