# ctest: tier=long part=service full needs=package-test
"""The README's lines from a clone to a cluster of three, on guests with systemd: `sh tests/run.sh long service`, as root.

The guests have no package source, so this machine must have what the build needs. $KEEP_PACKAGES names a directory that gets the packages."""
import json
import os
import re
import shutil
import time

from support.guests import main
from support.harness import ROOT, wait_for
from support.manual import Page
from support.networked_guests import NetworkCase, line_of

SECTION = Page("../README.md")["A service, and a cluster of three"]
BUILD_LIMIT_S = 1800


class ReadmeCluster(NetworkCase):
    def machine(self, name, number):
        guest = self.add_machine(name, number)
        guest.shell("""rm -f /etc/apt/sources.list /etc/apt/sources.list.d/* /usr/sbin/policy-rc.d
            useradd --create-home tester
            echo 'tester ALL=NOPASSWD: ALL' >/etc/sudoers.d/tester""")
        return guest

    def as_user(self, guest, script, **limits):
        guest.path("/home/tester/script").write_text(script)
        return guest.shell("runuser -l tester -c 'sh -e script'", **limits)

    def test_a_scheduled_job_runs_on_the_cluster(self):
        first = self.machine("alder", 1)
        first.shell(f"git -c safe.directory='*' clone -q --no-hardlinks {ROOT} /home/tester/chronos; chown -R tester: /home/tester")
        begun_s = time.monotonic()
        advice = self.as_user(first, f"cd chronos; {SECTION['install-service.sh']}", timeout_s=BUILD_LIMIT_S)
        print(f"figure: install-service.sh takes {time.monotonic() - begun_s:.0f} s")
        self.assertIn("hello", self.as_user(first, line_of(advice, "job create") + "\n" + line_of(advice, "job trigger")))
        self.as_user(first, SECTION["allow-user"] + "sudo chronosctl job trigger etc --wait; sudo tar tf /var/backups/etc.tgz etc/shadow")

        packages = list(first.path("/home/tester/chronos").glob(re.search(r"`(\S+\.deb)`", SECTION.text)[1]))
        self.assertEqual(list(packages[0].parent.glob("more/*.deb")), [])
        for package in packages if "KEEP_PACKAGES" in os.environ else ():
            shutil.copy(package, os.environ["KEEP_PACKAGES"])
        install, create_token, join = SECTION["node join"].splitlines()
        token = line_of(self.as_user(first, create_token), "node join").split()[-1]
        for number, name in ((2, "birch"), (3, "cedar")):
            other = self.machine(name, number)
            for package in packages:
                shutil.copy(package, other.path("/home/tester"))
            self.as_user(other, install + "\n" + join.replace("TOKEN", token))

        other.shell("chronosctl job create --name everywhere --schedule '*/2 * * * * *' --placement all --command true")

        def nodes_with_a_run():
            runs = json.loads(other.shell("chronosctl job runs everywhere -o json"))["executions"]
            return {run["node_id"] for run in runs if run["status"] == "success"}
        wait_for(lambda: len(nodes_with_a_run()) == 3, "a scheduled run on each node")


if __name__ == "__main__":
    main()
