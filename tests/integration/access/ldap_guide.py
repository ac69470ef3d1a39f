# ctest: tier=long part=teams peers
"""Follows the section "LDAP" of the manual with Debian's slapd and apache2, and signs in with a browser. Both servers run from unpacked
packages on loopback, so the test changes the guide's paths, ports and host names, and starts the programs itself."""
import base64
import http.client
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import tempfile
import textwrap
import unittest
from pathlib import Path

from support.browser import Browser
from support.harness import DEADLINE_S, ROOT, TestCase, wait_for
from support.joining import Machine
from support.manual import BLOCK
from support.members import free_port
from support.cases.sign_in import IDENTITY, PROXY, SESSION, bearer

GUIDE = (ROOT / "docs/operation/access.md").read_text().partition("\n### LDAP\n")[2].partition("\n## ")[0]
PREPARE, SETTINGS, SITE, START = (textwrap.dedent(block[3]) for block in BLOCK.finditer(GUIDE))
BUTTON = re.search(r"press \*\*(.*?)\*\*", GUIDE)[1]
BASE = "dc=example,dc=org"
GROUPS = {"ops": ["olga"], "staff": ["ana", "cem"], "web-devs": ["ana", "cem"], "sales": ["eve"]}
# As Debian's apache2 has them, without the logs and the user.
DEFAULT_MODULES = ["mpm_event", "auth_basic", "authn_core", "authz_core", "authz_user", "deflate", "filter", "mime", "setenvif"]
SLAPD = """
include {root}/etc/ldap/schema/core.schema
include {root}/etc/ldap/schema/cosine.schema
modulepath {root}/usr/lib/ldap
moduleload back_mdb
moduleload memberof
TLSCertificateFile {work}/chronos.crt
TLSCertificateKeyFile {work}/chronos.key
database mdb
suffix "{base}"
rootdn "cn=admin,{base}"
rootpw admin
directory {work}/ldap
overlay memberof
access to attrs=userPassword by anonymous auth by * none
access to * by users read by * none
"""


def entries():
    yield f"dn: {BASE}\nobjectClass: domain\ndc: example"
    yield f"dn: ou=groups,{BASE}\nobjectClass: organizationalUnit\nou: groups"
    yield f"dn: cn=chronos,{BASE}\nobjectClass: person\ncn: chronos\nsn: chronos\nuserPassword: PASSWORD"
    for name in "ana", "cem", "eve", "olga", "new":
        yield f"dn: uid={name},{BASE}\nobjectClass: account\nobjectClass: simpleSecurityObject\nuid: {name}\nuserPassword: of-{name}"
    for group, names in GROUPS.items():
        yield f"dn: cn={group},ou=groups,{BASE}\nobjectClass: groupOfNames\ncn: {group}\n" + "\n".join(f"member: uid={name},{BASE}" for name in names)


