"""The part of integration/commands/test_jobs_user.py that other tests use too."""
import os
import pwd
import re
import unittest
from pathlib import Path

from support.harness import BUILD, Node
from support.cases.shell_cgroups import Case

NODE, JOBS = pwd.getpwnam("daemon"), pwd.getpwnam("nobody")
LAUNCHER = BUILD / "lib" / "chronos" / "plugins" / "chronos-shell-guardian"
CAPABILITIES = "-all,+setuid,+setgid,+kill"
CONFIG = "scheduler: {grace: 1s}\n"
SECRET = "only-the-node-knows"


def status_of(pid):
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return dict(re.split(r":\s*", line, maxsplit=1) for line in lines)


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class ServiceCase(Case):
    def service(self, jobs_user=JOBS.pw_name, capabilities=CAPABILITIES, cgroup=None, node=None):
        """`node`, or a new one, prepared to start as packaging/systemd/chronos.service.in does it."""
        node = node or Node(CONFIG)
        node.program = "sh"
        node.environment.update({"CHRONOS_TEST_SECRET": SECRET, "CHRONOS_JOBS_USER": jobs_user})
        enter = f"echo $$ > {cgroup}/cgroup.procs && " if cgroup else ""
        node.arguments = ["-c", enter + 'exec "$@"', "sh", "setpriv", "--reuid", NODE.pw_name, "--regid", str(NODE.pw_gid), "--clear-groups",
                          "--inh-caps", capabilities, "--ambient-caps", capabilities, "--bounding-set", capabilities, "--no-new-privs",
                          str(LAUNCHER), "--jobs-user", jobs_user, "--", str((node.clock.programs if node.clock else BUILD) / "bin" / "chronos")]
        node.data_dir.mkdir(mode=0o750)
        for path in (node.work, node.data_dir):
            os.chown(path, NODE.pw_uid, NODE.pw_gid)
        node.work.chmod(0o755)
        self.addCleanup(node.close)
        return node

    def run_command(self, node, command, **options):
        """Returns the output of a successful run."""
        job = node.create(name=f"job-{len(node.get('/api/v1/jobs').json['jobs'])}", schedule="@manually", executor="shell",
                          config={"command": command, **options})
        run = node.ended(node.trigger(job["name"])["id"])
        output = node.get(f"/api/v1/executions/{run['id']}/output").body.decode()
        self.assertEqual(run["status"], "success", (run, output))
        return output
