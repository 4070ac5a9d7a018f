# SPDX-License-Identifier: Apache-2.0
"""A cluster whose journal, owner or proxy is held up for some seconds."""

import contextlib
import http.client
import json
import pathlib
import signal
import subprocess

import grpc
from google.cloud import tasks_v2

from calls import try_request
from certificates import Authority
from cluster_case import QUEUE, NodeClients, PostgresCase
from options import ROOT
from ports import free_ports
from server import READY_SECONDS
from stalled_calls import SHORT, TASKS_PATH, StalledCalls, task

CALLS = 30  # enough for nginx to use every node


class HangingJournal(StalledCalls, PostgresCase):
    def start_with_long_lease(self, size):
        """The owner then goes on taking calls while the journal hangs."""
        return self.new_cluster(self.url, "--cluster-lease", "60s", size=size).start()

    def test_the_owner_adds_no_work_for_clients_that_have_gone(self):
        self.connect(self.start_with_long_lease(1).owner())
        self.check_stall(self.database.frozen(), "journal")

    def test_a_forwarded_rest_call_is_carried_out_even_if_its_node_has_gone(self):
        cluster = self.start_with_long_lease(2)
        self.connect(cluster.owner())
        [standby] = cluster.standbys()
        with self.database.frozen():
            first = self.begin_create("first", READY_SECONDS)
            self.await_log("stalled")
            self.assertIsNone(try_request(standby.address, "POST", TASKS_PATH, {"task": task("forwarded")}, timeout=SHORT)[0])
            standby.kill()
        first.result()
        self.tasks.get_task(name=task("forwarded")["name"])


class SlowPeers(PostgresCase):
    def test_a_standby_says_when_it_gives_up_on_a_silent_owner(self):
        cluster = self.new_cluster(self.url, size=2).start()
        owner, [standby] = cluster.owner(), cluster.standbys()
        owner.freeze()
        with self.database.frozen():  # so that the standby cannot take over
            self.await_output(standby, "owner_silent")
        self.assertRegex(standby.whole_output(), f"owner_silent .*{owner.address}")

    def start_nginx(self, cluster, authority):
        [port] = free_ports(1)
        servers = "; server ".join(f"{node.address} max_fails=0" for node in cluster.nodes)
        nginx = subprocess.Popen([ROOT / "tests/support/nginx", cluster.folder, str(port), servers, *authority.sign("nginx")],
                                 stderr=subprocess.DEVNULL, process_group=0)
        self.addCleanup(nginx.wait)
        self.addCleanup(nginx.kill)
        return nginx, f"localhost:{port}"

    def test_a_stop_fails_no_call_that_a_slow_proxy_is_about_to_send(self):
        cluster = self.start_cluster()
        NodeClients(cluster.owner()).create_paused_queue().channel.close()
        authority = Authority(pathlib.Path(cluster.folder), "ca")
        nginx, address = self.start_nginx(cluster, authority)
        credentials = grpc.ssl_channel_credentials(pathlib.Path(authority.certificate).read_bytes())
        create = self.enterContext(grpc.secure_channel(address, credentials)).unary_unary(
            "/google.cloud.tasks.v2.CloudTasks/CreateTask", tasks_v2.CreateTaskRequest.serialize)
        request = tasks_v2.CreateTaskRequest(parent=QUEUE, task={"http_request": {"url": "http://127.0.0.1:9/"}})

        def begin_calls():
            return [create.future(request, timeout=READY_SECONDS, wait_for_ready=True) for _ in range(CALLS)]

        for role, node in (("standby", cluster.standbys()[0]), ("owner", cluster.owner())):
            with self.subTest(role):
                self.assertEqual({call.code() for call in begin_calls()}, {grpc.StatusCode.OK})  # which leaves idle connections
                nginx.send_signal(signal.SIGSTOP)
                calls = begin_calls()
                node.process.terminate()
                with contextlib.suppress(subprocess.TimeoutExpired):
                    node.process.wait(1.3)  # longer than a drain waits for other clients
                nginx.send_signal(signal.SIGCONT)
                self.assertEqual([call.details() for call in calls if call.exception()], [], cluster.output())
                self.assertEqual(node.process.wait(READY_SECONDS), 0)

    def test_a_stop_fails_no_rest_call_on_a_connection_that_a_slow_proxy_has_just_used(self):
        cluster = self.start_cluster()
        NodeClients(cluster.owner()).create_paused_queue().channel.close()

        def create(connection):
            connection.request("POST", f"/v2/{QUEUE}/tasks", json.dumps({"task": {"httpRequest": {"url": "http://127.0.0.1:9/"}}}),
                               {"Content-Type": "application/json"})
            with connection.getresponse() as response:
                self.assertEqual(response.status, 200, response.read())

        for role in "standby", "owner":
            cluster.start()
            node = cluster.owner() if role == "owner" else cluster.standbys()[0]
            connection = http.client.HTTPConnection(node.address, timeout=READY_SECONDS)
            with self.subTest(role), contextlib.closing(connection):
                create(connection)
                node.process.terminate()
                with contextlib.suppress(subprocess.TimeoutExpired):
                    node.process.wait(1.3)
                create(connection)
            self.assertEqual(node.process.wait(READY_SECONDS), 0)
