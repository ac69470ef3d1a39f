"""Hosts with a real cron and an agent. Each has a mount namespace with its own /etc, /run, /usr/sbin and /var/spool, so neither program sees
the crontabs or users of this machine. Needs root.

    host = CronHost("web-1", ["ann"]); host.write("/etc/cron.d/x", b"* * * * * root /run/probe x $$\\n"); host.start(token)
"""
import os
import shutil
import subprocess
import tempfile
import threading
from pathlib import Path

from support.agents import Agent
from support.harness import BUILD, wait_for

OWN_FOLDERS = ("/etc", "/run", "/usr/sbin", "/var/spool", "/var/lib/dpkg")
OF_ETC = ("alternatives", "ld.so.cache", "localtime", "timezone", "machine-id", "pam.d", "security")
SPOOL = "/var/spool/cron/crontabs"
# `/run/probe NAME $$` records what its shell got, in a folder for each start.
PROBE = r"""#!/bin/sh
PATH=/usr/bin:/bin
out=/run/out/$1.$(date +%s).$$
mkdir "$out" && cat >"$out/input" && cp "/proc/$2/environ" "/proc/$2/cmdline" "$out" || exit
{ id; readlink "/proc/$2/cwd"; umask; ulimit -Sn; } >"$out/process"
: >"$out/done"
echo "output of $1"
"""
SENDMAIL = """#!/bin/sh
{ echo "$(id -un) $*"; cat; } >/run/mail/.$$ && mv /run/mail/.$$ "/run/mail/$(date +%s).$$"
"""


def fetch_cron(package, folder):
    """Unpacks `cron` or `cronie` of Debian 13 with its C library, and returns the folder of their files."""
    for name in ("lists/partial", "cache/archives/partial"):
        (folder / name).mkdir(parents=True)
    (folder / "sources.list").write_text("deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian trixie main\n")
    apt = ["apt-get", "-qq", f"-oDir::Etc::sourcelist={folder}/sources.list", f"-oDir::Etc::sourceparts={folder}/none",
           f"-oDir::State::lists={folder}/lists", f"-oDir::Cache={folder}/cache", "-oAPT::Sandbox::User=root"]
    subprocess.run([*apt, "update"], check=True)
    subprocess.run([*apt, "download", f"{package}/trixie", "libc6/trixie", "libselinux1/trixie"], check=True, cwd=folder)
    for file in folder.glob("*.deb"):
        subprocess.run(["dpkg-deb", "-x", file, folder / "files"], check=True)
    return folder / "files"


