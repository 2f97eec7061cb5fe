"""What a node has missed comes back to it, though nobody reads it."""

import time

from kindred import Cluster, info, run, wait_until

MISSED = 20_000


def own_copies(server, keys):
    """What this node has itself; the others are not asked."""
    with server.client() as client:
        return client.pipeline([("with", "r", "local", "get", key) for key in keys])


def test_a_node_that_was_away_gets_what_was_written_meanwhile(directory):
    cluster = Cluster(directory).start()
    away, other = cluster[0], cluster[1]
    keys = [f"key:{number}" for number in range(MISSED)]
    with other.client() as client:
        assert set(client.pipeline([("set", key, "old") for key in keys[:200]])) == {"OK"}
        away.kill()
        cluster.wait_ready(alive=2)
        assert set(client.pipeline([("set", key, key) for key in keys])) == {"OK"}
        assert client.pipeline([("del", key) for key in keys[:100]]) == [1] * 100
    wanted = [None] * 100 + [key.encode() for key in keys[100:]]
    away.start()
    cluster.wait_ready(caught_up=False)
    begun = time.monotonic()
    wait_until(lambda: own_copies(away, keys) == wanted, 60.0, "its own copies are as the others'")
    print(f"    {MISSED} missed writes were there {time.monotonic() - begun:.1f} s after its return")
    wait_until(lambda: info(away, "kindred")["vnodes_to_compare"] == "0", 30.0, "all is compared")
    # A key is counted by the node that has mended it, which is most often its primary.
    wait_until(lambda: sum(int(info(server, "kindred")["healed_keys"]) for server in cluster) >= MISSED,
               what="the last repairs have ended, and are counted")


run(globals())
