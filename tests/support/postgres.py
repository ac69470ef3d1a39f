"""Runs a real PostgreSQL server for tests, on loopback and with an empty database."""
import glob
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from support.harness import wait_for
from support.members import free_port

PASSWORD = "it's a \"secret\" @/?"


class Postgres:
    """Its user "owner" has PASSWORD. It offers TLS with a certificate for 127.0.0.1."""

    def __init__(self):
        self.programs = Path(sorted(glob.glob("/usr/lib/postgresql/*/bin"))[-1])
        self.work = Path(tempfile.mkdtemp(prefix="chronos-postgres-"))
        self.port = free_port("127.0.0.1")
        # PostgreSQL refuses to run as root.
        self.as_user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] if os.geteuid() == 0 else []

    def __enter__(self):
        (self.work / "password").write_text(PASSWORD)
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2", "-subj", "/CN=127.0.0.1",
                        "-keyout", "server.key", "-out", "server.crt"], cwd=self.work, check=True, capture_output=True)
        if self.as_user:
            for path in (self.work, *self.work.iterdir()):
                shutil.chown(path, "postgres", "postgres")
        self.call("initdb", "-D", self.work / "data", "-U", "owner", "-A", "scram-sha-256", "--pwfile", self.work / "password", "-E", "UTF8",
                  "--no-sync")
        self.process = subprocess.Popen(
            [*self.as_user, self.programs / "postgres", "-D", self.work / "data", "-p", str(self.port), "-c", "listen_addresses=127.0.0.1", "-c",
             f"unix_socket_directories={self.work}", "-c", "fsync=off", "-c", "ssl=on", "-c", f"ssl_cert_file={self.work}/server.crt",
             "-c", f"ssl_key_file={self.work}/server.key"], cwd=self.work, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for(lambda: subprocess.run([self.programs / "pg_isready", "-q", "-h", "127.0.0.1", "-p", str(self.port)]).returncode == 0,
                 "PostgreSQL to be ready")
        return self

    def __exit__(self, *ignored):
        self.process.terminate()
        self.process.wait(30)
        shutil.rmtree(self.work)

    def call(self, program, *arguments):
        subprocess.run([*self.as_user, self.programs / program, *map(str, arguments)], cwd=self.work, check=True, stdout=subprocess.DEVNULL)

    @property
    def url(self):
        return f"postgresql://owner@127.0.0.1:{self.port}/postgres"

    def ask(self, query, url=None):
        """The first cell of a query, by psql."""
        done = subprocess.run([self.programs / "psql", "-XAt", url or self.url, "-c", query], env={**os.environ, "PGPASSWORD": PASSWORD}, check=True,
                              capture_output=True, text=True)
        return done.stdout.strip()


class PgBouncer:
    """A pool in transaction mode before a Postgres. It uses its few sessions in turn, so each transaction gets another one."""

    def __init__(self, database, settings=""):
        self.database, self.settings, self.port = database, settings, free_port("127.0.0.1")
        self.url = f"postgresql://owner@127.0.0.1:{self.port}/postgres"

    def __enter__(self):
        work = self.database.work
        quoted = PASSWORD.replace('"', '""')
        (work / "users").write_text(f'"owner" "{quoted}"\n')
        (work / "pgbouncer.ini").write_text(f"""[databases]
postgres = host=127.0.0.1 port={self.database.port}
statements = host=127.0.0.1 port={self.database.port} dbname=postgres pool_mode=statement
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {self.port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = {work}/users
pool_mode = transaction
default_pool_size = 3
min_pool_size = 3
server_round_robin = 1
{self.settings}
""")
        for name in ("users", "pgbouncer.ini"):
            (work / name).chmod(0o644)
        self.process = subprocess.Popen([*self.database.as_user, "/usr/sbin/pgbouncer", "-q", work / "pgbouncer.ini"], cwd=work)
        wait_for(lambda: subprocess.run([self.database.programs / "pg_isready", "-q", "-d", self.url]).returncode == 0, "PgBouncer to be ready")
        return self

    def __exit__(self, *ignored):
        self.process.terminate()
        self.process.wait(30)
