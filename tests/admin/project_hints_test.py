# SPDX-License-Identifier: Apache-2.0
"""Commands that find nothing name the other projects that the caller may see."""

import json

from commands import CommandTest


class Hints(CommandTest):
    def test_a_forgotten_project_is_named_unless_it_is_hidden(self):
        token = self.sluice("token", "create", "ann", "--file", "tokens").stdout
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", token))
        binding = {"role": "operator", "members": "serviceAccount:ann", "resources": ["projects/local", "projects/sh*"]}
        config = {"access": {"tokens": str(self.folder / "tokens"), "bindings": [binding]},
                  "topics": [{"name": f"projects/{project}/topics/{topic}"} for project in ("secret", "shop", "shop2")
                             for topic in ("orders", "returns")]}
        self.serve("--config", self.write("c.yaml", json.dumps(config)))
        hint = "(other projects, for --project or SLUICE_PROJECT: shop, shop2)"
        for kind in "queues", "topics", "subscriptions", "jobs":
            listed = self.sluice(kind, "list", "--json")
            self.assertEqual((listed.stdout, listed.stderr), ("", f"sluice: projects/local has no {kind} {hint}\n"))
            self.assertIn(hint, self.sluice(kind, "show", "orders", code=1).stderr)
        self.assertIn(hint, self.sluice("tasks", "dead-letters", "list", "orders", code=1).stderr)
        self.assertEqual(self.sluice("queues", "list", "--project", "shop").stderr, "")
