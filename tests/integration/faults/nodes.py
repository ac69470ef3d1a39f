"""Real daemons in the namespaces of network.py, with real configuration files, and the faults of their machines."""
import hashlib
import http.client
import json
import os
import shutil
import signal
import struct
import subprocess
import threading
import time
import uuid
from contextlib import contextmanager
from pathlib import Path

import disks
from support.harness import BUILD, Answer, wait_for
from support.network import ALONG, MOVED, address, run

HERE = Path(__file__).resolve().parent
# As in the documentation, but with a lease that is short enough for a test. Nodes write snapshots every few seconds.
ELECTION_S, LEASE_S = 1.0, 9.0
FAILOVER_S = {"patient": 18}  # by job; with so short a lease, the others wait for no node
DEFAULT_LEASE_S = 30.0  # with agents: the longest that they get, so a movable run ends only 3 s before its host is given up
PATIENCE_S = 60
JOBS = "/api/v1/jobs"
CLIENT_TIMEOUT_S = 3.0  # for clients that write and read all the time
TOKEN = f"chr_{1:064x}"  # of the administrator
SECRET = "invented-for-the-fault-tests"
WITH_SECRET = {"env": {"SECRET": "${var:SECRET}"}}


def build_shim(folder):
    library = folder / "shim.so"
    run("gcc", "-O2", "-Wall", "-Werror", "-shared", "-fPIC", "-o", library, HERE / "shim.c")
    return library


def request(number, method, path, body=None, headers=None, timeout=10.0):
    """Raises ConnectionRefusedError or OSError. The calling process must be in the switch's namespace."""
    connection = http.client.HTTPConnection(address(number), 8080, timeout=timeout)
    try:
        data = None if body is None else json.dumps(body)
        headers = {"Authorization": f"Bearer {TOKEN}", **({"Content-Type": "application/json"} if body is not None else {}), **(headers or {})}
        connection.request(method, path, data, headers)
        answer = connection.getresponse()
        return Answer(answer.status, answer.headers, answer.read())
    finally:
        connection.close()


def certain(exchange):
    """Repeats a request that was not executed, and one that may have been. Only for creating things with a name. Returns the response."""
    end = time.monotonic() + 60
    while True:
        try:
            answer = exchange()
            if answer.status not in (503, 504):
                return answer
            last = answer
        except OSError as reason:
            last = reason
        if time.monotonic() > end:
            raise AssertionError(f"in vain for a minute: {last}")
        time.sleep(0.1)


def read_process(pid, name):
    """Empty if the process is gone."""
    try:
        return Path(f"/proc/{pid}/{name}").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return ""


def send(pids, number):
    for pid in pids:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            pass


def power_off(*machines):
    """No process can react, no peer gets a reset, and the disks lose what was not synced."""
    begin = time.time()
    for machine in machines:
        machine.freeze()
    for machine in machines:
        machine.unplug()
        machine.disk.cut_power()
    for machine in machines:
        machine.kill_processes()
        machine.note("power cut", begin)
        wait_for(machine.disk.unmount, f"the disk of {machine.name} to be unused", PATIENCE_S)
        machine.disk.mount()


