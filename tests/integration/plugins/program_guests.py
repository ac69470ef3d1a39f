# ctest: tier=long part=survival full
"""An executor in Python on an installed node and agent, with a real Redis: `sh tests/run.sh long survival`, as root.

The guest is an overlay of this system, because it needs Python and Redis."""
import json
import shutil
from pathlib import Path

from support.guests import main
from support.installed import InstalledCase

SOURCE = Path(__file__).resolve().parent / "redis_executor"
PASSWORD = "the-password-of-redis"
FOLDER = "/opt/chronos-plugins"
NODE = f"""plugins: {{load: [{{path: {FOLDER}/pop.yaml}}]}}
executors: {{shell: false, redis-pop: {{}}}}
agents: {{address: "127.0.0.1:22200"}}
"""
AGENT = f"executors: [redis-pop]\nplugins: {{redis-pop: {{path: {FOLDER}/pop.yaml}}}}\n"
REDIS = "REDISCLI_AUTH=$(cat password) redis-cli -h 127.0.0.1"


class Programs(InstalledCase):
    def setUp(self):
        super().setUp()
        node = self.node = self.add_node_of_build("node-1")
        shutil.copytree(SOURCE, node.path(FOLDER))
        node.path("/root/password").write_text(PASSWORD)
        node.path("/root/redis.conf").write_text(f'bind 127.0.0.1\nrequirepass {PASSWORD}\nsave ""\n')
        with open(node.path("/etc/chronos/chronos.yaml"), "a") as config:
            config.write(NODE)
        node.shell(f"chmod -R go=rX {FOLDER}; systemd-run redis-server /root/redis.conf; systemctl restart chronos")
        node.await_ready()
        node.wait_until(f"{REDIS} PING")

    def live_through(self, name, service, **fields):
        node = self.node
        job = {"name": name, "schedule": "@manually", "executor": "redis-pop", "outputs": ["element"],
               "config": {"list": name, "password": "${var:REDIS}"}, **fields}
        node.path("/root/job.json").write_text(json.dumps(job))
        node.shell(f"chronosctl job apply -f job.json; chronosctl job check {name}; chronosctl job trigger {name}")
        node.wait_until(f"chronosctl job logs {name} | grep 'waiting for'")
        process = node.shell("ps -o pid=,user:20= -p $(pgrep -f 'pop[.]py')").split()
        self.assertEqual(process[1:], ["chronos-jobs"])
        self.assertEqual(node.shell("grep -lasFf password /proc/[0-9]*/cmdline /proc/[0-9]*/environ || true"), "")

        before = node.shell(f"systemctl show -P MainPID {service}")
        node.shell(f"systemctl restart {service}")
        self.assertNotEqual(node.shell(f"systemctl show -P MainPID {service}"), before)
        node.await_ready()
        self.assertEqual(node.shell("pgrep -f 'pop[.]py'").split(), process[:1])

        node.shell(f"{REDIS} RPUSH {name} apple")
        run = node.ask(f"run get {node.ended(name)['id']}")
        self.assertEqual((run["status"], len(run["attempts"]), run["outputs"]), ("success", 1, {"element": "apple"}), run)
        self.assertEqual(node.shell(f"chronosctl job logs {name} 2>/dev/null"), f"waiting for {name}\ntook apple\n")

    def test_a_run_lives_through_a_restart(self):
        node = self.node
        node.shell("chronosctl variable set REDIS --secret <password")
        self.live_through("on-node", "chronos")

        token = node.ask("host token create web --names web-1")["token"]
        node.shell(f"chronos agent join {token} --name web-1 --no-start")
        with open(node.path("/etc/chronos/agent.yaml"), "a") as settings:
            settings.write(AGENT)
        node.shell("systemctl start chronos-agent")
        node.wait_until("chronos agent status --json | grep '\"connected\"'")
        self.live_through("on-host", "chronos-agent", placement={"hosts": ["web-1"]})

        node.shell("journalctl >/tmp/journal; chronosctl job export >/tmp/export")
        self.assertEqual(node.shell("grep -rlasFf password /tmp /var/lib/chronos* /run/chronos* || true"), "")


if __name__ == "__main__":
    main()
