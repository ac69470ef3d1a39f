"""Ansible and Nomad with `count` hosts on loopback. Each yields a function that runs a shell script on all hosts, and waits.

The ports are fixed, so call them as root in a network namespace of your own.
"""
import contextlib
import itertools
import json
import os
import pwd
import shutil
import socket
import subprocess
import time
import urllib.request
from pathlib import Path

from support.harness import wait_for

SSH_PORT, NOMAD_PORT, NOMAD_SERVERS = 2222, 4000, 3
DEADLINE_S, POLL_S = 90, 0.02


@contextlib.contextmanager
def running(line, log_path, **more):
    with open(log_path, "wb") as log:
        process = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=log, stderr=log, **more)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


# --- Ansible ---

def write_ssh_files(folder, count):
    for key in ("host_key", "user_key"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / key], check=True)
    (folder / "known_hosts").write_text("bench " + (folder / "host_key.pub").read_text())
    (folder / "sshd_config").write_text(f"""
ListenAddress 127.0.0.1:{SSH_PORT}
HostKey {folder}/host_key
AuthorizedKeysFile {folder}/user_key.pub
AuthenticationMethods publickey
PidFile none
StrictModes no
UsePAM no
PermitUserRC no
SetEnv HOME={folder}
MaxStartups {2 * count}
""")
    (folder / "ssh_config").write_text(f"""
HostName 127.0.0.1
Port {SSH_PORT}
HostKeyAlias bench
UserKnownHostsFile {folder}/known_hosts
IdentityFile {folder}/user_key
IdentitiesOnly yes
BatchMode yes
""")


@contextlib.contextmanager
def ansible(folder, count):
    """With its fastest settings: the module `raw`, a fork for each host, and SSH connections that stay open."""
    folder.mkdir(mode=0o700)
    write_ssh_files(folder, count)
    Path("/run/sshd").mkdir(mode=0o755, exist_ok=True)  # sshd needs it, and its service has made none if it is off
    names = [f"host-{number}" for number in range(count)]
    (folder / "ansible.cfg").write_text(f"""
[defaults]
forks = {count}
[ssh_connection]
ssh_args = -F {folder}/ssh_config -o ControlMaster=auto -o ControlPersist=60s -o ControlPath={folder}/%n.control
usetty = false
""")
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "LC_ALL": "C.UTF-8", "ANSIBLE_CONFIG": str(folder / "ansible.cfg")}

    def run(script):
        done = subprocess.run(["ansible", "all", "-i", ",".join(names) + ",", "-m", "raw", "-a", script], env=environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout[-2000:] + done.stderr[-2000:]
    with running(["/usr/sbin/sshd", "-D", "-e", "-f", folder / "sshd_config"], folder / "sshd.log"):
        wait_for(lambda: listens(SSH_PORT), "sshd to listen")
        try:
            yield run
        finally:
            for control in folder.glob("*.control"):
                subprocess.run(["ssh", "-F", folder / "ssh_config", "-S", control, "-O", "exit", control.stem], capture_output=True)


# --- Nomad ---

def nomad_config(folder, number):
    """It looks for no cloud, Consul, Vault, Docker or update."""
    def port(member, kind):
        return NOMAD_PORT + 3 * member + ["http", "rpc", "serf"].index(kind)

    def servers(kind):
        return [f"127.0.0.1:{port(member, kind)}" for member in range(NOMAD_SERVERS)]
    config = {"name": f"nomad-{number}", "data_dir": str(folder / str(number)), "bind_addr": "127.0.0.1", "log_level": "warn",
              "disable_update_check": True, "disable_anonymous_signature": True,
              "ports": {kind: port(number, kind) for kind in ("http", "rpc", "serf")},
              "advertise": {kind: "127.0.0.1" for kind in ("http", "rpc", "serf")},
              "consul": {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False}}
    if number < NOMAD_SERVERS:
        return {**config, "server": {"enabled": True, "bootstrap_expect": NOMAD_SERVERS,
                                     "server_join": {"retry_join": servers("serf"), "retry_interval": "1s"}}}
    return {**config, "plugin": {"raw_exec": {"config": {"enabled": True}}},
            "client": {"enabled": True, "servers": servers("rpc"), "network_interface": "lo", "cpu_total_compute": 4000,
                       "gc_disk_usage_threshold": 100, "gc_inode_usage_threshold": 100,
                       "options": {"driver.allowlist": "raw_exec", "fingerprint.allowlist": "arch,cpu,host,memory,network,nomad,signal,storage"}}}


def ask_nomad(path, body=None):
    request = urllib.request.Request(f"http://127.0.0.1:{NOMAD_PORT}/v1/{path}", body and json.dumps(body).encode())
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=DEADLINE_S) as answer:
        return json.load(answer)


def run_sysbatch(name, script, count):
    """Without logs: their collector would be one more process for each task."""
    task = {"Name": "task", "Driver": "raw_exec", "Config": {"command": "/bin/sh", "args": ["-c", script]},
            "Resources": {"CPU": 20, "MemoryMB": 32}, "LogConfig": {"Disabled": True}}
    ask_nomad("jobs", {"Job": {"ID": name, "Type": "sysbatch", "TaskGroups": [{"Name": "group", "Tasks": [task]}]}})
    deadline = time.monotonic() + DEADLINE_S
    while (summary := ask_nomad(f"job/{name}/summary")["Summary"]["group"])["Complete"] < count:
        assert not summary["Failed"] and time.monotonic() < deadline, (summary, ask_nomad(f"job/{name}/allocations")[:1])
        time.sleep(POLL_S)


@contextlib.contextmanager
def nomad(program, folder, count):
    """Three servers and `count` clients. They run as `nobody`, so they leave the machine's cgroups and mounts alone."""
    assert shutil.which(program), f"there is no program {program}; see --nomad"
    user, numbers = pwd.getpwnam("nobody"), itertools.count()
    folder.mkdir()
    os.chown(folder, user.pw_uid, user.pw_gid)
    with contextlib.ExitStack() as stack:
        def start(members):
            for number in members:
                (folder / f"{number}.json").write_text(json.dumps(nomad_config(folder, number)))
                process = stack.enter_context(running([program, "agent", "-config", folder / f"{number}.json"], folder / f"{number}.log", cwd=folder,
                                                      env={"PATH": os.environ["PATH"]}, user=user.pw_uid, group=user.pw_gid, extra_groups=[]))
                started.append((process, folder / f"{number}.log"))

        def are_ready(hosts):
            for process, log in started:
                assert process.poll() is None, log.read_text()[-2000:]
            with contextlib.suppress(OSError):  # no port or no leader yet
                return sum(node["Status"] == "ready" and "raw_exec" in (node["Drivers"] or {}) for node in ask_nomad("nodes")) == hosts
        started = []
        start(range(NOMAD_SERVERS))
        wait_for(lambda: are_ready(0), "the servers of Nomad", DEADLINE_S)
        start(range(NOMAD_SERVERS, NOMAD_SERVERS + count))
        wait_for(lambda: are_ready(count), "the clients of Nomad", DEADLINE_S)
        yield lambda script: run_sysbatch(f"job-{next(numbers)}", script, count)
