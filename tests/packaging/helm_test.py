# SPDX-License-Identifier: Apache-2.0
"""The Helm chart: the objects that it renders, and real nodes that are started from them.

No Kubernetes runs. A pod is a process with the rendered arguments, variables and files; only its addresses and mount
paths are replaced.
"""

import contextlib
import json
import os
import pathlib
import re
import runpy
import ssl
import subprocess
import tempfile
import textwrap
import unittest

import pytest

from calls import create_token, run_program, try_request
from certificates import Authority
from kafka_fake import FakeBrokers
from options import BINARY, DEPS
from ports import free_ports
from postgres import Postgres, find_programs
from server import READY_SECONDS, Target, stop_gracefully, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "packaging/helm/sluice"
IMAGE = runpy.run_path(str(ROOT / "packaging/image/build"))["configuration"](b"", "1.2.3", {})["config"]
REQUIRED = {"image": {"repository": "example/sluice", "tag": "1.2.3"}, "allowAnonymous": True}
SERVICE = "sluice.jobs.svc.cluster.local"
POD_DOMAIN = "sluice-headless.jobs.svc.cluster.local"

CLUSTER = {"journal": {"url": "postgres://sluice@db:5432/main", "secretName": "db"}}
SHOP = {"name": "shop", "patterns": ["projects/shop"]}
SHARDS = {**CLUSTER, "config": {"cluster": {"lease": "3s"}}, "shards": {"secretName": "peers", "version": 7, "list": [
    {**SHOP, "persistence": {"size": "1Ti"}, "resources": {"limits": {"memory": "8Gi"}}},
    {"name": "mail", "patterns": ["projects/*/topics/mail-*"], "replicas": 2,
     "journal": {"url": "kafka://a:9093,b:9093/mail", "secretName": "brokers"}}]}}

HELM = DEPS / "helm/bin/helm"

pytestmark = pytest.mark.skipif(not HELM.exists(), reason=f"{HELM} is missing; tools/install-helm installs it with micromamba")


def setUpModule():
    global SCRATCH
    SCRATCH = tempfile.TemporaryDirectory(prefix="sluice-test-")
    unittest.addModuleCleanup(SCRATCH.cleanup)


def helm(*arguments, values):
    """Runs without the user's kubeconfig."""
    return run_program(HELM, *arguments, "--namespace", "jobs", "--values", "-", input=values, env={"HOME": SCRATCH.name}).stdout


def parse_yaml(*documents):
    """Python has no YAML parser, so Helm converts the documents to JSON."""
    chart = pathlib.Path(SCRATCH.name, "to-json")
    (chart / "templates").mkdir(parents=True, exist_ok=True)
    (chart / "Chart.yaml").write_text("{apiVersion: v2, name: to-json, version: 1.0.0}")
    (chart / "templates/all.yaml").write_text("{{ toJson .Values }}")
    values = "all:\n" + "".join(f"-\n{textwrap.indent(each, '  ')}\n" for each in documents)
    return json.loads(helm("template", chart, values=values).strip().splitlines()[-1])["all"]


def render(values):
    """The objects of the release `sluice`, by kind and name."""
    text = helm("template", "sluice", CHART, values=json.dumps({**REQUIRED, **values}))
    objects = {}
    for each in filter(None, parse_yaml(*re.split(r"^---$", text, flags=re.MULTILINE))):
        objects.setdefault(each["kind"], {})[each["metadata"]["name"]] = each
    return objects


def template_of(objects, shard="main"):
    return objects["StatefulSet"][f"sluice-{shard}"]["spec"]["template"]


def selected(objects, labels):
    """The StatefulSets whose pods have these labels."""
    return {name for name, each in objects["StatefulSet"].items()
            if labels.items() <= each["spec"]["template"]["metadata"]["labels"].items()}


