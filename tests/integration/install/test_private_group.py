# ctest: tier=ci once release
"""A user with umask 002 starts a node. Its files may be group-writable only if the group is private. Needs root."""
import os
import shutil
import struct
import subprocess
import unittest
from hashlib import sha256

from support.harness import BUILD, Node, TestCase

USER = 54321
ACCOUNT = f"ada:x:{USER}:{USER}::/:/bin/sh\n"
GROUP = f"ada:x:{USER}:\n"
TOKEN = "private-group-" + "7" * 32
PLUGINS = "lib/chronos/plugins"
NAMED_USER, NAMED_GROUP = 2, 8  # tags of ACL entries


def set_acl(path, tag, permissions):
    """Gives another user or group these permissions, on top of mode 0775."""
    entries = sorted([(1, 7, 0), (4, 7, 0), (16, 7, 0), (32, 5, 0), (tag, permissions, USER + 1)])
    os.setxattr(path, "system.posix_acl_access", struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry) for entry in entries))


class PrivateGroup(TestCase):
    def setUp(self):
        self.node = Node(program="unshare", environment={"CHRONOS_AUTH_TOKENS_FILE": "tokens"})
        self.addCleanup(self.node.close)
        self.node.headers["Authorization"] = f"Bearer {TOKEN}"
        self.node.arguments = ["--mount", "sh", "-ec", "mount --bind passwd /etc/passwd; mount --bind group /etc/group; "
                               f"exec setpriv --reuid {USER} --regid {USER} --clear-groups bin/chronos"]

        self.home = self.node.work
        shutil.copytree(BUILD / PLUGINS, self.home / PLUGINS)
        (self.home / "bin").mkdir()
        shutil.copy(BUILD / "bin/chronos", self.home / "bin")
        (self.home / "tokens").write_text(f"ada:{sha256(TOKEN.encode()).hexdigest()}\n")
        self.set_accounts(ACCOUNT, GROUP)
        subprocess.run(["chown", "-R", f"{USER}:{USER}", self.home], check=True)
        subprocess.run(["chmod", "-R", "775", self.home], check=True)

    def set_accounts(self, accounts, groups):
        (self.home / "passwd").write_text(accounts)
        (self.home / "group").write_text(groups)

    def assert_refused(self, name=""):
        self.assertNotEqual(self.node.spawn().wait_exit(), 0)
        self.assertRegex(self.node.log(), f"{name}.*chmod go-w")

    def test_a_job_runs(self):
        self.set_accounts(ACCOUNT, f"ada:x:{USER}:ada\n")
        set_acl(self.home / PLUGINS, NAMED_USER, 5)

        self.node.start()
        self.node.create(name="hello", schedule="@manually", command="echo hello")
        self.assertEqual(self.node.ended(self.node.trigger("hello")["id"])["output"], "hello\n")

    def test_a_shared_group_is_refused(self):
        cases = {"a second member": (ACCOUNT, f"ada:x:{USER}:ada,bob\n"),
                 "the primary group of another account": (ACCOUNT + f"bob:x:{USER + 1}:{USER}::/:/bin/sh\n", GROUP),
                 "a member under a second name of the group": (ACCOUNT, GROUP + f"staff:x:{USER}:bob\n"),
                 "another name": (ACCOUNT, f"staff:x:{USER}:\n"),
                 "an unknown group": (ACCOUNT, ""),
                 "an unknown user": ("", GROUP)}
        for case, files in cases.items():
            with self.subTest(case):
                self.set_accounts(*files)
                self.assert_refused()

    def test_an_acl_that_grants_writing_is_refused(self):
        for name in (PLUGINS, f"{PLUGINS}/executor_shell.so", f"{PLUGINS}/chronos-shell-guardian", "tokens"):
            for tag in (NAMED_USER, NAMED_GROUP):
                set_acl(self.home / name, tag, 7)
                self.assert_refused(name)
                set_acl(self.home / name, tag, 5)

    def test_a_directory_of_another_owner_is_refused(self):
        os.chown(self.home / PLUGINS, 0, USER)
        self.assert_refused(PLUGINS)


if __name__ == "__main__":
    unittest.main()
