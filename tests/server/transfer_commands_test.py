# SPDX-License-Identifier: Apache-2.0
"""`sluice tasks export` and `sluice tasks import`, with Sluice servers and with a service that has only Google's gRPC API."""

import base64
import collections
import concurrent.futures
import datetime
import gzip
import json
import random
import signal
import subprocess
import threading

import grpc
from google.cloud import tasks_v2

from certificates import Authority
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON
from server import Server, Target, wait_until
from terminal import Terminal

SECRET = "whsec_" + base64.b64encode(bytes(range(32))).decode()
OUTPUT_ONLY = ("name", "createTime", "dispatchCount", "responseCount", "firstAttempt", "lastAttempt", "view")


def in_days(days):
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=days)).strftime("%Y-%m-%dT%H:%M:%S.123456Z")


def task(name, key=None, body=b"", url=NOWHERE, headers=None, **fields):
    headers = {**({"Sluice-Key": key} if key else {}), **(headers or {})}
    return {"name": name, "httpRequest": {"url": url, "headers": headers, "body": base64.b64encode(body).decode()}, **fields}


def lines(tasks):
    return "".join(json.dumps(each) + "\n" for each in tasks)


def id_of(each):
    return each["name"].rpartition("/")[2]


def ids_by_key(tasks):
    found = collections.defaultdict(list)
    for each in tasks:
        found[each["httpRequest"].get("headers", {}).get("Sluice-Key")].append(id_of(each))
    return found


class TransferTest(CommandTest):
    def queue(self, name, *flags):
        self.sluice("queues", "create", name, *flags)
        self.sluice("queues", "pause", name)

    def create(self, queue, each):
        named = {**each, "name": each["name"] and f"{QUEUES}/{queue}/tasks/{each['name']}"}
        return self.call("POST", f"/v2/{QUEUES}/{queue}/tasks", {"task": named})

    def export(self, queue, *flags):
        done = self.sluice("tasks", "export", queue, *flags)
        return [json.loads(line) for line in done.stdout.splitlines()], done.stderr

    def load(self, queue, tasks, *flags, code=0):
        """Imports the tasks, and returns the messages."""
        return self.sluice("tasks", "import", queue, *flags, text=lines(tasks), code=code).stderr

    def ids(self, queue):
        return [id_of(each) for each in self.tasks(queue)]


