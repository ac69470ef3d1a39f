# ctest: tier=ci once timeout=300
"""Jobs that publish messages to a real MQTT broker (mosquitto)."""
import json
import os
import shutil
import socket
import ssl
import struct
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from support.harness import TestCase, wait_for
from support.members import free_port
from support.names import NAME, NodeWithNames, has_names, silent
from support.values import NASTY, Steps

PASSWORD = "a b:c#"


class Broker:
    """Takes "sender" with PASSWORD, who may write to all topics but "closed"."""

    def __init__(self):
        self.work = Path(tempfile.mkdtemp(prefix="chronos-mqtt-"))
        self.port, self.tls_port = free_port("127.0.0.1"), free_port("127.0.0.1")

    def certificate(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost", "-addext",
                        f"subjectAltName=IP:127.0.0.1,DNS:{NAME}", "-keyout", "server.key", "-out", "server.crt"], cwd=self.work, check=True, capture_output=True)

    def __enter__(self):
        self.certificate()
        subprocess.run(["mosquitto_passwd", "-b", "-c", "passwords", "sender", PASSWORD], cwd=self.work, check=True, capture_output=True)
        (self.work / "rights").write_text("user sender\ntopic write open/#\ntopic read #\n")
        (self.work / "broker.conf").write_text(f"""per_listener_settings false
allow_anonymous false
password_file {self.work}/passwords
acl_file {self.work}/rights
listener {self.port} 127.0.0.1
listener {self.tls_port} 127.0.0.1
certfile {self.work}/server.crt
keyfile {self.work}/server.key
""")
        self.log = open(self.work / "log", "wb")
        # As root it would change to a user that may not read these files.
        user = ["--reuid=nobody", "--clear-groups"]
        if os.geteuid() == 0:
            for path in (self.work, *self.work.iterdir()):
                shutil.chown(path, "nobody")
        self.process = subprocess.Popen([*(["setpriv", *user] if os.geteuid() == 0 else []), "/usr/sbin/mosquitto", "-c", self.work / "broker.conf"],
                                        stdout=self.log, stderr=self.log)
        wait_for(lambda: b"running" in (self.work / "log").read_bytes(), "the broker to run")
        return self

    def __exit__(self, *ignored):
        self.process.terminate()
        self.process.wait(30)
        self.log.close()
        shutil.rmtree(self.work)

    def message(self, topic):
        """The retained message of a topic."""
        done = subprocess.run(["mosquitto_sub", "-h", "127.0.0.1", "-p", str(self.port), "-u", "sender", "-P", PASSWORD, "-V", "5", "-t", topic, "-C", "1",
                               "-W", "20", "-F", "%p|%P"], capture_output=True, text=True)
        return done.stdout.rstrip("\n")


