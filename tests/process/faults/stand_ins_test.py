"""Five nodes keep each key three times. Two die, and for many keys that is the majority: plain
writes and reads go on, as other nodes stand in, and nothing is lost when they come back."""

from kindred import Cluster, ReplyError, info, run, run_binary, wait_until

KEYS = 400
DELETED = 50
OPTIONS = ("--vnodes", 64, "--anti-entropy-interval", 0)


def call_all(server, commands):
    """Each until it is answered: a node that has just died may have had a part in it."""
    with server.client(timeout=20.0) as client:
        replies = client.pipeline(commands)

        def once_more(command):
            try:
                return [client(*command)]
            except ReplyError:
                return None
        return [wait_until(lambda c=command: once_more(c), 20.0, f"{command} is answered")[0]
                if isinstance(reply, ReplyError) else reply
                for command, reply in zip(commands, replies)]


def hints(server):
    return int(info(server, "kindred")["hints"])


def test_plain_writes_and_reads_go_on_without_two_of_five_nodes(directory):
    cluster = Cluster(directory, 5, OPTIONS).start()
    keys = [f"key:{number}" for number in range(KEYS)]
    assert set(call_all(cluster[0], [("set", key, "old") for key in keys])) == {"OK"}
    gone, left = cluster.servers[3:], cluster.servers[:3]
    for server in gone:
        server.kill()
    cluster.wait_ready(alive=3)
    assert set(call_all(left[0], [("set", key, f"new {key}") for key in keys])) == {"OK"}
    wanted = [f"new {key}".encode() for key in keys]
    for server in left:
        assert call_all(server, [("get", key) for key in keys]) == wanted
    assert sum(hints(server) for server in left) > 0
    assert "hinted writes waiting" in run_binary("status", f"127.0.0.1:{left[0].port}")[1]
    with left[0].client() as client:
        refused = [reply for reply in client.pipeline([("incr", f"n:{key}") for key in keys])
                   if isinstance(reply, ReplyError)]
        strict = [reply for reply in client.pipeline([("with", "strict", "get", k) for k in keys])
                  if isinstance(reply, ReplyError)]
    assert refused and strict, "these need a majority of the key's own replicas"

    assert call_all(left[2], [("del", key) for key in keys[:DELETED]]) == [1] * DELETED
    wanted[:DELETED] = [None] * DELETED

    left[1].kill()  # with what it keeps for others
    assert call_all(left[0], [("get", key) for key in keys]) == wanted, "two of five nodes do"
    left[1].start()
    cluster.wait_ready(alive=3)
    assert call_all(left[1], [("get", key) for key in keys]) == wanted

    for server in gone:
        server.start()
    cluster.wait_ready()
    for server in cluster:
        wait_until(lambda s=server: hints(s) == 0, 30.0, "all hints are delivered")
    assert call_all(cluster[3], [("with", "r", "all", "get", key) for key in keys]) == wanted


run(globals())