class Export(TransferTest):
    def test_a_task_keeps_its_id_request_deadline_and_schedule_time(self):
        self.serve("--strict")
        self.queue("old")
        self.queue("new")
        later = {"scheduleTime": in_days(29.99)}
        token = {"serviceAccountEmail": "a@b.example", "audience": "shop"}
        for each in (
                task("", **later),
                task("binary", "acme", bytes(range(256)), dispatchDeadline="17s", retryConfig={"maxAttempts": 3}, **later),
                task("large", body=b"\xff" * 1_000_000, **later),
                task("text", headers={"X-Name": "Zoë \u2066\u009b\""}, url=f"{NOWHERE}/ü?a=%20", **later),
                {"name": "token", "httpRequest": {"url": "https://a.test/", "httpMethod": "GET", "oidcToken": token}, **later},
                {"name": "engine", "appEngineHttpRequest": {"relativeUri": "/a", "body": "eA==", "appEngineRouting": {"service": "s"}}, **later}):
            self.create("old", each)
        before = self.tasks("old")
        done = self.sluice("tasks", "export", "old")
        self.assertRegex(done.stderr, r"^sluice: finished after \S+: 6 tasks exported\n$")
        self.assertNotRegex(done.stdout, "[\u2066\u009b]")
        self.assertEqual([json.loads(line) for line in done.stdout.splitlines()], before)
        self.assertEqual(self.tasks("old"), before)

        def kept(tasks):
            return {id_of(each): {name: value for name, value in each.items() if name not in OUTPUT_ONLY} for each in tasks}

        self.assertIn("6 tasks imported\n", self.sluice("tasks", "import", "new", text=done.stdout).stderr)
        self.assertEqual(kept(self.tasks("new")), kept(before))
        self.assertIn("0 tasks imported, 6 already waiting\n", self.sluice("tasks", "import", "new", text=done.stdout).stderr)

    def test_a_key_selects_one_customer(self):
        self.serve()
        self.queue("q")
        for each in task("a", "acme"), task("b", "Acme"), task("c", headers={"sluice-key": "acme"}), task("d"):
            self.create("q", each)
        self.assertEqual([id_of(each) for each in self.export("q", "--key", "acme")[0]], ["a", "c"])
        self.assertEqual([id_of(each) for each in self.export("q", "--key", "paused.test:80")[0]], ["d"])
        self.assertIn('no task has the key "ACME"', self.export("q", "--key", "ACME")[1])
        self.sluice("tasks", "export", "q", "--key", "", code=2)

        self.call("PATCH", f"/v2/{QUEUES}/q?updateMask=httpTarget", {"httpTarget": {"uriOverride": {"host": "other.test"}}})
        exported, messages = self.export("q", "--key", "other.test:80")
        self.assertEqual([each["httpRequest"]["url"] for each in exported], [NOWHERE])
        self.assertIn("the queue overrides the URL", messages)

    def test_it_warns_of_a_running_queue_and_of_what_it_leaves_out(self):
        self.serve()
        target = self.enterContext(Target(lambda _: 500))
        self.sluice("queues", "create", "q", "--max-attempts", "1")
        self.create("q", task("dead", "acme", url=target.url))
        self.sluice("wait", "queues/q")
        self.sluice("keys", "update", "q", "bolt", "--rate", "1/s")
        running, dead, settings = "the queue is running", "leaving out 1 dead letter", "settings of keys, such as those of bolt"

        def warnings(*flags):
            messages = self.export("q", *flags)[1]
            return [each for each in (running, dead, settings) if each in messages]

        self.assertEqual(warnings(), [running, dead, settings])
        self.serve("--hold-deliveries")
        self.assertEqual([warnings(), warnings("--key", "acme"), warnings("--key", "bolt")], [[dead, settings], [dead], [settings]])

    def test_it_warns_of_attempts_that_a_paused_queue_still_has_in_flight(self):
        self.serve()
        released = threading.Event()
        target = self.enterContext(Target(lambda _: released.wait() and 200))
        self.addCleanup(released.set)
        self.sluice("queues", "create", "q")
        self.create("q", task("a", url=target.url))
        target.wait_for(1)
        self.sluice("queues", "pause", "q")
        self.assertIn("still has 1 attempt in flight", self.export("q")[1])

    def test_a_signed_task_keeps_its_webhook_id(self):
        self.serve("--dispatch-signing-secrets", self.write("secrets", f"hooks projects/local {SECRET}\n"))
        target = self.enterContext(Target(lambda _: 500))
        sign = {"Sluice-Sign": "hooks/a"}
        for queue, flags in ("plain", []), ("signing", ["--sign", "hooks/a"]):
            self.sluice("queues", "create", queue, "--max-attempts", "1", *flags)
            self.sluice("queues", "create", f"{queue}-copy", "--max-attempts", "1", *flags)
        self.sluice("keys", "update", "plain", "acme", "--sign", "hooks/a")
        self.sluice("keys", "update", "plain-copy", "acme", "--sign", "hooks/a")
        for queue, path, key, headers in (("plain", "task", None, sign), ("plain", "key", "acme", {}), ("plain", "unsigned", None, {}),
                                          ("plain", "own", None, {**sign, "Webhook-Id": "event-7"}), ("signing", "queue", None, {})):
            self.create(queue, task("", key, url=f"{target.url}/{path}", headers=headers))
        self.sluice("wait")
        for queue in "plain", "signing":
            # A redriven task has a new name and creation time, but its first webhook-id.
            self.sluice("queues", "pause", queue)
            self.sluice("tasks", "dead-letters", "redrive", queue, "--all")
            self.load(f"{queue}-copy", self.export(queue)[0], "--allow-running")
        sent = [(request.path, request.header("webhook-id")) for request in target.wait_for(10)]
        self.assertEqual(dict(sent[5:]), dict(sent[:5]))
        self.assertEqual([path for path, webhook_id in sent[5:] if webhook_id is None], ["/unsigned"])

    def test_many_signed_tasks_with_long_ids_take_several_pages(self):
        self.serve("--dispatch-signing-secrets", self.write("secrets", f"hooks projects/local {SECRET}\n"))
        self.queue("q", "--sign", "hooks/a")
        names = [f"{n:0>{500 if n < 300 else 4}}" for n in range(1100)]
        self.load("q", map(task, names))
        exported, messages = self.export("q")
        self.assertNotIn("warning", messages)
        self.assertEqual(sorted(map(id_of, exported)), sorted(names))
        self.assertEqual(len({each["httpRequest"]["headers"]["webhook-id"] for each in exported}), len(names))

    def test_output_that_cannot_be_written_is_an_error(self):
        self.serve()
        self.queue("q")
        self.create("q", task("a"))
        with open("/dev/full", "wb") as full:
            done = subprocess.run([self.binary, "tasks", "export", "q"], env=self.environment, stdout=full, stderr=subprocess.PIPE,
                                  text=True, timeout=SOON, check=False)
        self.assertEqual((done.returncode, done.stderr), (1, "sluice: standard output: No space left on device\n"))


