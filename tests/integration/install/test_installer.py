# ctest: tier=ci once release timeout=200
# ctest: tier=long part=installer by=packaging/tests/release.sh
# may skip: in `long installer`
"""install.sh on a bare guest with systemd. The gate runs one installation; CHRONOS_TEST_SCALE=full adds the other cases. Needs root."""
import hashlib
import json
import os
import re
import subprocess
import sys
import unittest

from support.bare_root import ARCHITECTURE
from support.guests import main
from support.harness import wait_for
from support.release_folder import RELEASE, ReleaseCase, release

INSTALL = f"sh {RELEASE}/install.sh"
FILES = "find /usr/local/bin /usr/local/libexec /usr/local/etc /usr/local/*/chronos /usr/local/.chronos* /opt/chronos /etc/chronos /etc/pam.d /etc/passwd " \
        "/etc/systemd/system /var/lib/chronos-installed ! -type d -printf '%p %i %T@\\n' 2>/dev/null | sort"
LINE = "0 0 1 1 * root true\n"
MARKED = "#chronos:job_01jq8z00000000000000000001: " + LINE  # the marker alone says that a line is adopted
full = unittest.skipUnless(os.environ.get("CHRONOS_TEST_SCALE") == "full", "in `long installer`")


class Installer(ReleaseCase):
    def setUp(self):
        super().setUp()
        self.guest = self.add_guest("machine")
        self.shell = self.guest.shell
        self.archive, = self.guest.path(RELEASE).glob(f"chronos-[0-9]*-{ARCHITECTURE}.tar.gz")
        self.agent_archive, = self.guest.path(RELEASE).glob(f"chronos-agent-*-{ARCHITECTURE}.tar.gz")

    def refused(self, command, words, code=1):
        before = self.shell(FILES)
        self.assertIn(words, self.shell(command, code))
        self.assertEqual(self.shell(FILES), before)

    def repack(self, archive, script):
        """Makes another release: runs the script in the top folder of the archive, and writes the new checksum into install.sh."""
        old = hashlib.sha256(archive.read_bytes()).hexdigest()
        self.shell(f"cd $(mktemp -d); tar -xf {RELEASE}/{archive.name}; (cd *; {script}); tar -c * | gzip -1 >{RELEASE}/{archive.name}")
        installer = archive.with_name("install.sh")
        installer.write_text(installer.read_text().replace(old, hashlib.sha256(archive.read_bytes()).hexdigest()))

    def serve(self):
        server = self.enterContext(subprocess.Popen([sys.executable, "-um", "http.server", "-b", "127.0.0.1", "-d", release(), "0"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        return re.search(r"http://[\d.:]+", server.stdout.readline().decode())[0]

    def pid(self, unit):
        return int(self.shell(f"systemctl show -P MainPID {unit}"))

    def run_job(self, name, command, flags=""):
        return self.shell(f"chronosctl job create --name {name} --schedule @manually --command '{command}' {flags} && chronosctl job trigger {name} --wait")

    def test_install_upgrade_and_uninstall(self):
        whole = self.archive.read_bytes()
        for content in (whole[:-1], self.agent_archive.read_bytes()):
            self.archive.write_bytes(content)
            self.refused(f"{INSTALL} node", "its checksum is wrong; nothing has changed")
        self.archive.write_bytes(whole)

        self.shell("for name in selinuxenabled chcon; do echo 'echo $* >/root/called' | install /dev/stdin /usr/local/bin/$name; done")
        self.assertNotIn("systemd 244", self.shell(f"{INSTALL} node"))
        self.shell("chronos-setup allow-user root; grep 'bin_t /usr/local/libexec/chronos$' /root/called")
        self.assertIn("I am chronos-jobs", self.run_job("who", "echo I am $(id -un)"))
        self.assertEqual({path.name for path in self.guest.path("/usr/local/share/chronos/agents").iterdir()},
                         {"install.sh", *(path.name for path in release().glob("chronos-agent-*.tar.gz"))})
        self.shell("chronos agent join --local; mkfifo -m 0666 /srv/gate; echo '# mine' >>/etc/chronos/chronos.yaml")
        wait_for(lambda: self.shell("chronosctl host list --status up -o name"), "the host")
        self.shell("chronosctl job create --name waits --schedule @manually --hosts machine --command 'echo $$ >>/var/lib/chronos-jobs/starts; cat /srv/gate'")
        self.shell("chronosctl job trigger waits")
        starts = self.guest.path("/var/lib/chronos-jobs/starts")
        wait_for(starts.exists, "the command to start")
        crontab = self.guest.path("/etc/cron.d/adopted")
        crontab.write_text(MARKED)

        before = self.pid("chronos"), self.pid("chronos-agent")
        self.shell("""echo '[ $1 = --version ] || exec /usr/bin/systemctl "$@"; echo "systemd 239 (239-82.el8)"' | install /dev/stdin /usr/local/bin/systemctl""")
        self.assertIn("only with systemd 244 or later, and this is 239", self.shell(f"{INSTALL} node"))
        self.assertFalse({0, *before} & {self.pid("chronos"), self.pid("chronos-agent")})
        self.shell("echo went on >/srv/gate")
        run = wait_for(lambda: self.shell("chronosctl run list --job waits --status success -o name"), "the run to succeed")
        self.assertIn("went on", self.shell(f"chronosctl run output {run}"))
        self.assertEqual((len(starts.read_text().split()), crontab.read_text()), (1, MARKED))
        self.assertIn("# mine", self.guest.path("/etc/chronos/chronos.yaml").read_text())

        self.shell("mount --bind -o ro /etc/cron.d /etc/cron.d")
        self.refused(f"{INSTALL} uninstall", "nothing was removed")
        self.shell("systemctl is-active chronos-agent; umount /etc/cron.d; sh /usr/local/libexec/chronos/install.sh uninstall")
        self.assertEqual(crontab.read_text(), LINE)
        self.assertEqual(self.shell("find /usr/local/bin /usr/local/libexec /usr/local/etc /usr/local/lib /usr/local/share /etc/systemd -maxdepth 3 -name '*chronos*' ! -path '*/chronos-web'"), "")
        self.assertEqual(self.shell("systemctl is-active chronos chronos-agent chronos-agent-runs chronos-commands.socket || :").split(), ["inactive"] * 4)
        self.shell("test -d /var/lib/chronos/log; test -e /etc/chronos/admin.token; test -e /var/lib/chronos-agent/identity")
        self.assertEqual(self.shell(f"{INSTALL} uninstall --purge >/dev/null; ls -d /etc/chronos /var/lib/chronos* 2>/dev/null || :"), "")

    @full
    def test_a_refused_join_and_a_copied_archive(self):
        served = f"/usr/local/share/chronos/agents/{self.agent_archive.name}"
        self.shell(f"mv {RELEASE}/{self.agent_archive.name} /srv")
        self.assertIn("cannot serve it", self.shell(f"{INSTALL} node"))
        self.shell(f"cp /srv/{self.agent_archive.name} {served}; chronos agent join --local --socket /srv/nothing || :; {INSTALL} node; test -e {served}")
        self.shell("chronos agent join --local")

    @full
    def test_refusals(self):
        self.refused(f"runuser -u nobody -- {INSTALL} node", "run this as root")
        self.refused(f"{INSTALL} nod", 'not "nod"', 2)
        self.refused(f"{INSTALL} node --form /srv", "unknown argument --form", 2)
        self.refused(f"{INSTALL} node --prefix opt", "absolute path", 2)
        self.refused(f"{INSTALL} node --prefix /home/chronos", "cannot see")
        self.refused(f"{INSTALL} node --from /srv", "cannot get /srv/chronos-")
        self.refused(f"setarch linux32 {INSTALL} node", "needs Linux on amd64 or arm64")
        self.refused(f"cat {RELEASE}/install.sh | sh -s node --from {RELEASE}", "save this script as a file")
        self.refused(f"{INSTALL} uninstall --purge", "has installed nothing here")
        self.shell("echo mine >/usr/local/bin/chronosctl")
        self.refused(f"{INSTALL} node", "/usr/local/bin/chronosctl exists")
        self.shell("rm /usr/local/bin/chronosctl; mkdir /opt/chronos; mount -t tmpfs -o size=1m small /opt/chronos")
        self.refused(f"{INSTALL} node --prefix /opt/chronos", "nothing has changed")

        self.agent_archive.write_bytes(b"damaged")
        self.refused(f"{INSTALL} node", "its checksum is wrong")
        self.repack(self.archive, "printf '\\267' | dd of=bin/chronos bs=1 seek=18 conv=notrunc; printf X | dd of=bin/chronos bs=1 seek=19 conv=notrunc")
        self.refused(f"{INSTALL} node", "does not run on this machine")

        self.shell("mkdir -p p/DEBIAN; printf 'Package: chronos-agent\\nVersion: 1\\nArchitecture: all\\nMaintainer: -\\nDescription: -\\n' >p/DEBIAN/control; "
                   "dpkg-deb -b p p.deb; dpkg --no-triggers -i p.deb")
        for role in ("node", "agent", "uninstall"):
            self.refused(f"{INSTALL} {role}", "the package chronos-agent is installed")

    @full
    def test_another_prefix_from_a_server(self):
        self.shell(f"cp {RELEASE}/install.sh .; CHRONOS_INSTALL_FROM={self.serve()} sh install.sh node --prefix=/opt/chronos; ln -s /opt/chronos/bin/chronosctl /usr/local/bin")
        self.run_job("kept", "true")
        self.refused(f"{INSTALL} node --prefix /usr/local", "is installed in /opt/chronos")

        # An upgrade removes the files that a release drops.
        self.repack(self.archive, "rm lib/chronos/plugins/storage_sqlite.so")
        self.shell(f"{INSTALL} node; test ! -e /opt/chronos/lib/chronos/plugins/storage_sqlite.so")

        before = self.pid("chronos")
        self.assertIn("clutser", self.shell(f"echo 'clutser: {{}}' >>/etc/chronos/chronos.yaml; {INSTALL} node", 78))
        self.assertEqual(self.pid("chronos"), before)

        self.shell(f"sed -i /clutser/d /etc/chronos/chronos.yaml; {INSTALL} uninstall; test ! -e /opt/chronos; {INSTALL} node --prefix /opt/chronos")
        self.assertEqual([job["name"] for job in json.loads(self.shell("chronosctl job list -o json"))["jobs"]], ["kept"])
        self.shell(f"{INSTALL} uninstall --purge")
        self.assertEqual(self.shell("ls -d /opt/chronos /etc/chronos /etc/pam.d/chronos /var/lib/chronos* 2>/dev/null || :"), "")

    @full
    def test_an_upgrade_keeps_all_executors(self):
        plugin = self.guest.path("/usr/local/lib/chronos/plugins/executor_http.so")
        for flags, has_plugin in (("", False), ("--all-executors", True), ("", True)):
            self.shell(f"{INSTALL} agent {flags}; chronos agent --version; ! systemctl cat chronos")
            self.assertEqual(plugin.exists(), has_plugin)
        self.archive.unlink()
        self.refused(f"{INSTALL} agent", f"cannot get {RELEASE}/{self.archive.name}")
        self.shell(f"{INSTALL} uninstall; test ! -e /usr/local/lib/chronos")

    @full
    def test_a_downgrade_and_a_removal_give_the_crontabs_back(self):
        switch = self.guest.path("/var/lib/chronos-agent/replace-cron")
        self.shell(f"{INSTALL} agent")
        switch.touch()
        for edit, stays in (("", True), ("s/^version=.*/version=0.0.9/", True), ("s/^version=.*/version=100.0.0/", False)):
            self.shell(f"sed -i '{edit}' /usr/local/libexec/chronos/install.sh; {INSTALL} agent")
            self.assertEqual(switch.exists(), stays)
        switch.touch()
        self.shell(f"{INSTALL} uninstall")
        self.assertFalse(switch.exists())

    @full
    def test_only_busybox(self):
        self.shell(f"""mkdir -p /srv/root; cd /srv/root; mkdir bin etc proc dev tmp usr lib lib64 release; cp /bin/busybox bin; chroot . /bin/busybox --install -s /bin
                       echo root:x:0:0::/:/bin/sh >etc/passwd; echo root:x:0: >etc/group; cp {RELEASE}/* release; mount -t proc proc proc; mount --rbind /dev dev
                       mkdir lib/$(uname -m)-linux-gnu; mount --bind -o ro /lib/$(uname -m)-linux-gnu lib/$(uname -m)-linux-gnu; cp -L /lib64/ld-* lib64 || cp -L /lib/ld-* lib""")
        inside = "/usr/sbin/chroot /srv/root /bin/env PATH=/bin"
        self.shell(f"{inside} sh /release/install.sh agent --from {self.serve()}; {inside} id chronos-agent; {inside} /usr/local/bin/chronos agent --version")
        for _ in ("install", "upgrade"):
            self.assertIn("has no systemd", self.shell(f"{inside} sh /release/install.sh node"))
        self.assertEqual(self.shell(f"{inside} stat -c '%a %U %G' /etc/chronos/admin.token /var/lib/chronos"), "640 root chronos-admin\n750 chronos chronos\n")
        self.shell(f"{inside} sh /release/install.sh uninstall --purge")
        self.assertEqual(self.shell("cd /srv/root; find usr var etc -name '*chronos*'"), "")


if __name__ == "__main__":
    main()
