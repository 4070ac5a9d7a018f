# SPDX-License-Identifier: Apache-2.0
"""Recurring jobs, through Google's Python client, the commands and the configuration file."""

import base64
import calendar
import datetime
import json
import pathlib
import re
import shutil
import signal
import socket
import threading

import grpc
from google.api_core import exceptions
from google.auth.credentials import AnonymousCredentials
from google.cloud import scheduler_v1
from google.cloud.scheduler_v1.services.cloud_scheduler import transports
from standardwebhooks import Webhook

from calls import send_request
from commands import CommandTest
from pubsub import SOON, http_call, metric
from server import Server, Target, wait_for_value, wait_until

PARENT = "projects/local/locations/local"
JOB = f"{PARENT}/jobs/j"
CRON = """cron:
- description: Daily summary
  url: /summary?all=1
  schedule: every 24 hours
  target: worker
  retry_parameters: {job_retry_limit: 2, job_age_limit: 2m, min_backoff_seconds: 2.5}
- {url: /mail, schedule: 1 of jan 09:00, timezone: Australia/Sydney}
"""


class JobTest(CommandTest):
    def setUp(self):
        super().setUp()
        self.target = self.enterContext(Target())

    def create(self, *flags, name="j", schedule="every 1 hours", code=0):
        target = [] if {"--topic", "--url"} & set(flags) else ["--url", self.target.url]
        return self.sluice("jobs", "create", name, "--schedule", schedule, *target, *flags, code=code)

    def advance(self, **move):
        self.call("POST", "/admin/v1/time:advance", move)
        self.sluice("wait", "--ignore-scheduled")

    def run_now(self, name="j"):
        self.sluice("jobs", "run", name)
        return wait_for_value(lambda: self.explain(name), lambda job: job["attempts"], SOON, self.server.output)

    def explain(self, name="j"):
        return self.rows("explain", f"jobs/{name}")[0]

    def fetch(self, path):
        return send_request(self.server.address, "GET", path)

    def jobs(self):
        return self.call("GET", f"/v1/{PARENT}/jobs").get("jobs", [])


