# ctest: tier=long part=everyday by=packaging/tests/run.sh
"""The service for commands outside the sandbox, from the packages under systemd: `sh tests/run.sh long everyday`, as root."""
import re
import shutil

from support.counting import script
from support.guests import main
from support.harness import ROOT, wait_for
from support.installed import InstalledCase
from support.release_folder import RELEASE

SOCKET = "/run/chronos-commands/socket"
INSTANCES = "systemctl list-units --all --plain --no-legend 'chronos-commands@*' | cut -d' ' -f1"
CONNECT = f"""perl -MSocket -e 'socket(S, AF_UNIX, SOCK_SEQPACKET, 0); print connect(S, pack_sockaddr_un("{SOCKET}")) ? "connected" : $!'"""
IS_GONE = "flock -n /srv/alive true"
REINSTALL = "dpkg --install /packages/*.deb"
WEBHOOK_ONLY = "/etc/systemd/system/chronos.service.d/webhook-only.conf"


class NodeCase(InstalledCase):
    def use(self, node):
        self.node, self.shell = node, node.shell

    def begin_count(self, flags=""):
        self.shell("chronos-setup allow-user root")
        self.node.create("count", script("/srv"), f"--user root {flags}")
        self.shell("chronosctl job trigger count")
        self.node.wait_until("test -s /srv/lines")

    def check_socket_is_off(self):
        self.assertEqual(self.shell("find /etc/systemd /run/systemd/system -path '*.wants/chronos-commands*'"), "")
        self.shell(f"test ! -e {SOCKET}")

    def check_node_is_gone(self):
        self.node.wait_until("! pgrep -u chronos && ! pgrep -f 'chronos-shell-guardia[n]' && ! ls /run/systemd/system/chronos* && test ! -e /run/chronos")
        self.check_socket_is_off()

    def remove_by_job(self, command):
        """The short timeout would let a stop kill the job at once."""
        self.node.drop_in("quick.conf", "Environment=CHRONOS_SERVER_SHUTDOWN_TIMEOUT=1s")
        self.shell("chronos-setup allow-user root; mkfifo /srv/gate")
        self.node.create("remove", f"cat /srv/gate; {command}; echo $? >/srv/code", "--user root")
        self.shell("chronosctl job trigger remove; echo >/srv/gate")
        self.node.wait_until("test -s /srv/code")
        self.assertEqual(self.shell("cat /srv/code"), "0\n")
        self.check_node_is_gone()
        self.shell("test ! -e /etc/chronos/users; test ! -e /var/lib/chronos")


