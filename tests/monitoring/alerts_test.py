# SPDX-License-Identifier: Apache-2.0
"""The supplied alert rules and dashboard. Each case lists its series, and all alerts that they raise.

Values have promtool's notation, one a minute: `1x9` is ten ones, `0+5x9` counts up in fives, `_` leaves out a sample, and `stale`
ends a series. The clock begins at 0, so a negative timestamp lies in the past.
"""

import json
import re

import pytest
import yaml

from options import ROOT
from promtool import RULES, check, expectation, selector

MINUTES = 120
TARGET = {"job": "sluice", "instance": "a:8085"}
SET = {"job": "sluice", "namespace": "shop", "statefulset": "sluice"}
ALWAYS, NEVER, RISING, ONCE = "1x120", "0x120", "0+5x120", "0x19 5x100"
LONG_AGO = "-90000x120"


def series(name, values, on=TARGET, /, **labels):
    return {selector(name if name.startswith(("up", "process_")) else f"sluice_{name}", on | labels): values}


def server(on=TARGET, since=0, until=None, then="stale", version="1"):
    """The series of a process. Unless `since` is given, it has run for long. After `until`, `up` has the values `then`."""
    def values(value, end):
        return f"_x{since} " * bool(since) + f"{value}x{(until or MINUTES + 1) - since - 1}" + f" {end}" * bool(until)
    return (series("up", values(1, then), on) | series("build_info", values(1, "stale"), on, version=version)
            | series("process_start_time_seconds", values(60 * since - 30 if since else -9000, "stale"), on))


def pod(number, address, **labels):
    return SET | {"pod": f"sluice-{number}", "instance": f"10.0.0.{address}:8085"} | labels


def warning(name, on=TARGET, /, **labels):
    return {"alertname": f"Sluice{name}", "severity": "warning"} | on | labels


def critical(name, on=TARGET, /, **labels):
    return warning(name, on, **labels) | {"severity": "critical"}


def brief(minutes):
    """A gauge that is 1 for this long."""
    return f"0x9 1x{minutes - 1} 0x110"


