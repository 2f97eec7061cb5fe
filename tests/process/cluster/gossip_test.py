"""What nodes gossip of each other: who is dead, and what was known of it."""

import json
import re
import time

from kindred import Cluster, info, run, run_binary, wait_until

DEAD_AFTER = 30.0  # it takes about four


def states(server):
    """Of all members, by port, as one of them tells."""
    lines = info(server, "nodes")
    fields = [re.search(r"addr=[^,]*:(\d+),state=(\w+)", line) for name, line in lines.items()
              if re.fullmatch(r"node\d+", name)]
    return {int(each.group(1)): each.group(2) for each in fields}


def test_all_hear_who_is_dead_and_who_is_back(directory):
    cluster = Cluster(directory).start()
    first, second, third = cluster
    everybody = {server.port: "alive" for server in cluster}
    wait_until(lambda: all(states(server) == everybody for server in cluster), what="all are alive")
    time.sleep(0.5)  # until the log's watcher has seen that, too
    third.kill()
    for server in (first, second):
        wait_until(lambda s=server: states(s)[third.port] == "dead", DEAD_AFTER, "one is dead")
        assert states(server) == {**everybody, third.port: "dead"}
    code, out, err = run_binary("status", f":{first.port}")
    assert code == 0 and re.search(rf" 127.0.0.1:{third.port} +\d+ +dead ", out), out + err
    code, out, err = run_binary("status", f":{first.port}", "--json")
    assert code == 0, err
    assert [(node["address"], node["state"], node["keys"], node["version"], node["commit"])
            for node in json.loads(out)["nodes"] if node["state"] != "alive"] == [
                (f"127.0.0.1:{third.port}", "dead", None, None, None)], out
    code, out, _ = run_binary("status", f":{third.port}", "--json")
    assert code == 1 and str(third.port) in json.loads(out)["error"], out
    wait_until(lambda: "is dead" in first.log_text())
    third.start()
    wait_until(lambda: all(states(server) == everybody for server in cluster), 30.0, "it is back")
    logged = re.compile(rf":{third.peer_port} is (suspect|dead|alive again)")
    wait_until(lambda: logged.findall(first.log_text())[-3:] == ["suspect", "dead", "alive again"])


if __name__ == "__main__":
    run(globals())
