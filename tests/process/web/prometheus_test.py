"""The files of conf/prometheus and conf/grafana work with Debian's Prometheus and a real cluster."""

import contextlib
import json
import math
import os
import re
import shutil
import subprocess
import urllib.parse

from kindred import Cluster, free_port, run, wait_until
from load import Load
from monitoring import ROOT, Scrape, get

CONF = ROOT / "conf/prometheus"
# As Grafana fills them in.
VARIABLES = {"$job": "kindred", "$instance": ".*", "$__rate_interval": "10s"}


@contextlib.contextmanager
def prometheus(directory, cluster):
    """Runs the shipped configuration with other targets, once a second. Yields its API."""
    config = (CONF / "prometheus.yml").read_text().replace(" 15s", " 1s")
    for number, server in enumerate(cluster):
        config = config.replace(f"127.0.0.1:{7301 + number}", f"127.0.0.1:{server.http_port}")
    assert ":730" not in config
    with open(os.path.join(directory, "prometheus.yml"), "w") as file:
        file.write(config)
    shutil.copy(CONF / "alerts.yml", directory)
    port = free_port()

    def api(path, **query):
        status, body = get(port, f"/api/v1/{path}?{urllib.parse.urlencode(query)}")
        assert status == 200, (query, body)
        return json.loads(body)["data"]

    with open(os.path.join(directory, "prometheus.log"), "w") as log:
        process = subprocess.Popen(
            ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb",
             f"--web.listen-address=127.0.0.1:{port}"], cwd=directory, stdout=log, stderr=log)
    try:
        wait_until(lambda: get(port, "/-/ready")[0] == 200, 30.0, "Prometheus is ready")
        yield api
    finally:
        process.kill()
        process.wait()


def dashboard_queries():
    dashboard = json.loads((ROOT / "conf/grafana/kindred.json").read_text())
    queries = [target["expr"] for panel in dashboard["panels"] if panel["type"] != "row"
               for target in panel["targets"]]
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "query":
            selector, label = re.fullmatch(r"label_values\((.*), (\w+)\)", variable["query"]).groups()
            queries.append(f'{selector} and on ({label}) {{{label}!=""}}')
    return [re.sub(r"\$\w+", lambda name: VARIABLES[name[0]], query) for query in queries]


def has_data(api, query):
    return any(math.isfinite(float(series["value"][1]))
               for series in api("query", query=query)["result"])


def test_each_alert_passes_its_rule_test_and_says_what_to_do(_):
    result = subprocess.run(["promtool", "test", "rules", CONF / "alerts_test.yml"],
                            capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    rules = (CONF / "alerts.yml").read_text()
    alerts = re.findall(r"- alert: (\w+)", rules)
    assert alerts == re.findall(r"- alertname: (\w+)", (CONF / "alerts_test.yml").read_text())
    assert rules.count(" action: ") == len(alerts)
    assert alerts == re.findall(r"^\| `(Kindred\w+)`", (ROOT / "docs/operate/monitoring.md").read_text(),
                                re.MULTILINE)


def test_the_dashboard_has_data_and_a_killed_node_fires_node_down(directory):
    cluster = Cluster(directory, options=("--threads", 1, "--vnodes", 64)).start()
    with prometheus(directory, cluster) as api:
        with Load(cluster, threads=1):
            for query in dashboard_queries():
                wait_until(lambda q=query: has_data(api, q), 30.0, f"data for {query}")
        # The rule tests make up their series, so they would not notice a misspelled metric.
        served = Scrape(cluster[0]).text
        for name in re.findall(r"kindred_\w+", (CONF / "alerts.yml").read_text()):
            prefix = "# TYPE " if name.startswith("kindred_tls_") else ""  # no series without TLS
            assert re.search(rf"^{prefix}{name}\b", served, re.MULTILINE), name

        def firing():
            return [alert for alert in api("alerts")["alerts"] if alert["state"] == "firing"]

        assert not firing()
        cluster[2].kill()
        alerts = wait_until(firing, 60.0, "an alert fires")
        assert [(alert["labels"]["alertname"], alert["labels"]["instance"]) for alert in alerts] == [
            ("KindredNodeDown", f"127.0.0.1:{cluster[2].http_port}")], alerts
        cluster[2].start()
        wait_until(lambda: not firing(), 30.0, "the alert is resolved")


if __name__ == "__main__":
    run(globals())
