"""Guests that each have their own address on a bridge, in the network namespace of guests.main()."""
import subprocess

from support.guests import Guest
from support.release_folder import ReleaseCase


def line_of(text, words):
    line, = (line for line in text.splitlines() if words in line)
    return line


class NetworkedGuest(Guest):
    namespaces = (*Guest.namespaces, "--net")

    def nspawn(self, *words):
        return super().nspawn("--network-bridge=guests", *words)


class NetworkCase(ReleaseCase):
    guest_class = NetworkedGuest

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        subprocess.run("ip link add guests type bridge && ip link set guests up", shell=True, check=True)
        cls.addClassCleanup(subprocess.run, ["ip", "link", "delete", "guests"], check=True)

    def add_machine(self, name, number, has_release=False):
        """It has the address 10.0.0.NUMBER."""
        guest = self.add_guest(name, has_release=has_release)
        guest.shell(f"ip address add 10.0.0.{number}/24 dev host0; ip link set host0 up")
        return guest
