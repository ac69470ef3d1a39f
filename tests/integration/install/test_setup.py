# ctest: tier=ci once release
"""The scripts behind the README's first commands, on copies of them in unusual checkouts. Needs root, to be another user."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.harness import ROOT, TestCase

NOBODY = 65534
SCRIPTS = ("private-directory.sh", "install-dependencies.sh", "unpack.sh", "dependencies.txt")
BASIC_TOOLS = "sh awk basename cat cksum cut dirname find grep id ln mkdir mv rm rmdir sha256sum tr".split()


class Setup(TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-setup-")))
        self.work.chmod(0o755)
        self.checkout, self.home = self.work / "checkout", self.work / "home"
        (self.checkout / "packaging").mkdir(parents=True)
        self.home.mkdir()
        for name in SCRIPTS:
            shutil.copy(ROOT / "packaging" / name, self.checkout / "packaging")

    def shell(self, script, code=0, user=0, **variables):
        os.chown(self.home, user, user)
        variables = {"PATH": "/usr/bin:/bin", "HOME": str(self.home), **variables}
        done = subprocess.run(["/bin/sh", "-c", script], cwd=self.checkout, env=variables, user=user, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done)
        return done

    def path_with(self, tools):
        folder = self.work / "tools"
        folder.mkdir(exist_ok=True)
        for tool in tools:
            (folder / tool).symlink_to(shutil.which(tool, path="/usr/bin:/bin"))
        return str(folder)

    def test_a_private_checkout_keeps_its_build_with_any_umask(self):
        printed = self.shell("umask 0; sh packaging/private-directory.sh build").stdout
        self.assertEqual(printed, f"{self.checkout}/build\n")
        self.assertEqual((self.checkout / "build").stat().st_mode & 0o777, 0o755)

    def test_a_shared_checkout_links_to_a_private_build(self):
        self.checkout.chmod(0o777)
        for user in (NOBODY, 0):
            shutil.rmtree(self.home / ".cache", ignore_errors=True)
            (self.checkout / "build").unlink(missing_ok=True)
            directory = Path(self.shell("umask 0; sh packaging/private-directory.sh build", user=user).stdout.strip())
            self.assertIn(self.home, directory.parents)
            self.assertEqual((self.checkout / "build").resolve(), directory)

            (directory / "built").touch()
            self.shell("sh packaging/private-directory.sh build", user=user)
            self.assertTrue((directory / "built").exists())

    def test_a_new_build_directory_needs_no_root(self):
        self.checkout.chmod(0o777)
        tools = self.path_with([])
        Path(tools, "sudo").write_text("#!/bin/sh\necho asked for root\nexit 1\n")
        Path(tools, "sudo").chmod(0o755)
        for mode in ("quickstart", "test"):
            done = self.shell(f"sh packaging/install-dependencies.sh {mode}", user=NOBODY, PATH=f"{tools}:/usr/bin:/bin")
            self.assertNotIn("root", done.stdout)

    def test_without_a_package_manager_it_lists_what_is_missing(self):
        path = self.path_with(BASIC_TOOLS)
        said = self.shell("sh packaging/install-dependencies.sh quickstart", code=1, PATH=path).stderr
        self.assertIn("neither apt nor dnf", said)
        self.assertIn("library libuv", said)

        wanted = [line.split()[1] for line in said.splitlines() if line.startswith("  program ")]
        self.assertIn("cmake", wanted)
        self.path_with(wanted)
        self.shell("sh packaging/install-dependencies.sh quickstart", PATH=path)

    def test_a_download_with_a_wrong_checksum_is_not_unpacked(self):
        script = """. packaging/unpack.sh
            mkdir -p "mirror/$(dirname "$LLHTTP_PATH")"
            echo forged >"mirror/$LLHTTP_PATH"
            DEBIAN_MIRROR=file://$PWD/mirror UNPACKED=$PWD/unpacked unpack llhttp download_llhttp"""
        self.assertIn("wrong checksum", self.shell(script, code=1).stderr)
        self.assertFalse((self.checkout / "unpacked/llhttp").exists())

    def add_tool(self, name, script):
        tool = Path(self.path_with([]), name)
        tool.write_text(f"#!/bin/sh\n{script}\n")
        tool.chmod(0o755)

    def test_the_service_builds_only_installed_or_requested_packages(self):
        shutil.copy(ROOT / "packaging/install-service.sh", self.checkout / "packaging")
        (self.checkout / ".git").mkdir()
        (self.checkout / "packaging/install-dependencies.sh").write_text("")
        (self.checkout / "packaging/build.sh").write_text('echo $FAST_BUILD $OMIT_PACKAGES >&2; exit 9')
        self.add_tool("dpkg-query", 'case $* in *-sql) echo install ok installed ;; esac')
        for arguments, settings in (("build", "yes container kubernetes mqtt ssh dev\n"), ("build all", "yes\n")):
            done = self.shell(f"sh packaging/install-service.sh {arguments}", code=9, PATH=f"{self.path_with([])}:/usr/bin:/bin")
            self.assertEqual(done.stderr, settings)

    def test_dnf_is_asked_for_what_each_mode_needs(self):
        path = self.path_with(BASIC_TOOLS)
        self.add_tool("rpm", "exit 1")
        self.add_tool("dnf", 'echo "$@"; exit 1')

        def asked(mode, **variables):
            return set(self.shell(f"sh packaging/install-dependencies.sh {mode}", code=1, PATH=path, **variables).stdout.split())

        libraries = {"llhttp-devel", "libpq-devel", "mosquitto-devel"}
        self.assertLessEqual({"--allowerasing", "libcurl-full", *libraries}, asked("test"))
        self.assertEqual(asked("package") & libraries, {"libpq-devel", "mosquitto-devel"})
        self.assertEqual(asked("service", OMIT_PACKAGES="mqtt dev") & libraries, {"libpq-devel"})

    def test_benchmarks_refuse_the_build_of_the_tests(self):
        for build_type in ("Quick", "Debug"):
            (self.work / "CMakeCache.txt").write_text(f"CMAKE_BUILD_TYPE:STRING={build_type}\n")
            for command in (f"{sys.executable} -B {ROOT}/tests/bench/failover.py", f"sh {ROOT}/tests/bench/run.sh"):
                self.assertIn("less optimisation", self.shell(command, code=1, CHRONOS_BUILD=str(self.work)).stderr)


if __name__ == "__main__":
    unittest.main()