class Packages(NodeCase):
    def setUp(self):
        super().setUp()
        self.use(self.add_node("alder", 1))

    def test_no_installation_consents(self):
        self.shell("sed -i 's/^  #shell:$/  shell: {allowed_users: [backup]}/' /etc/chronos/chronos.yaml; chronos agent join --local --allow-user root")
        self.shell(REINSTALL)
        self.assertIn("/chronos.service/", self.node.output_of("inside", "cat /proc/self/cgroup", "--user backup"))
        self.check_socket_is_off()
        self.assertEqual(self.shell(f"test ! -e /etc/chronos/users; {INSTANCES}"), "")

        # A consent alone starts no process either.
        self.shell("chronos-setup allow-user root; chronosctl job trigger inside --wait")
        self.assertEqual(self.shell(INSTANCES), "")

    def test_no_job_can_connect(self):
        self.shell("chronos-setup allow-user www-data")
        self.assertEqual(self.node.output_of("inside", CONNECT).strip(), "Permission denied")
        self.assertEqual(self.node.output_of("outside", CONNECT, "--user www-data").strip(), "Permission denied")
        self.assertEqual(self.shell(f"runuser -u chronos -- {CONNECT}"), "connected")

    def test_the_service_refuses_a_node_that_has_become_unsafe(self):
        def check_refusal(words):
            self.shell(f"systemctl daemon-reload; systemctl restart chronos; runuser -u chronos -- {CONNECT}")
            self.node.wait_until(f"journalctl -u 'chronos-commands@*' | grep '{words}'")

        self.shell("chronos-setup allow-user root; cp /etc/chronos/service.env .")
        self.node.create("mark", "touch /etc/marked", "--user root")
        self.shell("printf 'CHRONOS_AUTH_ENABLED=false\\nCHRONOS_SECURITY_STRICT=false\\n' >>/etc/chronos/service.env")
        check_refusal("asks for no token")
        self.shell("chronosctl job trigger mark")
        self.assertEqual(self.node.ended("mark")["status"], "failed")
        self.shell("test ! -e /etc/marked; rm /etc/chronos/service.env")
        check_refusal("jobs can run as chronos")

        self.shell(f"""cp service.env /etc/chronos; sed -i 's/^  #shell:$/  shell: false/' /etc/chronos/chronos.yaml
            install -D -m 0644 /usr/share/chronos/systemd/webhook-only.conf {WEBHOOK_ONLY}; systemctl daemon-reload; systemctl restart chronos""")
        self.shell(f"test -e {SOCKET}; test ! -e /proc/{self.node.daemon()}/root{SOCKET}")
        self.shell(f"sed -i '/^InaccessiblePaths=/d; /^UnsetEnvironment=/d' {WEBHOOK_ONLY}")  # a copy from version 0.6.0
        check_refusal("webhook-only.conf")
        self.assertIn("webhook-only.conf", self.shell("chronos-setup allow-user backup", 1))

    def test_a_command_gets_what_cron_gives(self):
        """Chronos adds some variables, and its default PATH also has the sbin directories."""
        probe = """id; pwd; umask; cat /proc/self/limits; grep -E '^(NoNewPrivs|Seccomp|CapEff|CapBnd|SigBlk):' /proc/self/status
            readlink /proc/self/ns/mnt; env | grep -vE '^(CHRONOS_|PATH=|USER=|TRACEPARENT=)' | sort; echo end"""
        self.node.path("/srv/probe").write_text(probe)
        self.shell("""useradd -m -G backup anna; chronos-setup allow-user anna
            printf 'anna soft nofile 2345\\nanna hard nofile 3456\\n' >/etc/security/limits.d/anna.conf
            echo OFFICE=north >>/etc/environment; echo LANG=C.utf8 >/etc/default/locale; echo APP_KEY=secret >>/etc/chronos/service.env
            echo 'session optional pam_umask.so umask=0007' >>/etc/pam.d/common-session-noninteractive
            echo '@reboot anna sh /srv/probe >/tmp/by-cron' >/etc/cron.d/probe; systemctl restart chronos cron""")
        self.node.wait_until("grep -x end /tmp/by-cron")
        by_cron = self.shell("cat /tmp/by-cron")
        self.assertRegex(by_cron, r"(?s)\(backup\).*0007.*2345 +3456.*OFFICE=north")
        self.maxDiff = None
        self.assertEqual(self.node.output_of("probe", "sh /srv/probe", "--user anna"), by_cron)

    def test_a_session_of_logind_keeps_the_run_in_its_cgroup(self):
        self.shell("""echo 'session required pam_systemd.so class=background' >>/etc/pam.d/chronos; systemctl start dbus systemd-logind
            useradd -m -u 4201 anna; chronos-setup allow-user anna""")
        output = self.node.output_of("where", 'grep ^0:: /proc/self/cgroup; ls -d "$XDG_RUNTIME_DIR"', "--user anna")
        self.assertRegex(output, r"/chronos-commands@.*\n/run/user/4201\n")
        self.node.wait_until("journalctl | grep 'chronos:session): session closed for user anna'")

    def test_work_behind_su_ends_with_its_run(self):
        """logind moves it out of the run's cgroup."""
        self.shell("""systemctl start dbus systemd-logind; useradd -m -u 4202 bob; chronos-setup allow-user root
            chronosctl job create --name su --schedule @manually --user root --on-node-loss fail --command 'su - bob -c "sleep 1000 | cat"'""")
        for end in ("chronosctl run cancel $(chronosctl run list --status running | grep -o 'exec_[0-9a-z]*')",
                    f"kill -s KILL $(systemctl show -P MainPID $({INSTANCES}))"):
            self.shell("chronosctl job trigger su")
            self.node.wait_until("pid=$(pgrep -u bob -x sleep) && grep session- /proc/$pid/cgroup")
            self.shell(end)
            self.assertNotEqual(self.node.ended("su")["status"], "success")
            self.node.wait_until("! pgrep -u bob -x sleep")

    def test_the_runs_of_a_killed_guardian_end_before_they_are_repeated(self):
        # The delay would let a repetition overlap, if the connection closed with the guardian.
        end_runs = self.shell("systemctl cat chronos-commands@.service | grep ^ExecStopPost=")
        self.shell(f"""printf '[Service]\\nExecStopPost=\\nExecStopPost=/bin/sleep 4\\n{end_runs}' |
            install -D -m 0644 /dev/stdin /etc/systemd/system/chronos-commands@.service.d/slow.conf; systemctl daemon-reload""")
        self.begin_count("--max-attempts 2")
        server = self.node.output_of("server", "sleep 1000 >/dev/null 2>&1 & echo $!", "--user root").strip()
        self.shell(f"kill -s KILL $(systemctl show -P MainPID $({INSTANCES}))")
        self.node.wait_until("test $(wc -l </srv/starts) = 2")
        self.shell(f"test ! -e /srv/overlap; kill -0 {server}; echo 0 >/srv/end")
        self.assertEqual(self.node.ended("count")["status"], "success")

    def test_a_stop_ends_runs_and_spares_background_programs(self):
        self.node.drop_in("quick.conf", "Environment=CHRONOS_SERVER_SHUTDOWN_TIMEOUT=1s")
        self.begin_count()
        server = self.node.output_of("server", "sleep 1000 >/dev/null 2>&1 & echo $!", "--user root").strip()
        self.shell("systemctl restart 'chronos*' || :")  # some units refuse it
        self.assertEqual((self.node.holds(IS_GONE), self.shell("wc -l </srv/starts")), (False, "1\n"))

        self.shell("systemctl stop chronos")
        self.node.wait_until(f"{IS_GONE} && ! systemctl is-active 'chronos-commands@*' && test $(ls /run/chronos-commands) = socket")
        self.shell(f"kill -0 {server}")

    def test_a_reboot_lets_a_run_end_and_keeps_the_consent(self):
        self.shell("chronos-setup allow-user root")
        self.node.create("last", """echo x >>/srv/starts; until systemctl show -P ActiveState chronos | grep deactivating; do sleep 0.1; done
            systemctl is-active $(grep -om1 'chronos-commands@[^/]*' /proc/self/cgroup) >/srv/guardian""", "--user root")
        self.shell("chronosctl job trigger last")
        self.node.wait_until("test -s /srv/starts")
        first_boot = self.node.process
        self.shell("systemctl start --no-block reboot.target")
        wait_for(lambda: self.node.process is not first_boot and self.node.has_booted(), "the next boot")

        self.shell("systemctl start chronos")
        self.node.await_ready()
        self.assertEqual((self.node.ended("last")["status"], self.shell("cat /srv/starts /srv/guardian")), ("success", "x\nactive\n"))
        self.assertEqual(self.node.output_of("who", "id -un", "--user root"), "root\n")

    def test_a_revocation_needs_no_restart(self):
        self.begin_count()
        self.node.output_of("mark", "echo x >>/srv/marks", "--user root")
        daemon = self.node.daemon()
        advice = self.shell("chronos-setup deny-user root")
        self.assertIn("count", self.shell(re.search(r"sudo chronosctl .*", advice)[0]))

        self.shell("chronosctl job trigger mark")
        self.assertEqual(self.node.ended("mark")["status"], "failed")
        self.assertEqual(self.shell("cat /srv/marks; echo 0 >/srv/end"), "x\n")
        self.assertEqual(self.node.ended("count")["status"], "success")

        self.shell("chronos-setup allow-user root; chronosctl job trigger mark --wait")
        self.assertEqual((self.shell("cat /srv/marks"), self.node.daemon()), ("x\nx\n", daemon))

    def test_removal_and_purge(self):
        self.shell("dpkg --purge chronos-agent; test -s /etc/pam.d/chronos; chronos-setup allow-user root")
        self.node.output_of("who", "id -un", "--user root")
        self.shell("apt-get remove -y chronos; grep -x root /etc/chronos/users; ! systemctl is-active chronos-tmp.service")
        self.check_node_is_gone()

        advice = self.shell(REINSTALL)
        self.check_socket_is_off()
        self.shell(re.search(r"sudo chronos-setup allow-user .*", advice)[0])
        self.shell("chronosctl job trigger who --wait")

        self.shell("apt-get purge -y 'chronos*'; test ! -e /etc/chronos; test ! -e /etc/pam.d/chronos")
        self.check_node_is_gone()

    def test_a_job_upgrades_its_node(self):
        self.shell("chronos-setup allow-user root; mkfifo /srv/gate")
        before = self.node.daemon()
        self.node.create("upgrade", f"echo x >>/srv/starts; cat /srv/gate; {REINSTALL} && touch /srv/done", "--user root")
        self.shell("chronosctl job trigger upgrade; echo >/srv/gate")
        self.node.wait_until("test -e /srv/done")
        self.assertNotIn(self.node.daemon(), (0, before))
        self.assertEqual((self.node.ended("upgrade")["status"], self.shell("cat /srv/starts")), ("success", "x\n"))
        self.assertEqual(self.node.output_of("who", "id -un", "--user root"), "root\n")

    def test_a_job_purges_its_node(self):
        self.remove_by_job("apt-get purge -y 'chronos*'")
        self.assertEqual(self.shell("dpkg --audit"), "")

    def test_a_changed_pam_file_moves_to_its_new_package(self):
        """Up to version 0.6.0, it belongs to chronos-agent."""
        shutil.copy(ROOT / "packaging/pam/debian/chronos", self.node.path("/root/pam"))
        self.shell("""install -D -m 0644 pam old/etc/pam.d/chronos; mkdir old/DEBIAN; echo /etc/pam.d/chronos >old/DEBIAN/conffiles
            printf 'Package: chronos-agent\\nVersion: 0.6.0\\nArchitecture: all\\nMaintainer: -\\nDescription: -\\n' >old/DEBIAN/control
            dpkg-deb -b old old.deb""")
        # dpkg would ask each administrator who has changed the file, and stop an unattended upgrade, if the shipped file changed too.
        self.assertIn("0f092a5b3a792ace94d30d8336383332", self.shell("md5sum pam"))
        for first, second in (("agent", "common"), ("common", "agent")):
            self.shell("dpkg --purge chronos chronos-agent chronos-common; dpkg --install old.deb; echo '# mine' >>/etc/pam.d/chronos")
            self.shell(f"dpkg --install /packages/chronos-{first}_*.deb /packages/chronos-{second}_*.deb; dpkg --purge chronos-agent")
            self.assertEqual(self.shell("ls /etc/pam.d/chronos*; tail -1 /etc/pam.d/chronos"), "/etc/pam.d/chronos\n# mine\n")


