# ctest: tier=long part=packages by=packaging/tests/run.sh
"""Follows each advice of advice.py in a booted root with all packages: `advice_installed.py PID`, with the pid of its systemd.
packaging/tests/run.sh calls it. The root has no network."""
import re
import shlex
import subprocess
import sys
import unittest

from support import advice
from support.harness import DEADLINE_S
from support.manual import Page

CONFIG = "/etc/chronos/chronos.yaml"
STATE = "etc/chronos var/lib/chronos"
# What the reader brings along.
BELONGINGS = """
cd /root
openssl req -x509 -newkey ed25519 -nodes -subj /CN=chronos-1 -addext subjectAltName=DNS:chronos-1 -keyout privkey.pem -out fullchain.pem
echo s3cret-value >hook.token
for user in postgres www-data; do id $user || useradd --system $user; done
cp -r /usr/share/chronos/templates/executor hello-advice
make -s -C hello-advice
cp hello-advice/executor_hello.so /usr/share/chronos/templates/executor_python/hello.* .
echo '{"current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}], "users": [{"name": "u", "user": {"token": "t"}}],
  "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:6443"}}]}' >kubeconfig
"""
# For the files that a section names without a command that makes them.
FILES = {"server.crt": "fullchain.pem", "server.key": "privkey.pem", "ca.crt": "fullchain.pem", "kubeconfig": "kubeconfig"}
# The blocks of a section that set up the node. The others use it, or need other machines.
PREPARES = re.compile(r"(sudo )?(install|mkdir|systemctl|openssl rand) ")
# The user does not have this plugin.
EXAMPLES_ONLY = ("my_executor",)


def shell(script, text=""):
    done = subprocess.run(["setpriv", "--bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio", "nsenter", "--target", INIT, "--mount", "--uts", "--ipc",
                           "--net", "--pid", "--root", "env", "-i", "-C", "/root", "PATH=/usr/sbin:/usr/bin", "LC_ALL=C.UTF-8", "HOME=/root",
                           "sh", "-ec", 'sudo() { "$@"; }\n' + script], input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=3 * DEADLINE_S)
    assert done.returncode == 0, f"exit code {done.returncode}:\n{script}\n{done.stdout}"
    return done.stdout


def start():
    """The service is active when the node is ready."""
    shell("systemctl reset-failed; systemctl restart chronos || { journalctl -u chronos -o cat -n 5; false; }")


def restore():
    shell(f"""systemctl stop chronos; cd /; rm -rf {STATE} etc/systemd/system/chronos.service.d
              tar -xf /root/installed.tar; systemctl daemon-reload""")


def setUpModule():
    shell(f"{BELONGINGS}\nsystemctl stop chronos; tar -cf installed.tar -C / {STATE}")


def tearDownModule():
    restore()
    start()


class Installed(unittest.TestCase):
    def setUp(self):
        restore()

    def test_each_path_exists(self):
        # A node of the packages says that its administrator must make this folder.
        paths = advice.installed_paths().keys() - {"/usr/share/chronos/agents"}
        self.assertLess({"/usr/lib/chronos/plugins", "/usr/share/chronos/systemd/webhook-only.conf"}, paths)  # the search works
        self.assertEqual(shell(f"for path in {shlex.join(paths)}; do [ -e $path ] || echo $path; done"), "")

    def test_a_job_reads_each_reference(self):
        start()
        shell(Page("guides/secrets.md")["Use a file instead"]["install -d"])
        for number, (reference, file) in enumerate(advice.references().items()):
            if file.name == "container-cron.md":  # it sets the environment of the image, and tests/docker/guide.py follows it
                continue
            with self.subTest(reference, file=file):
                path = reference.removeprefix("${file:").removesuffix("}")
                shell(f"""install -D -m 0640 -g chronos hook.token {shlex.quote(path)}
                          chronosctl job create --name job-{number} --schedule @manually --env 'VALUE={reference}' --command '[ "$VALUE" = s3cret-value ]'
                          chronosctl job trigger job-{number} --wait""")

    def test_the_service_starts_with_each_setting(self):
        for setting in advice.settings():
            if advice.is_whole_file(setting) or any(word in setting.text for word in EXAMPLES_ONLY):
                continue
            with self.subTest(setting.place):
                restore()
                for name in re.findall(r"/etc/chronos/(\S+)", setting.text):
                    if name in FILES:
                        shell(f"install -m 0640 -g chronos {FILES[name]} /etc/chronos/{name}")
                shell("".join(filter(PREPARES.match, setting.before)))
                shell(f"cat >>{CONFIG}", setting.text)
                shell("".join(filter(PREPARES.match, setting.after)))
                start()
                for folder in re.findall(r"(?:directory|_dir): (/\S+)", setting.text):
                    shell(f"nsenter --mount --target $(systemctl show -P MainPID chronos) runuser -u chronos -- test -w {folder}")


if __name__ == "__main__":
    INIT = sys.argv.pop(1)
    unittest.main()