class Objects(unittest.TestCase):
    def test_allowed_hosts_in_both_forms_become_one_list(self):
        for dotted in ["b.example", "c.example"], "b.example,c.example":
            [config_map] = render({"config": {"http": {"allowed_hosts": ["a.example"]}, "http.allowed_hosts": dotted}})["ConfigMap"].values()
            [config] = parse_yaml(*config_map["data"].values())
            self.assertNotIn("http.allowed_hosts", config)
            self.assertLessEqual({"a.example", "b.example", "c.example", "sluice"}, set(config["http"]["allowed_hosts"]))

    def test_each_layout_passes_lint(self):
        for values in ({}, CLUSTER, {**SHARDS, "tls": {"secretName": "tls"}, "serviceMonitor": {"enabled": True}}):
            output = helm("lint", "--strict", CHART, values=json.dumps({**REQUIRED, **values}))
            self.assertIn("1 chart(s) linted, 0 chart(s) failed", output)

    def test_the_plain_manifest_is_restricted_and_has_the_same_startup_probe(self):
        documents = re.split(r"^---$", (ROOT / "packaging/image/kubernetes.yaml").read_text(), flags=re.MULTILINE)
        [pod] = [each["spec"]["template"]["spec"] for each in parse_yaml(*documents) if each and each["kind"] == "StatefulSet"]
        [container] = pod["containers"]
        self.assertTrue(pod["securityContext"]["runAsNonRoot"])
        self.assertEqual(pod["securityContext"]["seccompProfile"], {"type": "RuntimeDefault"})
        self.assertEqual(container["securityContext"], {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}})
        self.assertEqual(container["env"], [{"name": "SLUICE_ALLOW_PLAINTEXT_REMOTE", "value": "false"}])
        [rendered] = render({})["StatefulSet"].values()
        [of_chart] = rendered["spec"]["template"]["spec"]["containers"]
        self.assertEqual(container["startupProbe"]["httpGet"]["path"], of_chart["startupProbe"]["httpGet"]["path"])

    def test_one_server_is_unprivileged_and_has_no_budget(self):
        objects = render({})
        self.assertEqual({kind: set(names) for kind, names in objects.items()}, {
            "ConfigMap": {"sluice-main"}, "StatefulSet": {"sluice-main"}, "Service": {"sluice", "sluice-headless"}})
        self.assertEqual(objects["StatefulSet"]["sluice-main"]["spec"]["replicas"], 1)
        pod = template_of(objects)["spec"]
        self.assertEqual("{runAsUser}:{fsGroup}".format(**pod["securityContext"]), IMAGE["User"])
        self.assertTrue(pod["securityContext"]["runAsNonRoot"])
        self.assertTrue(pod["containers"][0]["securityContext"]["readOnlyRootFilesystem"])
        self.assertEqual(pod["containers"][0]["image"], "example/sluice:1.2.3")

    def test_a_cluster_is_spread_and_loses_one_pod_at_a_time(self):
        objects = render({**CLUSTER, "podAntiAffinity": "required", "shutdownGraceSeconds": 100})
        self.assertEqual(objects["StatefulSet"]["sluice-main"]["spec"]["replicas"], 3)
        budget = objects["PodDisruptionBudget"]["sluice-main"]["spec"]
        self.assertEqual((budget["maxUnavailable"], budget["unhealthyPodEvictionPolicy"]), (1, "AlwaysAllow"))
        pod = template_of(objects)["spec"]
        [term] = pod["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        self.assertEqual(selected(objects, term["labelSelector"]["matchLabels"]), {"sluice-main"})
        self.assertIn("shutdown_grace: 100s", objects["ConfigMap"]["sluice-main"]["data"]["sluice.yaml"])
        self.assertGreater(pod["terminationGracePeriodSeconds"], 200)

    def test_shards_share_the_list_and_nothing_else(self):
        objects = render(SHARDS)
        names = ["sluice-shop", "sluice-mail", "sluice-main"]
        shop, mail, main = parse_yaml(*(objects["ConfigMap"][name]["data"]["sluice.yaml"] for name in names))
        for config in (shop, mail, main):
            self.assertEqual(config["shards"], {"version": 7, "secret_file": "/etc/sluice/shards/secret", "list": [
                {"name": "shop", "resources": ["projects/shop"], "addresses": [f"sluice-shop-0.{POD_DOMAIN}:8085"]},
                {"name": "mail", "resources": ["projects/*/topics/mail-*"],
                 "addresses": [f"sluice-mail-{index}.{POD_DOMAIN}:8085" for index in range(2)]},
                {"name": "main", "addresses": [f"sluice-main-{index}.{POD_DOMAIN}:8085" for index in range(3)]}]})
        self.assertFalse({"journal", "cluster"} & set(shop))
        self.assertEqual(mail["cluster"], {"name": "jobs.sluice-mail", "lease": "3s"})
        self.assertEqual(mail["journal_properties"], "/etc/sluice/journal/kafka.properties")
        self.assertEqual(main["journal_password_file"], "/etc/sluice/journal/password")

        claims = [objects["StatefulSet"][name]["spec"]["volumeClaimTemplates"][0]["spec"] for name in names]
        self.assertEqual([each["resources"]["requests"]["storage"] for each in claims], ["1Ti", "20Gi", "20Gi"])
        self.assertEqual(template_of(objects, "shop")["spec"]["containers"][0]["resources"], {"limits": {"memory": "8Gi"}})
        self.assertEqual({name: selected(objects, each["spec"]["selector"]["matchLabels"])
                          for name, each in objects["PodDisruptionBudget"].items()}, {name: {name} for name in names[1:]})
        self.assertEqual({name: selected(objects, each["spec"]["selector"]) for name, each in objects["Service"].items()},
                         {"sluice": set(names), "sluice-headless": set(names), **{name: {name} for name in names}})
        self.assertTrue(objects["Service"]["sluice-headless"]["spec"]["publishNotReadyAddresses"])

    def test_a_server_grows_into_shards_without_a_change_that_kubernetes_refuses(self):
        before, after = (render(values)["StatefulSet"]["sluice-main"]["spec"] for values in ({}, SHARDS))
        self.assertEqual({key for key in before | after if before[key] != after[key]}, {"replicas", "template"})

    def test_pods_restart_for_a_new_configuration_but_not_for_more_replicas(self):
        first, scaled, changed = (template_of(render({**CLUSTER, **values}))
                                  for values in ({}, {"replicas": 5}, {"config": {"strict": True}}))
        self.assertEqual(first, scaled)
        self.assertNotEqual(first, changed)

    def test_shards_are_added_and_removed_without_a_restart(self):
        steps = [render({"shards": {"secretName": "peers", "version": version, **values}}) for version, values in enumerate(
            ({"list": [SHOP]}, {"list": [{**SHOP, "patterns": []}]}, {"mainOnly": True}), 1)]
        self.assertEqual([template_of(each) for each in steps], [template_of(steps[0])] * 3)
        self.assertIn("--shards-watch", template_of(steps[0])["spec"]["containers"][0]["args"])
        configs = parse_yaml(*(each["ConfigMap"]["sluice-main"]["data"]["sluice.yaml"] for each in steps))
        self.assertEqual([[shard.get("resources") for shard in each["shards"]["list"]] for each in configs],
                         [[["projects/shop"], None], [[], None], [None]])

    def test_a_shard_that_is_in_use_is_not_dropped(self):
        installed = {}

        def api_server(request):
            listing = {"groupVersion": "v1", "resources": [{"name": "configmaps", "kind": "ConfigMap", "namespaced": True, "verbs": ["get"]}]}
            documents = {"/version": {"gitVersion": "v1.30.0"}, "/api": {"versions": ["v1"]}, "/apis": {"groups": []}, "/api/v1": listing,
                         "/api/v1/namespaces/jobs/configmaps/sluice-main": installed}
            document = documents.get(request.path.partition("?")[0])
            return (200, {"Content-Type": "application/json"}, json.dumps(document).encode()) if document else 404

        def drop(patterns, version):
            installed.update(render({"shards": {"secretName": "peers", "list": [{**SHOP, "patterns": patterns}]}})["ConfigMap"]["sluice-main"])
            with Target(api_server) as server:
                helm("template", "sluice", CHART, "--dry-run=server", "--kube-apiserver", server.url,
                     values=json.dumps({**REQUIRED, "shards": {"secretName": "peers", "mainOnly": True, "version": version}}))
        self.assertRaisesRegex(AssertionError, "shop still has patterns", drop, ["projects/shop"], 2)
        self.assertRaisesRegex(AssertionError, "higher shards.version", drop, [], 1)
        self.assertRaisesRegex(AssertionError, "download openapi", drop, [], 2)  # the templates have passed; this mock has no schemas

    def test_a_cluster_with_backups_needs_no_volumes(self):
        values = {**CLUSTER, "persistence": {"enabled": False}}
        self.assertRaisesRegex(AssertionError, "config.backup.to", render, values)
        spec = render({**values, "config": {"backup": {"to": "s3://backups"}}})["StatefulSet"]["sluice-main"]["spec"]
        self.assertNotIn("volumeClaimTemplates", spec)
        self.assertEqual(spec["template"]["spec"]["volumes"][-1], {"name": "data", "emptyDir": {"sizeLimit": "20Gi"}})

    def test_single_servers_that_restore_themselves_need_no_volumes_and_share_no_prefix(self):
        values = {"persistence": {"enabled": False}, "config": {"backup": {"to": "s3://backups/"}}}
        self.assertRaisesRegex(AssertionError, "restore_if_empty", render, values)
        values["config"]["backup"]["restore_if_empty"] = True
        shards = [{"name": "shop", "patterns": ["projects/shop"], "journal": {"url": "postgres://sluice@db/shop"}}, {"name": "mail", "patterns": ["projects/mail"]}]
        objects = render({**values, "shards": {"secretName": "peers", "list": shards}})
        configs = parse_yaml(*(objects["ConfigMap"][f"sluice-{name}"]["data"]["sluice.yaml"] for name in ("main", "mail", "shop")))
        self.assertEqual([config["backup"] for config in configs], [
            {"to": "s3://backups/", "restore_if_empty": True}, {"to": "s3://backups/shards/mail", "restore_if_empty": True}, {"to": "s3://backups/shards/shop"}])

    def test_plain_text_is_allowed_while_tls_is_turned_on(self):
        arguments = template_of(render({**CLUSTER, "tls": {"secretName": "tls", "allowPlaintext": True}}))["spec"]["containers"][0]["args"]
        self.assertLess({"--allow-plaintext-remote=true", "--cluster-allow-plaintext"}, set(arguments))

    def test_pod_settings_are_passed_on(self):
        settings = {"imagePullSecrets": [{"name": "pull"}], "serviceAccountName": "account", "priorityClassName": "high",
                    "nodeSelector": {"disk": "ssd"}, "tolerations": [{"operator": "Exists"}],
                    "topologySpreadConstraints": [{"maxSkew": 1}], "initContainers": [{"name": "restore"}],
                    "affinity": {"podAntiAffinity": {}}}
        volume, mount, variable = {"name": "a", "emptyDir": {}}, {"name": "a", "mountPath": "/a"}, {"name": "A", "value": "1"}
        template = template_of(render({
            **settings, "extraVolumes": [volume], "extraVolumeMounts": [mount], "extraEnv": [variable],
            "extraArgs": ["--cluster-detach"], "podLabels": {"team": "a"}, "podAnnotations": {"note": "b"}}))
        pod, container = template["spec"], template["spec"]["containers"][0]
        self.assertEqual({key: pod[key] for key in settings}, settings)
        self.assertEqual([pod["volumes"][-1], *(container[key][-1] for key in ("volumeMounts", "env", "args"))],
                         [volume, mount, variable, "--cluster-detach"])
        self.assertEqual((template["metadata"]["labels"]["team"], template["metadata"]["annotations"]["note"]), ("a", "b"))

    def test_prometheus_scrapes_each_pod_once(self):
        objects = render({**SHARDS, "tls": {"secretName": "tls"},
                          "serviceMonitor": {"enabled": True, "endpoint": {"interval": "5s"}}})
        monitor = objects["ServiceMonitor"]["sluice"]["spec"]
        self.assertEqual([name for name, each in objects["Service"].items()
                          if monitor["selector"]["matchLabels"].items() <= each["metadata"]["labels"].items()],
                         ["sluice-headless"])
        [endpoint] = monitor["endpoints"]
        self.assertEqual((endpoint["scheme"], endpoint["interval"]), ("https", "5s"))
        self.assertEqual(endpoint["tlsConfig"], {"serverName": SERVICE, "ca": {"secret": {"name": "tls", "key": "ca.crt"}}})

    def test_an_open_server_needs_consent(self):
        for values in {}, {"tls": {"secretName": "tls"}}, {"config": {"access": {"bindings": [], "tokens": ""}}}:
            with self.subTest(values), self.assertRaisesRegex(AssertionError, "access control is off.*allowAnonymous=true"):
                helm("template", "sluice", CHART, values=json.dumps({"image": REQUIRED["image"], **values}))
        bindings = [{"role": "admin", "members": "serviceAccount:ops"}]
        for values in {"accessTokens": {"secretName": "tokens"}}, {"config": {"access": {"bindings": bindings}}}, {"config": {"access.bindings": bindings}}:
            self.assertIn("StatefulSet", render({"allowAnonymous": False, **values}))

    def test_the_notes_warn_of_an_open_server(self):
        nowhere = f"--kube-apiserver=http://127.0.0.1:{free_ports(1)[0]}"
        secure = {**SHARDS, "tls": {"secretName": "tls"}, "accessTokens": {"secretName": "tokens"}}
        plain, secured = (helm("install", "sluice", CHART, "--dry-run=client", nowhere,
                               values=json.dumps({**REQUIRED, **values})).split("NOTES:")[1] for values in ({}, secure))
        self.assertRegex(plain, f"(?s)http://{SERVICE}:8085.*not encrypted.*access control is off")
        self.assertIn(f"*.{POD_DOMAIN}", secured)
        self.assertNotIn("WARNING", secured)

    def test_mistakes_are_refused(self):
        def shards(*entries):
            return {"shards": {"secretName": "peers", "list": entries}}

        for values, message in (
                ({"image": {}}, "set image.repository and image.tag"),
                ({"replicaCount": 3}, "replicaCount.* not allowed"),
                ({"replicas": 3}, "main: set journal.url"),
                ({"journal": {"url": "mysql://db/sluice"}}, r"journal.url.*postgres\|postgresql\|kafka"),
                ({"journal": {"url": "postgres://sluice:secret@db/sluice"}}, "move its password to the Secret"),
                ({**CLUSTER, "extraArgs": ["--cluster-adopt"]}, "needs replicas: 1"),
                ({"persistence": {"size": "20GB"}}, "persistence.size"),
                ({"config": {"shutdown_grace": "1m"}}, "use the value shutdownGraceSeconds"),
                ({"config": {"cluster": {"lease": "3s"}}}, "config.cluster needs journal.url"),
                ({"config": {"ui": False}}, "config.ui.*string"),
                ({"shards": {"list": [SHOP]}}, "set shards.secretName"),
                (shards({"name": "shop"}), "patterns"),
                (shards({**SHOP, "name": "main"}), "the name main is taken"),
                (shards({**SHOP, "name": "s" * 46}), "more than 52 characters"),
                ({**CLUSTER, **shards({**SHOP, **CLUSTER})}, "shop and main have the same journal.url")):
            with self.subTest(values), self.assertRaisesRegex(AssertionError, message):
                render(values)


class Pod:
    """A process in place of the container. `ports` has the loopback port for the address of each pod."""

    def __init__(self, name, spec, files, folder, ports, tls):
        self.name, self.folder, self.tls = name, folder / name, tls
        self.port = ports[f"{name}.{POD_DOMAIN}:8085"]
        [self.container] = spec["containers"]
        self.ports = ports
        self.process = None
        for mount in self.container["volumeMounts"]:
            path = pathlib.Path(self.localize(mount["mountPath"]))
            path.mkdir(parents=True)
            for key, text in files[mount["name"]].items():
                (path / key).write_text(self.localize(text) if mount["name"] == "config" else text)
                (path / key).chmod(0o440)

    def localize(self, text):
        for address, port in self.ports.items():
            text = text.replace(address, f"127.0.0.1:{port}")
        for mount in self.container["volumeMounts"]:
            text = re.sub(rf"(?<![\w/]){mount['mountPath']}\b", f"{self.folder}/{mount['name']}", text)
        return text.replace("--listen=:8085", f"--listen=127.0.0.1:{self.port}")

    def start(self):
        variables = dict(each.split("=", 1) for each in IMAGE["Env"])
        for each in self.container["env"]:
            variables[each["name"]] = each.get("value") or {"metadata.name": self.name}[
                each["valueFrom"]["fieldRef"]["fieldPath"]]
        arguments = [re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], each) for each in self.container["args"]]
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen([BINARY, *map(self.localize, arguments)], cwd=self.folder,
                                            env={name: self.localize(value) for name, value in variables.items()},
                                            stdout=log, stderr=log)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def output(self):
        return f"--- {self.name}\n{(self.folder / 'log').read_text()[-3000:]}"

    def http(self, method, path, body=None, headers=None):
        """Status and text of the response. The status is None if there is none."""
        return try_request(f"127.0.0.1:{self.port}", method, path, body, headers=headers, tls=self.tls)

    def passes(self, kind):
        assert self.process.poll() is None, f"exited with {self.process.returncode}:\n{self.output()}"
        probe = self.container[kind]["httpGet"]
        assert {"name": probe["port"], "containerPort": 8085} in self.container["ports"]
        assert probe["scheme"] == ("HTTPS" if self.tls else "HTTP")
        return self.http("GET", probe["path"], headers={"User-Agent": "kube-probe/1.36", "Accept": "*/*"})[0] == 200

    def wait_for_probes(self):
        for kind in ("startupProbe", "readinessProbe", "livenessProbe"):
            wait_until(lambda: self.passes(kind), READY_SECONDS, lambda: f"{kind} fails:\n{self.output()}")


