"""A stand-in for the scheduler, the kubelet and the cluster's DNS. It runs each pod that the API
server has in a real container, with its probes and its preStop hook, and reports its status.
Volumes are folders, and DNS is a hosts file that is written from the services' endpoints."""

import itertools
import os
import re
import ssl
import threading
import time
import traceback

from control_plane import NAMESPACE
from engine import attempt, podman
from monitoring import get

# The test's own end of the pods' network.
GATEWAY = "192.0.2.1"
ZONE = "topology.kubernetes.io/zone"
UNVERIFIED = ssl.create_default_context()
UNVERIFIED.check_hostname, UNVERIFIED.verify_mode = False, ssl.CERT_NONE


def expand(text, env):
    return re.sub(r"\$\$|\$\((\w+)\)", lambda found: env.get(found[1], found[0]) if found[1] else "$", text)


class Pod:
    """One pod, from its binding to its removal. `live()` has a thread of its own."""

    def __init__(self, kubelet, pod, address):
        self.kubelet, self.api, self.address = kubelet, kubelet.api, address
        self.name, self.uid, self.spec = pod["metadata"]["name"], pod["metadata"]["uid"], pod["spec"]
        (self.container,) = self.spec["containers"]
        self.is_deleted = self.is_running = self.has_started = False

    def live(self):
        self.api(f"pods/{self.name}/binding", "POST", {"metadata": {"name": self.name}, "target": {"name": "machine"}})
        if self.spec["restartPolicy"] == "Never":
            self._start()
            self._report("Succeeded" if podman("wait", self.name) == "0" else "Failed")
            return
        while not self.is_deleted:
            self._step()
            if self.kubelet.ended.wait(1):
                return
        if self.is_running:
            self._stop()
        self.api(f"pods/{self.name}", "DELETE", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def _step(self):
        is_broken = self.name in self.kubelet.broken
        if is_broken and self.is_running:
            podman("rm", "--force", "--time=0", self.name)
            self.is_running = self.has_started = False
        elif not is_broken and not self.is_running:
            self._start()
        elif self.is_running and not self.has_started:
            self.has_started = self._passes("startupProbe")
        elif self.is_running:
            assert self._passes("livenessProbe"), f"{self.name} would be killed"
        self._report("Running", self.has_started and self._passes("readinessProbe"))

    def _report(self, phase, is_ready=False):
        self.api(f"pods/{self.name}/status", "PATCH", {"status": {
            "phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}],
            "conditions": [{"type": "Ready", "status": str(is_ready)}]}})

    def _passes(self, name):
        probe = self.container[name]
        if "exec" in probe:
            return attempt("podman", "exec", self.name, *probe["exec"]["command"]).returncode == 0
        request = probe["httpGet"]
        (port,) = (port["containerPort"] for port in self.container["ports"] if port["name"] == request["port"])
        tls = UNVERIFIED if request["scheme"] == "HTTPS" else None
        return get(port, request["path"], self.address, tls=tls)[0] == 200

    def _environment(self):
        fields = {"metadata.name": self.name, "metadata.namespace": NAMESPACE, "status.podIP": self.address,
                  f"metadata.labels['{ZONE}']": f"zone-{self.name[-1]}"}
        env = {}
        for source in self.container.get("envFrom", ()):
            env.update(self.api.secret(source["secretRef"]["name"]))
        for variable in self.container["env"]:
            match variable.get("valueFrom"):
                case {"fieldRef": {"fieldPath": path}}:
                    value = fields[path]
                case {"secretKeyRef": {"name": name, "key": key}}:
                    value = self.api.secret(name)[key]
                case {"configMapKeyRef": {"name": name, "key": key}}:
                    value = self.api(f"configmaps/{name}")["data"][key]
                case {"resourceFieldRef": {"resource": resource}}:
                    kind, name = resource.split(".")
                    value = self.container["resources"][kind][name]  # the tests ask for whole CPUs
                case _:
                    value = expand(variable["value"], env)
            env[variable["name"]] = value
        return env

    def _folder(self, name):
        (volume,) = (volume for volume in self.spec["volumes"] if volume["name"] == name)
        owner, files = self.uid, {}
        match volume:
            case {"persistentVolumeClaim": {"claimName": claim}}:
                owner = self.api(f"persistentvolumeclaims/{claim}")["metadata"]["uid"]
            case {"secret": {"secretName": secret}}:
                files = self.api.secret(secret)
            case {"configMap": {"name": config}}:
                files = self.api(f"configmaps/{config}")["data"]
        folder = self.api.root / owner / name
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, self.spec["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        for file, text in files.items():
            (folder / file).write_text(text)
        return folder

    def _start(self):
        env = self._environment()
        flags = [f"--env={name}={value}" for name, value in env.items()]
        flags += [f"--volume={self._folder(mount['name'])}:{mount['mountPath']}:{'ro' if mount.get('readOnly') else 'rw'}"
                  for mount in self.container["volumeMounts"]]
        command = self.container.get("command", [])
        flags += [f"--entrypoint={program}" for program in command[:1]]
        podman("run", "--detach", "--pull=never", f"--name={self.name}", "--network=pods", f"--ip={self.address}",
               "--user={runAsUser}:{runAsGroup}".format(**self.spec["securityContext"]), "--read-only",
               "--read-only-tmpfs=false", "--image-volume=ignore", "--cap-drop=all", "--security-opt=no-new-privileges",
               "--dns=127.0.0.1", "--no-hosts", f"--volume={self.kubelet.hosts}:/etc/hosts:ro", *flags,
               self.container["image"], *(expand(word, env) for word in command[1:] + self.container["args"]))
        self.is_running = True

    def _stop(self):
        if "lifecycle" in self.container:
            podman("exec", self.name, *self.container["lifecycle"]["preStop"]["exec"]["command"])
        self.is_running = False
        self.kubelet.stopped.append(self.name)
        podman("stop", "--time=60", self.name)
        assert podman("wait", self.name) == "0", f"{self.name} has not stopped cleanly"
        podman("rm", self.name)


class Kubelet:
    """Runs pods inside its `with` block. A pod whose name is in `broken` is killed and stays down.
    `stopped` has the names of those that have got SIGTERM, in order."""

    def __init__(self, api):
        self.api, self.hosts = api, api.root / "hosts"
        self.broken, self.stopped = set(), []
        self.ended = threading.Event()
        self._threads, self._errors = [], []

    def __enter__(self):
        self.hosts.touch()
        podman("network", "create", "--disable-dns", "--subnet=192.0.2.0/24", f"--gateway={GATEWAY}", "pods")
        self.api.create("v1", "Node", "machine")
        self._spawn(self._watch)
        return self

    def __exit__(self, *_):
        self.ended.set()
        for thread in self._threads:
            thread.join(30)
        assert not self._errors, self._errors[0]

    def _spawn(self, work):
        def guarded():
            try:
                work()
            except Exception:  # pylint: disable=broad-except
                self._errors.append(traceback.format_exc())

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        self._threads.append(thread)

    def _watch(self):
        pods, numbers = {}, itertools.count(2)
        while not self.ended.is_set():
            for pod in self.api("pods")["items"]:
                uid = pod["metadata"]["uid"]
                if uid not in pods:
                    pods[uid] = Pod(self, pod, f"192.0.2.{next(numbers)}")
                    self._spawn(pods[uid].live)
                pods[uid].is_deleted = "deletionTimestamp" in pod["metadata"]
            self._publish_names()
            time.sleep(0.5)

    def _publish_names(self):
        text = f"{GATEWAY} kubernetes.default.svc\n"
        for service in (item["metadata"]["name"] for item in self.api("services")["items"]):
            for pod, address in self.api.endpoints(service).items():
                for name in (service, f"{pod}.{service}"):
                    text += f"{address} {name} {name}.{NAMESPACE}.svc\n"
        # In place, as the file is mounted; the padding overwrites what was there.
        with open(self.hosts, "r+") as file:
            file.write(text.ljust(4000, "\n"))
