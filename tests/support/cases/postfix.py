"""The part of integration/alerts/postfix.py that other tests use too."""
import contextlib
import os
import socket
import subprocess
import tempfile
from pathlib import Path

from support.harness import Node, TestCase, wait_for
from support.members import free_port

MAIN = """compatibility_level = 3.6
myhostname = mail.example.com
mail_owner = daemon
setgid_group = mail
queue_directory = {work}/queue
data_directory = {work}/data
daemon_directory = {home}/usr/lib/postfix/sbin
shlib_directory = {home}/usr/lib/postfix
meta_directory = {work}
import_environment = MAIL_CONFIG LD_LIBRARY_PATH SASL_PATH
maillog_file = /dev/stdout
inet_protocols = ipv4
mydestination =
alias_maps =
default_transport = discard
smtpd_peername_lookup = no
smtpd_tls_security_level = encrypt
smtpd_tls_chain_files = {work}/key.pem {work}/cert.pem
smtpd_sasl_auth_enable = yes
smtpd_sasl_local_domain = example.com
cyrus_sasl_config_path = {work}/sasl
smtpd_helo_restrictions = reject_non_fqdn_helo_hostname
smtpd_relay_restrictions = permit_sasl_authenticated reject
"""
SERVICES = """cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n 1000? 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
discard unix - - n - - discard
anvil unix - - n - 1 anvil
proxymap unix - - n - - proxymap
postlog unix-dgram n - n - 1 postlogd
"""
# Name of the service: its mechanisms, and its way to check passwords. No saslauthd runs, so `hashes` refuses PLAIN and LOGIN.
LOGINS = {"all": ("DIGEST-MD5 CRAM-MD5 NTLM PLAIN LOGIN", "auxprop"), "login": ("LOGIN", "auxprop"), "cram": ("CRAM-MD5", "auxprop"),
          "scram": ("SCRAM-SHA-256", "auxprop"), "hashes": ("PLAIN CRAM-MD5", "saslauthd")}


class NamedNode(Node):
    def __init__(self, host):
        super().__init__()
        self.host = host

    def command(self):
        return ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', self.host, *super().command()]


def is_listening(port):
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)):
        return True


class PostfixCase(TestCase):
    user, fixed_ports = "ops", {}

    @classmethod
    def setUpClass(cls):
        home = Path(subprocess.run(["sh", Path(__file__).with_suffix(".sh")], stdout=subprocess.PIPE, text=True, check=True).stdout.strip())
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.ports = {name: free_port("127.0.0.1") for name in LOGINS} | cls.fixed_ports
        environment = {"LD_LIBRARY_PATH": f"{home}/usr/lib/postfix", "SASL_PATH": str(next(home.glob("usr/lib/*/sasl2")))}
        cls.write_files(home, environment)
        with (cls.work / "log").open("a") as log:
            master = subprocess.Popen([home / "usr/lib/postfix/sbin/master", "-c", cls.work, "-s"], env=environment, stdout=log, stderr=log)
        cls.addClassCleanup(master.wait)
        cls.addClassCleanup(master.terminate)
        wait_for(lambda: master.poll() is not None or is_listening(cls.ports["all"]), "Postfix to listen")
        assert master.poll() is None, cls.log()

    @classmethod
    def write_files(cls, home, environment):
        work, services = cls.work, SERVICES
        for folder in ("sasl", "data", *(f"queue/{name}" for name in "pid private public incoming active deferred hold bounce defer trace".split())):
            (work / folder).mkdir(parents=True)
        for name, (mechanisms, check) in LOGINS.items():
            (work / "sasl" / f"{name}.conf").write_text(
                f"mech_list: {mechanisms}\npwcheck_method: {check}\nsaslauthd_path: {work}/none\nsasldb_path: {work}/data/sasldb\n")
            services += f"127.0.0.1:{cls.ports[name]} inet n - n - - smtpd -o smtpd_sasl_path={name}\n"
        (work / "main.cf").write_text(MAIN.format(work=work, home=home))
        (work / "master.cf").write_text(services)
        subprocess.run([home / "usr/sbin/saslpasswd2", "-p", "-c", "-f", work / "data/sasldb", "-u", "example.com", cls.user], input=b"secret",
                       env=environment, check=True)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=mail",
                        "-addext", "subjectAltName=IP:127.0.0.1,DNS:mail.example.com", "-keyout", work / "key.pem", "-out", work / "cert.pem"], check=True, capture_output=True)
        subprocess.run(["chown", "-R", "daemon", work / "queue", work / "data"], check=True)
        work.chmod(0o755)
        for name in ("main.cf", "master.cf"):  # Postfix waits for a file that has just changed
            os.utime(work / name, (0, 0))

    @classmethod
    def log(cls):
        return (cls.work / "log").read_text()
