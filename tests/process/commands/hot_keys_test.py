"""Which keys are hot: `kindred hot` asks all nodes, INFO and KINDRED HOT tell of one, and redis-cli
--hotkeys finds them as with Redis."""

import re
import subprocess

from kindred import Cluster, ReplyError, Server, free_port, info, run, run_binary

EVIL = b"evil\r\nrole:slave\x1b[2J\",db=9"
LONG = b"long" * 25_000
ROW = re.compile(r' *([\d.]+) +(\d+) % +(\d+)  (127\.0\.0\.1:\d+) +(".*")')


def use(server, key, times, db=0):
    """One command in four writes. As long as a node gets less than 1000 commands it misses none."""
    with server.client() as client:
        client("select", db)
        replies = client.pipeline([("set", key, 1) if number % 4 == 0 else ("get", key)
                                   for number in range(times)])
        assert not [reply for reply in replies if isinstance(reply, ReplyError)], replies


def hot(server, *options):
    """The rows of the table, as tuples of text."""
    code, output, errors = run_binary("hot", f"127.0.0.1:{server.port}", *options)
    assert (code, errors) == (0, ""), (code, errors)
    rows = [ROW.fullmatch(line) for line in output.splitlines()[1:]]
    assert all(rows), output
    return [row.groups() for row in rows]


def test_the_hottest_keys_of_all_nodes_are_one_table(directory):
    # No node is taken for dead because the machine is busy.
    cluster = Cluster(directory, options=("--suspect-after-ms", 5000)).start()
    own = [f'"at node {number}"' for number in range(len(cluster))]
    strange = [r'"evil\r\nrole:slave\x1b[2J\",db=9"', f'"{"long" * 32}... (99872 more bytes)"']
    use(cluster[1], EVIL, 40)
    use(cluster[1], LONG, 40)
    for number, server in enumerate(cluster):
        use(server, f"at node {number}", 120, db=3)
        use(server, "everywhere", 200)
    for server in cluster:
        first, *others = hot(server)
        assert first[4] == '"everywhere"', first
        with server.client() as client:
            owner = client("owners", "everywhere")[5][0]
        assert first[3] == f"127.0.0.1:{owner[5]}", (first, owner)
        assert sorted((row[4], row[2]) for row in others) == sorted(
            [(key, "3") for key in own] + [(key, "0") for key in strange]), others
        assert all(15 <= int(row[1]) <= 30 for row in (first, *others)), (first, others)
    assert [row[4] for row in hot(cluster[0], "--count", 1)] == ['"everywhere"']

    # One node alone tells of its own clients.
    with cluster[2].client() as client:
        told = client("kindred", "hot")
    assert sorted(key[1] for key in told) == [b"at node 2", b"everywhere"], told
    lines = info(cluster[1], "hotkeys")
    assert sorted(lines) == [f"hotkey_{number}" for number in range(1, 5)], lines
    assert any(line.startswith(r'key="evil\r\nrole:slave\x1b[2J\"\x2cdb=9",db=0,')
               for line in lines.values()), lines

    cluster[2].kill()
    cluster.wait_ready(alive=2)
    assert sorted(row[4] for row in hot(cluster[0])) == sorted(
        ['"everywhere"', *own[:2], *strange])


def test_redis_cli_finds_them_where_uses_are_counted(directory):
    server = Server(f"{directory}/node", free_port(), "--maxmemory-policy", "allkeys-lfu")
    server.start().wait_ready()
    with server.client() as client:
        client.pipeline([("set", f"key:{number}", 1) for number in range(50)])
        client.pipeline([("get", "key:7")] * 5000)
    output = subprocess.run(["redis-cli", "-p", str(server.port), "--hotkeys"], text=True,
                            capture_output=True, timeout=60, check=True).stdout
    summary = output.partition("summary")[2]
    assert re.search(r'^hot key found with counter: \d+\tkeyname: "?(\S+?)"?$', summary,
                     re.MULTILINE).group(1) == "key:7", output


run(globals())
