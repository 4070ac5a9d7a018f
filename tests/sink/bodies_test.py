# SPDX-License-Identifier: Apache-2.0
"""Python's parsers decode exactly the values of random records from the bodies that `sluice sink` makes of random templates."""

import base64
import json
import os
import random
from urllib.parse import parse_qsl
from xml.etree import ElementTree

from commands import NOWHERE, CommandTest

SEEDS = int(os.environ.get("SLUICE_SOAK_SEEDS", "6"))
RECORDS = 100
FIELDS = "abc"
PIECES = [*"\"'\\&<>=+%;#,:[]{}/?- \t\r\n0a", "é", "😀", "\u2028", "\ufeff", "%20", "&amp;", "]]>", "]]", "<![CDATA[", "-->", "</r>",
          "${a}", "\\u0041", '", "x": "', "&x=1"]
CELLS = ["3", "-1.5", "true", "null", " 4 ", '"s"', '{"k": [1]}', "[]"]
BAD_CELLS = ["", "-", "1.", ".5", "-01", "1.2.3", "007", "1,50", '1, "x": 2', "1]", "NaN", "\ufeff1"]


def as_text(value):
    return value if isinstance(value, str) else json.dumps(value)


def strict_json(text):
    """Returns objects as lists of pairs, so that a repeated name shows."""
    def refuse(name):
        raise ValueError(name)

    return json.loads(text, object_pairs_hook=list, parse_constant=refuse)


class Case:
    """A random template. Each of its `parts` is a pair of its text, and a function that gives what a parser must return for
    a record. That function raises ValueError if the record must fail."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.parts = [self.part(f"k{n}") for n in range(self.random.randint(1, 5))]

    def value(self):
        if self.random.random() < 0.15:
            return self.random.choice([7, -0.25, True, False])
        return "".join(self.random.choices(PIECES, k=self.random.randint(0, 5)))

    def record(self):
        return {name: self.value() for name in FIELDS}

    def text(self):
        """One or two fields, perhaps between constant words."""
        words = self.random.choices(["", "", "w"], k=3)
        names = self.random.choices(FIELDS, k=self.random.randint(1, 2))

        def fill(values):
            return words[0] + words[1].join(values) + words[2]

        return fill(f"${{{name}}}" for name in names), lambda record: fill(as_text(record[name]) for name in names)

    def expected(self, record):
        return [expect(record) for _, expect in self.parts]


class Json(Case):
    types = "application/json", "application/vnd.api+json", "application/x-amz-json-1.1"

    def record(self):
        cells = CELLS if self.random.random() < 0.8 else [*BAD_CELLS, self.value()]
        return {**super().record(), "cell": self.random.choice(cells)}

    def part(self, key):
        text, fill = self.text()
        return self.random.choice([
            (f'"{key}": "{text}"', lambda record: (key, fill(record))),
            (f'"{key}\\"{text}":0', lambda record: (f'{key}"{fill(record)}', 0)),
            (f'"{key}":${{a|json}}', lambda record: (key, record["a"])),
            (f'"{key}": ${{cell}}', lambda record: (key, strict_json(as_text(record["cell"])))),
            (f'"{key}": [0,${{cell}} ]', lambda record: (key, [0, strict_json(as_text(record["cell"]))]))])

    def template(self):
        return "{" + ", ".join(text for text, _ in self.parts) + "}"

    def parse(self, body):
        return strict_json(body.decode())


class Form(Case):
    types = "application/x-www-form-urlencoded", "Application/X-WWW-Form-Urlencoded; charset=utf-8"

    def part(self, key):
        text, fill = self.text()
        return self.random.choice([
            (f"{key}={text}", lambda record: (key, fill(record))),
            (f"{text}{key}=1", lambda record: (fill(record) + key, "1")),
            (f"{key}=${{b|url}}", lambda record: (key, as_text(record["b"])))])

    def template(self):
        return "&".join(text for text, _ in self.parts)

    def parse(self, body):
        return parse_qsl(body.decode("ascii"), keep_blank_values=True, strict_parsing=True, errors="strict")


class Xml(Case):
    types = "text/xml", "application/soap+xml; charset=utf-8"

    def part(self, key):
        text, fill = self.text()
        return self.random.choice([
            (f"<{key}>{text}</{key}>", lambda record: (key, {}, fill(record))),
            (f"<{key}><!-- it's <\"a\" --><![CDATA[{text}]]></{key}>", lambda record: (key, {}, fill(record))),
            (f"<{key} o='\">' v=\"{text}\"/>", lambda record: (key, {"o": '">', "v": fill(record)}, "")),
            (f"<{key} v='{text}'/>", lambda record: (key, {"v": fill(record)}, ""))])

    def template(self):
        return '<?xml version="1.0"?><r>' + "".join(text for text, _ in self.parts) + "</r>"

    def parse(self, body):
        return [(each.tag, each.attrib, each.text or "") for each in ElementTree.fromstring(body).iter()][1:]


class Bodies(CommandTest):
    def check(self, kind):
        """Returns how many records had to fail."""
        self.serve()
        failures = 0
        for seed in range(SEEDS):
            case, queue = kind(seed), f"q{seed}"
            records = [{"n": n, **case.record()} for n in range(RECORDS)]
            expected = {}
            for record in records:
                try:
                    expected[record["n"]] = case.expected(record)
                except ValueError:
                    failures += 1
            self.paused_queue(queue)
            self.sluice("sink", "--from", "-", "--queue", queue, "--http.url", NOWHERE + "/${n}", "--body.format", "template",
                        "--body.template", case.template(), "--http.headers.Content-Type", case.random.choice(case.types),
                        "--on-failure", "dead-letter-file", "--dead-letter-file", queue, text="\n".join(map(json.dumps, records)))
            requests = [task["httpRequest"] for task in self.tasks(queue)]
            decoded = {int(each["url"].rpartition("/")[2]): case.parse(base64.b64decode(each["body"])) for each in requests}
            self.assertEqual(decoded, expected, f"seed {seed}: {case.template()}")
            self.assertEqual(self.read(queue).count(r'field \"cell\"'), RECORDS - len(expected), f"seed {seed}")
        return failures

    def test_json(self):
        self.assertGreater(self.check(Json), 0)

    def test_forms(self):
        self.assertEqual(self.check(Form), 0)

    def test_xml(self):
        self.assertEqual(self.check(Xml), 0)
