# ctest: tier=long part=release once release timeout=300
# may skip: this class runs in the machine
"""Jobs that run containers with a real Podman, in a Linux of its own (uml.py), because Podman needs mounts and cgroups."""
import os
import subprocess
import sys
import unittest

from support import uml
from support.harness import BUILD, TestCase, wait_for
from support.cases.container import IMAGE, PODMAN, EngineCases, make_archive, mount_own_folders


@unittest.skipUnless(os.environ.get("IN_MACHINE"), "this class runs in the machine")
class InMachine(EngineCases, TestCase):
    CLIENT, SOCKET = PODMAN, "/run/podman.sock"

    @classmethod
    def setUpClass(cls):
        mount_own_folders()
        subprocess.run([*PODMAN, "import", "-", IMAGE], input=make_archive(), check=True, capture_output=True)
        cls.engine = subprocess.Popen([*PODMAN, "system", "service", "--time=0", f"unix://{cls.SOCKET}"], stderr=subprocess.DEVNULL)
        cls.addClassCleanup(cls.engine.wait)
        cls.addClassCleanup(cls.engine.terminate)
        wait_for(lambda: os.path.exists(cls.SOCKET), "Podman to listen")
        super().setUpClass()


class Container(TestCase):
    @unittest.skipUnless(uml.is_available(), "user-mode-linux is for PCs only")
    def test_with_podman(self):
        code, said = uml.run([sys.executable, "-B", __file__, "InMachine", "-v"], environment={
            "IN_MACHINE": "1", "CHRONOS_BUILD": str(BUILD), "CHRONOS_TEST_DEADLINE": "90"})
        print(said, file=sys.stderr)
        self.assertEqual(code, 0)
        self.assertIn("OK", said)


if __name__ == "__main__":
    unittest.main()
