#!/usr/bin/python3
"""Libraries that search, on three nodes. Debian's Redis has no search, so there is no reference to
compare with. The executable is in KINDRED_BINARY."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
from unittest import SkipTest

sys.dont_write_bytecode = True
FOLDER = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(FOLDER.parent), str(FOLDER.parent.parent / "tests/process/lib")]
from kindred import BINARY, Cluster, run  # noqa: E402  (the path has to be set first)
from lib import suite  # noqa: E402
from search_twin import blob  # noqa: E402

# This Redis OM fails with a later pydantic.
PYTHON_PACKAGES = ("redisvl=0.16", "redis-om=0.3.5", "pydantic<2.10")


def three_nodes(directory):
    return Cluster(directory, 3, ("--vnodes", 64)).start()


def results(reply):
    return [(key.decode(), {name.decode(): value.decode() for name, value in zip(fields[::2], fields[1::2])})
            for key, fields in zip(reply[1::2], reply[2::2])]


def test_redis_om_and_node_redis(directory):
    problem = suite.install_node_modules()
    assert not problem, problem
    node = three_nodes(directory)[0]
    for script in ("redis_om.js", "node_redis.js"):
        report = subprocess.run(["node", FOLDER.parent / "node/search" / script], text=True, check=True,
                                env=dict(os.environ, COMPAT_PORTS=f"{node.port},{node.cluster_port}"),
                                stdout=subprocess.PIPE, timeout=120).stdout
        assert "FAIL" not in report and ", closes" in report, report
        sys.stdout.writelines(line for line in report.splitlines(True) if line.startswith("skip "))


def test_redisvl_and_redis_om_for_python(directory):
    prefix = pathlib.Path(BINARY).parent / "search-libraries"
    if not (prefix / "bin/python").exists():
        if not shutil.which("micromamba"):
            raise SkipTest("it needs micromamba to install the libraries")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--override-channels",
                        "--channel", "conda-forge", *PYTHON_PACKAGES], check=True)
    url = f"redis://127.0.0.1:{three_nodes(directory)[0].port}"
    for script in ("use_redisvl.py", "use_redis_om.py"):
        subprocess.run([prefix / "bin/python", "-I", FOLDER / script], check=True, timeout=120,
                       env=dict(os.environ, REDIS_URL=url, REDIS_OM_URL=url))


def test_what_langgraphs_checkpoint_saver_sends(directory):
    writer, reader, _ = (server.client() for server in three_nodes(directory))
    assert reader("ft._list") == []
    schema = " ".join(f"$.{name} AS {name} TAG SEPARATOR ," for name in (
        "thread_id", "checkpoint_ns", "checkpoint_id", "has_writes"))
    writer(*f"FT.CREATE checkpoint ON JSON PREFIX 1 checkpoint: SCORE 1.0 SCHEMA {schema} "
            "$.checkpoint_ts AS checkpoint_ts NUMERIC".split())
    thread = r"(@thread_id:{chat\-1} @checkpoint_ns:{__empty__})"
    for step in range(3):
        key = f"checkpoint:chat-1:__empty__:1f0-{step}"
        writer("JSON.SET", key, "$", json.dumps({
            "thread_id": "chat-1", "checkpoint_ns": "__empty__", "checkpoint_id": f"1f0-{step}",
            "checkpoint_ts": 1.7e12 + step, "has_writes": False, "checkpoint": {"v": step}, "metadata": "{}"}))
        writer("EXPIRE", key, 600)
        listed = results(reader("FT.SEARCH", "checkpoint", thread, *(
            "RETURN 4 checkpoint_id $.checkpoint $.metadata has_writes SORTBY checkpoint_id DESC "
            "DIALECT 2 LIMIT 0 10000").split()))
        assert len(listed) == step + 1
        assert listed[0] == (key, {"checkpoint_id": f"1f0-{step}", "$.checkpoint": f'{{"v":{step}}}',
                                   "$.metadata": "{}", "has_writes": "0"})
    for condition in (r"@checkpoint_id:{1f0\-0|1f0\-2}", "@checkpoint_ts:[-inf (1700000000002.0]"):
        assert reader("FT.SEARCH", "checkpoint", f"({thread} {condition})", "DIALECT", 2)[0] == 2


def test_what_spring_ais_vector_store_sends(directory):
    writer, reader, _ = (server.client() for server in three_nodes(directory))
    writer(*"FT.CREATE spring-ai-index ON JSON PREFIX 1 embedding: SCHEMA $.content AS content TEXT WEIGHT 1.0 "
            "$.embedding AS embedding VECTOR HNSW 12 DIM 1536 DISTANCE_METRIC COSINE TYPE FLOAT32 M 16 "
            "EF_CONSTRUCTION 200 EF_RUNTIME 10 $.country AS country TAG $.year AS year NUMERIC".split())
    assert reader("FT._LIST") == ["spring-ai-index"]
    vectors = [[1.0, float(number)] + [0.0] * 1534 for number in range(3)]
    for number, (content, country) in enumerate((("green tea", "UK"), ("black tea", "NL"), ("coffee", "BG"))):
        writer("JSON.SET", f"embedding:{number}", "$", json.dumps(
            {"content": content, "embedding": vectors[number], "country": country, "year": 2020 + number}))

    def similar(query):
        found = results(reader("FT.SEARCH", "spring-ai-index", query, *(
            "LIMIT 0 2 SORTBY vector_score ASC RETURN 3 country embedding vector_score "
            "PARAMS 4 radius 0.1 BLOB").split(), blob(vectors[2]), "DIALECT", 2))
        assert all(json.loads(fields["embedding"]) == vectors[int(key[-1])] for key, fields in found)
        return [(fields["country"], round(float(fields["vector_score"]), 3)) for _, fields in found]

    bg, nl, uk = ("BG", 0), ("NL", 0.051), ("UK", 0.553)
    for condition, expected in (("*", [bg, nl]), ("(@country:{UK | NL})", [nl, uk]),
                                ("(-@country:{BG} @year:[(2020 inf])", [nl]),
                                ("(@content:(green | coffee) | @year:[-inf 1999])", [bg, uk])):
        assert similar(f"{condition}=>[KNN 2 @embedding $BLOB AS vector_score]") == expected
    assert similar("@embedding:[VECTOR_RANGE $radius $BLOB]=>{$YIELD_DISTANCE_AS: vector_score}") == [bg, nl]
    # To delete by a filter, it searches in the default dialect.
    ((key, _),) = results(reader("FT.SEARCH", "spring-ai-index", "@country:{BG} @year:[2022 2022]"))
    writer("JSON.DEL", key)
    assert similar("*=>[KNN 2 @embedding $BLOB AS vector_score]") == [nl, uk]


if __name__ == "__main__":
    run(globals())
