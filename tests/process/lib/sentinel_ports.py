"""A cluster whose nodes have Sentinel ports, and what these say."""

import time

from kindred import Client, Cluster, info, wait_until

# For this long, a node that has just come is passed over.
SETTLE_S = 2.0


def sentinel_port(server):
    return server.port + 500


def sentinel_cluster(directory, options=()):
    cluster = Cluster(directory, options=options)
    for server in cluster:
        server.options += ["--sentinel-port", str(sentinel_port(server))]
    for server in cluster.start():
        named_port(server)  # By now it has noticed all nodes.
    time.sleep(SETTLE_S)
    return cluster


def named_port(server):
    """The port of the master that this node names, or None."""
    with Client(sentinel_port(server)) as client:
        address = client("sentinel", "get-master-addr-by-name", "mymaster")
    return address and int(address[1])


def agreed_master(cluster):
    """Waits until all running nodes name the one among them with the lowest id, and returns it."""
    running = [server for server in cluster if server.process.poll() is None]
    first = min(running, key=lambda server: info(server, "kindred")["node_id"])
    wait_until(lambda: all(named_port(server) == first.port for server in running), 20,
               f"all nodes name port {first.port}")
    return first