class Import(TransferTest):
    def setUp(self):
        super().setUp()
        self.serve()
        self.queue("q")

    def test_a_running_queue_is_refused_unless_the_user_insists(self):
        self.sluice("queues", "resume", "q")
        tasks = [task("a", scheduleTime=in_days(1))]
        self.assertIn("--allow-running", self.load("q", tasks, code=1))
        self.assertEqual(self.ids("q"), [])
        self.load("q", tasks, "--allow-running")
        self.assertEqual(self.ids("q"), ["a"])
        self.assertIn("does not exist", self.load("missing", tasks, code=1))

    def test_purged_tasks_return_under_their_own_names(self):
        for name in "ann", "bob":
            self.create("q", task(name))
        tasks = self.export("q")[0]
        self.sluice("tasks", "delete", "q/bob")
        self.sluice("queues", "purge", "q")
        self.assertIn("the name bob is reserved", self.load("q", tasks, code=1))
        self.assertEqual(self.ids("q"), ["ann"])

    def test_reserved_names_are_counted_and_can_be_replaced_repeatably(self):
        long_ids = ["x" * 499 + last for last in "12"]
        for name in "deleted", *long_ids, "":
            self.create("q", task(name))
        tasks = [*self.export("q")[0], task("waiting"), task("taken", body=b"ours"), task("free")]
        self.sluice("tasks", "bulk", "delete", "q", "--all", "--yes")
        self.create("q", task("waiting"))
        self.create("q", task("taken", body=b"theirs"))

        messages = self.load("q", tasks, code=1)
        for text in ("line 1: the name deleted is reserved", "left out 4 tasks whose name is reserved", "left out 1 task whose name belongs",
                     "--rename-suffix", "1 task imported, 1 already waiting, 5 left out"):
            self.assertIn(text, messages)
        self.assertIn("5 tasks imported (5 under a new name), 2 already waiting\n", self.load("q", tasks, "--rename-suffix", "back"))
        self.assertIn("0 tasks imported, 7 already waiting\n", self.load("q", tasks, "--rename-suffix", "back"))
        self.assertEqual(len(self.ids("q")), 8)
        self.assertLessEqual({"deleted-back", "taken-back", "free", "waiting"}, set(self.ids("q")))

        self.sluice("tasks", "delete", "q/deleted-back")
        self.assertIn("line 1: the name deleted-back is reserved", self.load("q", tasks, "--rename-suffix", "back", code=1))
        for suffix in "", "a/b", "x" * 65:
            self.load("q", tasks, "--rename-suffix", suffix, code=2)

    def test_a_renamed_task_of_a_sink_is_found_by_the_id_of_its_record(self):
        self.sluice("sink", "--queue", "q", "--from", "-", "--http.url", NOWHERE, "--task-id", "order-${id}", text='{"id":7}')
        (hashed,) = self.ids("q")
        exported = self.sluice("tasks", "export", "q").stdout
        self.sluice("tasks", "delete", f"q/{hashed}")
        self.sluice("tasks", "import", "q", "--rename-suffix", "back", text=exported)
        for where in (), ("--queue", "q"):
            self.assertIn(f"{hashed}-back", self.sluice("tasks", "find", "order-7", *where).stdout)
        self.sluice("tasks", "find", hashed[20:30], "--queue", "q", code=1)
        self.assertIn(f"{hashed}-back", self.sluice("tasks", "find", "back", "--queue", "q").stdout)

    def test_a_renamed_task_is_not_repeated_once_its_own_name_is_free(self):
        self.serve("--virtual-time")
        self.create("q", task("a"))
        self.sluice("tasks", "delete", "q/a")
        self.load("q", [task("a")], "--rename-suffix", "back")
        self.call("POST", "/admin/v1/time:advance", {"by": "48h"})
        self.assertIn("1 already waiting", self.load("q", [task("a")], "--rename-suffix", "back"))
        self.create("q", task("a"))

    def test_no_task_overtakes_one_of_its_ordered_key_that_was_left_out(self):
        self.queue("ordered", "--ordered")
        self.create("ordered", task("a2", "a"))
        self.sluice("tasks", "delete", "ordered/a2")
        tasks = [task(f"{key}{n}", key) for n in (1, 2, 3) for key in "ab"]
        self.assertIn("left out 1 more task", self.load("ordered", tasks, code=1))
        self.load("ordered", tasks, "--rename-suffix", "back")
        self.assertEqual(ids_by_key(self.tasks("ordered")), {"a": ["a1", "a2-back", "a3"], "b": ["b1", "b2", "b3"]})

    def test_an_invalid_line_is_reported_and_the_corrected_input_completes_the_import(self):
        self.queue("ordered", "--ordered")
        for number, (bad, cause) in enumerate((
                (json.dumps(task("b", view="BASIC")), "without its body"),
                (json.dumps(task("")), "has no name"),
                (json.dumps(task("b c")), "b c"),
                ('{"name": "b"}', "neither an httpRequest"),
                (json.dumps(task("b", scheduleTme="")), "scheduleTme"),
                (json.dumps({"name": "b", "httpRequest": {"url": NOWHERE, "body": "{}" * 1000}}), "not a valid task: .{0,303}\n"),
                (json.dumps(task("b"))[:-9], "does not end with the line"),
                ("[", "JSON array"),
                ("x" * (4 << 20) + "x", "the limit is 4194304"),
                (json.dumps(task("b", scheduleTime=in_days(31))), "schedule_time"))):
            with self.subTest(cause):
                tasks = [task(f"{number}-{n}") for n in range(3)]
                text = f"{lines(tasks[:1])}\n{bad}\n{lines(tasks[2:])}"
                self.assertRegex(self.sluice("tasks", "import", "ordered", text=text, code=1).stderr, f"line 3: .*{cause}")
                self.assertIn("2 tasks imported, 1 already waiting", self.load("ordered", tasks))
                self.assertEqual(self.ids("ordered")[3 * number:], [each["name"] for each in tasks])

    def test_files_as_editors_and_shells_save_them(self):
        text = "\ufeff" + "\r\n".join(["", json.dumps(task("a", body=b"1")), " ", json.dumps(task("b", body=b"2"))])
        for queue, data in ("utf8", text.encode()), ("utf16", text.encode("utf-16-le")), ("gzip", gzip.compress(text.encode())):
            self.queue(queue)
            subprocess.run([self.binary, "tasks", "import", queue], input=data, env=self.environment, timeout=SOON, check=True)
            self.assertEqual(self.bodies(queue), ["1", "2"])

    def test_an_import_survives_a_restart_of_the_server_and_can_be_repeated_after_a_kill(self):
        self.queue("ordered", "--ordered")
        tasks = [task(f"t{n}", f"key{n % 7}") for n in range(600)]
        with open(self.folder / "out", "wb") as out:
            process = self.enterContext(subprocess.Popen([self.binary, "tasks", "import", "ordered"], env=self.environment,
                                                         stdin=subprocess.PIPE, stderr=out, text=True))
        self.addCleanup(process.kill)
        print(lines(tasks[:200]), file=process.stdin, flush=True)
        wait_until(lambda: self.ids("ordered"), SOON, lambda: self.read("out"))
        self.server.kill()
        print(lines(tasks[200:400]), file=process.stdin, flush=True)
        self.wait_for("retrying for up to 2m")
        self.server.start(self.server.port)
        wait_until(lambda: len(self.ids("ordered")) > 200, 2 * SOON, lambda: self.read("out"))
        process.kill()
        self.assertEqual(process.wait(), -signal.SIGKILL)
        self.load("ordered", tasks)
        self.assertEqual(ids_by_key(self.tasks("ordered")), ids_by_key(tasks))


