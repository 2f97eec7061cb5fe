"""A JSON command that selects millions of small values takes memory in proportion to the document."""

import os
from unittest import SkipTest

from kindred import Cluster, run
from peak_memory import growth_of


def test_a_command_takes_at_most_seven_times_the_document(directory):
    if os.environ.get("KINDRED_SANITIZER"):
        raise SkipTest("a sanitizer has memory of its own")
    numbers = str(list(range(2_000_000)))
    rows = "[" + ",".join(['[true,"s",1]'] * 500_000) + "]"
    cases = [(numbers, ("json.set", "a", "$[*]", 0), b"[0]"),
             (numbers, ("json.mset", "a", "$[*]", 0, "a", "$[?(@>5)]", 1), b"[1]"),
             (numbers, ("json.merge", "a", "$[*]", 2), b"[2]"),
             (numbers, ("json.numincrby", "a", "[*]", 1), b"[2000000]"),
             (numbers, ("json.del", "a", "$[2:]"), b"[1]"),
             (rows, ("json.clear", "a", "$..*"), b"[[]]"),
             (rows, ("json.del", "a", "$..[2,1]"), b"[[true]]"),
             (rows, ("json.strappend", "a", "..*", '"t"'), b'[[true,"st",1]]'),
             (rows, ("json.arrtrim", "a", "$[*]", 1, 1), b'[["s"]]')]
    node = Cluster(directory, 1, ("--vnodes", 64)).start()[0]
    with node.client(timeout=60) as client:
        for document, command, last in cases:
            client("json.set", "a", "$", document)
            size = client("json.debug", "memory", "a")
            times = growth_of([node], lambda: client(*command)) / size
            assert times <= 7, (command, times)
            assert client("json.get", "a", "$[-1]") == last, command


if __name__ == "__main__":
    run(globals())
