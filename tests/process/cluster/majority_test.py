"""R and W are a majority of N unless they are set, whatever N becomes; a number below a majority is
warned of."""

import os
import pathlib

from kindred import Cluster, ReplyError, Server, free_port, info, run, run_binary, wait_until

WARNING = "a quorum is below a majority of the replicas"


def levels(client):
    """Of the server, and of the connection."""
    return (client("config", "get", "read-quorum")[1], client("config", "get", "write-quorum")[1],
            *client("consistency")[1::2])


def change_replicas(server, number):
    code, output, errors = run_binary("replicas", f"127.0.0.1:{server.port}", number, seconds=60)
    assert code == 0, errors
    return output


def status(server):
    code, output, errors = run_binary("status", f"127.0.0.1:{server.port}")
    assert code == 0, errors
    return output


def test_the_default_follows_the_replicas_and_a_lower_number_is_warned_of(directory):
    cluster = Cluster(directory, 5, ("--threads", 1))
    file = pathlib.Path(directory, "kindred.toml")
    file.write_text((pathlib.Path(__file__).parents[3] / "conf" / "kindred.toml").read_text())
    cluster[0].options += ["--config", str(file)]
    cluster[1].options += ["--read-quorum", "2"]
    cluster.start()
    client = cluster[0].client()
    assert levels(client) == (b"2",) * 4
    assert client("config", "rewrite") == "OK"
    assert WARNING not in status(cluster[0]) and "below_majority" not in info(cluster[1])

    told = f"at {info(cluster[1])['node_id'][:8]} {WARNING} (read-quorum 2, replicas 5)"
    assert told in change_replicas(cluster[0], 5)
    cluster.wait_ready()
    assert levels(client) == (b"3",) * 4
    assert client("config", "get", "replicas")[1] == b"5"
    assert told in status(cluster[0])
    wait_until(lambda: WARNING in cluster[1].log_text(), what="the warning in the log")
    assert WARNING not in cluster[0].log_text()
    with cluster[1].client() as other:
        assert other("config", "set", "read-quorum", "auto", "write-quorum", 5) == "OK"
    assert WARNING not in status(cluster[0])

    # The connection from before the change needs three of five, too.
    assert client("set", "k", "v") == "OK"
    for server in cluster[2:]:
        server.kill()
    cluster.wait_ready(alive=2)
    for command in (("set", "k", "w"), ("get", "k")):
        (reply,) = client.pipeline([("with", "strict", *command)])
        assert isinstance(reply, ReplyError) and " of 3 " in str(reply), reply

    assert client("config", "rewrite") == "OK"
    cluster[0].stop()
    for server in (cluster[0], *cluster[2:]):
        server.start()
    cluster.wait_ready()
    with cluster[0].client() as client:
        assert levels(client) == (b"3",) * 4


def test_any_number_of_replicas_starts_with_a_majority(directory):
    for replicas, majority in ((1, b"1"), (3, b"2"), (4, b"3"), (7, b"4")):
        server = Server(os.path.join(directory, str(replicas)), free_port(), "--replicas", replicas)
        with server.start().wait_ready().client() as client:
            assert levels(client) == (majority,) * 4
            assert client("set", "k", "v") == "OK"
            assert client("consistency", "r", "quorum") == "OK"
            assert client("consistency")[1::2] == [b"QUORUM", majority]


if __name__ == "__main__":
    run(globals())