class Nodes(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-test-")))
        self.target = self.enterContext(contextlib.closing(Target()))
        self.secrets, self.headers, self.tls, self.pods = {}, {"Host": f"{SERVICE}:8085"}, None, []

    def secure(self, config):
        """Creates Secrets for TLS and a client's token. Returns the values that use them."""
        authority = Authority(self.folder, "authority")
        files = (*authority.sign("pods"), authority.certificate)
        self.secrets["tls"] = {key: file.read_text() for key, file in zip(("tls.crt", "tls.key", "ca.crt"), files)}
        self.tls = ssl.create_default_context(cafile=authority.certificate)
        token = create_token(BINARY, "app", self.folder / "tokens")
        self.secrets["tokens"] = {"tokens": (self.folder / "tokens").read_text()}
        self.headers["Authorization"] = f"Bearer {token}"
        access = {"bindings": [{"role": "operator", "members": ["serviceAccount:app"]}]}
        return {"tls": {"secretName": "tls"}, "accessTokens": {"secretName": "tokens"}, "config": {**config, "access": access}}

    def postgres(self):
        """Starts a database that requires a password. Returns the value `journal`."""
        if find_programs() is None:
            self.skipTest("PostgreSQL is not installed")
        database = self.enterContext(Postgres())
        database.query("ALTER ROLE sluice PASSWORD 'secret'")
        database.query("CREATE DATABASE sluice OWNER sluice")
        rules = pathlib.Path(database.query("SHOW hba_file"))
        rules.write_text("host all sluice 127.0.0.1/32 scram-sha-256\n" + rules.read_text())
        database.query("SELECT pg_reload_conf()")
        self.secrets["db"] = {"password": "secret"}
        return {"url": f"postgres://sluice@{database.address}/sluice", "secretName": "db"}

    def install(self, values):
        """Starts the pods one by one. Each must pass its startup probe without the later ones."""
        objects = render(values)
        specs = {f"{name}-{index}": each["spec"] for name, each in objects["StatefulSet"].items()
                 for index in range(each["spec"]["replicas"])}
        ports = dict(zip((f"{name}.{spec['serviceName']}.jobs.svc.cluster.local:8085" for name, spec in specs.items()),
                         free_ports(len(specs))))
        for name, spec in specs.items():
            files = {claim["metadata"]["name"]: {} for claim in spec["volumeClaimTemplates"]}
            for volume in spec["template"]["spec"]["volumes"]:
                files[volume["name"]] = (self.secrets[volume["secret"]["secretName"]] if "secret" in volume
                                         else objects["ConfigMap"][volume["configMap"]["name"]]["data"])
            pod = Pod(name, spec["template"]["spec"], files, self.folder, ports, self.tls)
            self.addCleanup(pod.kill)
            self.pods.append(pod)
            pod.start()
            wait_until(lambda: pod.passes("startupProbe"), READY_SECONDS, pod.output)
        for pod in self.pods:
            pod.wait_for_probes()

    def output(self):
        return "\n".join(pod.output() for pod in self.pods)

    def wait_for_owners(self, count):
        wait_until(lambda: sum(pod.http("GET", "/healthz")[0] == 200 for pod in self.pods) == count, READY_SECONDS,
                   self.output)

    def call(self, pod, method, path, body=None):
        """Retries UNAVAILABLE, as clients do."""
        responses = []

        def is_served():
            responses.append(pod.http(method, path, body, {**self.headers, "Content-Type": "application/json"}))
            return responses[-1][0] != 503

        wait_until(is_served, READY_SECONDS, lambda: f"{responses[-1]}\n{self.output()}")
        self.assertEqual(responses[-1][0], 200, f"{responses[-1][1]}\n{self.output()}")
        return json.loads(responses[-1][1])

    def check_tasks(self, *queues):
        """A task that is created through any pod arrives, and a waiting one outlasts a rolling restart."""
        def create(pod, queue, path, **fields):
            task = {"httpRequest": {"url": self.target.url + path}, **fields}
            return self.call(pod, "POST", f"/v2/{queue}/tasks", {"task": task})["name"]

        paths = set()
        for queue in queues:
            for pod in self.pods:
                paths.add(f"/{queue}/{pod.name}")
                create(pod, queue, f"/{queue}/{pod.name}")
        wait_until(lambda: {each.path for each in self.target.requests} == paths, READY_SECONDS, self.output)

        for queue in queues:
            self.call(self.pods[0], "POST", f"/v2/{queue}:pause")
        waiting = [create(self.pods[0], queue, "/later") for queue in queues]
        for pod in reversed(self.pods):
            self.assertEqual(stop_gracefully([pod.process]), [0], pod.output())
            pod.start()
            pod.wait_for_probes()
        for name in waiting:
            self.assertEqual(self.call(self.pods[0], "GET", f"/v2/{name}")["name"], name)

    def check_cluster(self, values):
        self.install({**values, "replicas": 2})
        self.wait_for_owners(1)
        self.assertEqual(self.call(self.pods[0], "GET", "/admin/v1/cluster")["name"], "jobs.sluice-main")
        self.check_tasks("projects/local/locations/local/queues/mail")

    def test_one_server(self):
        self.install({"config": {"queues": [{"name": "mail"}], "http": {"allowed_hosts": ["tasks.example"]},
                                 "limits": {"in_flight_bytes_max": 268435456}, "ui": "off"}})
        self.check_tasks("projects/local/locations/local/queues/mail")
        [pod] = self.pods
        self.assertTrue((pod.folder / "data/sluice/log").is_dir())
        for host in ("sluice", "sluice.jobs", "sluice.jobs.svc", f"{pod.name}.{POD_DOMAIN}", "tasks.example", "other.example"):
            self.assertEqual(pod.http("GET", "/metrics", headers={"Host": host})[0], 403 if "other" in host else 200, host)
        self.assertEqual(self.call(pod, "GET", "/.well-known/openid-configuration")["issuer"], f"http://{SERVICE}:8085")

    def test_one_server_with_tls_and_tokens(self):
        self.install(self.secure({"queues": [{"name": "mail"}]}))
        self.check_tasks("projects/local/locations/local/queues/mail")
        self.assertEqual(self.pods[0].http("GET", "/metrics")[0], 401)
        # A loopback address serves plaintext in any case.
        self.assertIn("--allow-plaintext-remote=false", self.pods[0].container["args"])

    def test_a_cluster_on_kafka_with_tls_and_tokens(self):
        brokers = self.enterContext(contextlib.closing(FakeBrokers()))
        self.secrets["brokers"] = {"kafka.properties": "compression.type=none\n"}
        self.check_cluster({"journal": {"url": brokers.url(), "secretName": "brokers"},
                            **self.secure({"queues": [{"name": "mail"}]})})

    def test_a_cluster_on_postgresql(self):
        self.check_cluster({"journal": self.postgres(), "config": {"queues": [{"name": "mail"}]}})

    def test_a_server_and_a_cluster_as_shards_with_tls_and_tokens(self):
        self.secrets["peers"] = {"secret": os.urandom(32).hex() + "\n"}
        queues = [f"projects/{project}/locations/local/queues/mail" for project in ("shop", "other")]
        brokers = self.enterContext(contextlib.closing(FakeBrokers()))
        self.install({"journal": {"url": brokers.url()}, "replicas": 2, "shards": {"secretName": "peers", "list": [SHOP]},
                      **self.secure({"queues": [{"name": queue} for queue in queues]})})
        self.wait_for_owners(2)
        self.check_tasks(*queues)

    def test_a_shard_is_removed_and_a_rollback_keeps_the_stored_list(self):
        self.secrets["peers"] = {"secret": os.urandom(32).hex()}
        first = {"secretName": "peers", "list": [SHOP]}
        self.install({"shards": first})
        main = next(pod for pod in self.pods if "main" in pod.name)

        def upgrade(shards, event):
            maps = render({"shards": shards})["ConfigMap"]
            for pod in self.pods:
                if config := maps.get(pod.name.removesuffix("-0")):
                    (pod.folder / "next").write_text(pod.localize(config["data"]["sluice.yaml"]))
                    (pod.folder / "next").replace(pod.folder / "config/sluice.yaml")
            wait_until(lambda: event in main.output(), READY_SECONDS, self.output)

        upgrade({**first, "version": 2, "list": [{**SHOP, "patterns": []}]}, "shard_list_confirmed version=2")
        upgrade(first, "shard_list_refused")
        main.kill()
        main.start()
        main.wait_for_probes()
        upgrade({"secretName": "peers", "version": 3, "mainOnly": True}, "shard_list_confirmed version=3")
        self.call(main, "PUT", "/v1/projects/shop/topics/orders", {"labels": {}})
