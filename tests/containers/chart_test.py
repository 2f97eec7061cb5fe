"""What the Helm chart renders and refuses, and its objects in a real API server. No pod runs."""

import json
import pathlib

import yaml

from control_plane import CHART, control_plane
from engine import PASSWORD, attempt, output
from kindred import run, wait_until
from monitoring import ROOT

EVERYTHING = {
    "nodes": 5, "image": {"repository": "example/kindred", "tag": "1.10", "pullSecrets": ["123"]},
    "storage": {"className": "fast", "size": "1Ti"}, "tls": {"existingSecret": "true", "authClients": True},
    "zones": {"enabled": True}, "options": {"maxmemory": "1gb"}, "resources": {"limits": {"memory": "4Gi"}},
    "service": {"type": "NodePort", "annotations": {"note": PASSWORD}}, "podAnnotations": {"note": PASSWORD},
    "serviceMonitor": {"enabled": True, "labels": {"app": "watch"}}, "alerts": {"enabled": True},
    "backup": {"enabled": True, "destination": "s3://bucket/a: b", "schedule": "*/5 * * * *", "existingSecret": "s3"},
    "nodeSelector": {"disk": "ssd"}, "tolerations": [{"operator": "Exists"}]}

CUSTOMARY = {
    "global": {"imageRegistry": "mirror.example/hub/", "imagePullSecrets": ["a"]}, "imagePullSecrets": [{"name": "b"}, "a"],
    "image": {"repository": "registry.example:5000/shop/kindred", "tag": "1", "digest": "sha256:" + "0" * 64},
    "serviceAccount": {"create": True, "annotations": {"role": "backup"}}, "clusterDomain": "k8s.example",
    "commonLabels": {"team": "shop", "app": "other"}, "podLabels": {"tier": "1", "app": "other"},
    "workloadAnnotations": {"note": "set"}, "priorityClassName": "high", "runtimeClassName": "sandbox",
    "securityContext": {"runAsUser": 7}, "podDisruptionBudget": {"enabled": False}, "zones": {"enabled": True},
    "topologySpreadConstraints": [{"topologyKey": "rack", "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}],
    "extraEnv": [{"name": "TZ", "value": "UTC"}], "extraVolumes": [{"name": "acl", "secret": {"secretName": "acl"}}],
    "extraVolumeMounts": [{"name": "acl", "mountPath": "/acl"}], "extraContainers": [{"name": "side", "image": "side"}],
    "extraInitContainers": [{"name": "init", "image": "init"}],
    "networkPolicy": {"ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}],
                      "egress": [{"ports": [{"port": 443}]}]},
    "startupProbe": {"periodSeconds": 1}, "livenessProbe": {"enabled": False},
    "readinessProbe": {"customProbe": {"tcpSocket": {"port": "redis"}}},
    "storage": {"labels": {"a": "b"}, "annotations": {"c": "d"}, "accessModes": ["ReadWriteOncePod"]},
    "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
    "service": {"type": "LoadBalancer", "labels": {"open": "yes"}, "nodePort": 30379, "loadBalancerClass": "a.example/b",
                "loadBalancerSourceRanges": ["192.0.2.0/24"], "appProtocol": "redis"},
    "backup": {"enabled": True, "destination": "s3://bucket/a", "podLabels": {"mesh": "off"}}}


def render(values, release="kindred", chart=CHART):
    text = output("helm", "template", release, chart, "-f", "-", input=json.dumps(values))
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(text) if each}


def pod_of(values):
    return render(values)["StatefulSet", "kindred"]["spec"]["template"]["spec"]


def test_lint_finds_nothing(_):
    for values in ({}, EVERYTHING, CUSTOMARY):
        output("helm", "lint", "--strict", CHART, "-f", "-", input=json.dumps(values))


def test_the_manifest_is_what_the_chart_gives(directory):
    file = pathlib.Path(directory, "kindred.yaml")
    output(ROOT / "packaging/manifest.sh", file)
    assert file.read_text() == (ROOT / "conf/kubernetes/kindred.yaml").read_text(), "run `make manifest`"


def test_wrong_values_are_refused_by_name(_):
    for setting, error in (
            ("nodes=0", "/nodes"), ("replicas=3", "'replicas'"), ("storage.size=10GB", "/storage/size"),
            ("options.port=1", "options.port"), ("options.a b=1", "a b"), ("backup.keep=0", "/backup/keep"),
            ("backup.enabled=true", "backup.destination"), ("backup.destination=/tmp", "/backup/destination"),
            ("auth.password=a,auth.existingSecret=b", "not both"), ("auth.passwordKey=", "need a password"),
            ("auth.configKey=a", "auth.existingSecret"), ("auth.passwordKey=cluster-secret", "must differ"),
            ("tls.authClients=true", "tls.existingSecret"), ("zones.enabled=true,options.zone=a", "options.zone"),
            ("serviceAccount.annotations.a=b", "serviceAccount.create"), ("auth.secondaryClusterSecretKey=password", "must differ"),
            ("backup.enabled=true,backup.destination=s3://bucket/a", "backup.existingSecret")):
        done = attempt("helm", "template", CHART, "--set", setting)
        assert done.returncode == 1 and error in done.stderr, done


def test_the_customary_values_reach_their_places_and_leave_the_selectors_alone(_):
    objects = render(CUSTOMARY)
    assert {(each["metadata"]["labels"]["team"], each["metadata"]["labels"]["app"]) for each in objects.values()} == {("shop", "kindred")}
    assert ("PodDisruptionBudget", "kindred") not in objects
    assert objects["ServiceAccount", "kindred"]["metadata"]["annotations"] == {"role": "backup"}
    assert objects["StatefulSet", "kindred"]["metadata"]["annotations"] == {"note": "set"}
    node = objects["StatefulSet", "kindred"]["spec"]["template"]
    job = objects["CronJob", "kindred-backup"]["spec"]["jobTemplate"]["spec"]["template"]
    assert node["metadata"]["labels"].items() >= {"app": "kindred", "team": "shop", "tier": "1"}.items()
    assert job["metadata"]["labels"] == {"app": "kindred-backup", "team": "shop", "mesh": "off"}
    for pod in (job["spec"], node["spec"]):
        container = pod["containers"][0]
        assert container["image"] == "mirror.example/hub/shop/kindred:1@sha256:" + "0" * 64
        assert container["securityContext"]["runAsUser"] == 7 and container["securityContext"]["readOnlyRootFilesystem"]
        assert pod["imagePullSecrets"] == [{"name": "a"}, {"name": "b"}]
        assert (pod["serviceAccountName"], pod["priorityClassName"], pod["runtimeClassName"]) == ("kindred", "high", "sandbox")
    for value, items in (("extraEnv", container["env"]), ("extraVolumeMounts", container["volumeMounts"]),
                         ("extraVolumes", pod["volumes"]), ("extraContainers", pod["containers"]),
                         ("extraInitContainers", pod["initContainers"])):
        assert items[-1:] == CUSTOMARY[value], value
    assert [each["topologyKey"] for each in pod["topologySpreadConstraints"]] == ["rack", "topology.kubernetes.io/zone"]
    assert any(arg.endswith(" *.svc.k8s.example") for arg in container["args"])
    service = objects["Service", "kindred-client"]["spec"]
    assert (service["ports"][0]["nodePort"], service["loadBalancerSourceRanges"]) == (30379, ["192.0.2.0/24"])
    assert ("StatefulSet", "shop-cache") in render({"nameOverride": "cache"}, "shop")


def test_a_network_policy_never_cuts_off_the_nodes_or_the_backup(_):
    key, nodes = ("NetworkPolicy", "kindred"), [{"podSelector": {"matchLabels": {"app": "kindred"}}}]
    own = CUSTOMARY["networkPolicy"]
    assert key not in render({}) and key not in render({"networkPolicy": {**own, "enabled": False}})
    policy = render({"networkPolicy": {"enabled": True}})[key]["spec"]
    assert policy["policyTypes"] == ["Ingress"]
    assert policy["ingress"] == [{"from": nodes}, {"ports": [{"port": port} for port in (6379, 6479, 6679)]}]
    policy = render(CUSTOMARY)[key]["spec"]
    assert [rule["from"][0]["podSelector"]["matchLabels"]["app"] for rule in policy["ingress"]] == ["kindred", "kindred-backup", "web"]
    peers, dns, *rest = policy["egress"]
    assert (peers, dns["ports"][0]["port"], rest, policy["policyTypes"]) == ({"to": nodes}, 53, own["egress"], ["Ingress", "Egress"])


def test_probes_are_tuned_replaced_or_left_out(_):
    usual, own = (pod_of(values)["containers"][0] for values in ({}, CUSTOMARY))
    assert own["startupProbe"] == {**usual["startupProbe"], "periodSeconds": 1, "failureThreshold": 4200}
    assert "livenessProbe" not in own and own["readinessProbe"] == {"tcpSocket": {"port": "redis"}}
    tuned = pod_of({"livenessProbe": {"enabled": True, "timeoutSeconds": 9}})["containers"][0]
    assert tuned["livenessProbe"] == {**usual["livenessProbe"], "timeoutSeconds": 9}


def test_values_of_volumes_monitoring_and_the_tls_secret_are_passed_on(_):
    rule = {"action": "labeldrop", "regex": "a"}
    objects = render({
        **CUSTOMARY, "podDisruptionBudget": {"unhealthyPodEvictionPolicy": "AlwaysAllow"},
        "tls": {"existingSecret": "t", "authClients": True, "serverPublicKey": "a.pem", "serverKey": "b.pem", "caPublicKey": "c.pem"},
        "serviceMonitor": {"enabled": True, "relabelings": [rule], "metricRelabelings": [rule], "sampleLimit": 2_000_000}})
    for key in (("StatefulSet", "kindred"), ("CronJob", "kindred-backup"), ("ServiceMonitor", "kindred")):
        assert all(f"{name}.pem" in str(objects[key]) for name in "abc"), key
    nodes, monitor, budget = (objects[kind, "kindred"]["spec"] for kind in ("StatefulSet", "ServiceMonitor", "PodDisruptionBudget"))
    (claim,), (endpoint,) = nodes["volumeClaimTemplates"], monitor["endpoints"]
    assert claim["metadata"] == {"name": "data", "labels": {"a": "b"}, "annotations": {"c": "d"}}
    assert claim["spec"]["accessModes"] == ["ReadWriteOncePod"]
    assert nodes["persistentVolumeClaimRetentionPolicy"] == {"whenScaled": "Delete"}
    assert endpoint["relabelings"][2:] == endpoint["metricRelabelings"] == [rule]
    assert (monitor["sampleLimit"], budget["unhealthyPodEvictionPolicy"]) == (2_000_000, "AlwaysAllow")


def test_the_image_of_an_earlier_release_gets_no_option_that_it_lacks(_):
    assert "--join-quorum=all" not in pod_of({"image": {"tag": "0.2.0"}})["containers"][0]["args"]


def test_all_pods_are_seeds_and_growth_restarts_none(_):
    seeds = render({"nodes": 7})["ConfigMap", "kindred-scripts"]["data"]["seeds"]
    assert seeds.split(",") == [f"kindred-{ordinal}.kindred" for ordinal in range(7)]
    assert pod_of({"nodes": 7}) == pod_of({})


def test_the_nodes_learn_of_enabled_backups_without_a_restart(_):
    values = {"backup": {"enabled": True, "destination": "s3://bucket/kindred", "existingSecret": "s3"}}
    assert "backup-schedule" in render(values)["ConfigMap", "kindred-scripts"]["data"]
    assert "backup-schedule" not in render({})["ConfigMap", "kindred-scripts"]["data"]
    assert pod_of(values) == pod_of({})


def test_values_become_flags(_):
    renamed = '--rename-command=FLUSHALL ""'
    for values, flag in (
            ({}, "--join-quorum=all"), ({"tls": {"existingSecret": "tls"}}, "--tls-auto-reload-interval=10"),
            ({"tls": {"existingSecret": "tls"}}, "--tls-cluster=auto"),
            ({"tls": {"existingSecret": "tls"}, "image": {"tag": "0.4.0"}}, "--tls-cluster=yes"),
            ({"auth": {"secondaryClusterSecretKey": "next"}}, "--cluster-secret-secondary-file=/run/secrets/kindred/next"),
            ({"options": {"rename-command": {"FLUSHALL": "", "KEYS": "k"}}}, renamed),
            ({"options": {"rename-command": ['FLUSHALL ""', "KEYS k"]}}, renamed),
            ({"options": {"rename-command": 'FLUSHALL ""'}}, renamed)):
        assert flag in pod_of(values)["containers"][0]["args"], values
    for resources, source in (({}, "requests.cpu"), (None, "requests.cpu"), ({"limits": {"cpu": 4}}, "limits.cpu")):
        env = {each["name"]: each for each in pod_of({"resources": resources})["containers"][0]["env"]}
        assert env["POD_CPUS"]["valueFrom"]["resourceFieldRef"]["resource"] == source


def test_the_packaged_chart_is_a_subchart_with_the_alerts(directory):
    parent = pathlib.Path(directory)
    (parent / "Chart.yaml").write_text(json.dumps({
        "apiVersion": "v2", "name": "shop", "version": "1.0.0",
        "dependencies": [{"name": "kindred", "version": "*", "alias": "redis", "condition": "redis.enabled"}]}))
    output("helm", "package", CHART, "--destination", parent / "charts")
    objects = render({"global": {"a": 1}, "redis": {"enabled": True, "alerts": {"enabled": True}}}, "shop", parent)
    assert ("Service", "shop-redis-client") in objects
    alerts = yaml.safe_load((ROOT / "conf/prometheus/alerts.yml").read_text())
    assert objects["PrometheusRule", "shop-redis"]["spec"] == alerts


def test_the_service_monitor_finds_each_pod_once_and_has_its_login(_):
    objects = render(EVERYTHING)
    monitor = objects["ServiceMonitor", "kindred"]["spec"]
    assert [name for (kind, name), each in objects.items() if kind == "Service"
            and monitor["selector"]["matchLabels"].items() <= each["metadata"]["labels"].items()] == ["kindred"]
    for part in ("username", "password"):
        reference = monitor["endpoints"][0]["basicAuth"][part]
        assert reference["key"] in objects["Secret", reference["name"]]["data"]


def test_the_api_server_takes_all_values_under_the_longest_name(directory):
    with control_plane(directory) as api:
        # The Prometheus Operator's kinds, without their schemas.
        for kind in ("ServiceMonitor", "PrometheusRule"):
            plural, group = f"{kind.lower()}s", "monitoring.coreos.com"
            api.create("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}", spec={
                "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                    "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]})
        api.kubectl("apply", "--dry-run=server", "-f", "-", input=yaml.safe_dump_all(render(CUSTOMARY).values()))
        api.kubectl("wait", "--for=condition=Established", "crd", "--all")
        (api.root / "values.json").write_text(json.dumps(EVERYTHING))
        api.helm("install", "a." + "b" * 51, CHART, "-f", api.root / "values.json")
        wait_until(lambda: len(api("pods")["items"]) == 5, 60, "there are five pods")
        pod, claim = api("pods")["items"][0], api("persistentvolumeclaims")["items"][0]["spec"]
        assert pod["metadata"]["annotations"] == {"note": PASSWORD}
        assert pod["spec"]["containers"][0]["image"] == "example/kindred:1.10"
        assert pod["spec"]["containers"][0]["resources"]["limits"] == {"memory": "4Gi"}
        assert (claim["storageClassName"], claim["resources"]["requests"]) == ("fast", {"storage": "1Ti"})


def test_the_secrets_survive_an_upgrade_and_a_reinstallation(directory):
    with control_plane(directory) as api:
        api.upgrade()
        secret = api.secret("kindred")
        api.upgrade(image={"tag": "next"})
        assert api.secret("kindred") == secret
        api.helm("uninstall", "kindred")
        api.upgrade()
        assert api.secret("kindred") == secret
        api.upgrade(auth={"password": PASSWORD})
        api.upgrade()
        assert api.secret("kindred") == {**secret, "password": PASSWORD}
        api.upgrade(auth={"secondaryClusterSecretKey": "next"})
        both = api.secret("kindred")
        assert both["next"] != both["cluster-secret"] == secret["cluster-secret"]
        api.upgrade(auth={"clusterSecretKey": "next"})
        assert api.secret("kindred") == both


if __name__ == "__main__":
    run(globals())
