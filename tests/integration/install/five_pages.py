# ctest: tier=long part=leaving_cron by=packaging/tests/run.sh
"""Follows the first pages of the manual as they are printed: install, import, mail, three nodes, and back.
`sh tests/run.sh long leaving_cron` runs it as root. The mail server runs in this process, on the bridge of the guests."""
import shlex
import ssl
import subprocess

from support.guests import main
from support.harness import wait_for
from support.installed import InstalledCase
from support.libraries import Controller
from support.manual import Page
from support.networked_guests import line_of

INSTALL, ALERTS = Page("operation/installation.md"), Page("guides/notifications.md")
CRONTAB = "MAILTO=ops@example.com\n0 0 1 1 * /srv/report\n"
SCRIPT = "printf '#!/bin/sh\\necho report of $(hostname)\\n' | install /dev/stdin /srv/report"
MAIL_SERVER = "10.0.0.9"


class FivePages(InstalledCase):
    async def handle_DATA(self, server, session, envelope):
        self.mails.append(envelope.content.decode())
        return "250 accepted"

    def start_mail_server(self):
        self.mails = []
        subprocess.run(["ip", "address", "add", f"{MAIL_SERVER}/24", "dev", "guests"], check=True)
        subprocess.run("openssl req -x509 -newkey ed25519 -nodes -keyout key.pem -out cert.pem -subj /CN=mail.example.com".split(),
                       cwd=self.work, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.work / "cert.pem", self.work / "key.pem")
        server = Controller(self, MAIL_SERVER, 587, server_hostname="mail.example.com", tls_context=tls, auth_required=True,
                            auth_callback=lambda _, user, password: (user, password) == (b"chronos", b"invented"))
        server.start()
        self.addCleanup(server.stop)

    def machine(self, name, number):
        node = self.add_node(name, number)
        node.shell(f"echo {MAIL_SERVER} mail.example.com >>/etc/hosts; mkdir -p /etc/ssl/certs; {SCRIPT}")
        node.path("/etc/ssl/certs/ca-certificates.crt").write_text((self.work / "cert.pem").read_text())
        return node

    def follow(self, node, command):
        """Runs the command on a terminal, and says yes."""
        return node.shell(f"echo y | script -qec {shlex.quote('set -e; ' + command)} /dev/null", timeout_s=300)

    def await_mail(self, words):
        wait_for(lambda: any(words in mail for mail in self.mails), f'a mail with "{words}"', 420)

    def test_there_and_back(self):
        self.start_mail_server()
        first = self.machine("alder", 1)
        first.shell(f"printf '{CRONTAB}' | crontab -; systemctl start cron; echo invented >password.txt")
        self.follow(first, INSTALL["Install a node"]["cluster status"])
        self.assertIn("became leader", first.shell(INSTALL["Install a node"]["journalctl"]))

        self.follow(first, INSTALL["Import the crontabs"]["import-cron"])
        self.assertIn("report", self.follow(first, INSTALL["Import the crontabs"]["job list"]))

        self.assertIn("mail-ops", self.follow(first, INSTALL["Set up mail"]["notifier list"]))
        self.follow(first, INSTALL["Set up mail"]["--smtp"])
        self.follow(first, ALERTS["Alerts"]["--smtp"])
        first.shell("chronosctl job trigger report --wait")
        self.await_mail("report of alder")

        page, others = INSTALL["Grow to three nodes"], [self.machine("birch", 2), self.machine("cedar", 3)]
        token = line_of(first.shell(page["token create"]), "node join").split()[-1]
        for node in others:
            self.follow(node, page["node join"].replace("TOKEN", token))
            self.follow(node, page["allow-user"])
        self.follow(first, page["--all-nodes"])
        self.follow(first, page["--failover-after"].replace("5m", "1s"))

        first.shell("systemctl stop chronos")
        self.await_mail("chronos-1 is down")
        self.assertRegex(others[0].shell("chronosctl job trigger report --wait"), "report of (birch|cedar)")
        first.shell("systemctl start chronos")
        first.await_ready()

        self.follow(first, INSTALL["Go back to cron"]["--undo"])
        self.follow(first, INSTALL["Go back to cron"]["node delete"])
        for node in (*others, first):
            self.assertEqual(first.ask("job list")["jobs"], [])
            self.follow(node, INSTALL["Remove"]["apt-get purge"].replace("apt-get", "apt-get -y"))
            node.wait_until("! pgrep chronos && test ! -e /var/lib/chronos")
        self.assertEqual(first.shell("crontab -l"), CRONTAB)


if __name__ == "__main__":
    main()
