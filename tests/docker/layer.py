# ctest: tier=long part=layer by=packaging/tests/release.sh
"""Runs the Dockerfiles of docs/guides/container-cron.md with the layer in $RELEASE_FOLDER, under a real Docker. Part of `tests/run.sh long layer`.

No registry is needed. The bases are BusyBox with musl, a static BusyBox with glibc 2.17, and the unpacked base packages of Debian 13."""
import http.server
import os
import shlex
import shutil
import socketserver
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

import engine
from support.cases import container as containers
from guide_blocks import ALPINE, CRONTAB, DOCKERFILE, LOOK, ROOT, START, copy, shell
from engine import WORK, call

# isort: split
from support.bare_root import old_glibc
from support.libraries import Controller

RARE = "0 3 1 7 *"
FILES = {
    "etc/passwd": "root:x:0:0::/:/bin/sh\nshop:x:1000:1000::/tmp:/bin/sh\n",
    "etc/group": "root:x:0:\nshop:x:1000:\nstaff:x:50:shop\n",
    "etc/crontabs/shop": '@reboot echo "$(id -un) $(id -Gn) $PWD $APP_NAME 100% $(cat /proc/self/maps | grep -c /opt/chronos) $(env | grep -c chronos/private)"\n',
    "etc/periodic/daily/report": "#!/bin/sh\necho periodic\n",
    "etc/crontabs/jobs.yaml": """
jobs: [{name: hook, schedule: '@manually', webhook: 'https://peer:8443/', retry_policy: {max_attempts: 1}}]
notifiers: [{name: mail, tags: {no: job}, executor: smtp, config: {host: peer, port: 2587, from: a@shop.test, to: [b@shop.test]}}]
""",
}
ROOT_LINES = f"{RARE} run-parts /etc/periodic/daily\n@reboot trap 'echo cleaned; exit 0' TERM; echo began; sleep 9999 & wait\n"
RUN = "docker run --detach --name shop --env APP_NAME=shop --env TZ=Asia/Tokyo --network host --dns 127.0.0.1 --dns-search shop.test"
MAILS = []