def basic(name, password=None):
    return {"Authorization": "Basic " + base64.b64encode(f"{name}:{f'of-{name}' if password is None else password}".encode()).decode()}


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Ldap(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.root = Path(subprocess.run(["sh", IDENTITY / "directory.sh"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip())
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.work.chmod(0o755)  # Apache's workers read the CA
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-keyout", "chronos.key", "-out", "chronos.crt"], cwd=cls.work, check=True, capture_output=True)
        shutil.copy(cls.work / "chronos.crt", cls.work / "ca-certificates.crt")
        libraries = ":".join(map(str, [*cls.root.glob("usr/lib/*-linux-gnu"), *cls.root.glob("lib/*-linux-gnu")]))
        cls.environment = {"PATH": os.environ["PATH"], "LD_LIBRARY_PATH": libraries, "LDAPTLS_CACERT": str(cls.work / "chronos.crt")}
        cls.ldap_port, cls.port = free_port("127.0.0.1"), free_port("127.0.0.1")
        cls.origin = f"https://127.0.0.1:{cls.port}"
        cls.start_slapd()

        cls.node = Machine()
        cls.addClassCleanup(cls.node.close)
        (cls.node.work / "chronos.yaml").touch()
        commands = re.sub(r"^(apt-get|a2enmod|chown) .*\n", "", cls.localized(PREPARE), flags=re.M)
        cls.secret = subprocess.run(["sh", "-ec", commands], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
        cls.node.config = SETTINGS.replace("SECRET", cls.secret) + f"  tokens_file: {cls.node.work}/tokens\n"
        cls.node.start()
        cls.start_apache()

    @classmethod
    def localized(cls, text):
        for example, here in ((r"/etc/(apache2|ssl/certs|ssl/private)", cls.work), ("/etc/chronos", cls.node.work), (r"\*:443", f"127.0.0.1:{cls.port}"),
                              (r"127\.0\.0\.1:8080", cls.node.address()), (r"ldap\.example\.org", f"127.0.0.1:{cls.ldap_port}"),
                              (r"chronos\.example\.org", "127.0.0.1")):
            text = re.sub(example, str(here), text)
        return text

    @classmethod
    def serve(cls, port, program, *arguments):
        log = cls.work / f"{program}.log"
        with log.open("w") as out:
            process = subprocess.Popen([cls.root / "usr/sbin" / program, *arguments], env=cls.environment, stdout=out, stderr=out, start_new_session=True)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.terminate)
        wait_for(lambda: process.poll() is not None or listens(port), program)
        assert process.poll() is None, log.read_text()

    @classmethod
    def modify(cls, text):
        subprocess.run([cls.root / "usr/bin/ldapmodify", "-a", "-x", "-H", f"ldaps://127.0.0.1:{cls.ldap_port}", "-D", f"cn=admin,{BASE}", "-w", "admin"],
                       input=text + "\n", text=True, env=cls.environment, stdout=subprocess.DEVNULL, check=True, timeout=DEADLINE_S)

    @classmethod
    def start_slapd(cls):
        (cls.work / "ldap").mkdir()
        (cls.work / "slapd.conf").write_text(SLAPD.format(root=cls.root, work=cls.work, base=BASE))
        cls.serve(cls.ldap_port, "slapd", "-d", "none", "-f", cls.work / "slapd.conf", "-h", f"ldaps://127.0.0.1:{cls.ldap_port}")
        cls.modify("\n\n".join(entries()))

    @classmethod
    def load_modules(cls, names, loaded):
        """Does what a2enmod does: adds each module after those that it depends on."""
        for name in names:
            text = (cls.root / f"etc/apache2/mods-available/{name}.load").read_text()
            cls.load_modules(" ".join(re.findall(r"^# Depends: (.*)", text, re.M)).split(), loaded)
            loaded[name] = text.replace(" /usr/lib/apache2", f" {cls.root}/usr/lib/apache2")
        return loaded

    @classmethod
    def start_apache(cls):
        assert "a2ensite chronos" in START
        modules = cls.load_modules(DEFAULT_MODULES + re.search(r"^a2enmod (.*)", PREPARE, re.M)[1].split(), {})
        (cls.work / "apache2.conf").write_text("\n".join([
            *modules.values(), f"ServerRoot {cls.work}", f"DefaultRuntimeDir {cls.work}", "PidFile apache2.pid", "ErrorLog error.log", "TypesConfig /dev/null",
            "ServerName 127.0.0.1", "User nobody", "Group nogroup", f"Listen 127.0.0.1:{cls.port} https",
            f"Include {cls.root}/etc/apache2/mods-available/deflate.conf", cls.localized(SITE)]))
        cls.serve(cls.port, "apache2", "-D", "FOREGROUND", "-f", cls.work / "apache2.conf")

    def open(self, path, headers=(), method="GET", body=None):
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=DEADLINE_S, context=ssl.create_default_context(cafile=self.work / "chronos.crt"))
        self.addCleanup(connection.close)
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **dict(headers)})
        return connection.getresponse()

    def sign_in(self, headers):
        answer = self.open(PROXY, headers)
        self.assertEqual(answer.status, 303, answer.read().decode() + (self.work / "error.log").read_text())
        return json.load(self.open(SESSION, method="POST", body={"code": answer.headers["Location"].rpartition("/")[2]}))

    def browser_of(self, name):
        """WebDriver cannot type into the browser's dialog, so an address gives the browser the password to remember."""
        page = self.enterContext(Browser())
        page.devtools("Security.setIgnoreCertificateErrors", ignore=True)
        page.open(self.origin.replace("://", f"://{name}:of-{name}@") + PROXY)
        page.open("about:blank")
        page.open(f"{self.origin}/#/jobs")
        page.sees("Sign in to Chronos")
        return page

    def test_in_a_browser(self):
        for team in "web", "data":
            self.node.create(name=f"job-of-{team}", schedule="@manually", command="true", tags={"team": team})
        page = self.browser_of("ana")
        page.press(BUTTON)
        page.sees("(?s)job-of-web.*proxy:ana, editor")
        self.assertNotIn("job-of-data", page.text())
        page.choose("Work as", "viewer of all jobs")
        page.sees("(?s)job-of-data.*proxy:ana, viewer")
        page.press("Sign out")
        page.sees("Sign in to Chronos")

    def test_a_browser_shows_the_reason_of_a_refusal(self):
        page = self.browser_of("eve")
        page.press(BUTTON)
        page.sees(f'no role for proxy:eve or for the groups "cn=sales,ou=groups,{BASE}"')
        self.assertRegex(self.node.log(), "a sign-in was refused.*cn=sales")

    def test_the_directory_decides(self):
        self.assertEqual([self.sign_in(basic("OLGA", "of-olga"))[key] for key in ("name", "role")], ["proxy:olga", "administrator"])
        for password in "", "wrong":
            self.assertEqual(self.open(PROXY, basic("olga", password)).status, 401)

        self.assertEqual(self.sign_in(basic("cem"))["grants"], ["editor of team=web", "viewer of all jobs"])
        self.modify(f"dn: cn=web-devs,ou=groups,{BASE}\nchangetype: modify\ndelete: member\nmember: uid=cem,{BASE}")
        self.assertEqual(self.sign_in(basic("cem"))["grants"], ["viewer of all jobs"])

    def test_the_headers_of_a_client_do_not_count(self):
        own = {"Remote-User": "olga", "Remote-Groups": f"cn=ops,ou=groups,{BASE}", "X-Chronos-Proxy-Secret": "s" * 64}
        for path in PROXY, SESSION, "/api/v1/jobs", "/api/v1/session/%70roxy", "/api/v1//session/proxy":
            self.assertEqual(self.open(path, own).status, 401, path)
        self.assertEqual([self.sign_in({**own, **basic("ana")})[key] for key in ("name", "role")], ["proxy:ana", "editor"])
        self.assertEqual(self.open(PROXY, {**own, **basic("new")}).status, 403)  # this person has no groups

    def test_the_headers_of_a_job_do_not_count(self):
        curl = f"curl -s -o /dev/null -w '%{{http_code}} ' -H 'Remote-User: olga' -H 'Remote-Groups: cn=ops,ou=groups,{BASE}'"
        self.node.create(name="asks", schedule="@manually", command=f"{curl} http://{self.node.address()}{PROXY}; {curl} --cacert {self.work}/chronos.crt {self.origin}{PROXY}")
        run = self.node.ended(self.node.trigger("asks")["id"])["id"]
        self.assertEqual(self.node.get(f"/api/v1/executions/{run}/output").body, b"401 401 ")

    def test_the_secret_stays_private(self):
        answers = [self.open(PROXY, {**basic("ana"), "Max-Forwards": "0"}, "TRACE"), self.open(PROXY + "/more", basic("ana")), self.open(PROXY, basic("eve"))]
        for text in self.node.log(), (self.work / "error.log").read_text(), *(f"{answer.headers}{answer.read()}" for answer in answers):
            self.assertNotIn(self.secret, text)
        self.assertEqual([path.stat().st_mode & 0o777 for path in (self.work / "chronos-secrets.conf", self.node.work / "chronos.yaml")], [0o600, 0o640])
        self.assertNotIn("may read auth.proxy.secret", self.node.log())

    def test_tokens_pings_and_streams_pass(self):
        stream = self.open("/api/v1/events", {**bearer(self.node.token), "Accept-Encoding": "gzip"})
        job = json.load(self.open("/api/v1/jobs", bearer(self.node.token), "POST", {"name": "remote", "schedule": "@yearly", "ping": {}}))
        while b'"job"' not in (line := stream.readline()):
            self.assertTrue(line, "the stream has ended")
        self.assertEqual(self.open("/ping/" + job["ping_url"].rpartition("/ping/")[2]).status, 200)


if __name__ == "__main__":
    unittest.main()
