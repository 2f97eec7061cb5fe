"""The command reference lists exactly the commands that a server has."""

import re

import pages
from kindred import Server, free_port, run


def test_the_reference_matches_command_list(directory):
    with Server(f"{directory}/node", free_port()).start().wait_ready().client() as client:
        names = {name.decode() for name in client("command", "list")}
    containers = {name.split("|")[0] for name in names if "|" in name}
    tables, refused = pages.read("docs/reference/commands.md").split("\n## Refused\n")
    documented = set()
    for syntax in re.findall(r"^\| `([^`]+)`", tables, re.M) + re.findall(r"`([^`]+)`", refused):
        words = syntax.lower().split()
        documented.add(words[0])
        if words[0] in containers:
            # The page's introduction covers HELP.
            documented |= {"|".join(words[:2]), f"{words[0]}|help"}
    assert {"eval", "fcall", "move", "client|list"} <= documented
    assert documented == names, (sorted(names - documented), sorted(documented - names))


if __name__ == "__main__":
    run(globals())