class AccessControl(TransferTest):
    def test_both_commands_use_tls_and_the_token(self):
        authority = Authority(self.folder, "authority")
        certificate, key = authority.sign("server")
        tokens = {name: self.write(name, self.sluice("token", "create", name, "--file", "tokens").stdout) for name in ("root", "viewer", "sender")}
        config = self.write("config.yaml", json.dumps({"queues": [{"name": "q", "state": "PAUSED"}], "access": {"bindings": [
            {"role": role, "members": [f"serviceAccount:{name}"]}
            for name, role in (("root", "admin"), ("viewer", "roles/cloudtasks.viewer"), ("sender", "sender"))]}}))
        server = Server(self.binary, self.folder / "data", "--strict", "--config", config, "--tls-cert", certificate, "--tls-key", key,
                        "--access-tokens", self.folder / "tokens").start()
        self.addCleanup(server.kill)
        self.environment |= {"SLUICE_SERVER": f"https://{server.address}", "SSL_CERT_FILE": str(authority.certificate)}
        self.sluice("tasks", "export", "q", code=1)

        self.environment["SLUICE_TOKEN_FILE"] = str(tokens["sender"])
        self.load("q", [task("a")])
        self.assertRegex(self.load("q", [task("a")], code=1), "line 1: cannot check whether the task is already waiting: .*cloudtasks.tasks.get")
        self.environment["SLUICE_TOKEN_FILE"] = str(tokens["viewer"])
        exported, messages = self.export("q")
        self.assertEqual([id_of(each) for each in exported], ["a"])
        self.assertIn("cannot check for dead letters", messages)


