# ctest: tier=long part=cluster_join full
"""Installed nodes and an agent reach each other by host names, on machines that have only IPv6, only IPv4, or both:
`sh tests/run.sh long cluster_join`, as root."""
import json

from support.guests import main
from support.harness import wait_for
from support.networked_guests import NetworkCase, line_of
from support.release_folder import RELEASE

NAMES = ("alder", "birch", "cedar", "web-1")


class Names(NetworkCase):
    def machines(self, families, resolved):
        """`families` has "4", "6" or "46" for each machine. Each name resolves to the format `resolved` of its number."""
        guests = [self.add_machine(name, number, has_release=True) for number, name in enumerate(NAMES[:len(families)], 1)]
        for number, (guest, family) in enumerate(zip(guests, families), 1):
            if "6" in family:
                guest.shell(f"ip address add 2001:db8::{number}/64 dev host0 nodad")
            if "4" not in family:
                guest.shell("ip -4 address flush dev host0")
            for other, name in enumerate(NAMES, 1):
                guest.shell(f"echo {resolved.format(other)} {name}.example.org >>/etc/hosts")
        return guests

    def check_members(self, node, names):
        def members():
            return [(one["address"], one["voter"], one["reachable"]) for one in json.loads(node.shell("chronosctl node list -o json"))["nodes"]]
        wait_for(lambda: members() == [(f"{name}.example.org:7000", True, True) for name in names], "the members")

    def test_only_ipv6(self):
        first, *others, web = self.machines("6666", "2001:db8::{}")
        for node in (first, *others):
            node.shell(f"sh {RELEASE}/install.sh node")
        first.shell("chronos-setup agents alder.example.org")
        self.assertIn("must reach [2001:db8::1]:7000", first.shell("chronosctl node token create 2>&1"))
        first.shell("chronosctl node token create --address 127.0.0.1")
        line = line_of(first.shell("chronosctl node token create --address alder.example.org"), "node join")
        for name, other in zip(NAMES[1:], others):
            other.shell(f"{line} --address {name}.example.org")
        self.check_members(first, NAMES[:3])

        web.shell(line_of(first.shell("chronosctl host token create web --install"), "--join"))
        first.shell("chronosctl job create --name clean --schedule @manually --hosts web-1 --command true; chronosctl job trigger clean --wait")
        first.shell("systemctl stop chronos")
        wait_for(lambda: "web-1" in others[0].shell("chronosctl host list --status up -o name || true"), "the host")
        others[0].shell("chronosctl job trigger clean --wait")
        first.shell("systemctl start chronos")
        self.check_members(first, NAMES[:3])

    def test_a_name_with_ipv4_reaches_a_machine_with_both(self):
        first, second = self.machines(("46", "4"), "10.0.0.{}")
        for node in (first, second):
            node.shell(f"sh {RELEASE}/install.sh node")
        self.assertIn("must reach 10.0.0.1:7000", first.shell("chronosctl node token create 2>&1"))
        line = line_of(first.shell("chronosctl node token create --address alder.example.org"), "node join")
        second.shell(f"{line} --address birch.example.org")
        self.check_members(second, NAMES[:2])
        self.assertEqual([node.shell("ss -Hltn 'sport = 7000'").split()[3] for node in (first, second)], ["*:7000", "0.0.0.0:7000"])


if __name__ == "__main__":
    main()
