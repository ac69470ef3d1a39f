# ctest: tier=long part=ssh full
"""The executor `ssh` in the sandbox of an installed node, with sshd on the guest's loopback: `sh tests/run.sh long ssh`, as root."""
import json

from support.guests import main
from support.installed import InstalledCase

SERVER = """useradd --create-home --password '*' remote
ssh-keygen -q -t ed25519 -N '' -f key; ssh-keygen -q -t ed25519 -N '' -C '' -f host_key
install -D -m 0644 key.pub /home/remote/.ssh/authorized_keys
mkdir -p /run/sshd; systemd-run /usr/sbin/sshd -D -f /dev/null -h /root/host_key -o ListenAddress=127.0.0.1
echo 'executors: {ssh: {}}' >>/etc/chronos/chronos.yaml; systemctl restart chronos"""


class Installed(InstalledCase):
    def apply(self, command):
        ssh = {"host": "127.0.0.1", "user": "remote", "key": "${var:KEY}", "host_key": self.node.path("/root/host_key.pub").read_text(), "command": command}
        self.node.path("/root/job.json").write_text(json.dumps({"name": "far", "schedule": "@manually", "ssh": ssh}))
        self.node.shell("chronosctl job apply -f job.json; chronosctl job check far; chronosctl job trigger far")

    def test_a_run_in_the_sandbox(self):
        node = self.node = self.add_node_of_build("node-1")
        node.shell(SERVER)
        node.await_ready()
        node.wait_until("ssh-keyscan 127.0.0.1 | grep .")
        node.shell("chronosctl variable set KEY --secret <key; sed -n 4p key >secret")

        self.apply("id -un; touch started; until [ -e open ]; do sleep 1; done")
        node.wait_until("test -e /home/remote/started")
        self.assertEqual(node.shell("ps -o user:20= -C chronos-ssh,ssh").split(), ["chronos-jobs"] * 2)
        self.assertEqual(node.shell("grep -lasFf secret /proc/[0-9]*/cmdline /proc/[0-9]*/environ || true"), "")
        self.assertEqual(node.shell("grep -rlasFf secret /tmp /var/tmp /var/lib/chronos* /run/chronos* || true"), "")
        node.shell("systemctl restart chronos")
        node.await_ready()
        node.shell("touch /home/remote/open")
        self.assertEqual((node.ended("far")["status"], node.shell("chronosctl job logs far 2>/dev/null")), ("success", "remote\n"))

        self.apply("sleep 1000 | sleep 1001")
        node.wait_until("pgrep -xf 'sleep 1001'")
        node.shell(f"chronosctl run cancel {node.runs('far')[0]['id']}")
        self.assertEqual((node.ended("far")["status"], node.holds("pgrep -xf 'sleep 100.'")), ("cancelled", False))

        self.apply("touch /etc/far")
        self.assertNotIn("sandbox", node.ended("far")["error"])  # The other machine has refused it.


if __name__ == "__main__":
    main()