def steps(minutes):
    """A counter that rises by one at this interval."""
    return " ".join(f"{count}x{minutes - 1}" for count in range(MINUTES // minutes + 1))


def removed(kind, reason, values, on=TARGET, requested="false"):
    return series("work_removed_total", values, on, kind=kind, reason=reason, requested=requested)


def creates(code, values, method="CreateTask"):
    return series("rpcs_total", values, service="s", method=method, code=code)


def attempts(failures, successes):
    return series("attempts_finished_total", failures, result="failure") | series("attempts_finished_total", successes, result="success")


def queue(due, running):
    return series("queue_next_schedule_timestamp_seconds", due, queue="q") | series("queue_running", running, queue="q")


def queue_attempts(failed, succeeded):
    return series("queue_attempts_failed_total", failed, queue="q") | series("queue_attempts_succeeded_total", succeeded, queue="q")


CASES = {}

# Alerts that read one series of a running server: the metric, its labels, values that fire, and the nearest that don't.
for alert, metric, labels, loud, quiet in [
        (critical("DiskNearlyFull"), "disk_space_low", {}, ALWAYS, brief(1)),
        (critical("DiskFull"), "disk_waiting", {}, ALWAYS, brief(1)),
        (warning("Overloaded"), "commands_refused_total", {}, RISING, ONCE),
        (warning("Overloaded"), "commands_dropped_total", {}, RISING, ONCE),
        (warning("AccessRefused"), "access_refused_total", {"reason": "unauthenticated"}, steps(4), ONCE),
        (warning("Stalled"), "stalls_total", {"cause": "disk"}, ONCE, ALWAYS),
        (warning("KeyFailing"), "queue_failing_keys", {"queue": "q"}, ALWAYS, brief(5)),
        (critical("CannotSend"), "dispatch_local_failures_total", {"cause": "descriptors"}, RISING, ONCE),
        (warning("EventsDropped"), "events_dropped_total", {}, ONCE, ALWAYS),
        (warning("JobFailing"), "job_failing", {"name": "j"}, ALWAYS, brief(61)),
        (warning("ReloadFailed"), "reload_failed", {"source": "config"}, ALWAYS, brief(5)),
        (critical("DataDamaged"), "data_damaged", {}, brief(1), NEVER),
        (warning("ErasureOverdue"), "erasure_pending_timestamp_seconds", {}, LONG_AGO, "-21600x120"),
        (warning("BackupFailed"), "backup_failed", {}, ALWAYS, brief(15)),
        (warning("BackupRemovalFailed"), "backup_removal_failed", {}, ALWAYS, brief(60)),
        (critical("StartedEmpty"), "started_empty", {}, brief(1), NEVER),
        (critical("WorkMayBeMissing"), "work_missing_timestamp_seconds", {}, ALWAYS, NEVER),
        (warning("CertificateExpiring"), "certificate_expiry_timestamp_seconds", {"certificate": "server"}, "1200000x120", "1300000x120"),
        (warning("DeadLettersDiscarded"), "dead_letters_total", {"event": "expired"}, ONCE, ALWAYS),
        (warning("DeadLettersDiscarded"), "dead_letters_total", {"event": "evicted"}, ONCE, ALWAYS),
        (warning("BacklogOld"), "subscription_oldest_unacked_timestamp_seconds", {"subscription": "s"}, NEVER, "-840+60x120"),
        (warning("MessagesGiveUp"), "subscription_dead_lettered_total", {"subscription": "s"}, ONCE, ALWAYS),
        (critical("DeadLettersLost"), "subscription_dead_lettered_unread_total", {"subscription": "s"}, ONCE, ALWAYS),
        (critical("SinkStalled"), "sink_stalled_seconds", {"queue": "q"}, "301x120", "300x120"),
        (warning("SinkHoldsRecords"), "sink_records_held", {"queue": "q"}, ALWAYS, brief(30)),
        (warning("SinkRejectsRecords"), "sink_records_failed_total", {"queue": "q"}, ONCE, ALWAYS),
        (warning("ClusterHasNoStandby"), "cluster_standbys", {}, NEVER, "1x9 0x4 1x110"),
        (warning("NodeNeedsCopy"), "cluster_needs_copy", {}, ALWAYS, brief(30)),
        (warning("ClusterNotRestorable"), "cluster_restorable", {}, NEVER, "0x29 1x100"),
        (warning("ClusterNodesDiffer"), "cluster_differing_settings", {"standby": "b:8085"}, ALWAYS, brief(15)),
        (warning("JournalHasForeignRecords"), "cluster_foreign_records_total", {}, ONCE, ALWAYS),
        (critical("ShardUnavailable"), "shards_up", {"shard": "b"}, NEVER, "1x9 0x4 1x110")]:
    name = " ".join([metric, *labels.values()])
    CASES[f"{name} fires"] = server() | series(metric, loud, **labels), [alert | labels]
    CASES[f"{name} is quiet"] = server() | series(metric, quiet, **labels), []

# Work that was removed. A standby has these counters too, and a new process may have counted before its first scrape.
for kind, reason, name, labels in [
        ("task", "exhausted", "TasksGiveUp", {"end": "exhausted"}),
        ("task", "expired", "TasksExpire", {"end": "expired"}),
        ("message", "expired", "MessagesDiscarded", {"kind": "message", "reason": "expired", "requested": "false"})]:
    CASES[f"{name} fires"] = server() | removed(kind, reason, ONCE), [warning(name, **labels)]
    CASES[f"{name} fires for a new pod whose counter begins above zero"] = (
        server(pod(0, 1), until=20) | server(pod(0, 2), since=20) | removed(kind, reason, "_x20 5x100", pod(0, 2)),
        [warning(name, pod(0, 2), **labels)])
    CASES[f"{name} is quiet at a restart after old losses"] = (
        server() | series("process_start_time_seconds", "-9000x19 1170x100") | removed(kind, reason, "9x19 0x100"), [])

OTHER_JOB, SINK, BLOG = TARGET | {"job": "shop"}, TARGET | {"instance": "sink:9000"}, pod(0, 9, namespace="blog")
FLICKERING = " ".join(f"{180 * each} stale _" for each in range(40))
CASES |= {
    "a dead server is down": (server(until=20, then="0x100"), [critical("Down")]),
    "a server that has never responded is down": (series("up", NEVER), [critical("Down")]),
    "a dead server under another job name is down": (server(OTHER_JOB, until=20, then="0x100"), [critical("Down", OTHER_JOB)]),
    "a server that dies after an upgrade in place is down, although it has had two versions": (
        server(until=20) | server(since=20, until=40, version="2") | series("up", "1x39 0x80"), [critical("Down")]),
    "one missed scrape is quiet": (server() | series("up", "1x9 0 1x110"), []),
    "a batch sink under another job name that ends is quiet": (server() | series("up", "1x19 0x100", OTHER_JOB), []),
    "another program that gets a pod's address and fails is quiet": (
        server(pod(0, 1, job="pods"), until=10) | server(pod(0, 2, job="pods"), since=10)
        | series("up", "_x20 0x100", pod(0, 1, job="pods", pod="other")), []),

    "a pod that cannot be scheduled is gone": (server(pod(0, 1), until=20) | server(BLOG), [warning("Gone", SET)]),
    "a server is gone although a sink of its job is still there": (
        server(until=20) | series("up", ALWAYS, SINK) | series("sink_stalled_seconds", NEVER, SINK, queue="q"), [warning("Gone", {"job": "sluice"})]),
    "a rolling upgrade with new addresses is quiet": (
        server(pod(0, 1), until=20) | server(pod(1, 2), until=17)
        | server(pod(0, 3), since=22, version="2") | server(pod(1, 4), since=18, version="2"), []),
    "a scale-down is quiet": (server(pod(0, 1)) | server(pod(1, 2), until=20), []),
    "a renamed job is quiet": (server(until=20) | server(OTHER_JOB, since=20), []),
    "a job that is renamed after a rollout is quiet": (
        server(pod(0, 1), until=10) | server(pod(0, 2), since=10, until=30) | server(pod(0, 2, job="queues"), since=30), []),
    "federation without the metric up is quiet": (series("build_info", ALWAYS, version="1"), []),

    "four restarts fire": (server() | series("process_start_time_seconds", "-9000x9 1x2 2x2 3x2 4x110"), [warning("Restarting")]),
    "three restarts are quiet": (server() | series("process_start_time_seconds", "-9000x9 1x2 2x2 3x110"), []),
    "the crash loop of another program is quiet": (server() | series("process_start_time_seconds", "0+60x120", OTHER_JOB), []),

    **{f"one {method} in twenty names a deleted resource": (
        server() | creates("OK", "0+950x120", method) | creates("NOT_FOUND", "0+50x120", method),
        [warning("CallsFail", service="s", method=method, code="NOT_FOUND")]) for method in ("CreateTask", "BatchCreateTasks", "Publish")},
    "one failed create in 240,000 is quiet": (server() | creates("OK", "0+60000x120") | creates("DEADLINE_EXCEEDED", steps(4)), []),
    "a producer that creates its queues on demand is quiet": (
        server() | creates("OK", RISING) | creates("NOT_FOUND", steps(3)) | creates("OK", steps(3), "CreateQueue"), []),
    "new queues don't hide a producer that keeps failing": (
        server() | creates("NOT_FOUND", RISING) | creates("OK", steps(3), "CreateQueue"),
        [warning("CallsFail", service="s", method="CreateTask", code="NOT_FOUND")]),
    "duplicate names are quiet": (server() | creates("OK", RISING) | creates("ALREADY_EXISTS", RISING), []),

    "every attempt fails, one in eight minutes": (server() | attempts(steps(8), NEVER), [warning("TargetsFail", {"instance": "a:8085"})]),
    "most attempts fail on a busy server": (server() | attempts("0+90x120", "0+10x120"), [warning("TargetsFail", {"instance": "a:8085"})]),
    "an outage that returns every eight minutes fires": (
        server() | attempts(" ".join(f"{100 * each}x7" for each in range(15)), "0+1x120"), [warning("TargetsFail", {"instance": "a:8085"})]),
    "a minority of failed attempts is quiet": (server() | attempts("0+40x120", "0+60x120"), []),
    "an outage of a minute on a quiet server is quiet": (server() | attempts("0x19 5 9 10x100", "0x21 1x100"), []),
    "most attempts of a queue fail": (server() | queue_attempts("0+6x120", RISING), [warning("QueueFailing", queue="q")]),
    "half of the attempts of a queue fail, which is quiet": (server() | queue_attempts(RISING, RISING), []),

    "a late queue needs only its gauges": (server() | queue("_x10 0x110", "_x10 1x110"), [warning("QueueLate", queue="q")]),
    "a healthy queue beyond the first 1,000 comes and goes quietly": (server() | queue(FLICKERING, "1 stale _ " * 39 + "1 stale"), []),
    "a pause of an hour is quiet": (server() | queue(NEVER, NEVER), []),
    "a pause of a day fires": (server() | queue(LONG_AGO, NEVER), [warning("QueuePaused", queue="q")]),

    "messages that were deleted on request are quiet": (server() | removed("message", "deleted", ONCE, requested="true"), []),
    "redriven dead letters are quiet": (server() | series("dead_letters_total", ONCE, event="redriven"), []),

    "a cluster without an owner fires": (
        series("cluster_has_lease", NEVER, pod(0, 1)) | series("cluster_has_lease", ALWAYS, BLOG), [critical("ClusterHasNoOwner", SET)]),
    "a standby is quiet": (series("cluster_has_lease", NEVER, pod(0, 1)) | series("cluster_has_lease", ALWAYS, pod(1, 2)), []),
    "a journal that has lost records fires": (
        series("cluster_needs_recovery", NEVER, pod(0, 1)) | series("cluster_needs_recovery", ALWAYS, pod(1, 2)),
        [critical("ClusterNeedsRecovery", SET)]),
}

# The timestamp of a backup is positive, so these cases must run for more than a day.
BACKUP_CASES = {
    "a daily backup that is left out fires": (series("last_backup_timestamp_seconds", "1x1620"), [warning("BackupOverdue")]),
    "a node without backups, and one with a schedule, are quiet": (
        series("last_backup_timestamp_seconds", "0x1620") | series("last_backup_timestamp_seconds", "1x1620", OTHER_JOB)
        | series("backup_failed", "0x1620", OTHER_JOB), []),
}


def rules():
    return [rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]]


def metrics_in(query):
    query = re.sub(r"\b(by|without|on|ignoring|group_left|group_right) *\([^)]*\)", " ", re.sub(r"\{[^}]*}|\[[^]]*]|\$\w+", " ", query))
    names = re.findall(r"\b[a-zA-Z_][\w:]*\b(?!\()", query)
    return set(names) - {"and", "or", "unless", "bool", "offset", "group_left", "group_right", "sum", "max", "min", "avg", "count"}


@pytest.fixture(scope="module")
def documented():
    """The labels of each metric, from the pages that are generated from the code."""
    rows = re.findall(r"^\| `(\w+)` \|[^|]*\|([^|]*)\|", (ROOT / "docs/reference/server-metrics.md").read_text(), re.M)
    labels = {name: set(re.findall(r"\w+", text)) for name, text in rows}
    for name in [each for each in labels if each.endswith("_duration_seconds")]:
        labels |= {f"{name}_{part}": labels[name] | {"le"} for part in ("bucket", "sum", "count")}
    of_sink = re.findall(r"^\| `(sluice_sink_\w+)`", (ROOT / "docs/reference/sink-options.md").read_text(), re.M)
    return labels | {name: {"queue"} for name in of_sink} | {"up": set()}


def test_each_case_raises_exactly_its_alerts():
    def minutes_of(name):  # evaluating the rules is slow, and only these wait for an hour or more
        return MINUTES if name.startswith(("job_failing", "backup_removal_failed")) else 50
    check(*(expectation(name, *case, minutes_of(name)) for name, case in CASES.items()))
    check(*(expectation(name, *case, 27 * 60) for name, case in BACKUP_CASES.items()), every="1h")


def test_a_dead_server_under_another_job_name_stays_down_for_hours():
    given, alerts = CASES["a dead server under another job name is down"]
    case = expectation("still down", given, alerts, MINUTES)
    case["promql_expr_test"][0]["expr"] = 'max_over_time(ALERTS{alertstate="firing"}[1m])'
    check(case)


def test_each_alert_has_a_case_in_which_it_fires():
    fired = {alert["alertname"] for _, alerts in (CASES | BACKUP_CASES).values() for alert in alerts}
    assert fired == {rule["alert"] for rule in rules()}


def test_the_cases_have_only_real_metrics_and_labels(documented):
    of_prometheus = set(pod(0, 1))
    for given, _ in (CASES | BACKUP_CASES).values():
        for each in given:
            assert set(re.findall(r'(\w+)="', each)) - of_prometheus == documented[each.partition("{")[0]], each


def test_rules_and_panels_name_only_metrics_that_sluice_has(documented):
    panels = json.loads(RULES.with_name("grafana.json").read_text())["panels"]
    for each in rules() + [target for panel in panels for target in panel["targets"]]:
        assert set() < metrics_in(each["expr"]) <= set(documented), each["expr"]
