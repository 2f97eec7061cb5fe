"""The part of kubectl and of the API server that conf/kubernetes/roll.sh uses, over the pods of a
test. A pod has `name`, `container`, `is_ready()`, `delete()` and `start_elsewhere()`."""

import json
import os
import pathlib
import re
import select
import subprocess
import sys

# Hands its arguments and its input to the test, and does what that answers.
PROGRAM = """#!{python} -S
import json, os, sys
os.write({asks}, json.dumps([sys.argv[1:], sys.stdin.read()]).encode())
output, error = json.loads(os.read({answers}, 4096))
print(output, end="")
sys.exit(error)
"""
READY = '.status.conditions[?(@.type=="Ready")].status'


class ScriptRun:
    """A script whose calls of kubectl are answered by `serve()`."""

    def __init__(self, script, directory, namespace, pods, max_unavailable):
        self.namespace, self.max_unavailable = namespace, max_unavailable
        self.pods = {pod.name.partition(".")[0]: pod for pod in pods}
        self.refused, self.evicted = [], []
        (self.asks, asks), (answers, self.answers) = os.pipe(), os.pipe()
        self.pipes = (self.asks, asks, answers, self.answers)
        program = pathlib.Path(directory, "kubectl")
        program.write_text(PROGRAM.format(python=sys.executable, asks=asks, answers=answers))
        program.chmod(0o755)
        # With nothing else on its path, the script cannot find a real kubectl.
        program.with_name("sleep").symlink_to("/bin/sleep")
        self.process = subprocess.Popen([script, "-n", namespace], stdin=subprocess.DEVNULL,
                                        pass_fds=(asks, answers), env={"PATH": directory})

    def close(self):
        self.process.kill()
        self.process.wait()
        for pipe in self.pipes:
            os.close(pipe)

    def serve(self):
        """Answers a call, if one waits. Returns whether the script has ended."""
        if select.select([self.asks], [], [], 0)[0]:
            args, body = json.loads(os.read(self.asks, 4096))
            assert args[:2] == ["-n", self.namespace], args
            answer = (self._get(*args[3:]), None) if args[2] == "get" else ("", self._evict(args[2:], body))
            os.write(self.answers, json.dumps(answer).encode())
        return self.process.poll() is not None

    def _get(self, kind, name, *options):
        if (kind, name) == ("statefulset", "kindred"):
            fields = {".metadata.namespace": self.namespace, ".spec.replicas": len(self.pods)}
        else:
            fields = {".metadata.uid": self.pods[name].container.address, READY: self.pods[name].is_ready()}
        return str(fields[re.fullmatch(r"jsonpath=\{(.*)\}", options[-1])[1]])

    def _evict(self, args, body):
        name = json.loads(body)["metadata"]["name"]
        assert args == ["create", "--raw", f"/api/v1/namespaces/{self.namespace}/pods/{name}/eviction", "-f", "-"]
        if sum(each == name or not pod.is_ready() for each, pod in self.pods.items()) > self.max_unavailable:
            self.refused.append(name)
            return "Error from server (TooManyRequests): the disruption budget does not allow it"
        self.evicted.append(name)
        self.pods[name].delete()
        self.pods[name].start_elsewhere()
        return None
