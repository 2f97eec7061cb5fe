"""A directory below data format 6 has index entries of another layout. A node deletes them, and
builds its indexes again."""

import pathlib

import indexes
from kindred import Cluster, run, wait_until
from outages import field
from released_data import PLACES, give_released_data
from released_search import change_search, check_search
from rocksdb_log import logged_entries


def is_in_a_file(server, pieces):
    try:
        files = [path.read_bytes() for kind in ("sst", "log")
                 for path in pathlib.Path(server.directory).glob(f"*.{kind}")]
    except FileNotFoundError:  # a compaction is under way
        return True
    return any(piece in content for piece in pieces for content in files)


def test_the_indexes_are_rebuilt_through_kills_and_the_old_entries_leave_the_disk(directory):
    server = give_released_data(Cluster(directory, 1)[0], "582d6cf2")
    # "i", the id of an index, and the letter of its rows (index/index_keys.h).
    old_rows = {key[:10] for key in logged_entries(server.directory)["search"]
                if key[:1] + key[9:10] == b"id"}
    assert is_in_a_file(server, old_rows)
    for _ in range(3):
        server.start().wait_ready().kill()
    with server.start().wait_ready().client(timeout=30) as client:
        for place in PLACES:
            check_search(client, place)
            assert indexes.index_format(server, f"{place}:indexed-hash") == 2
            change_search(client, place)
    assert field(server, "finalized_format") == "5"
    wait_until(lambda: not is_in_a_file(server, old_rows), 30, "the old entries are gone")


if __name__ == "__main__":
    run(globals())