class Api(JobTest):
    def test_over_grpc(self):
        self.serve()
        self.manage(transports.CloudSchedulerGrpcTransport(channel=self.enterContext(grpc.insecure_channel(self.server.address))))

    def test_over_rest(self):
        self.serve("--strict")
        self.manage(transports.CloudSchedulerRestTransport(host=self.server.address, credentials=AnonymousCredentials(), url_scheme="http"))

    def manage(self, transport):
        client = scheduler_v1.CloudSchedulerClient(transport=transport)
        fields = {"schedule": "every 5 hours", "http_target": {"uri": self.target.url, "headers": {"X-A": "1"}}}
        job = client.create_job(parent=PARENT, job={"name": JOB, "retry_config": {"retry_count": 1}, **fields})
        self.assertEqual((job.state.name, job.status.code, job.attempt_deadline.seconds, job.retry_config.max_doublings),
                         ("ENABLED", -1, 180, 5))
        self.assertEqual(job.http_target.headers["User-Agent"], "Google-Cloud-Scheduler")
        self.assertRaises(exceptions.Conflict, client.create_job, parent=PARENT, job=job)
        other = client.create_job(parent=PARENT, job=fields).name
        self.assertEqual([each.name for each in client.list_jobs({"parent": PARENT, "page_size": 1})], sorted([JOB, other]))
        self.assertIn("local", [each.location_id for each in client.list_locations({"name": "projects/local"}).locations])

        changed = client.update_job(job={"name": JOB, "http_target": {"headers": {"X-B": "2"}}},
                                    update_mask={"paths": ["http_target.headers"]})
        self.assertEqual((set(changed.http_target.headers), changed.schedule_time), ({"User-Agent", "X-B"}, job.schedule_time))
        self.assertNotIn("retry_config", client.update_job(job={"name": JOB, **fields}))
        self.assertEqual(client.resume_job(name=JOB).schedule_time, job.schedule_time)
        client.run_job(name=JOB)
        self.sluice("wait")
        self.assertEqual((client.get_job(name=JOB).status.code, client.get_job(name=JOB).schedule_time), (0, job.schedule_time))
        self.assertIsNone(client.pause_job(name=JOB).schedule_time)
        self.assertRaisesRegex(exceptions.BadRequest, "Job.state must be ENABLED", client.run_job, name=JOB)
        client.delete_job(name=JOB)
        self.assertRaisesRegex(exceptions.NotFound, "Job not found", client.update_job, job=job)

    def test_durations_are_rounded_down_but_not_to_zero(self):
        self.serve()
        retry = {"minBackoffDuration": "0.000000001s", "maxBackoffDuration": "315576000000.999999999s"}
        self.call("POST", f"/v1/{PARENT}/jobs", {"schedule": "0 0 1 1 *", "httpTarget": {"uri": self.target.url}, "retryConfig": retry})
        self.assertEqual([self.jobs()[0]["retryConfig"][name] for name in retry], ["0.000001s", "315576000000.999999s"])

    def test_an_invalid_field_is_named(self):
        self.serve()
        http = {"uri": self.target.url}
        for change, text in [
                ({"schedule": "0 24 * * *"}, "schedule: .*24"), ({"schedule": "0 0 31 2 *"}, "schedule: no such date"),
                ({"schedule": ""}, "schedule: "), ({"schedule": "every 7 minutes synchronized"}, "schedule: "),
                *(({"timeZone": zone}, "time_zone: .*unknown") for zone in ("Europe/Bern", "localtime", "Etc/../UTC", "Europe")),
                ({"name": "projects/other/locations/local/jobs/j"}, "name"), ({"description": "é" * 501}, "description"),
                ({"attemptDeadline": "14s"}, "attempt_deadline"), ({"retryConfig": {"retryCount": 6}}, "retry_count"),
                ({"httpTarget": None}, "target"), ({"httpTarget": {"uri": "ftp://files.test/"}}, "uri"),
                ({"httpTarget": {**http, "httpMethod": "GET", "body": "eA=="}}, "body"),
                ({"httpTarget": {**http, "headers": {"X-A": "a" * 90_000}}}, "header"),
                ({"httpTarget": None, "appEngineHttpTarget": {"httpMethod": "PATCH"}}, "http_method"),
                ({"httpTarget": None, "pubsubTarget": {"topicName": "projects/other/topics/ticks", "data": "eA=="}}, "topic_name"),
                ({"httpTarget": None, "pubsubTarget": {"topicName": "projects/local/topics/ticks"}}, "data")]:
            with self.subTest(text):
                job = {key: value for key, value in {"schedule": "* * * * *", "httpTarget": http, **change}.items() if value}
                status, response = http_call(self.server, "POST", f"/v1/{PARENT}/jobs", job)
                self.assertEqual(status, 400, response)
                self.assertRegex(response["error"]["message"], text)
        self.assertEqual(self.jobs(), [])

    def test_an_update_names_the_other_settings_that_it_removes(self):
        def update(*flags):
            return self.sluice("jobs", "update", "j", *flags).stderr.removeprefix(f"sluice: warning: {JOB}: this update also removed ")

        self.serve("--topics", "ticks:clock")
        self.call("POST", f"/v1/{PARENT}/jobs", {"name": JOB, "schedule": "0 0 1 1 *", "httpTarget": {
            "uri": self.target.url, "oidcToken": {"serviceAccountEmail": "a@example.com", "audience": "us"}}})
        self.assertEqual(update("--header", "X-Token=secret", "--body", "x") + update("--body", ""), "")
        self.assertEqual(update("--clear-headers", "--header", "X-Shop=a", "--header", "Content-Type=text/plain"), "httpTarget.headers.X-Token\n")
        self.assertEqual(update("--service-account", ""), 'httpTarget.oidcToken.audience (was "us")\n')
        self.assertEqual(update("--topic", "ticks", "--message", "tick"),
                         f'httpTarget.headers, httpTarget.httpMethod (was "POST"), httpTarget.uri (was "{self.target.url}"), '
                         'attemptDeadline (was "180s")\n')

    def test_no_credential_follows_a_job_to_another_host_unless_it_is_named(self):
        def stored():
            return self.call("GET", f"/v1/{JOB}")["httpTarget"]

        def move(*flags, url="https://new.test/", code=0):
            before = stored()
            errors = self.sluice("jobs", "update", "j", "--url", url, *flags, code=code).stderr
            self.assertEqual(stored()["uri"], before["uri"] if code else url)
            self.assertNotIn("hush", errors)
            return errors

        def replace(**fields):
            self.call("PATCH", f"/v1/{JOB}?updateMask=httpTarget", {"httpTarget": {"uri": "https://old.test/", **fields}})

        self.serve("--virtual-time")
        self.create(schedule="0 0 1 1 *")
        replace(headers={"X-Api-Key": "hush", "X-Shop": "a"})
        move(url="https://OLD.test:443/other")
        for url in "https://new.test/", "https://old.test:8443/", "http://old.test:443/":
            self.assertRegex(move("--header", "Authorization=new", url=url, code=1), "--header X-Api-Key=VALUE.*--clear-headers")
        move("--header", "x-api-key=new")
        self.assertEqual(stored()["headers"]["X-Shop"], "a")
        move("--clear-headers", url="https://third.test/")

        account = {"serviceAccountEmail": "a@example.com"}
        replace(oidcToken={**account, "audience": "old"})
        self.assertIn("keep it with --service-account a@example.com", move(code=1))
        self.assertIn("--token-audience", move("--service-account", "a@example.com", code=1))
        move("--service-account", "a@example.com", "--token-audience", "")
        self.assertEqual(stored()["oidcToken"], account)
        for kind in "oidcToken", "oauthToken":
            replace(**{kind: account})
            self.assertIn("remove it with --service-account ''", move(code=1))
            move("--service-account", "")
            self.assertNotIn(kind, stored())

    def test_an_audience_alone_changes_only_a_job_with_an_oidc_token(self):
        def update(code, **token):
            before = self.call("PATCH", f"/v1/{JOB}?updateMask=httpTarget", {"httpTarget": {"uri": "https://old.test/", **token}})["httpTarget"]
            errors = self.sluice("jobs", "update", "j", "--token-audience", "shop", code=code).stderr
            return before, self.call("GET", f"/v1/{JOB}")["httpTarget"], errors

        self.serve("--virtual-time")
        self.create(schedule="0 0 1 1 *")
        account = {"serviceAccountEmail": "a@example.com"}
        self.assertEqual(update(0, oidcToken=account)[1]["oidcToken"], {**account, "audience": "shop"})
        for before, after, errors in update(1), update(1, oauthToken=account):
            self.assertEqual(after, before)
            self.assertIn("add --service-account EMAIL", errors)

    def test_an_update_prints_no_secret_of_a_url(self):
        self.serve("--topics", "ticks:clock")
        url = "https://me:secret@example.com/hooks/path?token=secret"
        token = {"serviceAccountEmail": "a@example.com", "audience": url}
        for target, shown in (
                ({"httpTarget": {"uri": url, "oidcToken": token}},
                 ['uri (was "https://...@example.com/...")', '"https://...@example.com/hooks/path?..."', '"a@example.com"']),
                ({"appEngineHttpTarget": {"relativeUri": "/secret?token=secret"}}, ["appEngineHttpTarget.relativeUri"])):
            self.call("POST", f"/v1/{PARENT}/jobs", {"name": JOB, "schedule": "0 0 1 1 *", **target})
            warning = self.sluice("jobs", "update", "j", "--topic", "ticks", "--message", "tick").stderr
            self.assertNotIn("secret", warning)
            for text in shown:
                self.assertIn(text, warning)
            self.call("DELETE", f"/v1/{JOB}")


