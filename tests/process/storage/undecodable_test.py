"""Stored bytes that have the right checksum and do not decode are damage, like a wrong checksum: a
node that is alone says so and serves what it can, and a member gets its data anew."""

import contextlib
import os
import struct

from disk_damage_test import log_of, refusal
from kindred import Cluster, ReplyError, Server, free_port, info, run, wait_until

BLOCK_BYTES = 32 << 10
# Each is (bytes in the log, what takes their place).
RECORD = (b"\x0bthe payload", b"\x7fthe payload")  # it is shorter than it says
KEY = (b"\x00victim", b"\xeevictim")  # of a database that does not exist
LIFE = (b"\x04life\x09\x01", b"\x04life\x09\x7f")  # an unknown format, in the column `meta`


def masked_crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    crc ^= 0xFFFFFFFF
    return ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF


def rewrite_log(server, old, new):
    """With checksums that fit (src/storage/wal/log_format.h)."""
    with open(log_of(server), "r+b") as file:
        log, at, changed = file.read(), 0, 0
        while at + 7 <= len(log):
            length, kind = struct.unpack_from("<HB", log, at + 4)
            data = log[at + 7:at + 7 + length]
            if old in data:
                data = data.replace(old, new)
                file.seek(at)
                file.write(struct.pack("<IHB", masked_crc32c(bytes([kind]) + data), length, kind))
                file.write(data)
                changed += 1
            at += 7 + length
            if kind == 0 or -at % BLOCK_BYTES < 7:
                at += -at % BLOCK_BYTES
    assert changed > 0, f"{old} is not in the log"


def write(server):
    with server.client() as client:
        client("consistency", "w", "all")
        assert client("set", "victim", "the payload", "ex", 100_000) == "OK"
        assert client("set", "bystander", "whole") == "OK"


def alone_with(directory, change):
    server = Server(os.path.join(directory, "node"), free_port()).start().wait_ready()
    write(server)
    server.kill()
    rewrite_log(server, *change)
    return server


def check_that_it_tells_and_goes_on(server, *commands):
    with server.client() as client:
        for reply in client.pipeline(commands):
            assert isinstance(reply, ReplyError), reply
        wait_until(lambda: "does not decode" in server.log_text(), what="the damage is told")
        assert client("get", "bystander") == b"whole"
    assert server.stop() == 0


def test_a_record_is_never_answered_as_missing(directory):
    server = alone_with(directory, RECORD).start().wait_ready()
    check_that_it_tells_and_goes_on(server, ("get", "victim"), ("append", "victim", "x"),
                                    ("keys", "*"))


def test_a_key_of_no_database_fails_the_scans_that_meet_it(directory):
    server = alone_with(directory, KEY)
    server.start("--maxmemory", "1gb", "--maxmemory-policy", "volatile-ttl").wait_ready()
    check_that_it_tells_and_goes_on(server, ("keys", "*"))


def test_what_a_start_needs_is_refused_by_name(directory):
    assert '"life" is damaged' in refusal(alone_with(directory, LIFE))


def check_that_a_member_heals(directory, change):
    cluster = Cluster(directory, options=("--vnodes", 16, "--request-timeout-ms", 10000)).start()
    server = cluster[1]
    write(server)
    server.kill()
    rewrite_log(server, *change)
    server.start().wait_ready()
    # A start does not read the records. The damage is found by the first read of this one.
    with contextlib.suppress(OSError), server.client() as client:
        client.send("with", "r", "local", "get", "victim")
    wait_until(lambda: "all data will be copied" in server.log_text(), 30.0, "it has a successor")
    server.wait_ready()
    wait_until(lambda: info(server, "kindred")["filling"] == "0", 60.0, "it is filled")
    with server.client() as client:
        assert client("with", "r", "local", "get", "victim") == b"the payload"


def test_a_member_with_such_a_record_gets_its_data_anew(directory):
    check_that_a_member_heals(directory, RECORD)


def test_a_member_that_cannot_start_gets_its_data_anew(directory):
    check_that_a_member_heals(directory, LIFE)


if __name__ == "__main__":
    run(globals())