class PublicService:
    """One queue behind the gRPC API of Cloud Tasks, without an admin API. It uses the freedom that Google's documentation
    leaves: it lists tasks in any order and in short pages, and a call may fail before or after it has had its effect."""

    Task = tasks_v2.Task.pb()

    def __init__(self, seed, **settings):
        self.random = random.Random(seed)
        self.queue = tasks_v2.Queue(state="PAUSED", **settings)
        self.tasks = {}
        self.failure_rate = 0.1
        self.page_size_max = 1000
        self.is_open = threading.Event()  # lists and creates wait for it
        self.is_open.set()
        self.lock = threading.Lock()
        handlers = {name: grpc.unary_unary_rpc_method_handler(method, getattr(tasks_v2, f"{name}Request").pb().FromString,
                                                              lambda response: response.SerializeToString())
                    for name, method in (("GetQueue", lambda *_: tasks_v2.Queue.pb(self.queue)), ("ListTasks", self.list_tasks),
                                         ("CreateTask", self.create_task), ("GetTask", self.get_task))}
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(8),
                                  [grpc.method_handlers_generic_handler("google.cloud.tasks.v2.CloudTasks", handlers)])
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def stop(self):
        self.is_open.set()
        self.server.stop(0).wait()

    def may_fail(self, context):
        if context.time_remaining() > 30:
            context.abort(grpc.StatusCode.INVALID_ARGUMENT, "the deadline cannot be more than 30s in the future")
        if self.random.random() < self.failure_rate:
            context.abort(self.random.choice([grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.RESOURCE_EXHAUSTED]), "try later")

    def shown(self, stored, view):
        result = self.Task(view=view or self.Task.BASIC)
        result.MergeFrom(stored)
        result.last_attempt.response_status.details.add(type_url="type.googleapis.com/unknown.Detail")
        if view != self.Task.FULL:
            result.http_request.ClearField("body")
        return result

    def create_task(self, request, context):
        self.is_open.wait()
        self.may_fail(context)
        with self.lock:
            if self.tasks.setdefault(request.task.name, request.task) is not request.task:
                context.abort(grpc.StatusCode.ALREADY_EXISTS, "Requested entity already exists")
            request.task.http_request.url += "/"
            request.task.http_request.http_method = tasks_v2.HttpMethod.POST
            request.task.http_request.headers["User-Agent"] = "Google-Cloud-Tasks"
        self.may_fail(context)
        return self.shown(request.task, request.response_view)

    def get_task(self, request, context):
        self.may_fail(context)
        if request.name not in self.tasks:
            context.abort(grpc.StatusCode.NOT_FOUND, "Requested entity was not found")
        return self.shown(self.tasks[request.name], request.response_view)

    def list_tasks(self, request, context):
        self.is_open.wait()
        self.may_fail(context)
        if request.page_size > self.page_size_max:
            context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, "the response is too large")
        begin = int(request.page_token or 0)
        end = begin + min(request.page_size, self.random.choice([0, 1, 40]))
        tasks = [self.shown(self.tasks[name], request.response_view) for name in sorted(self.tasks, key=hash)[begin:end]]
        return tasks_v2.ListTasksResponse.pb()(tasks=tasks, next_page_token=str(end) if end < len(self.tasks) else "")