class Machine:
    """The disk, the clock, the cable and the processes of a node or a host. `build` has the programs for its next start."""

    def __init__(self, cluster, number, name):
        self.cluster, self.number, self.name = cluster, number, name
        self.folder = cluster.folder / self.name
        self.network, self.build, self.process, self.skips_syncs = cluster.network, cluster.build, None, False
        self.disk = disks.Disk(cluster.folder / "disks" / name)
        self.data = self.disk.path / "data"
        self.control = self.folder / "control"
        self.log_path = self.folder / "log"
        self.environment = {"PATH": os.environ["PATH"], "LD_PRELOAD": str(cluster.shim), "SHIM_CONTROL": str(self.control)}
        self.folder.mkdir()
        self.disk.create()
        self.data.mkdir(0o700)
        self.set_control()
        self.boot()

    def note(self, what, begin=None):
        """For check_starts.py."""
        self.cluster.events.append({"node": self.name, "what": what, "begin": begin or time.time(), "end": time.time()})

    def boot(self):
        (self.folder / "boot_id").write_text(f"{uuid.uuid4()}\n")

    def inside(self, *wrapper):
        """The beginning of a command that runs on this machine."""
        return [*ALONG, "ip", "netns", "exec", self.network.of(self.number),
                "sh", "-c", 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', str(self.folder / "boot_id"),
                *wrapper, "env", "-i", *(f"{k}={v}" for k, v in self.environment.items())]

    def power_on(self):
        self.plug()
        self.boot()
        self.start()

    def unplug(self):
        run("ip", "-n", self.network.switch, "link", "set", f"p{self.number}", "nomaster")

    def plug(self):
        run("ip", "-n", self.network.switch, "link", "set", f"p{self.number}", "master", "br0")

    # --- processes ---

    def pids(self, *names):
        """The processes of this machine, or those with one of these names."""
        pids = map(int, run("ip", "netns", "pids", self.network.of(self.number)).split())
        return {pid for pid in pids if not names or read_process(pid, "comm").strip() in names}

    def freeze(self):
        """Stops all processes, also those that were being forked."""
        frozen = set()
        while new := self.pids() - frozen:
            send(new, signal.SIGSTOP)
            frozen |= new
        return frozen

    def kill_processes(self):
        send(self.freeze(), signal.SIGKILL)
        self.process.kill()  # it may not have entered its network yet
        self.process.wait()
        wait_for(lambda: not self.pids(), f"the processes of {self.name} to end", PATIENCE_S)

    # --- disk and clock ---

    def wipe(self):
        for path in self.data.iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()

    def put_back(self, copy):
        self.wipe()
        run("cp", "-a", "--sparse=always", f"{copy}/.", self.data)
        shutil.rmtree(copy)
        self.disk.sync()

    def skip_syncs(self):
        """From now on, the programs behave like a build without fsync and fdatasync."""
        self.disk.sync()
        self.skips_syncs = True
        self.set_control()

    def set_control(self, clock_offset_s=0.0, sync_delay_s=0.0):
        """Writes the data for shim.c; keeps the file itself, because it is mapped."""
        self.control.touch()
        with open(self.control, "r+b", buffering=0) as file:
            file.write(struct.pack("qqq", int(clock_offset_s * 1e9), int(sync_delay_s * 1e6), self.skips_syncs))


