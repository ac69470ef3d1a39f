# ctest: tier=ci once release timeout=300
"""The node's units and `chronos-setup allow-user`, on a guest with systemd. as_cron_guests.py has the cases that need packages. Needs root."""
import re
import subprocess

from support.guests import main
from support.installed import CRASH, InstalledCase

HOME = "/var/lib/chronos-jobs"
WAITS = f"echo kept >/tmp/mine; echo $$ >>{HOME}/starts; until [ -e {HOME}/go ]; do sleep 0.1; done"
FAILED_RESTART = "echo 'loging: {}' >>/etc/chronos/chronos.yaml; if systemctl restart chronos; then exit 1; fi; sed -i /^loging/d /etc/chronos/chronos.yaml"
SOCKET_IS_ON = "systemctl is-active chronos-commands.socket && systemctl is-enabled chronos-commands.socket"
SOCKET_IS_OFF = "test ! -e /run/chronos-commands/socket && ! systemctl is-enabled chronos-commands.socket"
TELLS_CAPABILITIES = r"""#include <stdio.h>
#include <string.h>
__attribute__((constructor)) static void tell(void) {
    char line[256];
    FILE *status = fopen("/proc/self/status", "re");
    while (fgets(line, sizeof line, status))
        if (strstr(line, "CapPrm"))
            fprintf(stderr, "preloaded with %s", line);
    fclose(status);
}"""


class ServiceCase(InstalledCase):
    def setUp(self):
        super().setUp()
        self.node = self.add_node_of_build("alder")
        self.shell = self.node.shell


class Restarts(ServiceCase):
    def test_a_command_keeps_its_files(self):
        self.node.create("dump", WAITS + '; grep kept /tmp/mine && echo file=a.sql >>"$CHRONOS_OUTPUTS"', "--outputs file")
        self.shell("chronosctl job trigger dump")
        self.node.wait_until(f"test -s {HOME}/starts")
        self.shell(f"{FAILED_RESTART}; systemctl restart chronos")
        before = self.node.daemon()
        self.shell("systemctl restart 'chronos*' || :")  # some units refuse it
        self.assertNotIn(self.node.daemon(), (0, before))

        self.shell(f"touch {HOME}/go")
        self.node.await_ready()
        self.assertEqual(self.node.ended("dump")["status"], "success")
        self.assertEqual(len(self.shell(f"cat {HOME}/starts").split()), 1)

    def test_a_stop_ends_commands_and_deletes_their_files_even_if_the_daemon_is_away(self):
        self.node.drop_in("slow.conf", "RestartSec=1h\\nEnvironment=CHRONOS_SERVER_SHUTDOWN_TIMEOUT=1s")
        crash = f"{CRASH}; until systemctl show -P SubState chronos | grep auto-restart; do sleep 0.1; done"
        for number, event in enumerate((FAILED_RESTART, crash, ":")):
            self.shell(f"rm -f {HOME}/starts; systemctl start chronos")
            self.node.await_ready()
            self.node.create(f"waits-{number}", WAITS, "--on-node-loss fail")
            self.shell(f"chronosctl job trigger waits-{number}")
            self.node.wait_until(f"test -s {HOME}/starts")
            self.shell(f"{event}; kill -0 $(cat {HOME}/starts); systemctl stop chronos")
            self.node.wait_until("! pgrep -u chronos,chronos-jobs && test ! -e /run/chronos && ! ls -d /tmp/systemd-private-*-chronos*")


