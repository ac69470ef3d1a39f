"""A real Docker in a Linux of its own, for the tests of this folder."""
import json
import os
import re
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from support import uml
from support.harness import BUILD, wait_for

WORK = Path("/run/test")
DOCKER = ["docker", "--host", f"unix://{WORK}/docker.sock"]
# Flags of `docker run` that give `--jobs docker:` one job.
LABELLED = ["--user", "root", "--network", "host", "--volume", f"{WORK}/docker.sock:/var/run/docker.sock",
            "--label", "chronos.job-local.hello.schedule=@every 2s", "--label", "chronos.job-local.hello.command=/bin/sh -c 'echo hello from labels'"]


def call(*command, text=None, home=WORK / "admin"):
    done = subprocess.run(command, input=text, env={"PATH": os.environ["PATH"], "HOME": str(home)}, capture_output=True, check=False)
    assert done.returncode == 0, done
    return done.stdout


def serve(*command):
    log = WORK / f"{command[0]}.log"
    with open(log, "wb") as output:
        process = subprocess.Popen(command, stdout=output, stderr=output)
    unittest.addModuleCleanup(process.wait)
    unittest.addModuleCleanup(process.terminate)
    return process, log


def await_socket(server, family, address):
    def listens():
        assert server[0].poll() is None, server[1].read_text()
        with socket.socket(family) as client:
            return client.connect_ex(address) == 0
    wait_for(listens, address)


def start_docker():
    (WORK / "containerd.toml").write_text(f"""version = 2
root = "{WORK}/containerd"
state = "{WORK}/containerd-state"
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
grpc.address = "{WORK}/containerd.sock"
""")
    await_socket(serve("containerd", "--config", WORK / "containerd.toml"), socket.AF_UNIX, f"{WORK}/containerd.sock")
    has_key = b"version 20." in call("dockerd", "--version")  # it would write to /etc
    (WORK / "daemon.json").write_text(json.dumps({
        "hosts": [DOCKER[2]], "containerd": f"{WORK}/containerd.sock", "data-root": f"{WORK}/docker", "exec-root": f"{WORK}/docker-state",
        "pidfile": f"{WORK}/docker.pid", "storage-driver": "vfs", "bridge": "none", "iptables": False, "ip6tables": False, "ip-forward": False,
        "ip-masq": False, "userland-proxy": False, **({"deprecated-key-path": f"{WORK}/key.json"} if has_key else {})}))
    await_socket(serve("dockerd", "--config-file", WORK / "daemon.json"), socket.AF_UNIX, f"{WORK}/docker.sock")


def start_proxy(guide, idle_timeout):
    """A real HAProxy that allows only the calls which the guide lists, and cuts a connection that is silent for so long."""
    calls = re.findall(r"`(GET|HEAD|POST|PUT|DELETE) (/[\w/]+)`", guide)
    rules = "".join(f"  http-request allow if {{ method {method} }} {{ path_reg ^(/v[0-9.]+)?{path.replace('ID', '.+')}$ }}\n" for method, path in calls)
    (WORK / "haproxy.cfg").write_text(f"""global
  maxconn 100
defaults
  mode http
  option http-server-close
  timeout connect 5s
  timeout client {idle_timeout}
  timeout server {idle_timeout}
listen engine
  bind 127.0.0.1:2375
{rules}  http-request deny
  server docker {WORK}/docker.sock
""")
    await_socket(serve("haproxy", "-db", "-f", WORK / "haproxy.cfg"), socket.AF_INET, ("127.0.0.1", 2375))


def run_in_machine(file, memory="1G", cases=(), **environment):
    programs = subprocess.run(["sh", Path(__file__).with_name("install.sh")], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    code, said = uml.run(["unshare", "--net", "--mount", sys.executable, "-B", Path(file).resolve(), "-v", *cases, *sys.argv[1:]], memory=memory, deadline_s=900, environment={
        **environment, "IN_MACHINE": "1", "CHRONOS_BUILD": str(BUILD), "CHRONOS_TEST_DEADLINE": "120", "PATH": f"{programs}/usr/sbin:{programs}/usr/bin:{os.environ['PATH']}"})
    print(said)
    return code


def run_in_machines(file, groups, **more):
    """Gives each group of classes a machine and a deadline of its own, unless the command line chooses cases."""
    return max(run_in_machine(file, cases=cases, **more) for cases in ([[]] if sys.argv[1:] else groups))
