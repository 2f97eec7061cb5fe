"""After `kindred finalize`, a node rebuilds the indexes of release 0.3.0 in the numbered format."""

import indexes
from kindred import Cluster, run, wait_until
from outages import tool
from released_data import PLACES, give_released_data
from released_search import change_search, check_search, index_names

DOCUMENTS = 3000


def test_the_old_index_answers_through_kills_until_the_new_one_does(directory):
    server = give_released_data(Cluster(directory, 1)[0], "582d6cf2").start().wait_ready()
    names = ["docs", *(name for place in PLACES for name in index_names(place))]

    def checked_formats(documents):
        formats = {indexes.index_format(server, name) for name in names}
        with server.client(timeout=30) as client:
            assert indexes.count(client) == indexes.count(client, "@n:[0 inf]") == documents
            for place in PLACES:
                check_search(client, place)
        return formats

    server.client(timeout=30).pipeline([("ft.create", "docs", *indexes.SCHEMA),
                                        *map(indexes.document, range(DOCUMENTS))])
    assert checked_formats(DOCUMENTS) == {1}
    tool("finalize", server)
    for deleted in range(1, 4):
        server.client()("del", f"doc:{deleted}")
        server.kill()
        server.start().wait_ready()
        checked_formats(DOCUMENTS - deleted)
    wait_until(lambda: checked_formats(DOCUMENTS - deleted) == {2}, 60)
    for place in PLACES:
        change_search(server.client(), place)


if __name__ == "__main__":
    run(globals())