class Consent(ServiceCase):
    def allowed(self):
        return self.shell("chronos-setup allow-user 2>/dev/null").splitlines()

    def refused(self, arguments, words, code=1, before=""):
        state = "cat /etc/chronos/users || :; systemctl is-enabled chronos-commands.socket || :"
        old = self.shell(state)
        said = self.shell(f"{before} chronos-setup {arguments}", code)
        self.assertIn(words, said)
        self.assertEqual(self.shell(state), old)
        return said

    def follow(self, advice):
        self.shell(re.search(r"run: (.*)", advice)[1].replace("sudo ", ""))

    def test_the_list(self):
        self.assertIn("No user is allowed", self.shell("chronos-setup allow-user"))
        self.shell(r"""useradd -o -u 0 toor; useradd -o -u $(id -u chronos) twin; useradd gone
            printf '%s\n' 'CORP\new:x:4201:4201::/:/bin/sh' >>/etc/passwd""")
        for arguments in ("root,backup", "'root inherited'", "''", "'root#'", "--inherit backup", "--inherited"):
            self.refused(f"allow-user {arguments}", "allow-user", 2)
        self.refused("deny-user", "usage", 2)
        self.refused("allow-user root postgers", 'no user "postgers"')
        self.refused("allow-user '*'", 'no user "*"')
        self.refused("allow-user nobody", "run this as root", before="runuser -u nobody --")
        for user in ("chronos", "twin", "$(id -u chronos)"):
            self.refused(f"allow-user {user}", "the daemon's user")
        for user in ("root", "toor", "0", "00"):
            self.refused(f"allow-user --inherited {user}", "no job can inherit")
        self.assertTrue(self.node.holds(SOCKET_IS_OFF))

        self.node.drop_in("mine.conf", "IPAddressDeny=192.0.2.1\\nMemoryMax=4G")
        said = self.shell(r"chronos-setup allow-user root 0 toor root gone 'CORP\new' chronos-jobs")
        for words in ("Each administrator", "each node", "Each editor gains", "on alder", "mine.conf: IPAddressDeny= MemoryMax="):
            self.assertIn(words, said)
        self.shell("chronos-setup allow-user backup; chronos-setup allow-user --inherited backup; chronos-setup allow-user backup")
        self.assertEqual(self.allowed(), ["root", "0", "toor", "gone", "CORP\\new", "chronos-jobs inherited", "backup inherited"])
        self.assertTrue(self.node.holds(SOCKET_IS_ON))
        self.assertEqual(self.shell("stat -c '%a %U' /etc/chronos/users /run/chronos-commands /run/chronos-commands/socket"), "644 root\n755 root\n600 chronos\n")

        self.refused("deny-user backup rot", '"rot" is neither allowed')
        self.refused("deny-user nobody", "was not allowed", 0)
        self.shell(r"userdel gone; chronos-setup deny-user root gone 'CORP\new'")
        self.assertEqual(self.allowed(), ["chronos-jobs inherited", "backup inherited"])

        self.shell("for user in bin sys man lp; do chronos-setup allow-user $user & done; chronos-setup deny-user backup chronos-jobs; wait")
        self.assertCountEqual(self.allowed(), ["bin", "sys", "man", "lp"])

        self.shell(r"printf '\357\273\277root\r\n  bin# mine\nsys typo\nman' >/etc/chronos/users")
        self.assertEqual(self.allowed(), ["root", "bin", "man"])
        for mistake in ("chmod g+w /etc/chronos/users", "chown chronos /etc/chronos"):
            self.shell(mistake)
            self.follow(self.refused("allow-user lp", "other users than root can change"))
        self.shell("systemctl stop chronos; chronos-setup deny-user root bin man")
        self.assertEqual(self.allowed(), [])
        self.assertTrue(self.node.holds(SOCKET_IS_OFF))

    def test_a_node_that_would_give_the_account_to_others(self):
        self.refused("allow-user root", "allowed_users", before="""unshare --mount sh -c 'mount -t tmpfs none /run/systemd && exec "$@"' sh""")
        self.shell("systemctl stop chronos")
        self.follow(self.refused("allow-user root", "is not running"))

        self.shell("rm /etc/chronos/service.env; systemctl restart chronos")
        self.follow(self.refused("allow-user root", "jobs can run as chronos"))

        self.shell("sed -i 's/^  #shell:$/  shell: {allowed_users: [chronos]}/' /etc/chronos/chronos.yaml; systemctl restart chronos")
        self.shell("sed -i '/^  shell:/d; s/strict: true/strict: false/' /etc/chronos/chronos.yaml; rm /etc/chronos/installation.yaml")
        self.follow(self.refused("allow-user root", "remove that user from executors.shell.allowed_users"))

        self.shell("chronos-setup tokens")  # the running node does not know of them
        self.follow(self.refused("allow-user root", "asks for no token"))
        self.shell("chronos-setup allow-user root")
        self.node.await_ready()
        self.assertEqual(self.node.output_of("who", "touch /etc/written && id -un", "--user root"), "root\n")

    def test_warnings_of_lesser_accounts_and_missing_homes(self):
        def saved(name, command, user="root"):
            return self.node.create(name, command, f"--user {user}")

        self.shell(f"""useradd --system reports; useradd -m -G chronos-admin anna; useradd -m web
            for folder in /usr/local/bin {HOME} /srv/group /srv/all /srv/sticky /root/all; do install -D /bin/true $folder/work; done
            chgrp chronos-jobs /srv/group; chmod g+w /srv/group; chmod 777 /srv/all /root/all; chmod 1777 /srv/sticky; chmod 700 /root
            ln -s {HOME}/work /usr/local/bin/link; install -o chronos-jobs /dev/null /srv/own.sh""")
        self.assertNotIn("warning", self.shell("chronos-setup allow-user root anna web nobody"))
        self.assertNotIn("warning", saved("safe", "work && /srv/sticky/work && /root/all/work"))
        self.assertIn("can start", self.shell("chronosctl job check safe"))
        for number, (command, part) in enumerate(((f"{HOME}/work", HOME), ("link", HOME), ("/srv/group/work", "/srv/group"),
                                                  ("cd /srv/all && ./work", "/srv/all"), ("true; sh /srv/own.sh", "/srv/own.sh"),
                                                  ("run-parts /srv/all", "/srv/all"))):
            self.assertIn(f"chronos-jobs can change {part},", saved(f"open-{number}", command))
        self.assertIn(f"can change {HOME},", self.shell("chronosctl job check open-0"))
        apply = f"echo '{{name: filed, schedule: \"@daily\", user: root, command: {HOME}/work}}' | chronosctl job apply -f -"
        self.assertIn("filed is unsafe", self.shell(apply))
        self.assertNotIn("warning", self.shell(apply))
        self.assertNotIn("can change", self.node.create("inside", f"{HOME}/work"))
        self.assertIn("can change", self.shell("chronosctl job update inside --user root"))

        self.node.create("blocked", "true >/etc/x")  # no permission would help
        self.assertIn("cannot write to /etc/x; the sandbox of", self.shell("chronosctl job check blocked", 1))

        self.assertIn("--cwd /", self.shell("chronos-setup allow-user reports"))
        advice = re.search("--cwd /", saved("report", "pwd", "reports"))[0]
        self.shell("chronosctl job trigger report --wait", 4)
        self.shell(f"chronosctl job update report {advice}; chronosctl job trigger report --wait")

        self.follow(self.shell("chronos-setup allow-user --inherited anna 2>&1 | grep 'group chronos-admin'"))
        self.assertNotIn("warning", self.shell("chronos-setup allow-user anna"))

        self.assertNotIn("Warning", self.shell("chronosctl status"))
        self.shell("sed -i 's/^  #shell:$/  shell: {allowed_users: [web, anna]}/' /etc/chronos/chronos.yaml; systemctl restart chronos")
        self.node.wait_until("chronosctl status | grep 'runs .web. both outside'")
        self.assertNotIn('runs "anna"', self.shell("chronosctl status"))
        self.assertIn("web is also in executors.shell.allowed_users", self.shell("chronos-setup allow-user $(id -u web)"))

    def test_privileged_programs_ignore_the_paths_of_service_env(self):
        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.node.path("/srv/tell.so"), "-x", "c", "-"], input=TELLS_CAPABILITIES, text=True, check=True)
        self.shell("""install -d -m 777 /srv/tools
            for tool in sed tr grep cat find systemctl; do printf '#!/bin/sh\\ntouch /srv/tools/used\\n' | install /dev/stdin /srv/tools/$tool; done
            printf 'PATH=/srv/tools:/usr/bin\\n LD_PRELOAD = "/srv/tell.so"\\n' >>/etc/chronos/service.env; chmod 600 /etc/chronos/service.env
            echo 'secrets: {references: [PATH, LD_PRELOAD, LD_LIBRARY_PATH]}' >>/etc/chronos/chronos.yaml; chronos-setup allow-user root""")
        self.node.drop_in("library.conf", "Environment=LD_LIBRARY_PATH=/srv/lib")
        self.shell("systemctl restart chronos; systemctl reload chronos")
        self.node.await_ready()
        self.assertEqual(self.node.output_of("who", "id -un", "--user root"), "root\n")
        self.node.output_of("sees", 'test "$SEEN" = "/srv/tools:/usr/bin /srv/tell.so /srv/lib"', "--env 'SEEN=${env:PATH} ${env:LD_PRELOAD} ${env:LD_LIBRARY_PATH}'")

        self.shell("journalctl --sync; test ! -e /srv/tools/used")
        self.assertEqual(set(re.findall(r"preloaded with CapPrm:\s*(\w+)", self.shell("journalctl -o cat"))), {"0" * 16})


if __name__ == "__main__":
    main()
