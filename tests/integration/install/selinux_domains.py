# ctest: tier=long part=second_peers peers needs=selinux-test
"""Asks a policy of SELinux in which domain each service runs, and what it may do there: `sh tests/run.sh long second_peers`. No kernel enforces it.

    CHRONOS_TEST_POLICY=FOLDER   a copy of another system's /etc/selinux/targeted. The default is Debian's policy
"""
import os
import re
import subprocess
import tempfile
import unittest
from collections import defaultdict
from pathlib import Path

import setools
from support.harness import ROOT

INSTALLER_LABEL, INSTALLER_FOLDER = re.search(r'chcon -R -t (\w+) "\$prefix(.*?)"', (ROOT / "packaging/install.sh").read_text()).groups()
# Nodes, agents, the API, webhooks, mail, PostgreSQL and MQTT.
LISTENS, CONNECTS = (7000, 7100, 8080), (7000, 7100, 8080, 80, 443, 25, 587, 5432, 1883)


def debians_policy(folder):
    """Its package compiles it when it is installed."""
    subprocess.run(["apt-get", "-qq", "-oAPT::Sandbox::User=root", "download", "selinux-policy-default"], cwd=folder, check=True)
    subprocess.run(["dpkg-deb", "-x", *folder.glob("*.deb"), folder], check=True)
    (folder / "var/lib/selinux/default").mkdir(parents=True, exist_ok=True)
    subprocess.run(["semodule", "-p", folder, "-s", "default", "-n", "-i", *folder.glob("usr/share/selinux/default/*.pp*")], check=True)
    return folder / "etc/selinux/default"


def programs(prefix):
    """Of each unit: the programs of Chronos that systemd starts, and whether they get no new privileges."""
    for unit in sorted((ROOT / "packaging/systemd").glob("*.service.in")):
        text = unit.read_text().replace("@CMAKE_INSTALL_PREFIX@", prefix).replace("@CMAKE_INSTALL_FULL_BINDIR@", f"{prefix}/bin")
        for program in re.findall(rf"^Exec(?!Paths)\w+=[-+]*({prefix}/\S+)", text, re.M):
            yield program, "\nNoNewPrivileges=yes" in text


class Domains(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="chronos-selinux-")))
        folder = Path(os.environ.get("CHRONOS_TEST_POLICY") or debians_policy(work))
        cls.contexts = folder / "contexts/files/file_contexts"
        cls.policy = setools.SELinuxPolicy(str(max(folder.glob("policy/policy.*"))))
        cls.rules = defaultdict(list)
        for rule in cls.policy.terules():
            cls.rules[rule.ruletype.name, str(rule.source), str(rule.tclass)].append(rule)

    def label(self, path):
        """As a package manager sets it, or install.sh."""
        if path.startswith(f"/usr/local{INSTALLER_FOLDER}/"):
            return INSTALLER_LABEL
        said = subprocess.run(["selabel_lookup", "-b", "file", "-f", self.contexts, "-k", path], capture_output=True, text=True, check=True).stdout
        return said.split()[-1].split(":")[2]

    def find(self, kind, source, target, tclass):
        """Without the rules that depend on a boolean which is off."""
        sources, targets = ({name, *map(str, self.policy.lookup_type(name).attributes())} for name in (source, target))
        return [rule for name in sources for rule in self.rules[kind, name, tclass] if str(rule.target) in targets and rule.enabled()]

    def allows(self, source, target, tclass, permission):
        return any(permission in rule.perms for rule in self.find("allow", source, target, tclass))

    def domain(self, label):
        return next((str(rule.default) for rule in self.find("type_transition", "init_t", label, "process")), "init_t")

    def port(self, number):
        fitting = [port for port in self.policy.portcons() if port.protocol.name == "tcp" and port.ports.low <= number <= port.ports.high]
        return str(min(fitting, key=lambda port: port.ports.high - port.ports.low).context.type_)

    def test_a_program_in_lib_stays_in_init_t(self):
        self.assertEqual(self.domain(self.label("/usr/lib/chronos/chronos-agent")), "init_t")

    def test_each_service_leaves_init_t_and_may_use_its_ports(self):
        found = dict(pair for prefix in ("/usr", "/usr/local") for pair in programs(prefix))
        self.assertEqual(set(found.values()), {False, True})
        for program, is_restricted in found.items():
            with self.subTest(program):
                label = self.label(program)
                domain = self.domain(label)
                self.assertNotEqual(domain, "init_t")
                needs = [("init_t", label, "file", "execute"), ("init_t", domain, "process", "transition"), (domain, label, "file", "entrypoint"),
                         *[("init_t", domain, "process2", "nnp_transition")] * is_restricted,
                         *((domain, self.port(port), "tcp_socket", "name_bind") for port in LISTENS),
                         *((domain, self.port(port), "tcp_socket", "name_connect") for port in CONNECTS)]
                self.assertEqual([need for need in needs if not self.allows(*need)], [])
                print(f"{program} as {label}: {domain}")


if __name__ == "__main__":
    unittest.main()