class CronHost:
    """`fetched`: from fetch_cron; None: the cron of this machine."""

    def __init__(self, name, users=(), fetched=None):
        self.name, self.fetched = name, fetched
        self.program = "crond" if fetched and (fetched / "usr/sbin/crond").exists() else "cron"
        self.root = Path(tempfile.mkdtemp(prefix="chronos-cron-"))
        self.root.chmod(0o755)
        self.uids = {user: 0 if user == "root" else 31000 + i for i, user in enumerate(["root", *sorted(set(users) - {"root"})])}
        self.crontabs, self.kills = {}, []
        self.cron = self.agent = self.restarter = None
        self.is_closing = False
        self.make_system()
        self.make_users()

    def path(self, of_host):
        return self.root / of_host.lstrip("/")

    def put(self, of_host, text, mode=0o644):
        self.path(of_host).write_text(text)
        self.path(of_host).chmod(mode)

    def make_system(self):
        for folder in (*OWN_FOLDERS, "/etc/cron.d", "/etc/default", "/run/out", "/run/mail", SPOOL, "/home"):
            self.path(folder).mkdir(parents=True)
        for folder in ("/run/out", "/run/mail"):
            self.path(folder).chmod(0o1777)
        subprocess.run(["cp", "-a", *(f"/etc/{name}" for name in OF_ETC if os.path.lexists(f"/etc/{name}")), self.path("/etc")], check=True)
        self.put("/etc/nsswitch.conf", "passwd: files\ngroup: files\nshadow: files\n")
        self.put("/etc/environment", 'SITE=berlin\nPATH="/usr/local/bin:/usr/bin:/bin"\n')
        self.put("/etc/default/locale", "")
        shutil.rmtree(self.path("/etc/security/limits.d"), ignore_errors=True)
        self.put("/etc/security/limits.conf", "* - nofile 777\nroot - nofile 888\n")
        self.put("/run/probe", PROBE, 0o755)
        self.put("/usr/sbin/sendmail", SENDMAIL, 0o755)
        shutil.copy("/usr/sbin/unix_chkpwd", self.path("/usr/sbin"))  # the PAM of Debian 13 reads /etc/shadow only through it
        shutil.copy((self.fetched or Path("/")) / "usr/sbin" / self.program, self.path("/usr/sbin"))
        if self.fetched:
            shutil.copytree(self.fetched / "etc/pam.d", self.path("/etc/pam.d"), dirs_exist_ok=True)

    def make_users(self):
        accounts = {**self.uids, "nobody": 65534}
        self.put("/etc/passwd", "".join(f"{user}:x:{uid}:{uid}::{self.root}/home/{user}:/bin/bash\n" for user, uid in accounts.items()))
        self.put("/etc/shadow", "".join(f"{user}:*:19000:0:99999:7:::\n" for user in accounts), 0o600)
        self.put("/etc/group", "".join(f"{user}:x:{uid}:\n" for user, uid in accounts.items()) + f"staff:x:50:{','.join(self.uids)}\n")
        for user, uid in self.uids.items():
            self.path(f"/home/{user}").mkdir()
            os.chown(self.path(f"/home/{user}"), uid, uid)

    def write(self, of_host, content):
        """Makes a crontab."""
        path = self.path(of_host)
        path.write_bytes(content)
        path.chmod(0o600 if of_host.startswith(SPOOL) else 0o644)
        if of_host.startswith(SPOOL):
            os.chown(path, self.uids[path.name], 50)
        self.crontabs[of_host] = self.describe(of_host)

    def describe(self, of_host):
        status = self.path(of_host).stat()
        return self.path(of_host).read_bytes(), status.st_uid, status.st_gid, status.st_mode

    def markers(self):
        return sum(self.describe(path)[0].count(b"#chronos:") for path in self.crontabs)

    # --- processes ---

    def cron_command(self):
        command = [f"/usr/sbin/{self.program}", "-n" if self.program == "crond" else "-f"]
        if not self.fetched:
            return command
        loader = next(self.fetched.glob("usr/lib/*/ld-linux*"))
        return [str(loader), "--library-path", str(loader.parent), *command]

    def start(self, token):
        script = "".join(f'mount --bind "$0{folder}" {folder} && ' for folder in OWN_FOLDERS) + ': >/run/mounted && exec "$@"'
        self.cron = subprocess.Popen(["unshare", "--mount", "--propagation", "private", "sh", "-c", script, self.root, *self.cron_command()],
                                     env={"PATH": os.environ["PATH"]}, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, umask=0o022)
        wait_for(self.path("/run/mounted").exists, f"the mounts of {self.name}")
        self.agent = Agent(self.name, wrapper=["nsenter", f"--mount=/proc/{self.cron.pid}/ns/mnt"],
                           environment={"LD_PRELOAD": str(BUILD / "tests" / "kill_at_step.so"), "KILL_AT": str(self.root / "kill")})
        self.agent.join(token, "--allow-adopt", "--allow-user", ",".join(self.uids)).spawn()
        self.restarter = threading.Thread(target=self.restart_agent)
        self.restarter.start()

    def restart_agent(self):
        """As systemd does."""
        while self.agent.process.wait() == -9 and not self.is_closing and (self.root / "kill.done").exists():
            self.kills.append((self.root / "kill.done").read_text())
            (self.root / "kill.done").unlink()
            self.agent.spawn()

    def kill_agent_at(self, step):
        """See kill_at_step.c; None: no more."""
        if step is None:
            (self.root / "kill").unlink(missing_ok=True)
        else:
            (self.root / "kill").write_text(str(step))

    def close(self):
        self.is_closing = True
        if self.agent:
            self.agent.close()
        if self.restarter:
            self.restarter.join()
        if self.cron:
            self.cron.kill()
            self.cron.wait()
        shutil.rmtree(self.root, ignore_errors=True)

    # --- what has run ---

    def starts(self):
        """For each NAME of a probe, its starts in order."""
        found = {}
        for folder in sorted((done.parent for done in self.path("/run/out").glob("*/done")), key=lambda folder: folder.name.split(".")[1]):
            found.setdefault(folder.name.split(".")[0], []).append(Start(folder))
        return found

    def mails(self, minute):
        """The texts, each after a line with the user and the arguments of sendmail."""
        return [path.read_text() for path in self.path("/run/mail").glob("[0-9]*") if int(path.name.split(".")[0]) // 60 == minute]


class Start:
    def __init__(self, folder):
        self.folder, self.minute = folder, int(folder.name.split(".")[1]) // 60

    def variables(self):
        return dict(entry.split(b"=", 1) for entry in (self.folder / "environ").read_bytes().split(b"\0") if entry)

    def is_by_agent(self):
        return b"CHRONOS_JOB_ID" in self.variables()

    def surroundings(self):
        variables = {name: value for name, value in self.variables().items() if not name.startswith((b"CHRONOS_", b"TRACEPARENT"))}
        return {"variables": variables, **{name: (self.folder / name).read_bytes() for name in ("cmdline", "input", "process")}}