class Boot(NodeCase):
    def test_late_runs_wait_for_the_database(self):
        self.use(self.add_node("alder", 1))
        self.shell("""chronos agent join --local --allow-user root; mkfifo /srv/gate
            printf '[Service]\\nType=oneshot\\nExecStart=cat /srv/gate\\nExecStart=touch /run/database\\n' >/etc/systemd/system/database.service
            systemctl add-wants multi-user.target database; systemctl add-wants guest.target multi-user.target""")
        jobs = {"on-node": "", "on-agent": "--hosts alder --user root"}
        for name, flags in jobs.items():
            self.node.create(name, "test -e /run/database", flags)
        self.shell("chronosctl node drain chronos-1; systemctl stop chronos-agent; chronosctl job trigger on-node; chronosctl job trigger on-agent")

        self.shell("systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")
        wait_for(lambda: self.node.downs and self.node.process.poll() is None and self.node.has_booted(), "the reboot")
        self.node.await_ready()
        self.shell("chronosctl node drain chronos-1 --undo")
        wait_for(lambda: all(self.node.runs(name)[0]["reason"] == "booting" for name in jobs), "both runs to wait")
        self.shell("echo >/srv/gate")
        self.assertEqual([self.node.ended(name)["status"] for name in jobs], ["success"] * 2)
        self.shell("systemctl restart chronos chronos-agent; test ! -e /run/chronos-booting")


class Installer(NodeCase):
    def test_a_job_uninstalls_its_node(self):
        self.use(self.add_machine("alder", 1, has_release=True))
        self.shell(f"sh {RELEASE}/install.sh node")
        self.check_socket_is_off()
        self.remove_by_job(f"sh {RELEASE}/install.sh uninstall --purge")


if __name__ == "__main__":
    main()
