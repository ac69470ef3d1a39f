# ctest: tier=ci once release timeout=600
"""A port for nodes without TLS blocks root's consent, and the steps of the manual add TLS while jobs run (manual.py). Needs root."""
import json
import re
import unittest

from support.harness import wait_for
from support.libraries import yaml
from support.manual import TICK, ManualCase, Page

STEPS = Page("operation/security.md")["Add TLS to a running cluster"]
CERTIFICATES = Page("operation/tls.md")["2. Make certificates and copy them"]["openssl"]
CREATE = "chronosctl job create mark --schedule @manually --user root --command 'touch /etc/marked' --max-attempts 1"
TRIGGER = "chronosctl job trigger mark --wait && test -e /etc/marked"
GO = "/var/lib/chronos-jobs/go"


def problems(host):
    return [one for one in host.get("problems")["problems"] if one["kind"] == "certificate"]


class PlainPort(ManualCase):
    def begin_long_run(self, host, **fields):
        self.create(host, name="long", command=f"echo x >>{GO}.starts; until [ -e {GO} ]; do sleep 0.1; done", placement={"node": host.name}, **fields)
        host.shell("chronosctl job trigger long")
        wait_for(host.path(f"{GO}.starts").exists, "the long run")

    def no_run_is_lost(self, host):
        host.path(GO).touch()
        wait_for(lambda: host.get("jobs/long/executions")["executions"][0]["status"] == "success", "the end of the long run")
        self.assertEqual(host.path(f"{GO}.starts").read_text(), "x\n")
        self.account(host)

    def test_one_node(self):
        host, = self.hosts.add(1)
        host.configure()
        host.shell(f"systemctl start chronos; chronos-setup allow-user root; {CREATE}")
        self.assertNotIn("warning", host.shell("chronos-setup upgrade"))
        self.begin_long_run(host, user="root")  # its connection to the root guardian must not serve the next daemon

        host.shell("""echo 'CHRONOS_CLUSTER_RAFT_ADDRESS="127.0.0.1:7000"' >>/etc/chronos/service.env""")
        warning = host.shell("chronos-setup upgrade")  # as for a daemon of version 0.7.0, no mark exists yet
        self.assertIn("has no TLS", warning)
        host.shell("systemctl restart chronos")
        self.create(host, **TICK)
        wait_for(lambda: problems(host), "the problem")
        advice = re.search("run: sudo (.*)", host.shell("chronos-setup allow-user backup", 1))[1]
        self.assertIn(advice, host.shell("chronosctl status --check", 4))
        self.assertIn(advice, warning)
        self.assertIn(advice, STEPS["token create"])

        self.assertIn("has no TLS", host.shell("chronosctl job trigger mark --wait", 4))
        self.assertIn("has no TLS", host.shell("chronosctl job check mark", 1))

        # Root's service does not rely on the node's own refusal.
        host.shell("rm /run/chronos/plain-port; chronosctl job trigger mark")
        wait_for(lambda: "would gain the allowed accounts" in host.shell("journalctl -u 'chronos-commands@*'"), "the refusal")
        host.shell(f"test ! -e /etc/marked; {advice}; chronos-setup allow-user backup")
        wait_for(lambda: host.get("jobs/mark/executions")["executions"][0]["status"] not in ("pending", "running"), "the end of the refused run")
        host.shell(TRIGGER)
        wait_for(lambda: not problems(host), "the end of the problem")
        self.no_run_is_lost(host)
        self.assertNotIn("warning", host.shell("systemctl restart chronos; chronos-setup upgrade; chronos-setup allow-user root"))

    def test_three_nodes(self):
        first, *others = hosts = self.three_nodes()
        self.assertIn("add-tls-to-a-running-cluster", first.shell("chronos-setup allow-user root", 1))
        self.assertEqual(problems(first), [])
        first.shell("echo root >/etc/chronos/users; systemctl enable --now chronos-commands.socket")  # a consent of version 0.7.0
        wait_for(lambda: problems(others[0]), "the problem")
        self.begin_long_run(first)

        first.shell(re.sub("scp .*", "", CERTIFICATES))
        for host in hosts:
            host.path(f"/root/{host.name}").mkdir()
            for file in first.path(f"/root/cluster/{host.name}").iterdir():
                host.path(f"/root/{host.name}/{file.name}").write_bytes(file.read_bytes())
            host.shell(STEPS["install -m"].replace("chronos-2", host.name))
            config = yaml.safe_load(host.path("/etc/chronos/chronos.yaml").read_text())
            config["cluster"]["raft"] |= yaml.safe_load(STEPS["cert_file"])["cluster"]["raft"]
            del config["executors"]  # the steps count on the default lease
            host.path("/etc/chronos/chronos.yaml").write_text(json.dumps(config))
        for host in hosts:
            host.shell(STEPS["systemctl restart chronos"])

        self.settled(hosts)
        wait_for(lambda: not problems(first), "the end of the problem")
        first.shell(f"chronos-setup allow-user root; {CREATE}; {TRIGGER}")
        self.no_run_is_lost(first)


if __name__ == "__main__":
    unittest.main()
