"""Connects Ansible to a booted root of root.sh."""
import shlex
import subprocess

from ansible.plugins.connection import ConnectionBase

DOCUMENTATION = """
name: nsenter
short_description: runs tasks in the namespaces of a process
description: [See the docstring.]
options:
  pid:
    description: The pid of the root's systemd.
    vars: [{name: root_pid}]
"""


class Connection(ConnectionBase):
    transport = "nsenter"
    has_pipelining = True

    def _connect(self):
        return self

    def exec_command(self, cmd, in_data=None, sudoable=True):
        done = subprocess.run(["nsenter", "--target", str(self.get_option("pid")), "--mount", "--uts", "--ipc", "--net", "--pid", "--root",
                               "env", "-i", "-C", "/", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LC_ALL=C.UTF-8", "sh", "-c", cmd],
                              input=in_data or b"", capture_output=True, check=False)
        return done.returncode, done.stdout, done.stderr

    def put_file(self, in_path, out_path):
        with open(in_path, "rb") as file:
            code, _, errors = self.exec_command(f"cat >{shlex.quote(out_path)}", file.read())
        assert code == 0, errors

    def fetch_file(self, in_path, out_path):
        raise NotImplementedError("the role fetches no file")

    def close(self):
        pass
