# ctest: tier=ci once timeout=60
"""The references and settings that Chronos advises (advice.py) fit the configuration of the packages."""
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import advice
from support.agents import LISTENS, Agent, token
from support.harness import BUILD, ROOT, Node, TestCase

# As `chronos-setup first` writes it into installation.yaml.
REFERENCES = re.search(r'"(secrets: .*)"', (ROOT / "packaging/setup.in").read_text())[1].replace("$etc", "/etc/chronos") + "\n"
# Only advice_installed.py has the files that the reader makes.
LACKS_FILE = "No such file"


class Advice(TestCase):
    maxDiff = None

    def test_the_packages_allow_each_reference(self):
        def warnings(reference, page=None):
            # `chronos --jobs` runs in the reader's own image, without the configuration of the packages.
            node = unconfigured if page == Path("docs/guides/container-cron.md") else packaged
            answer = node.post("/api/v1/jobs?dry_run=true", {"name": "job", "schedule": "@manually", "command": "true", "env": {"VALUE": reference}})
            self.assertLess(answer.status, 300, answer)
            return answer.json.get("warnings")
        packaged = self.enterContext(Node(REFERENCES))
        unconfigured = self.enterContext(Node())
        self.assertTrue(warnings("${file:/etc/chronos/other}"))
        references = advice.references()
        self.assertLessEqual({"${file:/etc/chronos/secrets/db}", "${file:/etc/chronos/secrets/slack}", "${env:ALERT_URL}"}, set(references))
        self.assertEqual({reference: file for reference, file in references.items() if warnings(reference, file)}, {})

    def test_each_setting_can_be_appended(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        (folder / "tokens").write_text(f"admin:{64 * 'a'}\n")
        (folder / "tokens").chmod(0o600)
        (folder / "installation.yaml").write_text(f"auth: {{tokens_file: {folder}/tokens}}\n{REFERENCES}")
        settings = list(advice.settings())
        self.assertGreater(len(settings), 25)
        for setting in settings:
            with self.subTest(setting.place):
                text = setting.text if advice.is_whole_file(setting) else advice.PACKAGED + setting.text
                (folder / "chronos.yaml").write_text(text.replace("/etc/chronos/", f"{folder}/").replace(": SECRET", ": " + 64 * "b"))
                done = subprocess.run([BUILD / "bin/chronos", "config", "validate", "-f", folder / "chronos.yaml"], capture_output=True, text=True,
                                      env={k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")})
                self.assertIn(done.returncode, (0, 78), done)
                self.assertEqual([line for line in done.stderr.splitlines() if "warning: " not in line and "; executors: " not in line and LACKS_FILE not in line], [])

    def joined_agent(self):
        """With the agent.yaml that `join` writes."""
        node, agent = self.enterContext(Node(LISTENS)), Agent("db-1")
        self.addCleanup(agent.close)
        self.join = lambda *flags: self.assertEqual(agent.call("join", token(node), "--name", "db-1", *flags).returncode, 0)
        self.join("--allow-user", "nobody")
        return agent.start(), agent.data_dir / "agent.yaml"

    def reload(self, agent):
        done = agent.call("reload")
        self.assertEqual(done.returncode, 0, done.stderr)
        return agent.status()

    def test_each_setting_of_the_agent_can_be_appended(self):
        agent, file = self.joined_agent()
        joined, settings = file.read_text() + "units: [first.service]\n", list(advice.agent_settings())
        self.assertGreater(len(settings), 5)
        for setting in settings:
            with self.subTest(setting.place, text=setting.text):
                file.write_text(joined + setting.text)
                status = self.reload(agent)
                self.assertIn("nobody", status["users"])
                self.assertIn("first.service", status["units"])

    def test_the_lines_of_migrate_can_be_appended(self):
        agent, file = self.joined_agent()
        users = agent.status()["users"]
        for names in ("ab", "cd"):
            units = "".join(f"# /{name}.timer\n[Timer]\nOnCalendar=daily\n# /{name}.service\n[Service]\nExecStart=/bin/true\n{line}\n"
                            for name, line in zip(names, (f"User={names}", "PrivateTmp=yes")))
            said = subprocess.run([BUILD / "bin/chronosctl", "migrate", "systemd", "-", "--hosts", "db-1"], input=units, capture_output=True, text=True).stderr
            file.write_text(file.read_text() + "".join(re.findall(r"agent\.yaml.*: (\w+: \[.*\]\n)", said)))
        self.join("--allow-user", "daemon")
        status = self.reload(agent)
        self.assertEqual((status["users"], status["units"]), ([*users, "ab", "cd", "daemon"], ["b.service", "d.service"]))


if __name__ == "__main__":
    unittest.main()
