# ctest: tier=long part=pam full needs=pam-test
"""The agent under Fedora's PAM stack, with logind: `sh tests/run.sh long pam`, as root.

The modules are Debian's builds. A memory limit needs cgroup v2 with its controllers, so the tests run in a user-mode Linux."""
import os
import sys

from support import uml
from support.guests import AGENT, GuestCase, main
from support.harness import BUILD, ROOT

# The steps that a job passes in the system-auth of authselect's profile "sssd". pam_debug answers for pam_sss.
SYSTEM_AUTH = """auth required pam_env.so
auth sufficient pam_unix.so
auth required pam_deny.so
account required pam_unix.so
account [default=bad success=ok user_unknown=ignore] pam_debug.so acct={sssd}
account required pam_permit.so
session optional pam_keyinit.so revoke
session required pam_limits.so
-session optional pam_systemd.so
session [success=1 default=ignore] pam_succeed_if.so service in crond quiet use_uid
session required pam_unix.so
"""
PREPARE = 'insmod /usr/lib/uml/modules/$(uname -r)/kernel/fs/overlayfs/overlay.ko* && echo +memory +pids >/sys/fs/cgroup/cgroup.subtree_control && exec "$@"'
USERS = {"CORP\\svc": 4201, "svc@corp.example": 4202}


class Fedora(GuestCase):
    def setUp(self):
        super().setUp()
        self.guest = self.add_guest("db-1", *(f"--allow-user={user}" for user in USERS), services=("dbus.service", "systemd-logind.service"))
        self.guest.path("/etc/pam.d/chronos").write_text((ROOT / "packaging/pam/fedora/chronos").read_text())
        self.sssd_answers("success")
        for file, line in (("passwd", "{0}:x:{1}:{1}::/:/bin/sh\n"), ("group", "{0}:x:{1}:\n"), ("shadow", "{0}:*:20000::::::\n")):
            with open(self.guest.path(f"/etc/{file}"), "a") as database:
                database.writelines(line.format(*user) for user in USERS.items())
        self.boot([self.guest])

    def sssd_answers(self, answer):
        self.guest.path("/etc/pam.d/system-auth").write_text(SYSTEM_AUTH.format(sssd=answer))

    def run_job(self, name, command, **fields):
        self.node.create(name=name, schedule="@manually", command=command, placement={"hosts": ["db-1"]}, retry_policy={"max_attempts": 1}, **fields)
        run = self.node.ended(self.node.trigger(name)["id"])
        return run, self.node.get(f"/api/v1/runs/{run['id']}/output").body.decode()

    def test_a_job_keeps_its_session_and_the_limits_of_the_agent(self):
        self.guest.shell("systemctl start systemd-logind")
        wait_for_empty_scope = 'while systemctl -q is-active "session-$XDG_SESSION_ID.scope"; do sleep 0.1; done'
        run, output = self.run_job("where", f'grep ^0:: /proc/self/cgroup; grep -q agent-runs /proc/self/cgroup && {wait_for_empty_scope}; ls -d "$XDG_RUNTIME_DIR"',
                                   user="svc@corp.example")
        self.assertEqual(run["status"], "success", (run, output))
        self.assertRegex(output, r"/chronos-agent-runs\.service/.*\n/run/user/4202\n")

        self.guest.shell("systemctl set-property chronos-agent-runs MemoryMax=100M MemorySwapMax=0")
        take = "dd if=/dev/zero of=/dev/null count=1 bs={}M"
        self.assertEqual(self.run_job("small", take.format(20), user="svc@corp.example")[0]["status"], "success")
        self.assertEqual(self.run_job("large", take.format(200), user="svc@corp.example")[0]["status"], "failed")

    def test_users_of_a_domain(self):
        self.guest.shell(f"{AGENT} reload")
        for user, number in USERS.items():
            self.assertEqual(self.node.put(f"/api/v1/teams/t{number}", {"user": user}).status, 201)
            for name, fields in (("named", {"user": user}), ("of-team", {"tags": {"team": f"t{number}"}})):
                run, output = self.run_job(f"{name}-{number}", 'id -u; printenv USER', **fields)
                self.assertEqual(output, f"{number}\n{user}\n", run)

        self.sssd_answers("perm_denied")
        self.assertNotIn("sssd", self.run_job("without", "true", user="CORP\\svc")[0]["error"])
        self.guest.shell("mkdir -p /var/lib/sss/pipes; touch /var/lib/sss/pipes/pam")
        self.assertIn('add "ad_gpo_map_batch = +chronos"', self.run_job("denied", "true", user="CORP\\svc")[0]["error"])


if __name__ == "__main__":
    if "IN_MACHINE" in os.environ or not uml.is_available():
        main()
    code, said = uml.run(["sh", "-c", PREPARE, "sh", sys.executable, "-B", os.path.abspath(__file__), *sys.argv[1:]],
                         {"IN_MACHINE": 1, "CHRONOS_BUILD": BUILD, "CHRONOS_TEST_DEADLINE": 240})
    print(said)
    sys.exit(code)
