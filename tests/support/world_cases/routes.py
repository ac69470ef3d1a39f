"""The part of world/test_routes.py that other tests use too."""


from support.harness import wait_for
from support.members import free_port

ROOT_TOKEN = f"chr_{1:064x}"
PASSWORD = "ana's pass phrase"
JOB = {"schedule": "@manually", "command": "true"}
DOCUMENTS = {"calendar": {"days": ["2035-12-25"]}, "lock": {"capacity": 2}, "notifier": {"command": "true"}, "variable": {"value": "1"},
             "team": {"max_jobs": 5}}
DAY = {"from": "2034-12-01T00:00:00Z", "to": "2034-12-02T00:00:00Z"}


class Samples:
    """Each method prepares one request that takes effect, and returns its path and body. Its name is the route's id."""

    def __init__(self, node, fleet):
        self.node, self.fleet, self.count = node, fleet, 0
        for noun, document in DOCUMENTS.items():
            setattr(self, f"put{noun.title()}", lambda noun=noun, document=document: (f"{noun}s/{self.name()}", document))
            setattr(self, f"delete{noun.title()}", lambda noun=noun: (self.resource(noun), None))

    def name(self):
        self.count += 1
        return f"n{self.count}"

    def done(self, method, path, body=None):
        answer = self.node.request(method, f"/api/v1/{path}", body)
        assert answer.status < 300, answer
        return answer.json

    def resource(self, noun):
        path = f"{noun}s/{self.name()}"
        self.done("PUT", path, DOCUMENTS[noun])
        return path

    def job(self, **fields):
        fields = {"name": self.name(), **JOB, **fields}
        return self.node.create(**{key: value for key, value in fields.items() if value is not None})["name"]

    def open_run(self, **fields):
        return self.node.trigger(self.job(command="sleep 100000", **fields))["id"]

    def failed_round(self):
        first = self.job(command="false", retry_policy={"max_attempts": 1})
        self.job(schedule=None, depends_on=[first])
        return self.node.ended(self.node.trigger(first)["id"])["id"]

    def failed_calls(self):
        job = self.job(command="false", retry_policy={"max_attempts": 1})
        self.done("POST", f"jobs/{job}/calls", {"key": "one"})
        wait_for(lambda: self.done("GET", f"jobs/{job}").get("call_counts", {}).get("failed"), "the call to fail")
        return job

    def host(self):
        name = self.name()
        self.fleet.add(name)
        return name

    def rollout(self, host):
        run = self.open_run(placement={"hosts": [host], "all": True})
        wait_for(lambda: self.node.execution(run)["status"] == "running", "the run to start")
        return run

    def stop(self, host):
        self.fleet.agents[host].stop()
        self.fleet.await_status(host, "away")

    # --- the routes ---

    def createJob(self):
        return "jobs", {"name": self.name(), **JOB}

    def tryJob(self):
        return "jobs:try", {"name": self.name(), **JOB}

    def putJob(self):
        job = self.job()
        return f"jobs/{job}", {"name": job, **JOB, "description": "new"}

    def patchJob(self):
        return f"jobs/{self.job()}", {"description": "new"}

    def deleteJob(self):
        return f"jobs/{self.job()}", None

    def triggerJob(self):
        return f"jobs/{self.job()}/trigger", None

    def enableJob(self):
        return f"jobs/{self.job(enabled=False)}/enable", None

    def disableJob(self):
        return f"jobs/{self.job()}/disable", None

    def renewPingUrl(self):
        return f"jobs/{self.job(command=None, schedule='@yearly', ping={'grace': '1h'})}/renew-ping-url", None

    def allowSandbox(self):
        return f"jobs/{self.job()}/allow-sandbox", None

    def renewHookUrl(self):
        return f"jobs/{self.job(hook=True)}/renew-hook-url", None

    def rollbackJob(self):
        job = self.job()
        self.done("PATCH", f"jobs/{job}", {"description": "new"})
        return f"jobs/{job}/rollback/1", None

    def backfillJob(self):
        return f"jobs/{self.job(schedule='@daily', enabled=False, command='sleep 100000')}/backfill", DAY

    def endBackfill(self):
        path, body = self.backfillJob()
        return f"{path}s/{self.done('POST', path, body)['id']}", None

    def addCalls(self):
        return f"jobs/{self.job()}/calls", {"calls": [{"delay": "9h"}, {"key": "two", "delay": "9h"}]}

    def deleteCall(self):
        path, body = self.addCalls()
        self.done("POST", path, body)
        return f"{path}/two", None

    def repeatCalls(self):
        return f"jobs/{self.failed_calls()}/calls/repeat", None

    def dropCalls(self):
        return f"jobs/{self.failed_calls()}/calls/drop", None

    def cancelRun(self):
        return f"executions/{self.open_run()}/cancel", None

    def cancelJobRun(self):
        run = self.node.execution(self.open_run())
        return f"jobs/{run['job_id']}/executions/{run['id']}/cancel", None

    def replayRun(self):
        return f"executions/{self.node.ended(self.node.trigger(self.job())['id'])['id']}/replay", None

    def approveRun(self):
        return f"executions/{self.open_run(approval=True)}/approve", {"comment": "fine"}

    def dismissProblem(self):
        problem = self.done("GET", f"problems?job={self.failed_calls()}")["problems"][0]
        return f"problems/{problem['id']}/dismiss", {"comment": "known"}

    def refuseRun(self):
        return f"executions/{self.open_run(approval=True)}/refuse", None

    def cancelRound(self):
        return f"rounds/{self.open_run()}/cancel", None

    def resumeRound(self):
        return f"rounds/{self.failed_round()}/resume", None

    def skipItem(self):
        first = self.job(command="true")
        step = self.job(schedule=None, depends_on=[first], command="false", params=["who"], each=["a"], retry_policy={"max_attempts": 1})
        self.node.trigger(first)
        [run] = wait_for(lambda: self.done("GET", f"jobs/{step}/executions?status=failed")["executions"], "the item to fail")
        return f"rounds/{run['round']}/skip", {"comment": "by hand"}

    def retryRound(self):
        return f"rounds/{self.failed_round()}/retry", None

    def retryJob(self):
        return f"jobs/{self.failed_calls()}/retry", {"all": True}

    def retryProblem(self):
        return self.dismissProblem()[0].replace("/dismiss", "/retry"), None

    def pauseRollout(self):
        return f"executions/{self.rollout(self.host())}/pause", None

    def resumeRollout(self):
        path, _ = self.pauseRollout()
        self.done("POST", path)
        return path.replace("/pause", "/resume"), None

    def giveUpHost(self):
        host = self.host()
        run = self.rollout(host)
        self.stop(host)
        wait_for(lambda: self.fleet.results(run)[host][0] == "unknown", "the loss of the host")
        return f"executions/{run}/hosts/{host}/give-up", None

    def patchHost(self):
        return f"hosts/{self.host()}", {"draining": True}

    def removeHost(self):
        return f"hosts/{self.host()}", None

    def replaceHost(self):
        return f"hosts/{self.host()}/replace", None

    def createHostToken(self):
        return "host-tokens", {"name": self.name()}

    def deleteHostToken(self):
        return f"host-tokens/{self.done('POST', *self.createHostToken())['name']}", None

    def createNodeToken(self):
        has_links = self.done("GET", "cluster/keys")["nodes"]
        if not has_links:  # the first token causes further entries: the node's address, and the copies of its tokens
            self.done("POST", "node-tokens", {"address": f"127.0.0.1:{free_port('127.0.0.1')}"})
            wait_for(lambda: self.done("GET", "cluster/keys")["nodes"][0]["tokens"] and self.node.status()["leader_address"], "the links")
        return "node-tokens", {}

    def deleteNodeToken(self):
        return f"node-tokens/{self.done('POST', *self.createNodeToken())['id']}", None

    def rotateNodeKey(self):
        self.createNodeToken()
        return f"cluster/nodes/{self.node.status()['node_id']}/rotate-key", None

    def rotateSecretsKey(self):
        return "cluster/secrets-key/rotate", None

    def rotateHostKey(self):
        return "host-key/rotate", None

    def forceHandover(self):
        host = self.host()
        job = self.job(schedule="@yearly", autonomous=True, placement={"hosts": [host]})
        wait_for(lambda: not self.done("GET", "host-jobs?lagging=true")["copies"], "the host to have its copy")
        self.stop(host)
        self.done("PATCH", f"jobs/{job}", {"autonomous": False})
        return f"jobs/{job}/handover", {"force": True}

    def releaseCron(self):
        job = self.job(schedule="@yearly", autonomous=True, cron_entry="cron_01m83nfykj065bdd188gn904xm", placement={"hosts": ["*"], "all": True})
        return "cron/release", {"jobs": [job]}

    def reportCrontab(self):
        self.count += 1
        return "cluster/nodes/node-1/crontabs", {"crontab": f"/etc/cron.d/file-{self.count}", "cause": "a moved line is back"}

    def patchNode(self):
        return "cluster/nodes/node-1", {"drained": False}

    def createPause(self):
        return "pauses", {"jobs": [self.job()]}

    def pauseJob(self):
        return f"jobs/{self.job()}/pause", None

    def resumeJob(self):
        job = self.takeJobOutOfPause()[0].rpartition("/")[2]
        return f"jobs/{job}/resume", None

    def endPause(self):
        return f"pauses/{self.done('POST', *self.createPause())['id']}", None

    def takeJobOutOfPause(self):
        jobs = [self.job(), self.job()]
        return f"pauses/{self.done('POST', 'pauses', {'jobs': jobs})['id']}/jobs/{jobs[0]}", None

    def createMute(self):
        return "mutes", {"job": self.job(), "until": "2035-06-01T00:00:00Z", "comment": "known"}

    def deleteMute(self):
        return f"mutes/{self.done('POST', *self.createMute())['id']}", None

    def testNotifier(self):
        return f"{self.resource('notifier')}/test", None

    def createToken(self):
        return "tokens", {"name": self.name(), "role": "viewer"}

    def renewToken(self):
        return f"{self.deleteToken()[0]}/renew", None

    def deleteToken(self):
        return f"tokens/{self.done('POST', *self.createToken())['name']}", None

    def endSession(self):
        self.done("POST", "session", {"name": "ana", "password": PASSWORD})
        return f"sessions/{self.done('GET', 'sessions')['sessions'][0]['id']}", None


def changing_routes(node):
    paths = node.get("/api/v1/openapi.json").json["paths"]
    return {f"{method.upper()} {path.removeprefix('/api/v1')}": operation
            for path, methods in paths.items() for method, operation in methods.items() if method != "get"}
