# ctest: tier=long part=cluster_join full
"""Grows an installed node to three as docs/operation/cluster.md says, destroys the first machine and replaces it: `sh tests/run.sh long
cluster_join`, as root. Each guest has its own address on a bridge."""
import json

from support.guests import main
from support.harness import wait_for
from support.manual import Page
from support.networked_guests import NetworkCase, line_of
from support.release_folder import RELEASE

PAGE = Page("operation/cluster.md")
MESSAGES = "/var/lib/chronos-jobs/messages"
SIGN_IN = """curl -fsS -H 'Content-Type: application/json' -d '{"name": "ana", "password": "the phrase of ana"}' http://127.0.0.1:8080/api/v1/session"""


class ThreeNodes(NetworkCase):
    def machine(self, name, number, is_node=True):
        guest = self.add_machine(name, number, has_release=is_node)
        if is_node:
            guest.shell(f"sh {RELEASE}/install.sh node")
        return guest

    def check_jobs(self, node):
        wait_for(lambda: node.shell("chronosctl host list --status up -o name").split() == ["web-1", "web-2"], "the hosts")
        self.assertIn("I am chronos-jobs", node.shell("chronosctl job trigger dump --wait"))
        node.shell(f"chronosctl job trigger clean --wait; {SIGN_IN}")

    def test_the_cluster_outlives_its_first_machine(self):
        first = self.machine("alder", 1)
        first.shell("""(echo '  users:'; echo the phrase of ana | chronosctl token password ana --role viewer) >users
            sed -i '/^auth:/r users' /etc/chronos/chronos.yaml; chronos-setup agents 10.0.0.1
            echo invented | chronosctl variable set SHOP --secret""")
        first.shell(f"chronosctl notifier set ops --command '(cat; env) | tr -d \"\\n\" >>{MESSAGES}; echo >>{MESSAGES}'")
        install = line_of(first.shell("chronosctl host token create web --uses 2 --install"), "--join")
        for number in (1, 2):
            self.machine(f"web-{number}", 10 + number, is_node=False).shell(install)
        job = """--schedule @manually --env 'P=${var:SHOP}' --command 'test "$P" = invented && echo I am $(id -un)'"""
        first.shell(f"chronosctl job create --name dump {job}; chronosctl job create --name clean {job} --hosts 'web-*' --placement all")

        others = [self.machine("birch", 2), self.machine("cedar", 3)]
        line = line_of(first.shell(PAGE["Add nodes"]["token create"]), "node join")
        for number, other in enumerate(others, 2):
            self.assertIn(f'"chronos-{number}" joined at 10.0.0.{number}:7000', other.shell(line))
            self.assertEqual(other.shell("ss -Hltn 'sport = 8080'").split()[3], "127.0.0.1:8080")
        self.check_jobs(others[1])

        def messages():
            files = [other.path(MESSAGES) for other in others]
            return [text for file in files if file.exists() for text in file.read_text().splitlines() if "chronos-1 is down" in text]
        token = first.shell("cat /etc/chronos/admin.token").strip()
        first.shell("ip link delete host0; systemctl kill -s KILL chronos; systemctl stop chronos; rm -r /var/lib/chronos")
        wait_for(messages, "the notification", 180)
        self.check_jobs(others[0])
        self.assertEqual(len(messages()), 1)

        fourth = self.machine("douglas", 4)
        fourth.shell(line_of(others[0].shell(PAGE["Replace a lost machine"]["--replace"]), "node join"))
        nodes = json.loads(fourth.shell(f"CHRONOS_TOKEN={token} chronosctl node list -o json"))["nodes"]
        self.assertEqual([(node["address"], node["voter"]) for node in nodes], [(f"10.0.0.{number}:7000", True) for number in (4, 2, 3)])
        self.check_jobs(fourth)


if __name__ == "__main__":
    main()
