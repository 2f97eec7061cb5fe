"""Every command has a row in commands.py or a reason to have none, and every row works. This says
nothing about speed."""

import re
import sys
from unittest import mock
from xml.etree import ElementTree

sys.dont_write_bytecode = True
import commands  # noqa: E402
import servers  # noqa: E402
from command_rows import FAMILIES, WITHOUT_ROW  # noqa: E402
from command_rows.row import Family, Row  # noqa: E402
from commands import Figures, Result  # noqa: E402
from servers import kindred  # noqa: E402

SAMPLE = "^small (transaction|rest|script|list: .*(POP|RENAME|SORT))"


def sweep(*arguments):
    options = commands.parse_options(["--ms", "0", "--large", "1000", *arguments])
    results = list(commands.sweep(options, commands.command_table()))
    assert results
    return results


def check_sweep(*arguments):
    results = sweep(*arguments)
    failed = [f"{result.name}: {result.error}" for result in results if not result.ours]
    assert not failed, "\n".join(failed)
    return results


def test_every_command_has_a_row_or_a_reason(_directory):
    table = commands.command_table()
    timed = {table.name_of(words) for family in FAMILIES for row in family.rows
             for words in row.commands}
    excused = {name for names in WITHOUT_ROW.values() for name in names.split()}

    def is_excused(name):
        touches_data = table[name].has_keys or {"write", "readonly"} & set(table[name].flags)
        return name in excused or name.endswith("|help") or (
            name.partition("|")[0] in excused and not touches_data)

    missing = sorted(name for name in table if name not in timed and not is_excused(name))
    assert not missing, f"add a row or a reason to tests/bench/command_rows: {missing}"
    unknown = excused - set(table) - {name.partition("|")[0] for name in table}
    assert not unknown, f"no such commands: {unknown}"
    assert not excused & timed, f"these have a row: {excused & timed}"


def test_no_two_rows_have_one_name(_directory):
    for family in FAMILIES:
        names = [row.name for row in family.rows]
        assert not {name for name in names if names.count(name) > 1}, family.name


def test_each_row_succeeds_and_leaves_its_keys_as_large_as_they_were(_directory):
    # Without pipelines, which take longer, each row has two rounds.
    with mock.patch.object(commands, "PIPELINED_SECONDS_MAX", 0), \
            mock.patch.object(commands, "COPIES", 1):
        check_sweep("--peer", "none", "--only", "^small|^large hyperloglog")
        check_sweep("--peer", "none", "--port", "cluster", "--only", "^small.*: CLUSTER")


def test_a_wrong_row_is_reported(_directory):
    expected = {
        "LPOP <queue>": "the size of queue went",
        "SET <fresh_key> 1": "the number of keys went",
        "HGET <hash> <fresh>": "found nothing",
        "INCR <hash>": "WRONGTYPE",
        "MULTI ; INCR <hash> ; EXEC": "WRONGTYPE",
    }
    rows = [*map(Row, expected), Row("GET /kv/<new>", peer="GET <new>")]
    with mock.patch.object(commands, "FAMILIES", [Family("wrong", rows)]):
        results = sweep("--peer", "none", "--only", "^small")
    assert len(results) == len(rows)
    for result, error in zip(results, [*expected.values(), "404"]):
        assert not result.ours and error in result.error, result


def test_a_row_has_a_ratio_if_the_peer_has_its_command(_directory):
    known, unknown = check_sweep("--only", "^small string: (GET key|SIBLINGS key)$")
    assert all(known.ratio(figure) > 0 for figure in Figures._fields), known
    assert unknown.ours and not unknown.peer and "unknown command" in unknown.error, unknown


def test_the_report_has_the_worst_row_first(_directory):
    peer = Figures(1e-5, 1e-6, 1e-4)
    report = "\n".join(commands.report([
        Result("level", peer, peer), Result("alone", peer), Result("broken", error="ERR"),
        Result("slow", Figures(6e-5, None, 1e-4), peer),
        Result("slow in pipelines", Figures(2e-5, 9e-6, 1e-4), peer)]))
    assert re.findall(r"[\d-] \| ([a-z].*)", report) == ["slow in pipelines", "slow", "level", "alone"]
    assert "one at a time: median 2.00, and over 5 in 1 of 3 rows" in report, report
    assert "both: median 6.00, and over 5 in 2 of 3 rows" in report, report
    assert report.endswith("FAILED broken: ERR"), report


def test_the_chart_has_a_dot_for_each_ratio(_directory):
    peer = Figures(1e-5, 1e-6, 1e-4)
    picture = ElementTree.fromstring(commands.chart([
        Result("small hash: HGET", peer, peer), Result("small json: JSON.GET", peer),
        Result("small list: LPOP", Figures(1e-4, 5e-6, 1e-4), peer),
        Result("large list: RENAME", Figures(1, None, 1), peer)], commands.parse_options([])))
    labels = {text.text: text.get("x") for text in picture.findall("{*}text")}
    assert [label for label in labels if label in ("hash", "json", "list")] == ["list", "hash"]
    dots = [re.findall(r"M(\d+)", path.get("d")) for path in picture.findall("{*}path[@stroke-linecap]")]
    edge = str(commands.command_chart.LEFT + commands.command_chart.WIDTH)
    assert dots == [[labels["10"], edge], [labels["5"]], [labels["1"]], [labels["1"]]], dots


def test_option_of_the_cluster_port(_directory):
    check_sweep("--peer", "none", "--port", "cluster", "--only", "^small")


def test_option_of_scripts(_directory):
    check_sweep("--peer", "none", "--via", "script", "--only", "^small")


def test_option_of_transactions(_directory):
    check_sweep("--peer", "none", "--via", "multi", "--only", "^small")


def test_option_of_three_nodes(_directory):
    with mock.patch.object(servers, "PEER", kindred.peer_binary("KINDRED_REDIS_8")):
        results = check_sweep("--nodes", "3", "--only", SAMPLE)
        results += check_sweep("--nodes", "3", "--port", "cluster", "--only", "transaction")
    assert all(result.peer for result in results), results


def test_option_of_cold_data(_directory):
    with mock.patch.object(servers, "KVROCKS", kindred.peer_binary("KINDRED_KVROCKS")):
        results = check_sweep("--cold", "--only", "hash: HGET(ALL)? hash|small script: EVALSHA_RO: HGET")
    assert all(result.peer for result in results), results


if __name__ == "__main__":
    kindred.run(globals())
