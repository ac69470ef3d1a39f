# ctest: tier=long part=survival by=packaging/tests/run.sh
"""A command in the sandbox and one of root live through each restart and upgrade of an installed service: `sh tests/run.sh long survival`, as root.

$SYSTEM is a root with systemd, needrestart and the libraries, and $PACKAGES has the Debian packages."""
import json
import os
import shutil

from support.counting import SECRET, is_whole, script
from support.guests import main
from support.harness import wait_for
from support.installed import CRASH, InstalledCase
from support.release_folder import RELEASE

FOLDER = "/srv/count"  # jobs can write there only through the drop-in
SETTINGS = f"""install -d -m 0777 {FOLDER} {FOLDER}/count {FOLDER}/of-root /etc/systemd/system/chronos.service.d
chmod 0755 /etc/systemd/system/chronos.service.d
printf '[Service]\\nReadWritePaths={FOLDER}\\n' >/etc/systemd/system/chronos.service.d/mine.conf
systemctl daemon-reload; systemctl restart chronos"""
JOBS = {"count": {}, "of-root": {"user": "root"}}  # each has a directory in FOLDER
PACKAGES = "cd /packages; dpkg --force-confold --install chronos_*.deb chronosctl_*.deb chronos-common_*.deb"
INSTALLER = f"sh {RELEASE}/install.sh node"
# An overlay shows a file as deleted only when it is replaced for the second time.
REPLACE_LIBRARY = "file=$(realpath /usr/lib/*-linux-gnu/libc.so.6); cp $file $file.new; mv $file.new $file"
EVENTS = (CRASH, "systemctl restart chronos", f"{REPLACE_LIBRARY}; needrestart -r a -l")


def read(node, name):
    path = node.path(f"{FOLDER}/{name}")
    return path.read_text().split() if path.exists() else []


class Survival(InstalledCase):
    def form(self, install, count):
        shutil.copytree(os.environ["PACKAGES"], self.work / "layer/packages")
        self.nodes = [self.add_machine(f"node-{number}", number, has_release=install == INSTALLER) for number in range(1, count + 1)]
        for node in self.nodes:
            node.shell(f"{REPLACE_LIBRARY}; {install}")
            node.shell(SETTINGS)
            node.shell("chronos-setup allow-user root")
        if count > 1:
            self.join(self.nodes[0], self.nodes[1:])
        wait_for(lambda: self.nodes[0].ask("cluster status")["feature_level"] >= 7, "the feature level")

    def begin(self, name):
        """Returns the node on which the command runs."""
        command = f"echo kept >/tmp/mine\ntrap 'cp /tmp/mine {FOLDER}/{name}/tmp' EXIT\n" + script(f"{FOLDER}/{name}")
        job = {"name": name, "schedule": "@manually", "command": command, "env": {"KEY": "${var:TOKEN}"}, **JOBS[name]}
        self.nodes[0].path("/root/job.json").write_text(json.dumps(job))
        self.nodes[0].shell(f"printf {SECRET} | chronosctl variable set TOKEN --secret")
        self.nodes[0].shell(f"chronosctl job apply -f job.json; chronosctl job trigger {name}")

        def owner():
            failed = self.nodes[0].ask(f"job runs {name} --status failed")["executions"]
            self.assertEqual(failed, [])
            return next((node for node in self.nodes if read(node, f"{name}/lines")), None)
        return wait_for(owner, "the command to start")

    def hit(self, node, event, owners):
        before = node.daemon()
        node.shell(event)
        wait_for(lambda: node.daemon() not in (0, before), f"a new daemon after: {event}")
        node.await_ready()
        for name, owner in owners.items():
            owner.wait_until(f"test $(wc -l <{FOLDER}/{name}/lines) -gt {len(read(owner, f'{name}/lines')) + 2}")

    def check_no_secret(self, node):
        found = node.shell(f"grep -rlas {SECRET} /var/lib /var/log /var/tmp /tmp /run/chronos* /run/log /srv/count || true")
        self.assertEqual(found, "")

    def finish(self, name, owner):
        owner.path(f"{FOLDER}/{name}/end").write_text("0")
        run = owner.ended(name)
        self.assertEqual(run["status"], "success", run)
        self.assertEqual(sum(len(read(node, f"{name}/starts")) for node in self.nodes), 1)
        self.assertEqual(len(owner.ask(f"run get {run['id']}")["attempts"]), 1)
        self.assertTrue(is_whole(owner.shell(f"chronosctl job logs {name} 2>/dev/null")))
        self.assertEqual(read(owner, f"{name}/tmp"), ["kept"])

    def try_events(self, install, count):
        self.form(install, count)
        owners = {name: self.begin(name) for name in JOBS}
        for event in (*EVENTS, install):
            for node in self.nodes:
                self.hit(node, event, owners)

        for name, owner in owners.items():
            self.check_no_secret(owner)
            self.finish(name, owner)
        for node in self.nodes:
            self.check_no_secret(node)

    def test_packages_on_one_node(self):
        self.try_events(PACKAGES, 1)

    def test_packages_on_three_nodes(self):
        self.try_events(PACKAGES, 3)

    def test_installer_on_one_node(self):
        self.try_events(INSTALLER, 1)

    def test_installer_on_three_nodes(self):
        self.try_events(INSTALLER, 3)

    def test_a_stop_ends_survivors(self):
        self.form(PACKAGES, 1)
        node = self.begin("count")
        node.shell("echo CHRONOS_SERVER_SHUTDOWN_TIMEOUT=1s >>/etc/chronos/service.env")
        self.hit(node, "systemctl restart chronos", {"count": node})
        node.shell("systemctl stop chronos")
        self.assertEqual(node.shell("pgrep -l -u chronos,chronos-jobs", code=1), "")
        wait_for(lambda: not list(node.path("/var/tmp").glob("systemd-private-*-chronos*")), "the private /tmp to be removed")

    def test_a_job_restarts_its_node(self):
        """Only root may restart a service, so a drop-in gives the node to root."""
        self.form(PACKAGES, 1)
        node, = self.nodes
        node.shell("""printf '[Service]\\nUser=root\\nGroup=root\\n' >/etc/systemd/system/chronos.service.d/root.conf
            systemctl stop chronos; echo CHRONOS_JOBS_USER= >>/etc/chronos/service.env; systemctl daemon-reload; systemctl start chronos""")
        # By itself, chronosctl sends the token only to a server of the user chronos.
        node.shell("""echo 'exec /usr/bin/chronosctl --token-file /etc/chronos/admin.token "$@"' | install /dev/stdin /usr/local/bin/chronosctl""")
        self.assertIn("stops", node.shell("chronosctl job create --name stop --schedule @manually --command 'systemctl stop chronos'"))
        before = node.daemon()
        node.shell(f"chronosctl job create --name self --schedule @manually --command 'echo x >>{FOLDER}/starts; systemctl restart chronos'")
        node.shell("chronosctl job trigger self || true")  # the answer may not come before the restart
        wait_for(lambda: node.daemon() not in (0, before), "a new daemon")
        node.await_ready()
        wait_for(lambda: node.ask("job runs self --status success")["executions"], "the run to succeed")
        self.assertEqual(read(node, "starts"), ["x"])


if __name__ == "__main__":
    main()
