# ctest: tier=ci once release
"""Installed machines without IPv4 form a cluster with the README's commands. ipv6_names.py adds DNS names and agents."""
import re
import unittest

from support import network
from support.harness import wait_for
from support.manual import ManualCase, Page

README = Page("../README.md")["A service, and a cluster of three"]
# Other machines cannot use these: a link-local address, a bridge for containers, and a temporary address, which the kernel prefers.
DECOYS = """address add 169.254.0.{0}/16 dev eth0
link add docker0 up type veth peer name container
link set container up
address add 172.17.0.1/16 dev docker0
address add 2001:db8:1::1/64 dev docker0 nodad
address add 2001:db8::{0}/64 dev eth0 nodad mngtmpaddr
route add ::/0 via 2001:db8::fe"""


class OnlyIPv6(ManualCase):
    def setUp(self):
        super().setUp()
        network.run("ip", "address", "add", "2001:db8::fe/64", "dev", "br0", "nodad")

    def start(self, host):
        inside = ("ip", "netns", "exec", self.hosts.network.of(host.number))
        network.run(*inside, "sh", "-ec", "cd /proc/sys/net/ipv6/conf/eth0; echo 2 >use_tempaddr; echo 0 >accept_dad; ip -4 address flush dev eth0")
        for line in DECOYS.format(host.number).splitlines():
            network.run(*inside, "ip", *line.split())
        wait_for(lambda: "2001:db8:" in host.shell("ip -6 address show temporary -tentative"), "a temporary address")

        host.address = f"2001:db8::{host.number}"
        host.configure()
        host.shell("sed -i s/0.0.0.0/[::]/ /etc/chronos/chronos.yaml; systemctl start chronos")
        wait_for(host.is_ready, "the node to be ready")

    def test_the_commands_of_the_readme(self):
        first, *others = hosts = self.hosts.add(3)
        for host in hosts:
            self.start(host)
        _, create_token, join = README["node join"].replace("sudo ", "").splitlines()
        token = re.search(r"chronosctl node join (\S+)", first.shell(create_token))[1]
        for host in others:
            host.shell(join.replace("TOKEN", token))

        peers = self.settled(hosts).get("cluster/status")["peers"]
        self.assertEqual([peer["address"] for peer in peers], [f"[{host.address}]:7000" for host in hosts])


if __name__ == "__main__":
    unittest.main()