def make_bases(place):
    busybox = subprocess.run(["sh", ROOT / "tests/docker/busybox.sh"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    shutil.copytree(busybox, place / "musl", symlinks=True)
    for path, source in (old_glibc("2.17", "amd64") | {"/bin/busybox": "/bin/busybox"}).items():
        copy(source, place / "old" / path[1:])
    subprocess.run(["sh", "-ec", f""". {ROOT}/packaging/release/debian.sh
        chroot old /bin/busybox --install -s /bin
        mkdir -p apt/archives/partial old/etc
        printf 'passwd: compat sss\\ngroup: compat sss\\nhosts: files dns myhostname\\n' >old/etc/nsswitch.conf
        touch apt/status  # apt puts its lock beside this file
        debian_apt "$PWD/apt" -o "Dir::State::status=$PWD/apt/status" install --download-only --no-install-recommends \
            base-files libc-bin dash coreutils grep debianutils libjemalloc2
        for package in apt/archives/*.deb; do dpkg -x "$package" debian; done
        cp debian/usr/share/libc-bin/nsswitch.conf debian/etc
        rm -r debian/usr/share debian/usr/lib/*/gconv
        chroot debian ldconfig"""], cwd=place, check=True)
    for base in ("musl", "old", "debian"):
        (place / base / "tmp").mkdir(exist_ok=True)
        for name, text in FILES.items():
            path = place / base / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            path.chmod(0o755)


class Names(socketserver.BaseRequestHandler):
    def handle(self):
        query, server = self.request
        question = query[12:query.index(0, 12) + 5]
        is_known = question == b"\4peer\4shop\4test\0\0\1\0\1"
        record = struct.pack("!HHHIH4B", 0xC00C, 1, 1, 60, 4, 127, 0, 0, 1)
        server.sendto(query[:2] + struct.pack("!5H", 0x8180, 1, is_known, 0, 0) + question + record * is_known, self.client_address)


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204)
        self.end_headers()

    do_GET = do_POST


class Mailbox:
    async def handle_DATA(self, _server, _session, envelope):
        MAILS.append(envelope.rcpt_tos)
        return "250 OK"


def start_peers():
    call("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=peer", "-addext", "subjectAltName=DNS:peer",
         "-keyout", WORK / "key", "-out", WORK / "ca")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(WORK / "ca", WORK / "key")
    web = socketserver.TCPServer(("127.0.0.1", 8443), Hook)
    web.socket = context.wrap_socket(web.socket, server_side=True)
    for server in (web, socketserver.UDPServer(("127.0.0.1", 53), Names)):
        threading.Thread(target=server.serve_forever, daemon=True).start()
    Controller(Mailbox(), "127.0.0.1", 2587, server_hostname="peer", tls_context=context, ready_timeout=120).start()


def setUpModule():
    (WORK / "shop").mkdir(parents=True)
    call("ip", "link", "set", "lo", "up")
    containers.mount_own_folders()
    engine.start_docker()
    start_peers()
    shell(f"tar -xf {os.environ['RELEASE_FOLDER']}/chronos-layer-*-amd64.tar.gz")


class Layer(unittest.TestCase):
    def tearDown(self):
        shell("docker rm --force shop; docker system prune --all --volumes --force")

    def logged(self, text):
        log = shell(f"timeout 200 docker logs --follow shop >log 2>&1 & until grep -qs '{text}' log; do kill -0 $! || break; sleep 0.2; done; kill $! || :; cat log; rm log")
        self.assertRegex(log, text)

    def trigger(self, prefix):
        return shell(f"docker exec shop sh -c 'chronosctl job trigger --wait $(chronosctl job list -o name | grep ^{prefix})'")

    def check(self, base, ca_file, more=""):
        shell(f"tar -C {os.environ['BASES']}/{base} -c . | docker import - base")
        (WORK / "shop/crontab").write_text(CRONTAB)
        (WORK / "shop/Dockerfile").write_text("FROM base\n" + DOCKERFILE)
        shell(START)
        self.logged("jobs file applied")
        self.trigger("echo")
        self.assertIn('text="hello from shop"', shell(LOOK))
        self.assertEqual(shell("docker wait shop; docker rm shop"), "0\nshop\n")

        shell(f"docker run --detach --name shop {shlex.join(engine.LABELLED)} shop chronos --jobs docker: --data-dir /data --http-address none")
        self.logged('text="hello from labels"')
        shell("docker rm --force shop")

        (WORK / "shop/crontab").write_text(ROOT_LINES)
        (WORK / "shop/Dockerfile").write_text("FROM base\n" + ALPINE)
        zone = "/usr/share/zoneinfo/Asia/Tokyo"
        shell(f"docker build --tag shop . && {RUN} -v {zone}:{zone}:ro -v {WORK}/ca:{ca_file}:ro -e CHRONOS_SERVER_SHUTDOWN_TIMEOUT=1s {more} shop")
        self.logged('text="shop shop staff /tmp shop 100% 0 0"')
        self.assertIn("periodic", self.trigger("[dr]"))
        MAILS.clear()
        shell("docker exec shop sh -ec 'chronosctl job trigger hook --wait; chronosctl notifier test mail --wait'")
        self.assertEqual(MAILS, [["b@shop.test"]])
        log = shell("docker stop --time 600 shop; docker logs shop; docker rm shop")
        self.assertRegex(log, r"(?s)timezone=Asia/Tokyo next_run=\d+-06-30T18:00.*text=began.*text=cleaned.*run ended [^\n]*status=(?!success)")

        shell(f"{RUN} shop")
        self.logged("jobs file applied")
        self.logged("install tzdata")
        for words in ("job trigger hook --wait", "notifier test mail"):
            self.assertIn("install ca-certificates", shell(f"docker exec --tty shop chronosctl {words} || :"))  # a terminal waits for one attempt

    def test_busybox_with_musl(self):
        self.check("musl", "/etc/ssl/cert.pem")

    def test_glibc_2_17(self):
        self.check("old", "/etc/pki/tls/certs/ca-bundle.crt", "-e LD_LIBRARY_PATH=/lib64")

    def test_debian_13(self):
        self.check("debian", "/etc/ssl/certs/ca-certificates.crt", "-e LD_PRELOAD=libjemalloc.so.2")


if os.environ.get("IN_MACHINE"):
    unittest.main()
with tempfile.TemporaryDirectory(prefix="chronos-bases-") as bases:
    make_bases(Path(bases))
    sys.exit(engine.run_in_machine(__file__, memory="3G", BASES=bases, RELEASE_FOLDER=Path(os.environ["RELEASE_FOLDER"]).resolve()))