class Node(Machine):
    def __init__(self, cluster, number, peers, bootstrap):
        super().__init__(cluster, number, f"chronos-{number}")
        self.environment["SERVICE_RESTART_SIGNAL"] = "SIGINT"  # as in the unit
        self.frozen = self.is_stopped = self.is_moved = False
        self.configure(peers, bootstrap)

    def link_address(self):
        return f"{address(self.number + MOVED * self.is_moved)}:7000"

    def move(self):
        """For the next configure(). Clients keep the first address."""
        self.cluster.network.add_second_address(self.number)
        self.is_moved = not self.is_moved

    def configure(self, peers, bootstrap=False):
        """Only a cluster without tokens uses the arguments."""
        listed = ", ".join(f'"{p.link_address()}"' for p in peers)
        members = "" if self.cluster.has_tokens else f"peers: [{listed}]\n    bootstrap: {str(bootstrap).lower()}"
        secrets = "" if self.cluster.has_tokens else f"secrets: {{key_file: {self.cluster.folder}/secrets.key}}"
        lease_s = DEFAULT_LEASE_S if self.cluster.takes_agents else LEASE_S
        agents = f"agents: {{address: '{address(self.number)}:7100'}}" if self.cluster.takes_agents else ""
        (self.folder / "chronos.yaml").write_text(f"""
cluster:
  node_id: {self.name}
  data_dir: {self.data}
  raft:
    address: {self.link_address()}
    {members}
    heartbeat_timeout: {int(ELECTION_S * 500)}ms
    election_timeout: {int(ELECTION_S * 1000)}ms
    snapshot_threshold: 1000
server:
  http:
    address: {address(self.number)}:8080
storage:
  backend: {self.cluster.backend}
  min_free: 16MiB
  executions_per_job: 1000000
executors:
  lease_timeout: {int(lease_s * 1000)}ms
  shell: {{}}
scheduler:
  grace: 1s
auth:
  tokens_file: {self.cluster.folder}/tokens
{secrets}
{agents}
""")

    # --- life ---

    def start(self, *arguments):
        # The links have no TLS before the first join token, or never. Earlier releases do not know the key.
        trust = ("CHRONOS_SECURITY_TRUSTED_NETWORK=true",) if self.build == BUILD else ()
        command = [*self.inside(), *trust, str(self.build / "bin" / "chronos"), "--config", str(self.folder / "chronos.yaml"), *arguments]
        self.note("start")
        with open(self.log_path, "ab") as log:
            self.log_from = log.tell()
            self.is_stopped = False
            # In its own session, as a service is. The kernel shares the CPU by sessions, so busy clients do not starve the node.
            self.process = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                            start_new_session=True)
        return self

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def log(self):
        """The log of this start."""
        with open(self.log_path, "rb") as log:
            log.seek(self.log_from)
            return log.read().decode(errors="replace")

    def join(self, token):
        """Starts with an empty disk, as after an installation."""
        wait_for(self.start().is_ready, f"{self.name} to be ready", PATIENCE_S)
        self.ctl("node", "join", token, "--name", self.name)

    def kill9(self):
        """Kills only the daemon."""
        begin = time.time()
        self.process.kill()
        self.process.wait()
        self.note("daemon killed", begin)

    def restart(self, build=None):
        """As `systemctl restart`, after the installation of `build`."""
        self.stop(signal.SIGINT)
        self.build = build or self.build
        return self.start()

    def stop(self, number=signal.SIGTERM):
        """Stops the node as an operator does. Waits for the end of its start, during which a signal ends it like any program."""
        wait_for(lambda: "chronos started" in self.log() or not self.runs(), f"{self.name} to start", PATIENCE_S)
        self.is_stopped = True
        self.process.send_signal(number)
        code = self.process.wait(timeout=PATIENCE_S)
        assert code == 0, f"{self.name} was stopped and ended with {code}:\n{self.log()[-3000:]}"

    def pause(self):
        """Stops only the daemon."""
        self.process.send_signal(signal.SIGSTOP)
        self.frozen = True

    def thaw(self):
        self.frozen = False
        self.process.send_signal(signal.SIGCONT)

    # --- faults of its machine ---

    def copy_disk(self):
        """As the snapshot of a virtual machine: all files of one moment. Returns the copy."""
        copy = self.folder / "old-data"
        self.pause()
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)  # all its threads
        frozen = self.freeze()
        run("cp", "-a", "--sparse=always", self.data, copy)
        send(frozen, signal.SIGCONT)
        self.thaw()
        return copy

    # --- requests ---

    def request(self, *arguments, **more):
        return request(self.number, *arguments, **more)

    def ctl(self, *words, stdin="", check=True):
        done = subprocess.run([BUILD / "bin" / "chronosctl", "-s", f"{address(self.number)}:8080", *words], input=stdin, text=True,
                              env={"HOME": str(self.folder), "CHRONOS_TOKEN": TOKEN}, capture_output=True, check=False)
        assert done.returncode == 0 or not check, f"chronosctl {' '.join(words[:3])} on {self.name}: {done.stderr}"
        return done

    def invite(self, *flags):
        return self.ctl("node", "token", "create", "-o", "name", *flags).stdout.split()[-1]

    def read_list(self, path, member):
        """Reads all pages from the node's own state, which has everything that was committed before."""
        items, cursor = [], ""
        while cursor is not None:
            page = certain(lambda: self.request("GET", f"{path}?limit=1000&consistent=true{cursor}"))
            assert page.status == 200, page
            items += page.json[member]
            cursor = f"&cursor={page.json['next_cursor']}" if page.json["next_cursor"] else None
        return items

    def status(self):
        """None if it does not respond."""
        try:
            answer = self.request("GET", "/api/v1/cluster/status", timeout=2)
        except OSError:
            return None
        return answer.json if answer.status == 200 else None

    def is_ready(self):
        assert self.runs(), f"{self.name} ended with {self.process.poll()}:\n{self.log()[-3000:]}"
        try:
            return self.request("GET", "/ready", timeout=2).status == 200
        except OSError:
            return False


