# SPDX-License-Identifier: Apache-2.0
"""What the server makes of each receiver in odd_receiver_table.py.

Each case has a port of its own, and gets three tasks with one attempt each. The receiver runs the case's script for the
first and the third. It responds to the second with an ordinary 299, which shows whether the odd response has harmed the
next request.

An outcome is the status that the server has recorded, or "error", followed by what else went wrong:

  late         the attempt lasted until its deadline
  cut          the attempt succeeded, but the receiver could not read the whole body
  twice        the receiver got the request more than once
  next X       the second task's outcome was X
  again X      the third task's outcome was X, unlike the first's
  reconnects   a good connection was not reused
  reuses       a doubtful connection was reused
  unexplained  `explain` lacks the cause
"""

import base64
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor

from calls import run_program
from certificates import set_expiry
from deliveries_test import DeliveryTest
from odd_receiver_table import CASES
from pubsub import SOON
from scripted_receiver import IGNORE, Receiver, listen

PARENT = "projects/odd/locations/here"
# The pool reuses a connection for 1.5 s, so a slower machine may see a new one without any fault.
REUSE_SECONDS = 1.4
SERVER_FLAGS = {
    "direct": ["--dispatch-ca", "{folder}/root.pem"],
    "proxied": ["--dispatch-ca", "{folder}/root.pem", "--dispatch-proxy", "http://sender:p%40ss@127.0.0.1:{proxy}"],
    "mutual": ["--dispatch-ca", "{folder}/root.pem", "--dispatch-client-cert", "{folder}/client.pem",
               "--dispatch-client-key", "{folder}/client.key"],
    "pinned": ["--dispatch-ca", "{folder}/middle.pem"],
}


def make_certificates(folder):
    """Writes NAME.pem and NAME.key for each chain that a case can name."""

    def issue(name, subject, issuer, extensions, key=("ec", "-pkeyopt", "ec_paramgen_curve:P-256"), then=()):
        (folder / "extensions").write_text(extensions + "\n")
        signer = ["-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key"] if issuer else ["-key", f"{name}.key"]
        for command in (["req", "-new", "-newkey", *key, "-nodes", "-keyout", f"{name}.key", "-subj", f"/CN={subject}", "-out", "request"],
                        ["x509", "-req", "-in", "request", *signer, "-days", "2", "-extfile", "extensions", "-out", f"{name}.crt"]):
            run_program("openssl", *command, cwd=folder)
        (folder / f"{name}.pem").write_text("".join((folder / f"{each}.crt").read_text() for each in (name, *then)))

    authority, here = "basicConstraints=critical,CA:TRUE", "subjectAltName=DNS:localhost,IP:127.0.0.1"
    issue("root", "Root", None, authority)
    issue("middle", "Middle", "root", authority)
    issue("stranger", "Stranger", None, authority)
    issue("client", "Sender", "root", "extendedKeyUsage=clientAuth")
    issue("good", "Receiver", "middle", here, then=["middle"])
    issue("rsa", "Receiver", "root", here, key=["rsa:2048"])
    issue("untidy", "Receiver", "middle", here, then=["root", "stranger", "middle", "middle"])
    issue("huge", "Receiver", "root", here + "".join(f",DNS:shop-{n}.customers.example" for n in range(900)))
    issue("common_name", "localhost", "root", "basicConstraints=CA:FALSE")
    issue("address_name", "127.0.0.1", "root", "subjectAltName=email:ann@example.com")
    issue("beside_address", "localhost", "root", "subjectAltName=IP:127.0.0.1")
    issue("beside_name", "127.0.0.1", "root", "subjectAltName=DNS:localhost")
    issue("wildcard", "Receiver", "root", "subjectAltName=DNS:*.b.localhost,DNS:*.c_d.localhost,DNS:*.localhost,DNS:dot.localhost.")
    issue("other_name", "localhost", "root", "subjectAltName=DNS:other.example")
    issue("expired", "Receiver", "root", here)
    set_expiry(folder / "expired.pem", folder / "root.key", time.time() - 3600, valid_from=time.time() - 7200)
    issue("self_signed", "Receiver", None, here)
    issue("incomplete", "Receiver", "middle", here)