class Runs(JobTest):
    def test_a_failing_job_is_retried_explained_and_reported_until_it_succeeds(self):
        self.serve("--virtual-time")
        self.target.answer = lambda _: (500, {}, b"no database")
        self.advance_to_fixed_date()  # so that the clocks do not change during the next five runs
        created = self.create("--time-zone", "Europe/Berlin", "--max-retry-attempts", 1, "--body", "all", "--header", "X-A: b=c",
                              "--header", "X-CloudScheduler-JobName=other", schedule="30 1-3 * * *")
        self.assertRegex(created.stderr, "warning: .*02:30")
        runs = self.explain()["next_runs"]
        self.assertEqual({time[11:16] for time in runs}, {"01:30", "02:30", "03:30"})
        self.advance(to=runs[0])
        self.assertIn(JOB, self.sluice("wait", "--project", "local", "--timeout", "0s", code=1).stdout)
        self.advance(by="6s")
        first, retry = self.target.requests
        self.assertEqual(first.headers, retry.headers)
        self.assertEqual([first.header(name) for name in ("X-CloudScheduler", "X-CloudScheduler-JobName", "X-A", "Content-Type")],
                         ["true", "j", "b=c", "application/octet-stream"])
        self.assertRegex(first.header("X-CloudScheduler-ScheduleTime"), r":30:00-0[78]:00$")
        self.serve("--virtual-time")
        self.assertRegex(self.sluice("explain", "jobs/j").stdout, "(?s)FAILING.*CLOCK_CHANGE.*HTTP 500: no database")
        self.assertEqual([metric(self.server, f"sluice_job_{name}", JOB) for name in ("failing", "runs_failed_total")], [1, 1])
        self.assertIn(JOB, self.sluice("jobs", "list", "--failing").stdout)

        self.target.answer = lambda _: 200
        self.advance(by="40d")
        self.assertEqual((self.target.count(), self.rows("jobs", "list", "--failing")), (3, []))

    def test_a_job_with_fixed_times_of_day_runs_once_when_the_clocks_change_unless_strict(self):
        year = datetime.date.today().year + 2
        spring, autumn = (max(week[calendar.SUNDAY] for week in calendar.monthcalendar(year, month)) for month in (3, 10))
        schedules = {"spring": f"30 2,14 {spring} 3 *", "autumn": f"{autumn} of oct 02:30"}

        def runs():
            shown = [self.explain(name)["next_runs"] for name in schedules]
            self.assertEqual(shown, [self.call("POST", "/admin/v1/jobs:preview", {"schedule": each, "time_zone": "Europe/Berlin"})["next_runs"]
                                     for each in schedules.values()])
            return [time[11:] for times in shown for time in times if time.startswith(str(year))]

        self.serve("--virtual-time", "--strict")
        self.advance(to=f"{year}-01-01T00:00:00Z")
        for name, schedule in schedules.items():
            self.create("--time-zone", "Europe/Berlin", name=name, schedule=schedule)
        self.assertEqual(runs(), ["14:30:00+02:00", "02:30:00+02:00", "02:30:00+01:00"])
        self.serve("--virtual-time")
        self.advance(to=f"{year}-01-02T00:00:00Z")
        self.assertEqual(runs(), ["03:00:00+02:00", "14:30:00+02:00", "02:30:00+02:00"])
        self.assertEqual(self.create("--time-zone", "Europe/Berlin", name="new", schedule=f"30 2,14 {autumn} 10 *").stderr, "")
        for time in f"03-{spring}T01:00", f"03-{spring}T12:30", f"10-{autumn}T00:30", f"10-{autumn}T01:30":
            self.advance(to=f"{year}-{time}:00Z")
        self.assertEqual(sorted(each.header("X-CloudScheduler-JobName") for each in self.target.requests), ["autumn", "new", "spring", "spring"])

    def test_a_hanging_run_blocks_no_other_job_and_is_repeated_after_its_deadline(self):
        self.serve("--virtual-time")
        release = threading.Event()
        hanging = self.enterContext(Target(lambda _: release.wait() and 200))
        self.addCleanup(release.set)
        self.create("--url", hanging.url, name="hangs")
        self.create()
        self.sluice("jobs", "run", "hangs")
        hanging.wait_for(1)
        self.assertEqual(self.run_now()["runs_succeeded"], 1)
        self.server.kill()
        release.set()
        self.server.start(self.server.port)
        self.advance(by="170s")
        self.assertIn("interrupted", self.explain("hangs")["summary"])
        self.assertEqual(hanging.count(), 1)
        self.advance(by="11s")
        self.assertEqual((hanging.count(), self.target.count(), self.explain("hangs")["runs_succeeded"]), (2, 1, 1))

    def test_a_missed_run_waits_for_its_receiver_and_the_other_occurrences_are_reported(self):
        self.serve("--virtual-time")
        self.advance_to_fixed_date()  # so that no minute begins during the restart, and no year during the test
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            self.create("--url", f"http://127.0.0.1:{closed.getsockname()[1]}", schedule="* * * * *")
            self.serve("--virtual-time")
            self.advance(by="40d")
            self.advance(by="4m")
        self.assertEqual(self.explain()["runs_failed"], 0)
        self.sluice("jobs", "update", "j", "--url", self.target.url)
        self.sluice("jobs", "update", "j", "--schedule", "0 0 1 1 *")
        self.advance(by="30s")
        self.assertEqual(self.target.count(), 1)
        self.wait_for("job_skipped", "data.out")
        self.assertEqual(self.read("data.out").count("57599 runs were skipped from"), 1)
        self.serve()
        self.assertEqual([(each["reason"], each["count"]) for each in self.explain()["skips"]], [("MISSED", 57599), ("OVERLAP", 4)])
        self.assertRegex(self.sluice("explain", "jobs/j").stdout, "(?s)57603 skipped.*because the server was down")
        self.assertIn(f'sluice_job_runs_skipped_total{{name="{JOB}",reason="missed"}} 57599', self.fetch("/metrics").text)

    def test_a_paused_job_runs_only_on_request_and_shows_what_it_skips(self):
        self.serve("--virtual-time")
        self.create(schedule="0 * * * *")
        self.sluice("jobs", "pause", "j")
        self.advance(by="5h")
        self.sluice("jobs", "run", "j", code=1)
        self.sluice("jobs", "run", "j", "--even-if-paused")
        self.sluice("wait")
        self.assertEqual((self.target.count(), self.explain()["status"], self.explain()["skips"][0]["count"]), (1, "PAUSED", 5))

    def test_only_reserved_headers_are_removed_and_a_manual_run_is_marked_unless_strict(self):
        flags = "--virtual-time", "--app-engine-targets", f"*={self.target.url}"
        self.serve(*flags)
        headers = {"User-Agent": "shop/1", "X-CloudScheduler-Token": "abc", "X-CloudScheduler": "no"}
        self.call("POST", f"/v1/{PARENT}/jobs", {"name": JOB, "schedule": "every 1 hours", "appEngineHttpTarget": {"headers": headers}})
        self.run_now()
        self.advance(by="1h")
        self.serve(*flags, "--strict")
        self.sluice("jobs", "run", "j")
        self.target.wait_for(3)
        self.assertEqual([each.header("X-Sluice-Manual-Run") for each in self.target.requests], ["1", None, None])
        self.assertRegex(" ".join(self.target.requests[1].header(name) for name in headers), "^shop/1 AppEngine-Google.* abc true$")
        self.assertIn("dst=once", self.create(name="other", schedule="0 2 * * * dst=once", code=2).stderr)

    def test_a_manual_run_has_its_own_schedule_time_unless_strict(self):
        self.serve("--virtual-time")
        self.advance_to_fixed_date()
        self.create(schedule="0 0 1 1 *")
        now = self.call("POST", "/admin/v1/time:advance", {"by": "1.5s"})["now"]
        self.run_now()
        self.serve("--virtual-time", "--strict")
        self.sluice("jobs", "run", "j")
        self.target.wait_for(2)
        times = [each.header("X-CloudScheduler-ScheduleTime") for each in self.target.requests]
        parse = datetime.datetime.fromisoformat
        self.assertEqual([parse(each) for each in times], [parse(now).replace(microsecond=0), parse(self.jobs()[0]["scheduleTime"])])

    def test_an_old_zone_name_needs_no_file_of_its_own(self):
        (self.folder / "zones/America").mkdir(parents=True)
        shutil.copy("/usr/share/zoneinfo/America/New_York", self.folder / "zones/America")
        self.write("zones/tzdata.zi", "L America/New_York US/Eastern\n")
        self.server = Server(self.binary, self.folder / "data", environment={"TZDIR": str(self.folder / "zones")}).start()
        self.addCleanup(self.server.kill)
        preview = self.call("POST", "/admin/v1/jobs:preview", {"schedule": "0 9 1 1 *", "time_zone": "US/Eastern"})
        self.assertRegex(preview["next_runs"][0], "-01-01T09:00:00-05:00")

    def test_only_keys_that_survive_a_restart_may_be_cached_for_long(self):
        self.serve()
        self.assertEqual(self.fetch("/certs").headers["Cache-Control"], "public, max-age=3600")

    def test_a_message_needs_its_topic_and_must_fit_its_schema(self):
        config = {"schemas": [{"name": "count", "type": "AVRO", "definition": '"int"'}],
                  "topics": [{"name": "ticks", "schemaSettings": {"schema": "count", "encoding": "JSON"}}],
                  "subscriptions": [{"name": "ticks", "topic": "ticks"}]}
        self.serve("--config", self.write("c.yaml", json.dumps(config)))
        for name, topic, data, status in ("a", "ticks", "7", "SCHEDULED"), ("b", "ticks", "x", "FAILING"), ("c", "gone", "7", "FAILING"):
            self.create("--topic", topic, "--message", data, "--attribute", "k=v", name=name)
            self.assertEqual(self.run_now(name)["status"], status)
        (pulled,) = self.call("POST", "/v1/projects/local/subscriptions/ticks:pull", {"maxMessages": 9})["receivedMessages"]
        self.assertEqual((pulled["message"]["data"], pulled["message"]["attributes"]["k"]), ("Nw==", "v"))

    def test_a_backup_has_the_jobs_and_held_deliveries_hold_them(self):
        self.serve("--topics", "ticks:ticks")
        self.create()
        self.create("--topic", "ticks", "--message", "x", name="m")
        self.sluice("backup", self.folder / "copy")
        self.server.stop()
        shutil.rmtree(self.folder / "data")
        (self.folder / "copy").rename(self.folder / "data")
        self.server = None
        self.serve("--hold-deliveries", "--virtual-time")
        self.call("POST", "/admin/v1/time:advance", {"by": "5h"})
        self.assertEqual([job["status"] for job in self.rows("jobs", "list")], ["OVERDUE"] * 2)
        self.assertEqual((self.target.count(), self.backlog("ticks")), (0, 0))

    def test_a_job_whose_zone_is_missing_does_not_run_in_utc(self):
        # The name is invented, because a packaged binary brings all real zones with it.
        zone = shutil.copy("/usr/share/zoneinfo/Asia/Tokyo", self.folder / "Edo")
        self.server = Server(self.binary, self.folder / "data", "--virtual-time", environment={"TZDIR": str(self.folder)}).start()
        self.addCleanup(self.server.kill)
        self.environment["SLUICE_SERVER"] = self.server.address
        self.create("--time-zone", "Edo")
        self.server.stop()
        zone.unlink()
        self.server.start(self.server.port)
        self.advance(by="2d")
        is_packaged = (pathlib.Path(self.binary).parents[1] / "share/sluice/zoneinfo").exists()
        self.assertIn("use a name of the tz database" if is_packaged else "install tzdata", self.explain()["summary"])
        self.assertEqual((self.target.count(), metric(self.server, "sluice_job_failing", JOB)), (0, 1))


