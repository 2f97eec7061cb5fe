"""Logs with damaged bytes: the server does not drop in silence what was written behind them. It
refuses to start, and `kindred salvage` keeps all that is whole. What a crash leaves it opens."""

import os
import pathlib
import shutil

from kindred import Server, free_port, run, run_binary, wait_until

WRITES = 100  # Values have two digits: a shorter one and a random byte could spell another.
RECYCLED_TYPE = 5  # one bit away from the type of a whole group


def log_of(server):
    """The newest write-ahead log."""
    names = [name for name in os.listdir(server.directory) if name.endswith(".log")]
    return os.path.join(server.directory, max(names))


def written_and_killed(directory, *options):
    """A server that has answered some writes, and was killed."""
    server = Server(os.path.join(directory, "node"), free_port(), *options).start().wait_ready()
    with server.client() as client:
        for number in range(WRITES):
            assert client("set", f"key:{number}", f"value:{number:02}") == "OK"
    server.kill()
    return server


def damage(path, part):
    """Changes the byte in the middle of `part`, of which there is one."""
    with open(path, "r+b") as file:
        data = file.read()
        assert data.count(part) == 1, data.count(part)
        file.seek(data.index(part) + len(part) // 2)
        file.write(bytes([data[file.tell()] ^ 0xFF]))


def lose_sync_mark(server):
    """After a power cut it may be missing, or of no use."""
    mark = os.path.join(server.directory, "000000.synced")
    if os.path.exists(mark):
        os.remove(mark)


def refusal(server):
    code, _, error = run_binary(*server.command()[1:])
    assert code == 1, (code, error)
    return error.splitlines()[-1]


def values(server):
    with server.client() as client:
        return client.pipeline([("get", f"key:{number}") for number in range(WRITES)])


def all_values(without=()):
    return [None if number in without else f"value:{number:02}".encode() for number in range(WRITES)]


def test_a_damaged_byte_is_told_and_what_is_whole_is_kept(directory):
    server = written_and_killed(directory)
    log = log_of(server)
    damage(log, b"value:20")
    damage(log, b"value:50")
    with open(log, "rb") as file:
        damaged = file.read()
    error = refusal(server)
    print(f"    {error}")
    assert log in error and f"kindred salvage {server.directory}" in error
    assert refusal(server) == error, "nothing has changed"

    code, output, error = run_binary("salvage", server.directory)
    print(f"    {output.strip()}{error}")
    assert code == 0 and f"{log}.damaged" in output
    with open(log + ".damaged", "rb") as file:
        assert file.read() == damaged
    server.start().wait_ready()
    assert values(server) == all_values(without=(20, 50))
    with server.client() as client:
        assert client("dbsize") == WRITES - 2
    assert "was not shut down cleanly" in server.log_text()
    with server.client() as client:
        assert client("set", "key:20", "value:20") == "OK"
    server.kill()
    server.start().wait_ready()
    assert values(server) == all_values(without=(50,))


def test_damage_after_an_orderly_end_is_told(directory):
    server = written_and_killed(directory)
    server.start().wait_ready()
    with server.client() as client:
        for number in range(WRITES):
            assert client("set", f"key:{number}", f"again:{number:02}") == "OK"
    assert server.stop() == 0
    damage(log_of(server), b"again:20")
    assert "is damaged" in refusal(server)
    assert run_binary("salvage", server.directory)[0] == 0
    server.start().wait_ready()
    assert values(server) == [b"value:20" if number == 20 else f"again:{number:02}".encode()
                              for number in range(WRITES)]
    wait_until(lambda: " ready: " in server.log_text().splitlines()[-1], what="the start is logged")
    assert "was not shut down cleanly" in server.log_text().splitlines()[-2]


def test_damage_to_the_last_acknowledged_write_is_told(directory):
    server = written_and_killed(directory)
    damage(log_of(server), f"value:{WRITES - 1}".encode())
    assert "is damaged" in refusal(server)
    assert run_binary("salvage", server.directory)[0] == 0
    assert values(server.start().wait_ready()) == all_values(without=(WRITES - 1,))


def test_a_torn_tail_is_what_a_crash_leaves(directory):
    for policy in ("always", "everysec"):
        folder = os.path.join(directory, policy)
        os.mkdir(folder)
        server = written_and_killed(folder, "--appendfsync", policy)
        damage(log_of(server), f"value:{WRITES - 1}".encode())
        lose_sync_mark(server)
        server.start().wait_ready()
        assert values(server) == all_values(without=(WRITES - 1,))
        server.kill()


def fragment_offsets(data):
    """Of one block of fragments (wal/log_format.h)."""
    offsets, end = [], 0
    while any(data[end:end + 7]):
        offsets.append(end)
        end += 7 + int.from_bytes(data[end + 4:end + 6], "little")
    assert len(offsets) > 1 and end < 32768, (offsets, end)
    return offsets


def manifest_of(server):
    return max(pathlib.Path(server.directory).glob("MANIFEST-*"))


def set_type_of_last_fragment(path, fragment_type):
    with open(path, "r+b") as file:
        file.seek(fragment_offsets(file.read())[-1] + 6)
        file.write(bytes([fragment_type]))


def test_a_tail_that_looks_like_a_recycled_log_does_not_stop_the_start(directory):
    for policy in ("always", "everysec"):
        folder = os.path.join(directory, policy)
        os.mkdir(folder)
        server = written_and_killed(folder, "--appendfsync", policy)
        set_type_of_last_fragment(log_of(server), RECYCLED_TYPE)
        lose_sync_mark(server)
        server.start().wait_ready()
        assert values(server)[:-1] == all_values()[:-1]
        server.kill()


def test_a_manifest_that_looks_like_a_recycled_log_is_refused(directory):
    server = written_and_killed(directory)
    set_type_of_last_fragment(manifest_of(server), RECYCLED_TYPE)
    assert "MANIFEST is damaged" in refusal(server)
    lose_sync_mark(server)
    assert "checksum mismatch" in refusal(server)


def test_a_manifest_that_has_lost_synced_records_is_refused_and_a_torn_one_is_not(directory):
    server = Server(os.path.join(directory, "node"), free_port())
    for start in range(3):  # Each makes a table of the log before.
        with server.start().wait_ready().client() as client:
            assert client("set", start, "value") == "OK"
        server.kill()
    manifest = manifest_of(server)
    whole = manifest.read_bytes()
    offsets = fragment_offsets(whole)
    for offset in reversed(offsets):
        too_long = bytearray(whole)
        too_long[offset + 5] ^= 0x40
        for damaged in too_long, whole[:offset], whole[:offset] + bytes(7) + whole[offset + 7:]:
            manifest.write_bytes(damaged)
            assert f"cannot be read: its MANIFEST is damaged at byte {offset};" in refusal(server)
    manifest.write_bytes(whole + whole[offsets[-1]:-1])
    with server.start().wait_ready().client() as client:
        assert client("mget", 0, 1, 2) == [b"value"] * 3


def test_without_syncs_a_crash_may_leave_holes(directory):
    """Pages reach the disk in any order, so that a later write may be there without an earlier."""
    server = written_and_killed(directory, "--appendfsync", "no")
    damage(log_of(server), b"value:20")
    server.start().wait_ready()
    assert values(server) == all_values(without=range(20, WRITES))


def test_salvage_gives_a_large_value_whose_patch_is_lost_the_header_of_what_is_left(directory):
    server, large = Server(os.path.join(directory, "node"), free_port()), os.urandom(8 << 20)
    with server.start().wait_ready().client() as client:
        client("set", "large", large)
        client("append", "large", "the lost patch")
        client("append", "large", "a later one")
    server.kill()
    damage(log_of(server), b"the lost patch")
    assert run_binary("salvage", server.directory)[0] == 0
    with server.start().wait_ready().client() as client:
        assert client("get", "large") == large


def test_salvage_leaves_alone_what_is_no_ones_or_in_use_or_whole(directory):
    code, _, error = run_binary("salvage", directory)
    assert code == 1 and "is not a node's data directory" in error, error
    server = written_and_killed(directory)
    server.start().wait_ready()
    code, _, error = run_binary("salvage", server.directory)
    assert code == 1 and "is in use by another process" in error, error
    server.kill()
    copy = os.path.join(directory, "copy")
    shutil.copytree(server.directory, copy)
    code, output, _ = run_binary("salvage", copy)
    assert code == 0 and "nothing was changed" in output, output
    assert sorted(os.listdir(copy)) == sorted(os.listdir(server.directory))


if __name__ == "__main__":
    run(globals())
