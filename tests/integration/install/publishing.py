# ctest: tier=long part=publishing by=packaging/tests/release.sh
"""The scripts of the release workflow, with the real gh, skopeo and registry: `sh tests/run.sh long publishing`, as root.

$RELEASE_FOLDER has a release that was built for the addresses of WORKFLOW. A small web server stands in for GitHub."""
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import tarfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

from support.guests import main
from support.harness import ROOT, wait_for
from support.release_folder import RELEASE, ReleaseCase, release

VERSION = re.search(r"project\(chronos VERSION ([\d.]+)", (ROOT / "CMakeLists.txt").read_text())[1]
TOKEN = "a:b ???>>>~~~"
TOKEN_HASH = "$2b$04$.bXlnRSgLVItd6efD6/TUui6XFH1NRSNkMUSq4CwdmDQ1wXNM3ka6"  # with bcrypt
# gh speaks plain HTTP only to this name.
WORKFLOW = {"GITHUB_SERVER_URL": "http://github.localhost", "GITHUB_REPOSITORY": "Example/Chronos", "REGISTRY": "127.0.0.1:5000",
            "GITHUB_EVENT_NAME": "push", "GITHUB_REF": f"refs/tags/v{VERSION}", "GITHUB_ACTOR": "maintainer", "GH_TOKEN": TOKEN}
HOSTS = "127.0.0.1 localhost github.localhost api.github.localhost\n"
API = "http://api.github.localhost/repos/Example/Chronos/releases/1"


class GitHub(BaseHTTPRequestHandler):
    """Keeps one release. Its files can be downloaded once it is no draft."""

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Authorization"] != f"token {TOKEN}":
            return self.answer(401)

        address = urlsplit(self.path)
        if address.path.endswith("/assets"):
            self.server.files[parse_qs(address.query)["name"][0]] = body
        else:
            self.server.release.update(json.loads(body))
        self.answer(201, json.dumps({"url": API, "upload_url": f"{API}/assets"}).encode())

    do_PATCH = do_POST

    def do_GET(self):
        name = self.path.removeprefix(f"/Example/Chronos/releases/download/v{VERSION}/")
        if name not in self.server.files or self.server.release["draft"]:
            return self.answer(404)
        self.answer(200, self.server.files[name])

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


def registry_listens():
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", 5000)) == 0


class Publishing(ReleaseCase):
    def setUp(self):
        super().setUp()
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.work), **WORKFLOW}
        self.addresses = dict(line.split("=") for line in self.script("addresses.sh").stdout.split())
        self.environment.update({f"RELEASE_{key.upper()}": value for key, value in self.addresses.items()})

    def script(self, name, *arguments, code=0, **environment):
        done = subprocess.run(["sh", ROOT / "packaging/release" / name, *arguments], env=self.environment | environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertNotIn(TOKEN, done.stdout + done.stderr)
        return done

    def start_github(self):
        (self.work / "hosts").write_text(HOSTS)
        subprocess.run(["mount", "--bind", self.work / "hosts", "/etc/hosts"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/etc/hosts"], check=True)

        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 80), GitHub))
        server.files, server.release = {}, {}
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return server

    def start_registry(self):
        (self.work / "passwords").write_text(f"maintainer:{TOKEN_HASH}\n")
        (self.work / "registry.yaml").write_text(json.dumps({
            "version": "0.1", "storage": {"filesystem": {"rootdirectory": f"{self.work}/registry"}}, "http": {"addr": WORKFLOW["REGISTRY"]},
            "auth": {"htpasswd": {"realm": "test", "path": f"{self.work}/passwords"}}}))
        settings = self.work / ".config/containers/registries.conf"
        settings.parent.mkdir(parents=True)
        settings.write_text(f'[[registry]]\nlocation = "{WORKFLOW["REGISTRY"]}"\ninsecure = true\n')

        programs = subprocess.check_output(["sh", ROOT / "tests/docker/install.sh"], text=True).strip()
        registry = self.enterContext(subprocess.Popen([f"{programs}/usr/bin/docker-registry", "serve", self.work / "registry.yaml"],
                                                      stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(registry.kill)
        wait_for(registry_listens, "the registry")

    def test_only_the_pushed_tag_of_the_version_publishes(self):
        self.assertEqual(self.addresses["publishes"], "true")
        self.assertIn("publishes=false", self.script("addresses.sh", GITHUB_EVENT_NAME="workflow_dispatch").stdout)
        for tag in ("v0.0.1", f"v{VERSION}-rc1", VERSION):
            self.assertIn(f"must be v{VERSION}", self.script("addresses.sh", code=1, GITHUB_REF=f"refs/tags/{tag}").stderr)

    def test_the_notes_install_a_node_without_an_option(self):
        github = self.start_github()
        self.script("publish.sh", "files", release())
        self.assertEqual(set(github.files), {path.name for path in release().glob("[!.]*")})

        guest = self.add_guest("machine")
        guest.shell(f"printf '{HOSTS}' >>/etc/hosts")
        guest.shell("\n".join(re.findall(r"^    (.*)", github.release["body"], re.MULTILINE)))
        guest.shell("chronosctl job create --name hello --schedule @manually --command uname")
        self.assertIn("Linux", guest.shell("chronosctl job trigger hello --wait"))

        github.files.clear()
        guest.shell(f"sh {RELEASE}/install.sh node")  # the archives are beside it
        self.assertIn(f"cannot get {self.addresses['url']}/", guest.shell("sh install.sh node", 1))

    def test_a_private_release_promises_no_provenance(self):
        github = self.start_github()
        self.script("publish.sh", "files", release(), RELEASE_IS_PRIVATE="true")
        self.assertNotRegex(github.release["body"], "attestation|curl")
        conditions = re.findall(r"attest-build-provenance.*\s+(.*)", (ROOT / ".github/workflows/release.yml").read_text())
        self.assertEqual(set(conditions), {"if: env.RELEASE_IS_PRIVATE != 'true'"})

    def test_a_file_without_its_checksum_publishes_nothing(self):
        github = self.start_github()
        folder = shutil.copytree(release(), self.work / "release")
        (folder / "chronos-late.rpm").touch()
        self.assertIn("chronos-late.rpm has no checksum", self.script("publish.sh", "files", folder, code=1).stderr)
        (folder / "install.sh").write_text("")
        self.assertIn("damaged", self.script("publish.sh", "files", folder, code=1).stderr)
        self.assertEqual(github.release, {})

    def test_the_chart_names_the_pushed_image(self):
        self.start_registry()
        printed = self.script("publish.sh", "image", release()).stdout
        with tarfile.open(release() / f"chronos-{VERSION}.tgz") as chart:
            values = chart.extractfile("chronos/values.yaml").read().decode()
        self.assertIn("kubernetes.io/arch: amd64", values)
        image = re.search(r"repository: (.*)", values)[1]

        manifest = subprocess.check_output(["skopeo", "inspect", "--raw", "--creds", f"maintainer:{TOKEN}", f"docker://{image}:{VERSION}"], env=self.environment)
        self.assertEqual(printed, f"digest=sha256:{hashlib.sha256(manifest).hexdigest()}\n")

    def test_a_job_runs_from_the_archive_and_the_layer(self):
        self.script("smoke.sh", "archive", release())
        guest = self.add_guest("machine")
        shutil.copy(ROOT / "packaging/release/smoke.sh", guest.path("/root"))
        guest.shell(f"mkdir tools; busybox --install -s tools; PATH=/root/tools sh smoke.sh layer {RELEASE}")


if __name__ == "__main__":
    main()
