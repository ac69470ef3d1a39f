# ctest: tier=long part=kubernetes peers
"""Holds `chronosctl migrate kubernetes` against a real API server, which listens on loopback and runs no pods.

A CronJob that the server accepts gives the same job and warnings as the server's copy of it, with all its defaults. One that the server
cannot decode gives no enabled job.

    CHRONOS_BUILD=$PWD/build python3 -B tests/kubernetes/check_migrate.py
"""
import http.client
import json
import os
import random
import re
import secrets
import socket
import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
from support import cron_jobs
from support.ctl import CTL
from support.harness import wait_for

SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
CRON_JOBS = "/apis/batch/v1/namespaces/default/cronjobs?dryRun=All&fieldValidation=Strict"
MANIFEST = ("{kind: CronJob, apiVersion: batch/v1, metadata: {name: a, namespace: default}, spec: {schedule: '0 3 * * *', %(spec)s, jobTemplate: "
            "{spec: {%(job)s, template: {spec: {restartPolicy: Never, %(pod)s, containers: [{name: a, image: i, %(container)s}]}}}}}}")
PLAIN = {"spec": "timeZone: UTC", "job": "backoffLimit: 1", "pod": "volumes: []", "container": "command: [run]"}
SCALARS = ("y Y n yes Yes yEs NO on ON oFF True tRue FALSE 'true' ~ null Null nULL 7 +7 -0 010 08 0o17 0O17 0x1F 0X1f 0b11 0b12 0x 1_0 _1 1__ 1e1 1E+1 1e "
           "2.0 2. .5 . - + -e 1.2.3 1:30 2027-01-01 '7' 20m inf .inf .NaN 0x1p2 1e999 é").split() + [
    "!!str 7", "!!int '7'", "!!bool 'yes'", "! 7", "!own 7", "{}", "[]", "''"]


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def migrated(text):
    """The jobs, and the warnings without their lines."""
    done = subprocess.run([CTL, "migrate", "kubernetes", "--form", "command", "-o", "json", "-"], input=text, capture_output=True, encoding="utf-8")
    return json.loads(done.stdout)["jobs"] if done.stdout else [], re.sub(r"input:\d+", "", done.stderr)


class ApiServer(unittest.TestCase):
    @classmethod
    def start(cls, work, program, *words):
        process = subprocess.Popen([program, *words], cwd=work, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.kill)

    @classmethod
    def setUpClass(cls):
        programs = Path(subprocess.check_output(["sh", HERE / "install.sh"], text=True).strip())
        work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        etcd, cls.port, cls.token = f"http://127.0.0.1:{free_port()}", free_port(), secrets.token_hex()
        subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=test "
                       "-addext subjectAltName=IP:127.0.0.1".split(), cwd=work, capture_output=True, check=True)
        (work / "tokens").write_text(f"{cls.token},admin,admin,system:masters\n")
        cls.tls = ssl.create_default_context(cafile=work / "cert")
        cls.start(work, programs / "etcd", "--listen-client-urls", etcd, "--advertise-client-urls", etcd, "--listen-peer-urls", "http://127.0.0.1:0")
        cls.start(work, programs / "kube-apiserver", *(
            f"--etcd-servers {etcd} --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none --secure-port {cls.port} "
            "--tls-cert-file cert --tls-private-key-file key --token-auth-file tokens --service-account-key-file cert "
            "--service-account-signing-key-file key --service-account-issuer https://127.0.0.1 --service-cluster-ip-range 10.96.0.0/24").split())

        def is_ready():
            try:
                return cls.create(MANIFEST % PLAIN)[0] == 201
            except OSError:
                return False
        wait_for(is_ready, "the API server", 180)

    @classmethod
    def create(cls, text, path=CRON_JOBS):
        connection = http.client.HTTPSConnection("127.0.0.1", cls.port, context=cls.tls, timeout=60)
        try:
            connection.request("POST", path, text.encode(), {"Authorization": f"Bearer {cls.token}", "Content-Type": "application/yaml"})
            answer = connection.getresponse()
            return answer.status, json.load(answer)
        finally:
            connection.close()

    def check(self, text, path=CRON_JOBS):
        with self.subTest(text):
            (status, answer), (jobs, said) = self.create(text, path), migrated(text)
            if status == 201:
                del answer["metadata"]["managedFields"]  # as kubectl does
                del answer["metadata"]["uid"]  # it becomes a tag
                self.assertEqual(migrated(json.dumps(answer)), (jobs, said))
            elif status == 400 and "namespace" not in answer["message"]:
                self.assertEqual([job for job in jobs if job.get("enabled", True)], [], answer["message"])

    def test_scalars(self):
        for part, member in ("spec", "suspend: %s "), ("job", "backoffLimit: %s "), ("container", "command: [run, %s ]"):
            for scalar in SCALARS:
                self.check(MANIFEST % {**PLAIN, part: member % scalar})

    def test_merges(self):
        for members in ("command: [a], <<: {command: [b]}", "<<: {command: [b]}, command: [a]", "<<: [{command: [a]}, {command: [b], args: [c]}]",
                        "command: [&x a, &x b, *x]", "command: [a], <<: b"):
            self.check(MANIFEST % {**PLAIN, "container": members}, CRON_JOBS.replace("Strict", "Ignore"))

    def test_odd_values(self):
        chance = random.Random(SEED)
        for _ in range(300):
            manifest = cron_jobs.damaged(chance, cron_jobs.cron_job("a", cron_jobs.container(chance, ["run"])))
            manifest["metadata"] = {"name": "a", "namespace": "default"}  # which the server would fill in
            self.check(json.dumps(manifest))


if __name__ == "__main__":
    unittest.main()