class OnlyThePublicApi(TransferTest):
    def service(self, seed=0, **settings):
        service = PublicService(seed, **settings)
        self.addCleanup(service.stop)
        self.environment["SLUICE_SERVER"] = service.address
        return service

    def test_every_task_arrives_once_and_in_its_order_although_calls_fail(self):
        ordered = {"http_target": {"header_overrides": [{"header": {"key": "Sluice-Flow-Control", "value": "ordered"}}]}}
        serial = {"rate_limits": {"max_concurrent_dispatches": 1}}
        for seed, (settings, count) in enumerate(((ordered, 300), (serial, 30))):
            with self.subTest(seed=seed):
                service, choose = self.service(seed, **settings), random.Random(seed)
                tasks = [task(f"t{n}", f"key{choose.randrange(20)}", choose.randbytes(20)) for n in range(count)]
                self.assertIn("try later; retrying", self.load("q", tasks))
                created = [json.loads(tasks_v2.Task.to_json(tasks_v2.Task.wrap(each))) for each in service.tasks.values()]
                self.assertEqual(ids_by_key(created), ids_by_key(tasks))
                if settings is serial:
                    self.assertEqual(list(map(id_of, created)), list(map(id_of, tasks)))
                self.assertCountEqual([(id_of(each), each["httpRequest"]["body"]) for each in self.export("q")[0]],
                                      [(each["name"], each["httpRequest"]["body"]) for each in tasks])

    def test_export_asks_for_smaller_pages_and_says_what_it_cannot_know(self):
        service = self.service()
        service.failure_rate, service.page_size_max = 0, 300
        self.load("q", [task("signed", headers={"Sluice-Sign": "hooks"}), task("plain")])
        exported, messages = self.export("q")
        self.assertEqual(len(exported), 2)
        self.assertIn("cannot check for dead letters and key settings", messages)
        self.assertIn("cannot read the webhook-id of 1 task", messages)

    def test_both_commands_show_progress_on_a_terminal(self):
        service = self.service()
        service.failure_rate = 0
        source = self.write("tasks.jsonl", lines([task("a")]))
        for verb, redirection in ("import", f"< {source}"), ("export", "> /dev/null"):
            service.is_open.clear()
            terminal = Terminal(["sh", "-c", f"exec {self.binary} tasks {verb} q --server {service.address} {redirection}"])
            self.addCleanup(terminal.close)
            terminal.read_until(lambda screen, verb=verb: screen[-1] == f"0 tasks {verb}ed")
            service.is_open.set()
            self.assertRegex(terminal.finish()[-2], f"^sluice: finished after .*: 1 task {verb}ed$")
