"""What the tests of a cluster with dead nodes share: zones, the operator's commands, and copies."""

import shutil

from kindred import BINARY, Cluster, Server, info, run_binary, wait_until

KEYS = [f"key:{number}" for number in range(400)]
SMALL = ("--vnodes", 64)


def zoned_cluster(directory: str, *options: object, binary: str = BINARY) -> Cluster:
    """Six nodes that hold KEYS. The last two are zone c."""
    cluster = Cluster(directory, 6, (*SMALL, *options))
    for server, zone in zip(cluster, "aabbcc"):
        server.options += ["--zone", zone]
        server.binary = binary
    write_keys(cluster.start()[0])
    return cluster


def field(server: Server, name: str) -> str:
    return info(server, "kindred")[name]


def finalized(servers: Cluster | list[Server]) -> set[bool]:
    return {field(server, "upgrade_finalized") == "1" for server in servers}


def short_id(server: Server) -> str:
    return field(server, "node_id")[:8]


def attempt(command: str, server: Server, *words: object) -> tuple[int, str]:
    code, output, error = run_binary(command, f"127.0.0.1:{server.port}", *words, seconds=60.0)
    return code, output + error


def tool(command: str, server: Server, *words: object) -> str:
    code, said = attempt(command, server, *words)
    assert code == 0, (command, words, said)
    return said


def for_keys(server: Server, *command: str) -> list:
    with server.client() as client:
        return client.pipeline([[key if word == "KEY" else word for word in command]
                                for key in KEYS])


def write_keys(server: Server) -> None:
    assert set(for_keys(server, "with", "w", "all", "set", "KEY", "v")) == {"OK"}


def kill(cluster: Cluster, servers: list[Server]) -> list[str]:
    """Returns their ids."""
    ids = [short_id(server) for server in servers]
    for server in servers:
        server.kill()
    cluster.wait_ready(alive=sum(server.process.poll() is None for server in cluster))
    return ids


def start_empty(servers: list[Server], seeds: list[Server]) -> None:
    for server in servers:
        shutil.rmtree(server.directory)
        server.start("--join", ",".join(f"127.0.0.1:{seed.peer_port}" for seed in seeds))


def wait_whole(servers: list[Server], value: bytes | None = b"v") -> None:
    """They are the only members, and all replicas count."""
    whole = {"nodes": str(len(servers)), "nodes_alive": str(len(servers)), "moving": "0",
             "filling": "0"}
    for server in servers:
        wait_until(lambda s=server: s.answers() and whole.items() <= info(s, "kindred").items(),
                   60.0, f"port {server.port} is whole")
    vnodes = int(field(servers[0], "vnodes"))
    assert sum(int(field(server, "vnodes_held")) for server in servers) == 3 * vnodes
    assert set(for_keys(servers[-1], "get", "KEY")) == {value}


def tombstones(servers: list[Server]) -> int:
    return sum(int(field(server, "tombstones")) for server in servers)
