"""For the tests of pings, in the world and with real nodes."""
from support.harness import TestCase, instant, wait_for


class PingCase(TestCase):
    def create(self, node, **job):
        answer = node.create(**{"name": "nas", "schedule": "@manually", "ping": {"grace": "5m"}, **job})
        return answer["ping_url"]

    def newest(self, node, job="nas"):
        return node.executions(job)[0]

    def deadline(self, node, run):
        return instant(node.execution(run)["next_attempt_at"])

    def outlast(self, node, begin, end):
        """Grace and timeout would be over before the end of the outage."""
        url = self.create(node, ping={"grace": "5m"})
        started_url = self.create(node, name="started", timeout="5m")
        opened = node.trigger("nas")["id"]
        node.get(started_url + "/start")
        deadline = self.deadline(node, opened)
        begin()
        node.clock.step(deadline + 1 - node.clock.now())
        end()
        wait_for(lambda: node.execution(opened)["status"] != "pending" or self.deadline(node, opened) > deadline, "the leader to look")
        self.assertEqual((node.get(url).status, node.get(started_url).status), (200, 200))
        self.assertEqual([run["status"] for run in node.executions()], ["success", "success"])
