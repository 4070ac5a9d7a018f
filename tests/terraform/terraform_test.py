# SPDX-License-Identifier: Apache-2.0
"""OpenTofu with Google's provider creates, changes, imports and destroys resources, and then plans nothing.

Everything runs in a network namespace that has only loopback, so nothing can reach Google or a registry.
`tools/bootstrap terraform` installs OpenTofu. ctest's terraform_strict tests the strict mode.
"""

import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import unittest

import pytest

from calls import run_program, send_request
from loopback import ONLY_LOOPBACK, enable_loopback
from options import BINARY, DEPS
from server import Server, scratch

HERE = pathlib.Path(__file__).resolve().parent
TOFU = DEPS / "tofu"
IS_STRICT = os.environ.get("SLUICE_STRICT") == "true"
COMMAND_SECONDS = 240
PAGE = HERE.parents[1] / "docs/operations/terraform.md"
COLLECTIONS = {"queues": "v2/projects/shop/locations/europe-west1", "topics": "v1/projects/shop",
               "subscriptions": "v1/projects/shop", "schemas": "v1/projects/shop", "jobs": "v1/projects/shop/locations/europe-west1"}

pytestmark = pytest.mark.unshare(*ONLY_LOOPBACK)


def setUpModule():
    if not (TOFU / "bin/tofu").exists():
        pytest.skip("OpenTofu is not installed; run tools/bootstrap terraform")
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        pytest.skip("the network namespace has other interfaces than loopback")
    enable_loopback()


def import_id(kind, attributes):
    """The id of an IAM member or binding has slashes where its import id has spaces."""
    if not kind.endswith(("_iam_member", "_iam_binding")):
        return attributes["id"]
    resource = attributes["id"].partition("/" + attributes["role"])[0]
    return " ".join(filter(None, [resource, attributes["role"], attributes.get("member")]))


class Terraform(unittest.TestCase):
    def setUp(self):
        data = self.enterContext(scratch())
        strict = ["--strict"] if IS_STRICT else []
        self.server = Server(BINARY, data, "--pubsub-accept-exports", *strict).start()
        self.addCleanup(self.server.stop)
        self.folder = pathlib.Path(data).with_name("module")
        self.folder.mkdir()
        provider = re.search(r"```hcl\n(.*?)```", PAGE.read_text(), re.DOTALL)[1]
        (self.folder / "provider.tf").write_text(provider.replace("127.0.0.1:8085", self.server.address))
        # The provider does not import labels, so its own one would be a change after each import.
        (self.folder / "override.tf").write_text('provider "google" {\n  add_terraform_attribution_label = false\n}\n')

    def init(self, configuration):
        shutil.copy(HERE / configuration, self.folder)
        # conda-forge installs the provider under the name of Terraform's registry.
        plugins = self.folder.with_name("plugins")
        shutil.copytree(TOFU / "plugins/registry.terraform.io", plugins / "registry.opentofu.org",
                        copy_function=os.symlink)
        self.tofu("init", f"-plugin-dir={plugins}")

    def tofu(self, *arguments, changed=False, code=0):
        environment = {"PATH": os.defpath, "HOME": str(self.folder), "CHECKPOINT_DISABLE": "1", "TF_INPUT": "0",
                       "TF_CLI_ARGS": "-no-color", "TF_VAR_changed": json.dumps(changed)}
        return run_program(TOFU / "bin/tofu", *arguments, code=code, cwd=self.folder, env=environment,
                           stderr=subprocess.STDOUT, timeout=COMMAND_SECONDS).stdout

    def converge(self, summary, changed=False):
        """Applies the configuration with that summary, after which the plan must be empty."""
        output = self.tofu("apply", "-auto-approve", changed=changed)
        self.assertTrue(f"Resources: {summary}." in output, f"expected {summary}:\n{output}")
        self.tofu("plan", "-detailed-exitcode", changed=changed)

    def get(self, path):
        return send_request(self.server.address, "GET", f"/{path}").json()

    def names_on_server(self):
        return {each["name"] for collection, parent in COLLECTIONS.items()
                for each in self.get(f"{parent}/{collection}").get(collection, [])}

    def replace_state_with_imports(self):
        state = self.folder / "terraform.tfstate"
        blocks = [f'import {{\n  to = {each["type"]}.{each["name"]}\n'
                  f'  id = "{import_id(each["type"], each["instances"][0]["attributes"])}"\n}}\n'
                  for each in json.loads(state.read_text())["resources"] if each["mode"] == "managed"]
        (self.folder / "imports.tf").write_text("".join(blocks))
        state.unlink()

    def test_resources_are_created_changed_imported_and_destroyed(self):
        self.init("main.tf")
        resources = re.findall(r'^resource "(\w+)"(.*?)^}', (HERE / "main.tf").read_text(), re.DOTALL | re.MULTILINE)
        changing = [kind for kind, body in resources if "var.changed" in body or "policy_data" in body]
        self.converge(f"{len(resources)} added, 0 changed, 0 destroyed")
        self.assertEqual(len(self.names_on_server()), sum("_iam_" not in kind for kind, _ in resources))
        # The provider accepts whatever policy the server chooses for a subscription that names none.
        self.assertEqual(self.get("v1/projects/shop/subscriptions/plain")["expirationPolicy"], {"ttl": "2678400s"} if IS_STRICT else {})
        number = self.get("v1/projects/shop")["projectNumber"]
        self.assertEqual(self.get("v1/projects/shop/topics/dead:getIamPolicy")["bindings"][0]["members"],
                         [f"serviceAccount:service-{number}@gcp-sa-pubsub.iam.gserviceaccount.com"])

        self.converge(f"0 added, {len(changing)} changed, 0 destroyed", changed=True)

        self.server.stop()
        self.server.start(self.server.port)
        self.replace_state_with_imports()
        self.converge(f"{len(resources)} imported, 0 added, 0 changed, 0 destroyed", changed=True)

        (self.folder / "imports.tf").unlink()
        self.tofu("destroy", "-auto-approve", changed=True)
        self.assertEqual(self.names_on_server(), set())

    def test_a_condition_is_kept_or_in_strict_mode_refused(self):
        self.init("condition.tf")
        if IS_STRICT:
            self.assertRegex(self.tofu("apply", "-auto-approve", code=1), r"cannot\s+have\s+conditions")
        else:
            self.converge("2 added, 0 changed, 0 destroyed")
        self.tofu("destroy", "-auto-approve")
        self.assertEqual(self.names_on_server(), set())
