# ctest: tier=long part=teams full
"""A compiled executor on an installed node, under the packaged unit and its system call filter: `sh tests/run.sh long teams`, as root."""
import subprocess

from support.guests import main
from support.harness import ROOT
from support.installed import InstalledCase

PLUGIN = "/opt/chronos-plugins/faulty.so"
NODE = f"plugins: {{load: [{{path: {PLUGIN}}}]}}\nexecutors: {{faulty: {{directory: /tmp}}}}\n"


class Confined(InstalledCase):
    def read(self, path):
        return self.node.shell(f"""test -f {path}; chronosctl job trigger read --config '{{"path": "{path}"}}' --wait 2>&1 || true""")

    def test_the_service(self):
        node = self.node = self.add_node_of_build("node-1")
        node.path(PLUGIN).parent.mkdir(parents=True)
        source = ROOT / "tests/integration/plugins/faulty_executor.c"
        subprocess.run(["cc", "-shared", "-fPIC", "-pthread", f"-I{ROOT}/sdk/include", "-o", node.path(PLUGIN), source], check=True)
        with open(node.path("/etc/chronos/chronos.yaml"), "a") as config:
            config.write(NODE)
        node.shell("chmod -R go=rX /opt/chronos-plugins; systemctl restart chronos")
        node.await_ready()
        node.wait_until("""chronosctl job create read --schedule @manually --executor faulty --config '{"do": "read"}' --max-attempts 1""")
        node.wait_until("printf example-value | chronosctl variable set OTHER --secret")

        self.assertNotIn("Landlock", node.shell("chronosctl cluster status"))
        for path in ("/var/lib/chronos/keys/secrets.key", "/etc/chronos/chronos.yaml"):
            self.assertIn("Permission denied", self.read(path))

        delete = """--config '{"do": "delete", "path": "/var/lib/chronos/keys/secrets.key"}'"""
        self.assertIn("Permission denied", node.shell(f"chronosctl job trigger read {delete} --wait 2>&1 || true"))

        self.assertIn("Succeeded", self.read("/etc/passwd"))
        node.shell("useradd web")  # replaces that file
        self.assertIn("Succeeded", self.read("/etc/passwd"))


if __name__ == "__main__":
    main()
