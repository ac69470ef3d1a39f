# ctest: tier=long part=installer by=packaging/tests/release.sh
"""Runs docs/guides/fleet-cron.md as it is written, under systemd and Debian's cron: `sh tests/run.sh long installer`, as root."""
import json
import re
import subprocess
import sys

from support.guests import main
from support.harness import ROOT, wait_for
from support.manual import Page
from support.release_folder import RELEASE, ReleaseCase

PAGE = Page("guides/fleet-cron.md")
CRONTAB = "* * * * * root /srv/report\n"
REPORT = '#!/bin/sh\n[ -z "$CHRONOS_JOB_ID" ] || [ "$(uname -n)" != web-2 ]\n'  # fails on one machine, once it is adopted


class ThreeMachines(ReleaseCase):
    def start_mail_server(self, node):
        server = self.enterContext(subprocess.Popen([sys.executable, "-B", ROOT / "tests/unit/executors/smtp_server.py", self.work, "starttls", "587"], stdout=subprocess.PIPE))
        self.addCleanup(server.kill)
        server.stdout.readline()
        with node.path("/etc/ssl/certs/ca-certificates.crt").open("a") as trusted:
            trusted.write((self.work / "cert.pem").read_text())
        return self.work / "mail"

    def test_the_page(self):
        join = PAGE["1. Join the machines"]
        commands = (PAGE["Prepare the node"]["install.sh"] + join["--install"] + join["LINE"] + PAGE["4. Adopt the rest"]["adopt"]).splitlines()
        self.assertEqual(len(commands), 6)
        *on_node, on_each, adopt = commands
        machines = [self.add_guest(name, ["cron.service"], has_release=name == "node") for name in ("node", "web-1", "web-2")]
        node = machines[0]
        mail = self.start_mail_server(node)
        for machine in machines:
            machine.path("/etc/cron.d/report").write_text(CRONTAB)
            machine.path("/srv/report").write_text(REPORT)
            machine.path("/srv/report").chmod(0o755)

        said = [node.shell(f"cd {RELEASE}; {command}") for command in on_node]
        self.assertIn("-> ops@example.org", mail.read_text())
        line, = (line for line in said[-1].splitlines() if "--join" in line)
        for machine in machines:
            self.assertIn(f"Joined as {machine.name}", machine.shell(on_each.replace("LINE", line)))
        wait_for(lambda: "node,web-[1-2]" in node.shell("chronosctl cron list"), "the crontabs to be listed")
        self.assertIn("Adopted 3 lines on 3 hosts", node.shell(f"echo y | script -qec '{adopt}' /dev/null"))
        self.assertIn("Unchanged web-2", machines[2].shell(on_each.replace("LINE", line)), "the same line upgrades a machine")

        wait_for(lambda: re.search(r"^Subject: .*report.* failed", mail.read_text(), re.M), "the mail about the failure")
        self.assertIn("web-2", mail.read_text())
        self.assertEqual([host["status"] for host in json.loads(node.shell("chronosctl host list -o json"))["hosts"]], ["up"] * 3)
        self.assertEqual(node.path("/etc/chronos/chronos.yaml").read_text(), (ROOT / "configs/chronos.yaml").read_text())

        for machine in reversed(machines):
            self.assertTrue(machine.path("/etc/cron.d/report").read_text().startswith("#chronos:"))
            machine.shell("sh /usr/local/libexec/chronos/install.sh uninstall")
            self.assertEqual(machine.path("/etc/cron.d/report").read_text(), CRONTAB)


if __name__ == "__main__":
    main()