class Gate:
    """Clients pass it for each change, so that a fault can hold them."""

    def __init__(self):
        self.changed, self.inside, self.is_closed = threading.Condition(), 0, False

    @contextmanager
    def passing(self):
        with self.changed:
            self.changed.wait_for(lambda: not self.is_closed)
            self.inside += 1
        try:
            yield
        finally:
            with self.changed:
                self.inside -= 1
                self.changed.notify_all()

    @contextmanager
    def closed(self):
        """Waits until no client has a request open."""
        with self.changed:
            self.is_closed = True
            self.changed.wait_for(lambda: not self.inside)
        try:
            yield
        finally:
            with self.changed:
                self.is_closed = False
                self.changed.notify_all()


class Cluster:
    def __init__(self, folder, network, size, backend="lmdb", takes_agents=False, has_tokens=True, build=BUILD):
        self.folder, self.network, self.backend, self.takes_agents = folder, network, backend, takes_agents
        self.has_tokens, self.build, self.events = has_tokens, build, []
        self.rotating = threading.Lock()  # whoever holds it keeps rotations.py from beginning a rotation
        disks.make_folder(folder / "disks")
        for name, text in (("tokens", f"admin:{hashlib.sha256(TOKEN.encode()).hexdigest()}\n"), ("secrets.key", "ab" * 32), ("secret", SECRET)):
            (folder / name).touch(0o600)
            (folder / name).write_text(text)
        self.shim = build_shim(folder)
        self.clock_set_at = 0.0
        self.gate = Gate()
        self.nodes = []
        for number in range(1, size + 1):
            self.add(bootstrap=number == 1)

    def add(self, bootstrap=False):
        number = len(self.nodes) + 1
        self.network.add(number)
        self.nodes.append(Node(self, number, self.nodes, bootstrap))
        return self.nodes[-1]

    def form(self):
        """Starts the nodes as the documentation says: the first one is the leader before the others join."""
        first = self.nodes[0]
        for node in self.nodes:
            if self.has_tokens and node is not first:
                node.join(first.invite())
            else:
                wait_for(node.start().is_ready, f"{node.name} to be ready", PATIENCE_S)
        self.settle()
        first.ctl("variable", "set", "SECRET", "--secret", stdin=SECRET)

    def await_keys(self, member=None):
        """Waits until no node rotates its key, and returns the keys by name."""
        def keys():
            pins = certain(lambda: (member or self.nodes[0]).request("GET", "/api/v1/cluster/keys?consistent=true")).json["nodes"]
            return not any(pin["rotating"] for pin in pins) and {pin["node_id"]: pin["public_key"] for pin in pins}
        return wait_for(keys, "the rotations of keys to end", PATIENCE_S) if self.has_tokens else {}

    def await_level(self, level):
        wait_for(lambda: all((n.status() or {}).get("feature_level") == level for n in self.nodes), f"feature level {level}", PATIENCE_S)

    def leaks(self):
        """Messages about the files of nodes that have the secret in clear text."""
        found = run("grep", "-rlF", SECRET, *(path for node in self.nodes for path in (node.data, node.log_path)), check=False)
        return [f"{path} has the secret" for path in found.splitlines()]

    def members(self):
        return [n for n in self.nodes if n.runs()]

    def settle(self, deadline_s=PATIENCE_S):
        """Waits until every member runs, votes, agrees on one leader, and has the same entries."""
        def agreed():
            states = [n.status() for n in self.nodes]
            if not all(states):
                return None
            leaders = {s["leader_id"] for s in states}
            voters = all(len(s["peers"]) == len(self.nodes) and all(p["state"] != "Learner" for p in s["peers"]) for s in states)
            return voters and len(leaders) == 1 and None not in leaders and all(n.is_ready() for n in self.nodes)
        wait_for(agreed, "all nodes to agree on a leader", deadline_s)

    def leader(self):
        """The node that says it is the leader, with the highest term; None if there is none."""
        states = [(s["term"], n) for n in self.members() if not n.frozen and (s := n.status()) and s["is_leader"]]
        return max(states, key=lambda pair: pair[0])[1] if states else None

    def await_leader(self):
        return wait_for(self.leader, "a leader", PATIENCE_S)

    def dead(self):
        """Nodes that ended by themselves. Call it only while all nodes should run."""
        return [n for n in self.nodes if not n.runs()]

    def close(self):
        for node in self.nodes:
            if node.runs():
                node.kill9()
