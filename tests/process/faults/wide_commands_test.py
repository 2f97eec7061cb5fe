"""Wide commands queue, and small ones pass them. tests/bench/wide_commands.py has the speeds."""

import contextlib
import statistics

from flood import fifth_of_a_core
from kindred import SLOWNESS, Cluster, check_time, info, run, temporary_directory
from wide_load import ROUNDS, wide_load


def test_at_once_they_take_about_as_long_as_in_turn(directory):
    with temporary_directory() as other:
        in_turn = wide_load(Cluster(other).start()[:1], "mset", 50, 1000, in_turn=True)
    cluster = Cluster(directory).start()
    at_once = wide_load(cluster[:1], "mset", 50, 1000)
    assert not in_turn.errors + at_once.errors
    with cluster[1].client() as client:
        assert client("exists", *(f"mset:{n}:{i}" for n in range(50) for i in (0, 999))) == 100
    check_time(at_once.seconds, 2 * in_turn.seconds, "50 MSETs at once")
    check_time(statistics.median(at_once.small_seconds), at_once.seconds / 10, "a SET beside them")


def test_starved_nodes_keep_their_keys(directory):
    cluster = Cluster(directory).start()
    # A sanitizer starves them by itself: these commands take eight times the CPU time under it.
    with fifth_of_a_core(cluster) if SLOWNESS == 1 else contextlib.nullcontext():
        for kind, clients, keys in (("mset", 12, 3000), ("mset", 30, 1000), ("undeclared", 200, 100)):
            errors = wide_load(cluster, kind, clients, keys).errors
            assert not errors, (kind, clients, len(errors), set(map(str, errors)))
    assert sum(int(info(server, "kindred")["retried_writes"]) for server in cluster) < 1000


def test_every_kind_before_and_after_a_failover(_):
    for kind in ROUNDS:
        with temporary_directory() as directory:
            cluster = Cluster(directory).start()
            assert not wide_load(cluster, kind, 50, 1000, seconds=2).errors, kind
            cluster[2].kill()
            assert not wide_load(cluster[:2], kind, 50, 1000).errors, kind
            assert not wide_load(cluster[:2], kind, 200, 100).errors, kind


if __name__ == "__main__":
    run(globals())
