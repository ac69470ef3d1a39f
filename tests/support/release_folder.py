"""Bare guests with systemd that have the folder of a release: $RELEASE_FOLDER, or one that is packed from the build."""
import os
import shutil
import subprocess
import tempfile
import unittest
from functools import cache
from pathlib import Path

from support.guests import BareGuestCase, Guest
from support.harness import BUILD, ROOT, wait_for

RELEASE = "/srv/release"


@cache
def release():
    if "RELEASE_FOLDER" in os.environ:
        return Path(os.environ["RELEASE_FOLDER"])
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="chronos-release-"))) / "release"
    subprocess.run(["sh", ROOT / "packaging/release.sh", "--from-build", BUILD, "--out", folder], check=True, stdout=subprocess.DEVNULL)
    return folder


class ReleaseCase(BareGuestCase):
    guest_class = Guest

    def add_guest(self, name, services=(), has_release=True):
        """It has booted, and has no crontab."""
        guest = self.guest_class(name, self.work, ("basic.target", *services))
        self.addCleanup(guest.close)
        for path in (*guest.path("/etc/cron.d").iterdir(), *guest.path("/var/spool/cron/crontabs").iterdir()):
            path.unlink()
        guest.path("/etc/crontab").write_text("")
        guest.path("/etc/hostname").write_text(f"{name}\n")
        guest.path("/etc/hosts").write_text(f"127.0.0.1 localhost {name} chronos.example.org mail.example.org\n")
        if has_release:
            shutil.copytree(release(), guest.path(RELEASE))
        guest.start()
        wait_for(guest.has_booted, f"{name} to boot")
        guest.shell("systemctl start guest.target")
        return guest
