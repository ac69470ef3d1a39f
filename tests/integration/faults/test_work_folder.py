# ctest: tier=ci
"""Tests that run side by side do not remove each other's work folders, and cut the power of no other disk."""
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import disks
from support import network as net


class WorkFolderTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.is_sweeping = Path(folder.name), False
        self.addCleanup(mock.patch.stopall)
        mock.patch("tempfile.tempdir", folder.name).start()
        mock.patch("support.network.namespaces", return_value=[]).start()
        self.take_down = mock.patch("support.network.take_down").start()

    def sweep_before(self, module, name):
        """A second flock of a file fails in the same process, too."""
        function = getattr(module, name)

        def after_sweep(*arguments, **more):
            if not self.is_sweeping:
                self.is_sweeping = True
                net.sweep()
                self.is_sweeping = False
            return function(*arguments, **more)
        mock.patch.object(module, name, after_sweep).start()

    def test_others_sweep_before_each_step(self):
        for module, name in ((Path, "chmod"), (net.fcntl, "flock"), (os, "rename"), (Path, "unlink"), (Path, "rmdir")):
            self.sweep_before(module, name)
        folder, lock = net.make_work_folder()
        with lock:
            (folder / "log").touch()
            net.remove_work_folder(folder)
        self.take_down.assert_not_called()

    def test_a_sweep_removes_the_folder_of_an_ended_test(self):
        folder, lock = net.make_work_folder()
        lock.close()
        net.sweep()
        self.take_down.assert_called_once_with(folder)
        self.assertFalse(folder.exists())

    def test_a_disk_that_is_not_mounted_gets_no_shutdown(self):
        """Even with a broken guard, this case has no real descriptor to shut down."""
        with mock.patch("disks.os") as system, mock.patch("disks.fcntl") as calls:
            system.major.return_value = system.minor.return_value = 0
            self.assertRaisesRegex(RuntimeError, "not on the loop device", disks.Disk(self.folder).cut_power)
        calls.ioctl.assert_not_called()


if __name__ == "__main__":
    unittest.main()