class Security(JobTest):
    def test_requests_are_signed_and_reach_neither_denied_targets_nor_the_admin_api(self):
        secret, denied = "whsec_" + base64.b64encode(bytes(32)).decode(), self.enterContext(Target())
        self.serve("--dispatch-signing-secrets", self.write("secrets", f"hooks {JOB} {secret}\n"),
                   "--dispatch-deny", denied.url.removeprefix("http://"))
        self.create("--header", "Sluice-Sign=hooks", "--body", "{}", "--service-account", "a@local.iam.gserviceaccount.com")
        self.run_now()
        (request,) = self.target.requests
        Webhook(secret).verify(request.body, dict(request.headers))
        self.assertRegex(request.header("Authorization"), r"^Bearer ey")
        self.assertIn("hooks", self.create("--header", "Sluice-Sign=hooks", name="other", code=1).stderr)
        self.create("--url", denied.url, name="denied")
        self.assertIn("dispatch.deny", self.run_now("denied")["summary"])
        self.create("--url", f"http://{self.server.address}/admin/v1/time", "--method", "GET", name="admin")
        self.assertIn("denied by the default rule", self.run_now("admin")["summary"])
        self.assertEqual(denied.count(), 0)

    def test_a_job_gives_its_author_no_further_permission_and_changes_are_audited(self):
        token = self.sluice("token", "create", "ann", "--file", "tokens").stdout
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", token))
        bindings = [{"role": role, "members": "serviceAccount:ann", "resources": [resource]} for role, resource in
                    (("roles/cloudscheduler.admin", "projects/local"), ("roles/pubsub.publisher", "projects/local/topics/own"))]
        access = {"tokens": str(self.folder / "tokens"), "bindings": bindings}
        self.serve("--config", self.write("c.yaml", json.dumps({"access": access})))
        self.assertIn("pubsub.topics.publish", self.create("--topic", "other", "--message", "x", code=1).stderr)
        self.assertIn("actAs", self.create("--service-account", "a@local.iam.gserviceaccount.com", code=1).stderr)
        self.create("--project", "other", code=1)
        self.sluice("jobs", "list", "--project", "other", code=1)
        self.create("--topic", "own", "--message", "x")
        self.assertIn("pubsub.topics.publish", self.sluice("jobs", "update", "j", "--topic", "other", code=1).stderr)
        self.sluice("jobs", "update", "j", "--message", "y")
        self.sluice("jobs", "delete", "j")
        self.wait_for("DeleteJob", "data.out")
        self.assertRegex(self.read("data.out"), f"audit(?=.*DeleteJob)(?=.*{JOB}).*serviceAccount:ann")