def connection_mark(case, first, second):
    """Judges whether the second request has come on the connection of the first."""
    is_reused = second.connection is first.connection
    if case.keeps is False and is_reused:
        return ["reuses"]
    return ["reconnects"] if case.keeps and not is_reused and second.arrived_at - first.arrived_at < REUSE_SECONDS else []


class OddReceivers(DeliveryTest):
    def attempt(self, server, queue, request, deadline):
        """Returns the outcome of a task's only attempt, and its explanation."""
        task = self.call(server, "POST", f"/v2/{queue}/tasks", {"task": {"httpRequest": request, "dispatchDeadline": f"{deadline}s"}})
        begun_at, pause = time.monotonic(), 0.01
        while True:
            state = self.call(server, "GET", f"/admin/v1/explain/{task['name']}")
            seconds = time.monotonic() - begun_at
            if state["state"] in ("COMPLETED", "DEAD_LETTER") or seconds > deadline + SOON:
                break
            time.sleep(pause := min(pause * 1.5, 0.25))  # wait_until would poll 3,000 times for one slow case
        attempt = (state.get("attempts") or [state])[0]
        return str(attempt.get("http_status") or "error") + " late" * (seconds > deadline - 2), json.dumps(attempt)

    def judge(self, case, server):
        """Returns the outcome in the notation of the table, and the explanation of the first failed attempt."""
        receiver, queue = Receiver(case, self.folder), f"{PARENT}/queues/{case.name.replace('_', '-')}"
        self.call(server, "POST", f"/v2/{PARENT}/queues", {"name": queue, "retryConfig": {"maxAttempts": 1}})
        body = (bytes(range(251)) * (case.body // 251 + 1))[:case.body]
        outcomes, requests, explanation = [], {}, ""
        for turn in (1, 2, 3):
            request = {"url": receiver.url, "httpMethod": case.method, "headers": case.headers | {"X-Turn": str(turn)},
                       "body": base64.b64encode(body).decode()}
            outcome, text = self.attempt(server, queue, request, case.deadline)
            seen = [each for each in receiver.requests if each.turn == turn]
            if seen:
                requests[turn] = seen[0]
                if not case.is_racing:
                    seen[0].is_served.wait(SOON)
            is_success = outcome.startswith("2")
            is_cut = is_success and (not seen or (seen[0].body != body and (turn == 2 or IGNORE not in case.script)))
            outcomes.append(outcome + " cut" * is_cut + " twice" * (len(seen) > 1))
            explanation = explanation or ("" if is_success else text)
            if turn == 2 and "late" in outcomes[0]:
                break
        marks = connection_mark(case, requests[1], requests[2]) if {1, 2} <= requests.keys() else []
        if outcomes[1] != ("299" if 1 in requests else outcomes[0]):
            marks.append(f"next {outcomes[1]}")
        if outcomes[2:] not in ([], outcomes[:1]):
            marks.append(f"again {outcomes[2]}")
        if not re.search(case.says, explanation):
            marks.append("unexplained")
        return ", ".join([outcomes[0], *marks]), explanation

    def test_each_receiver_gets_its_task_once_and_whole(self):
        make_certificates(self.folder)
        proxy = listen(Receiver.serve_as_proxy)
        servers = {kind: self.start(*(flag.format(folder=self.folder, proxy=proxy) for flag in flags), name=kind)
                   for kind, flags in SERVER_FLAGS.items()}
        cases = sorted(CASES, key=lambda case: (-case.deadline, "late" not in case.right))  # the slowest first
        with ThreadPoolExecutor(12) as pool:
            results = list(pool.map(lambda case: self.judge(case, servers[case.server]), cases))
        wrong = [f"{case.name}: {outcome}, not {case.right} {explanation}"
                 for case, (outcome, explanation) in zip(cases, results) if outcome not in case.right.split("|")]
        self.assertFalse(wrong, "\n".join(wrong))
