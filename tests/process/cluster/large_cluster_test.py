"""Twenty nodes of three loops each: who is there is known by one link to each, and the others are
dialed when there is something to say."""

from kindred import Cluster, run, wait_until
from load import Load

NODES, LOOPS = 20, 3
FEWEST_LINKS = NODES * (NODES - 1)


def links(cluster):
    """Connections to the nodes' peer ports."""
    ports = {server.peer_port for server in cluster}
    with open("/proc/net/tcp", encoding="ascii") as table:
        rows = [line.split() for line in list(table)[1:]]
    return sum(row[3] == "01" and int(row[2].split(":")[1], 16) in ports for row in rows)


def test_links_grow_with_what_is_said(directory):
    # They share the cores of one machine.
    options = ("--threads", LOOPS, "--vnodes", 64, "--cache-bytes", "32mb",
               "--suspect-after-ms", 3000, "--request-timeout-ms", 4000)
    cluster = Cluster(directory, NODES, options).start()
    wait_until(lambda: links(cluster) <= FEWEST_LINKS + 4, 60.0, "idle links rest")

    listeners = [cluster[3].client() for _ in range(LOOPS)]  # one on each loop
    for listener in listeners:
        listener("subscribe", "news")
    for _ in range(LOOPS):
        with cluster[0].client() as client:
            assert client("publish", "news", "hello") == LOOPS
            assert client("set", "k", "v") == "OK"
    assert FEWEST_LINKS + NODES < links(cluster) < FEWEST_LINKS + LOOPS * NODES

    cluster[5].kill()
    cluster.wait_ready(alive=NODES - 1)
    with Load(cluster) as load:
        load.wait_for_acks(300, "without one node")
        cluster[5].start()
        cluster.wait_ready()
        load.wait_for_acks(300, "with all")
    load.report()
    load.check([cluster[5], cluster[11]])


run(globals())
