"""A real etcd, API server and controller manager on loopback, with Helm and kubectl for them."""

import base64
import contextlib
import json
import os
import pathlib
import secrets
import ssl
import urllib.request

from connections.tls_test import Authority
from engine import attempt, daemon, output
from kindred import wait_until
from monitoring import ROOT

CHART = ROOT / "conf/helm/kindred"
NAMESPACE = "shop"
SERVER = "https://127.0.0.1:6443"
CONTROLLERS = "statefulset,disruption,endpointslice,serviceaccount,job,garbagecollector,pvc-protection"
GROUPS = {"endpointslices": "apis/discovery.k8s.io/v1", "statefulsets": "apis/apps/v1",
          "poddisruptionbudgets": "apis/policy/v1", "jobs": "apis/batch/v1"}


class Api:
    def __init__(self, directory):
        self.root = pathlib.Path(directory)
        self.token = secrets.token_hex()
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.config = self.root / "kubeconfig"
        self.certificate = self.root / "api/apiserver.crt"
        self.config.touch(0o600)
        self.config.write_text(json.dumps({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": NAMESPACE}}],
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": str(self.certificate)}}],
            "users": [{"name": "test", "user": {"token": self.token}}]}))
        self.env = {"PATH": os.environ["PATH"], "HOME": directory, "KUBECONFIG": str(self.config)}

    def __call__(self, path, method="GET", body=None):
        """A request for `path` in the namespace, such as "pods/kindred-0"."""
        group = GROUPS.get(path.partition("/")[0], "api/v1")
        request = urllib.request.Request(
            f"{SERVER}/{group}/namespaces/{NAMESPACE}/{path}", body and json.dumps(body).encode(),
            {"Authorization": f"Bearer {self.token}",
             "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"},
            method=method)
        with urllib.request.urlopen(request, timeout=60, context=self.tls) as response:
            return json.load(response)

    def kubectl(self, *args, **options):
        return output("kubectl", *args, env=self.env, **options)

    def create(self, version, kind, name, **fields):
        self.kubectl("create", "-f", "-",
                     input=json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}))

    def helm(self, *args):
        return output("helm", *args, env=self.env)

    def upgrade(self, **values):
        """Installs or upgrades the release "kindred"."""
        return output("helm", "upgrade", "--install", "kindred", CHART, "-f", "-", input=json.dumps(values), env=self.env)

    def secret(self, name):
        return {key: base64.b64decode(text).decode() for key, text in self(f"secrets/{name}")["data"].items()}

    def endpoints(self, service):
        """The address of each pod to which the service sends clients."""
        return {endpoint["targetRef"]["name"]: endpoint["addresses"][0]
                for part in self("endpointslices")["items"]
                if part["metadata"]["labels"]["kubernetes.io/service-name"] == service
                for endpoint in part["endpoints"] or () if endpoint["conditions"]["ready"]}


@contextlib.contextmanager
def control_plane(directory):
    api = Api(directory)
    (api.root / "tokens").write_text(f"{api.token},test,test,system:masters\n")
    public, private = Authority(directory, "accounts").sign("accounts")
    with daemon(directory, "etcd", f"--data-dir={directory}/etcd"), daemon(
            directory, "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", f"--cert-dir={directory}/api",
            f"--token-auth-file={directory}/tokens", f"--service-account-issuer={SERVER}",
            f"--service-account-key-file={public}", f"--service-account-signing-key-file={private}"):
        wait_until(lambda: attempt("kubectl", "get", "--raw=/readyz", env=api.env).returncode == 0, 180,
                   "the API server is ready")
        api.tls.load_verify_locations(api.certificate)
        api.kubectl("create", "namespace", NAMESPACE)
        api.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/enforce=restricted")
        with daemon(directory, "kube-controller-manager", f"--kubeconfig={api.config}", "--secure-port=0",
                    "--leader-elect=false", f"--controllers={CONTROLLERS}"):
            wait_until(lambda: api("serviceaccounts")["items"], 120, "the controllers run")
            yield api