class MqttTest(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.broker = cls.enterClassContext(Broker())
        cls.node = cls.enterClassContext(NodeWithNames("executors: {mqtt: {}}\n", environment={"BROKER_PASSWORD": PASSWORD}))

    def run_job(self, name, **config):
        config = {"url": f"mqtt://127.0.0.1:{self.broker.port}", "user": "sender", "password": "${env:BROKER_PASSWORD}", "topic": f"open/{name}",
                  "retain": True, **config}
        self.node.create(name=name, schedule="@manually", executor="mqtt", config=config, retry_policy={"max_attempts": 1})
        return self.node.ended(self.node.trigger(name)["id"])

    def test_each_quality_of_service(self):
        for qos in (0, 1, 2):
            run = self.run_job(f"qos{qos}", payload=f"on {qos}", qos=qos)
            self.assertEqual(run["status"], "success", run)
            text, properties = self.broker.message(f"open/qos{qos}").split("|")
            self.assertEqual(text, f"on {qos}")
            self.assertIn(f"chronos-execution-id:{run['id']}", properties.replace(" ", ""))

    def test_placeholders(self):
        run = self.run_job("filled", topic="open/{{.JobName}}/{{.Other}}", payload="{{.ExecutionID}} {{.JobId}} {{ name }}")
        self.assertEqual(self.broker.message("open/filled/{{.Other}}").split("|")[0], run["id"] + " {{.JobId}} {{ name }}")
        self.assertIn("topic: is empty", self.run_job("no-topic", topic="{{.EventJob}}")["error"])

    def test_values_keep_topic_and_json_whole(self):
        wait_for(lambda: self.node.get("/api/v1/cluster/status").json["feature_level"] >= 2, "the feature level to rise")
        self.assertEqual(self.node.put("/api/v1/variables/QUOTED", {"value": 'say "no"\n'}).status, 201)
        self.assertEqual(self.node.put("/api/v1/notifiers/broker", {"tags": {"told": "yes"}, "group_wait": "0s", "executor": "mqtt", "config": {
            "url": f"mqtt://127.0.0.1:{self.broker.port}", "user": "sender", "password": "${env:BROKER_PASSWORD}", "retain": True,
            "topic": "open/told/{{.EventError}}", "payload": '{"text": "{{.EventText}}", "n": {{.EventTotal}}, "v": "${var:QUOTED}"}'}}).status, 201)
        self.node.create(name="broken", schedule="@manually", tags={"told": "yes"}, executor="shell", config={"command": "true", "cwd": "/no/a+b#"},
                         retry_policy={"max_attempts": 1})
        self.node.trigger("broken")
        sent = json.loads(self.broker.message("open/told/+").split("|")[0])
        self.assertEqual((sent["n"], sent["v"]), (1, 'say "no"\n'))
        self.assertRegex(sent["text"], r"/no/a\+b#.*\n")

    def test_parameters_keep_topic_and_json_whole(self):
        run = Steps(self.node).run("mqtt", {
            "url": f"mqtt://127.0.0.1:{self.broker.port}", "user": "sender", "password": "${env:BROKER_PASSWORD}", "retain": True,
            "topic": "open/${param:level}/{{.Attempt}}", "payload": '{"a": "${param:text}", "b": ${param:text}}'}, {"text": NASTY, "level": "a/+#\n{{.JobID}}"})
        self.assertEqual(run["status"], "success", run)
        self.assertEqual(json.loads(self.broker.message("open/a____{{.JobID}}/1").split("|")[0]), {"a": NASTY, "b": NASTY})

    def test_version_3(self):
        self.assertEqual(self.run_job("old", payload="ä\n", version="3.1.1")["status"], "success")
        self.assertEqual(self.broker.message("open/old"), "ä\n|")

    def test_tls(self):
        url = f"mqtts://127.0.0.1:{self.broker.tls_port}"
        self.assertEqual(self.run_job("tls", url=url, ca_file=f"{self.broker.work}/server.crt", payload="x")["status"], "success")
        run = self.run_job("unknown-authority", url=url)
        self.assertEqual(run["status"], "failed")
        self.assertIn("certificate verify failed", run["error"])

    def test_tls_checks_the_name_of_the_url(self):
        run = self.run_job("other-name", url=f"mqtts://localhost:{self.broker.tls_port}", ca_file=f"{self.broker.work}/server.crt")
        self.assertIn("certificate verify failed: hostname mismatch", run["error"])
        self.assertEqual(self.run_job("no-file", url="mqtts://127.0.0.1", ca_file="/no/ca.pem")["error"], "ca_file: No such file or directory")
        own = self.run_job("own-file", url=f"mqtts://127.0.0.1:{self.broker.tls_port}", ca_file=f"{self.node.work}/chronos.yaml")
        self.assertIn("ca_file: it belongs to the node itself", own["error"])

    def test_the_wrong_scheme(self):
        self.assertIn("needs TLS, write mqtts://", self.run_job("plain-to-tls", url=f"mqtt://127.0.0.1:{self.broker.tls_port}")["error"])
        self.assertIn("has no TLS, write mqtt://", self.run_job("tls-to-plain", url=f"mqtts://127.0.0.1:{self.broker.port}")["error"])
        job = self.node.create(name="unused-ca", schedule="@manually", mqtt="a", url="mqtt://127.0.0.1", ca_file="/etc/ca.pem")
        self.assertIn("unencrypted", str(job["warnings"]))

    def serve_once(self, handle):
        """Returns a port whose first connection goes to handle()."""
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))

        def serve():
            with server.accept()[0] as connection:
                handle(connection)
        threading.Thread(target=serve, daemon=True).start()
        return server.getsockname()[1]

    def test_tls_sends_the_name(self):
        names, context = [], ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.sni_callback = lambda connection, name, context: names.append(name)
        port = self.serve_once(lambda connection: self.assertRaises(ssl.SSLError, context.wrap_socket, connection, server_side=True))
        self.run_job("sni", url=f"mqtts://localhost:{port}")
        self.assertEqual(names, ["localhost"])

    def test_a_failed_handshake_ends_the_run_at_once(self):
        def reset(connection):
            connection.recv(1)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        for name, port, why in (("closed", free_port("127.0.0.1"), "Connection refused"), ("reset", self.serve_once(reset), "Connection reset by peer; if this port has no TLS, write mqtt://")):
            run = self.run_job(f"tls-{name}", url=f"mqtts://127.0.0.1:{port}", ca_file=f"{self.broker.work}/server.crt", connect_timeout="5m")
            self.assertEqual((run["status"], run["error"]), ("failed", f"no connection to 127.0.0.1:{port}: {why}"))

    def test_waiting_takes_no_processor_time(self):
        def ticks():
            return sum(map(int, Path(f"/proc/{self.node.process.pid}/stat").read_text().rsplit(")")[1].split()[11:13]))
        for is_full in (False, True):
            with silent(is_full=is_full) as port:
                before = ticks()
                run = self.run_job(f"silent-{int(is_full)}", url=f"mqtts://127.0.0.1:{port}", ca_file=f"{self.broker.work}/server.crt", connect_timeout="2s")
                self.assertEqual(run["status"], "timeout", run)
                self.assertLess(ticks() - before, os.sysconf("SC_CLK_TCK"))

    @unittest.skipUnless(has_names(), "needs mount namespaces and IPv6")
    def test_all_addresses_of_a_name(self):
        run = self.run_job("second", url=f"mqtt://{NAME}:{self.broker.port}")
        self.assertEqual(run["status"], "success", run)
        self.assertRegex(run["output"], "^::1: .*Connection refused")
        with silent("::1", self.broker.tls_port, is_full=True):
            run = self.run_job("second-tls", url=f"mqtts://{NAME}:{self.broker.tls_port}", ca_file=f"{self.broker.work}/server.crt", connect_timeout="3s")
        self.assertEqual(run["status"], "success", run)
        self.assertRegex(run["output"], "^::1: .*did not answer")

    def test_refusals_say_why(self):
        self.assertIn("Not authorized", self.run_job("refused", topic="closed")["error"])
        self.assertIn("Not authorized; check user and password", self.run_job("password", password="wrong")["error"])
        self.assertIn("Connection refused", self.run_job("nobody", url="mqtt://127.0.0.1:1")["error"])

    def test_jobs_that_are_refused(self):
        good = {"url": "mqtt://broker", "topic": "a/b"}
        for wrong, contains in (({"url": "http://broker"}, "write an address such as mqtts://"), ({"url": "mqtt://user:secret@broker"}, "write an address"),
                                ({"url": "mqtt://broker:0"}, "write an address"), ({"topic": "a/#"}, "without + and #"),
                                ({"ca_file": "ca.pem"}, "is not an absolute path"), ({"password": "x"}, "user: is missing"), ({"qos": 3}, "qos")):
            answer = self.node.post("/api/v1/jobs", {"name": "refused-job", "schedule": "@manually", "executor": "mqtt", "config": {**good, **wrong}})
            self.assertEqual(answer.status, 422, answer)
            self.assertIn(contains, answer.body.decode())

    def test_short_form(self):
        job = self.node.create(name="short", schedule="@manually", mqtt="home/lights", payload="off", url="mqtt://[::1]:1883")
        self.assertEqual((job["executor"], job["config"]["topic"]), ("mqtt", "home/lights"))


if __name__ == "__main__":
    unittest.main()