class Configuration(JobTest):
    def reload(self, text, event):
        self.write("cron.yaml", text)
        self.server.process.send_signal(signal.SIGHUP)
        self.wait_for(event, "data.out")

    def test_a_cron_file_owns_its_jobs_and_no_others(self):
        file = self.write("cron.yaml", CRON)
        flags = "--config", file, "--virtual-time", "--app-engine-targets", f"worker={self.target.url}"
        self.serve(*flags)
        self.create("--topic", "ticks", "--message", "x", name="cron-mine")
        summary = next(job for job in self.jobs() if "description" in job)
        self.assertEqual(summary["name"], f"{PARENT}/jobs/cron-b6928b00d709edbd")
        self.assertEqual(summary["retryConfig"], {"retryCount": 2, "maxRetryDuration": "120s", "minBackoffDuration": "2.500s",
                                                  "maxBackoffDuration": "3600s", "maxDoublings": 16})
        before = self.jobs()
        for encoding in "utf-8-sig", "utf-16":
            file.write_text(CRON, encoding=encoding, newline="\r\n")
            self.serve(*flags)
        self.reload(CRON.replace("24 hours", "2 hours").replace("1 of jan", "1 of jnu"), "cron.yaml:7:3: cron[1]")
        self.reload(CRON.replace("timezone", "time_zone"), "time_zone")
        self.assertEqual(self.jobs(), before)

        self.reload(CRON[:CRON.index("- {")], "resource_deleted")
        self.assertEqual([job["name"] for job in self.jobs()], [summary["name"], f"{PARENT}/jobs/cron-mine"])
        self.advance(to=summary["scheduleTime"])
        self.assertEqual([(each.method, each.path, each.header("X-Appengine-Cron")) for each in self.target.requests],
                         [("GET", "/summary?all=1", "true")])
        self.serve()
        self.assertEqual(len(self.jobs()), 2)

    def test_a_reload_reads_escapes_and_reports_open_quotes(self):
        job = f'jobs:\n- name: j\n  schedule: 0 0 1 1 *\n  http_target: {{uri: "{self.target.url}"}}\n  description: '
        flags = "--config", self.write("cron.yaml", job + "first\n")
        self.serve(*flags)
        self.reload(job + '"100\\_EUR\\N"\n', "resource_updated")
        self.reload(job + '"open\n  time_zone: Asia/Tokyo\n', "reload_refused")
        self.assertEqual(self.jobs()[0]["description"], "100\u00a0EUR\u0085")
        self.reload(job + '"open\n', "setting_misread")
        wait_until(lambda: self.jobs()[0]["description"] == "open ", SOON, self.server.output)
        check = self.sluice("serve", *flags, "--check", "--in-memory", "--listen", "127.0.0.1:0")
        self.assertEqual(check.stderr.count("cron.yaml:5:16: jobs.description: the closing quote is missing"), 1)

    def test_an_edited_cron_entry_keeps_its_pause_and_its_missed_run(self):
        text = "cron:\n- {url: /a, schedule: every day 06:00}\n- {url: /b, schedule: every day 06:00}\n- {url: /c, schedule: every day 06:00}\n"
        flags = "--config", self.write("cron.yaml", text), "--virtual-time", "--app-engine-targets", f"*={self.target.url}"
        self.serve(*flags, "--hold-deliveries")
        self.sluice("jobs", "pause", next(job["name"] for job in self.jobs() if job["appEngineHttpTarget"]["relativeUri"] == "/b"))
        self.call("POST", "/admin/v1/time:advance", {"by": "24h"})
        self.write("cron.yaml", text.replace("/a,", "/a, timezone: UTC,").replace("/b", "'/b?x=1'").replace("/c", "/d"))
        self.serve(*flags)
        self.sluice("wait")
        self.assertEqual([each.path for each in self.target.requests], ["/a"])
        self.assertEqual(sorted(job["state"] for job in self.jobs()), ["ENABLED", "ENABLED", "PAUSED"])
        self.assertEqual(self.read("data.out").count("job_skipped"), 1)

    def test_mistakes_are_named_by_the_check_the_log_and_explain(self):
        jobs = [{"name": "engine", "schedule": "0 3 * * *", "appEngineHttpTarget": {}},
                {"name": "topic", "schedule": "0 3 * * *", "pubsubTarget": {"topicName": "gone", "data": "eA=="}},
                {"name": "denied", "schedule": "0 3 * * *", "httpTarget": {"uri": self.target.url}},
                {"name": "step", "schedule": "*/90 * * * *", "pubsubTarget": {"topicName": "ticks", "data": "eA=="}}]
        flags = "--config", self.write("c.yaml", json.dumps({"jobs": jobs})), "--topics", "ticks", "--dispatch-deny", "127.0.0.1", "--virtual-time"
        checked = self.sluice("serve", "--check", "--in-memory", *flags)
        self.serve(*flags)
        for name, text in ("engine", "app_engine.targets"), ("topic", "does not exist"), ("denied", "dispatch.deny"), ("step", "every 90 minutes"):
            for output in checked.stdout + checked.stderr, self.read("data.out"):
                self.assertRegex(output, f"jobs/{name}.*{text}")
            self.assertRegex(self.explain(name)["warnings"][0]["text"], text)
        self.sluice("topics", "create", "gone")
        self.assertEqual(self.explain("topic")["warnings"], [])

    def declare(self, *names, **schedules):
        """Writes a file with these jobs. Names with the same first letter share their target."""
        jobs = [{"name": name, "schedule": schedule, "http_target": {"uri": f"{self.target.url}/{name[0]}"}}
                for name, schedule in {**dict.fromkeys(names, "0 6 * * *"), **schedules}.items()]
        return "--config", self.write("c.yaml", json.dumps({"jobs": jobs}))

    def states(self):
        return {job["name"].rpartition("/")[2]: job["state"] for job in self.jobs()}

    def test_a_job_that_leaves_the_file_is_deleted_unless_it_is_paused_or_was_changed(self):
        def check():
            return self.sluice("serve", "--check", *self.declare("stays"), "--data-dir", self.folder / "data").stdout

        self.serve(*self.declare("gone", "paused", "stays", "changed"))
        self.create(name="own")
        self.sluice("jobs", "pause", "paused")
        self.serve(*self.declare("gone", "paused", "stays", "changed"))
        self.sluice("jobs", "update", "changed", "--description", "mine")
        self.server.stop()
        self.assertEqual(re.findall(r"(delete|keep) +\S*/jobs/(\w+)", check()), [("delete", "gone"), ("keep", "changed"), ("keep", "paused")])
        self.server = None
        self.serve(*self.declare("stays"))
        self.assertEqual({name: [each["reason"] for each in self.explain(name)["warnings"]] for name in self.states()},
                         {"changed": ["UNDECLARED"], "own": [], "paused": ["UNDECLARED"], "stays": []})
        self.assertRegex(self.read("data.out"), "(?s)resource_deleted [^\n]*jobs/gone.*job_undeclared [^\n]*jobs/changed")
        self.sluice("jobs", "update", "changed", "--description", "kept")
        self.serve(*self.declare("stays"))
        self.assertEqual(self.explain("changed")["warnings"], [])

    def test_an_empty_list_deletes_the_last_job_but_a_missing_list_does_not(self):
        self.serve(*self.declare("a"))
        self.serve()
        self.serve(*self.declare("b"))
        self.serve(*self.declare())
        self.assertEqual(list(self.states()), ["a"])

    def test_the_record_that_an_earlier_release_has_left_in_a_file_wins(self):
        self.serve(*self.declare("a", "b"))
        time = datetime.datetime.fromisoformat(self.jobs()[0]["userUpdateTime"])
        micros = calendar.timegm(time.utctimetuple()) * 10**6 + time.microsecond
        self.write("data/declared-jobs", f"damaged\n{micros} {PARENT}/jobs/a\nx {PARENT}/jobs/b\n")
        self.serve(*self.declare("c"))
        self.assertEqual(list(self.states()), ["b", "c"])
        self.assertRegex(self.read("data/declared-jobs"), rf"^\d+ {PARENT}/jobs/c\n0 settings\n= {PARENT}/jobs/c list=\d+ schedule=\d+ target=\d+\n$")

    def test_an_empty_record_of_an_earlier_release_also_reaches_the_backups(self):
        self.serve(*self.declare("a"))
        file = self.write("data/declared-jobs", "")
        self.serve(*self.declare())
        file.unlink()  # no backup has it
        self.serve(*self.declare("b"))
        self.assertEqual(list(self.states()), ["a", "b"])

    def test_a_renamed_job_may_spell_out_the_default_time_zone(self):
        self.serve(*self.declare("a"))
        self.sluice("jobs", "pause", "a")
        self.serve("--config", self.write("c.yaml", self.read("c.yaml").replace('"a"', '"a2", "time_zone": "UTC"')))
        self.assertEqual(self.states(), {"a2": "PAUSED"})

    def test_a_renamed_job_keeps_its_pause_and_its_missed_run_unless_its_schedule_changes(self):
        self.serve(*self.declare("a", "b1", "c", b2="0 18 * * *"), "--virtual-time", "--hold-deliveries")
        self.call("POST", "/admin/v1/time:advance", {"by": "24h"})
        self.sluice("jobs", "pause", "b2")
        self.serve(*self.declare("a-new", "d", b3="0 18 * * *", b4="0 7 * * *"), "--virtual-time")
        self.sluice("wait")
        self.assertEqual(sorted(each.header("X-CloudScheduler-JobName") for each in self.target.requests), ["a-new"])
        self.assertEqual(self.states(), {"a-new": "ENABLED", "b3": "PAUSED", "b4": "ENABLED", "d": "ENABLED"})

    def test_an_entry_that_matches_a_paused_and_a_running_job_replaces_the_running_one(self):
        self.serve(*self.declare("a1", "a2"))
        self.sluice("jobs", "pause", "a1")
        self.serve(*self.declare("a3"))
        self.assertEqual(self.states(), {"a1": "PAUSED", "a3": "ENABLED"})

    def test_a_paused_and_a_running_job_that_are_renamed_together_keep_their_states(self):
        self.serve(*self.declare("a1", "a2"))
        self.sluice("jobs", "pause", "a1")
        self.serve(*self.declare("a3", "a4"))
        self.assertEqual(self.states(), {"a3": "PAUSED", "a4": "ENABLED"})

    def rename(self, old, new):
        self.declare(new)
        self.server.process.send_signal(signal.SIGHUP)
        self.wait_for(f"resource_deleted name={PARENT}/jobs/{old}", "data.out")

    def test_a_renamed_job_finishes_the_run_that_is_in_flight(self):
        released = threading.Event()
        self.addCleanup(released.set)
        self.target.answer = lambda _: released.wait() and 200
        self.serve(*self.declare("a"))
        self.sluice("jobs", "run", "a")
        self.target.wait_for(1)
        self.rename("a", "a-new")
        released.set()
        wait_until(lambda: self.explain("a-new")["attempts"], SOON, self.server.output)
        self.assertEqual(self.target.count(), 1)

    def test_a_renamed_job_does_not_run_twice_after_a_pause_through_the_api(self):
        self.serve(*self.declare("a"))
        for verb in "pause", "resume":
            self.sluice("jobs", verb, "a")
        self.rename("a", "a-new")
        self.assertEqual(self.states(), {"a-new": "ENABLED"})

    def test_the_check_announces_a_rename_although_the_job_was_changed(self):
        self.serve(*self.declare("a"))
        self.sluice("jobs", "update", "a", "--schedule", "0 7 * * *")
        self.server.stop()
        self.server = None
        checked = self.sluice("serve", "--check", *self.declare("a-new"), "--data-dir", self.folder / "data")
        self.assertIn(f"> rename  {PARENT}/jobs/a to a-new", checked.stdout)
        self.serve(*self.declare("a-new"))
        self.assertEqual(self.states(), {"a-new": "ENABLED"})

    def test_a_reload_deletes_a_job_in_memory_also_after_a_reset(self):
        process = self.spawn("serve", "--in-memory", *self.declare("a"), "--listen", "127.0.0.1:0", "--port-file", "port")
        self.wait_for("\n", "port")
        send_request(f"127.0.0.1:{int(self.read('port'))}", "POST", "/reset")
        self.declare("b")
        process.send_signal(signal.SIGHUP)
        self.wait_for(f"resource_deleted name={PARENT}/jobs/a")

    def test_an_export_from_google_is_accepted_and_a_schedule_without_quotes_is_explained(self):
        job = {"name": JOB, "schedule": "0 9 * * SAT-SUN", "satisfiesPzs": True, "status": {"code": -1}, "httpTarget": {"uri": self.target.url}}
        self.serve("--config", self.write("c.yaml", json.dumps({"jobs": [job]})))
        self.call("POST", f"/v1/{PARENT}/jobs", {**job, "name": JOB + "2"})
        self.assertEqual(http_call(self.server, "POST", f"/v1/{PARENT}/jobs", {**job, "satisfies": True})[0], 400)
        for schedule in "*/5 * * * *", "* * * * *", "@daily":
            file = self.write("bad.yaml", f"jobs:\n- name: j\n  schedule: {schedule}\n")
            self.assertIn("put it in quotes", self.sluice("serve", "--check", "--config", file, code=2).stderr)

    def test_a_declared_job_keeps_its_changes_at_a_restart_but_not_at_a_reset(self):
        file = self.write("c.yaml", "jobs: [{name: j, schedule: 0 3 * * *, pubsub_target: {topic_name: ticks, data: eA==}}]")
        self.assertIn("jobs: 1", self.sluice("serve", "--config", file, "--check").stdout)
        self.serve("--config", file)
        self.sluice("jobs", "update", "j", "--url", self.target.url)
        self.sluice("jobs", "pause", "j")
        self.serve("--config", file)
        self.assertEqual((self.explain()["status"], self.jobs()[0]["httpTarget"]["uri"].rstrip("/")), ("PAUSED", self.target.url.rstrip("/")))
        self.assertEqual(self.call("GET", "/admin/v1/whoami")["projects"], ["local"])

        self.spawn("serve", "--in-memory", "--config", file, "--listen", "127.0.0.1:0", "--port-file", "port")
        self.wait_for("\n", "port")
        self.server.port = int(self.read("port"))
        self.environment["SLUICE_SERVER"] = self.server.address
        self.create(name="extra")
        self.call("POST", "/reset")
        self.assertEqual([job["name"] for job in self.jobs()], [JOB])
