"""The part of integration/access/test_pauses_of_teams.py that other tests use too."""
import hashlib
import json
import time
import urllib.parse
import urllib.request

from support.harness import DEADLINE_S, Node, TestCase, rfc3339

ROOT_TOKEN = f"chr_{1:064x}"
JOBS, PAUSES, STATUS = "/api/v1/jobs", "/api/v1/pauses", "/api/v1/cluster/status"


def job(name, team, **more):
    return {"name": name, "schedule": "0 3 * * *", "timezone": "UTC", "command": "true", "tags": {"team": team}, **more}


class Case(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node()
        cls.addClassCleanup(cls.node.close)
        tokens = cls.node.work / "tokens"
        tokens.write_text(f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        cls.node.config = f"auth: {{tokens_file: {tokens}}}\n"
        cls.root = cls.node.headers = {"Authorization": f"Bearer {ROOT_TOKEN}"}
        cls.node.start()
        cls.a, cls.b = cls.token("a", tags={"team": "a"}), cls.token("b", tags={"team": "b"})

    @classmethod
    def token(cls, name, **scope):
        return {"Authorization": "Bearer " + cls.node.post("/api/v1/tokens", {"name": name, "role": "editor", **scope}).json["token"]}

    def must(self, who, method, path, body=None):
        answer = self.node.request(method, path, body, headers=who, timeout=600)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.body and "import" not in path else None

    def pause(self, who, **body):
        return self.must(who, "POST", PAUSES, body)["id"]

    def is_paused(self, name):
        """By the scheduler, by the health and by explain, which must agree."""
        found = self.must(self.root, "GET", f"{JOBS}/{name}")
        at = urllib.parse.quote(rfc3339((time.time() // 86400 + 2) * 86400 + 3 * 3600))
        explained = json.dumps(self.must(self.root, "GET", f"{JOBS}/{name}/explain?at={at}"))
        verdicts = {found["next_run"] is None, found["health"]["state"] == "paused", '"paused"' in explained}
        self.assertEqual(len(verdicts), 1, (found, explained))
        return verdicts.pop()

    def events(self, who):
        return urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{self.node.port}/api/v1/events", headers=who), timeout=DEADLINE_S)

    def next_pauses(self, stream):
        deadline = time.monotonic() + DEADLINE_S
        while b'"pauses"' not in (line := stream.readline()):
            self.assertTrue(line and time.monotonic() < deadline, "no event about the cluster came")
        return [pause["id"] for pause in json.loads(line.removeprefix(b"data: "))["pauses"]]

    def sees(self, who, pause):
        listed = {each["id"] for each in self.must(who, "GET", f"{PAUSES}?limit=1000")["pauses"]}
        in_status = {each["id"] for each in self.must(who, "GET", STATUS)["pauses"]}
        verdicts = {pause in listed, pause in in_status, self.node.get(f"{PAUSES}/{pause}", headers=who).status == 200}
        self.assertEqual(len(verdicts), 1, (pause, listed, in_status))
        return verdicts.pop()
