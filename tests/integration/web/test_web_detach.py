# ctest: tier=long part=release once release timeout=600
"""What the web page says about attempts that outlive their node, and its forms for a pod and a unit."""
import json
import socket
import unittest

from support.harness import Node
from support.cases.detach import DetachCase, Work
from support.web_page import PageCase


class Detached(PageCase, DetachCase):
    def setUp(self):
        PageCase.setUp(self)
        DetachCase.setUp(self)

    def test_a_run(self):
        with Node("executors:\n" + self.config("in_process")) as node:
            work = Work(self, node, "report", retry_policy={"max_attempts": 2, "initial_interval": "1s"})
            work.called("committed")
            page = self.show(node, f"runs/{work.run}")
            page.sees("report has run for")
            work.put("waits", "no quota")
            page.sees("report waits: no quota")
            work.put("refuse")
            node.stop()
            node.start()
            self.show(node, f"runs/{work.run}").sees(r"(?s)report waits for a node to attach.*the engine refuses this node")
            self.show(node).sees(r"report\s+waits for a node to attach")
            work.put("result", "137 out_of_memory")
            work.remove("refuse")
            self.show(node, f"runs/{work.run}").sees(r"(?s)report failed: out of memory.*a part is lost.*2: failed: out of memory")

    def test_the_form_for_a_pod(self):
        server = socket.create_server(("127.0.0.1", 0))  # saving a job needs no answer of the API server
        self.addCleanup(server.close)
        kubeconfig = self.root / "kubeconfig"
        kubeconfig.write_text(json.dumps({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{server.getsockname()[1]}"}}],
            "users": [{"name": "test", "user": {"token": "of-this-test"}}]}))
        kubeconfig.chmod(0o600)
        with Node(f"executors:\n  kubernetes: {{kubeconfig: {kubeconfig}, namespaces: [batch], service_accounts: [default]}}\n") as node:
            page = self.show(node, "new")
            page.write("Name", "report")
            page.press("A pod in Kubernetes")
            page.write("Image", "report:3")
            page.write("Command", "./report --all")
            page.press("Save")
            page.sees(r"(?s)report is saved")
            page.sees(r"(?s)report:3.*\./report --all|\./report --all.*report:3")
            config = node.get("/api/v1/jobs/report").json["config"]
            self.assertEqual((config["image"], config["command"]), ("report:3", "./report --all"))

    def test_the_form_for_a_unit(self):
        with Node() as node:
            page = self.show(node, "new")
            page.write("Name", "rotate")
            page.press("A systemd unit")
            page.write("Unit", "logrotate.service")
            page.press("Save")
            page.sees("is only for jobs on hosts")
            page.press("More: tags, placement, calendars, locks, dependencies")
            page.press("Each host that matches")
            page.write("Names of the hosts", "web-*")
            page.press("Save")
            page.sees(r"(?s)rotate is saved")
            page.sees(r"logrotate\.service")
            self.assertEqual(node.get("/api/v1/jobs/rotate").json["config"], {"unit": "logrotate.service"})


if __name__ == "__main__":
    unittest.main()
