"""Small programs in C that the suite compiles for itself."""
import json
import subprocess
from pathlib import Path

from load import read_report
from servers import BenchError

HERE = Path(__file__).resolve().parent
LIBRARIES = {"curl_loop": ["-lcurl"]}


def build(work, name):
    program = work / name
    if not program.exists():
        subprocess.run(["cc", "-std=c23", "-D_GNU_SOURCE", "-O2", str(HERE / f"{name}.c"), "-o", str(program), *LIBRARIES.get(name, [])], check=True)
    return program


def start(work, name, *arguments, environment=None):
    return subprocess.Popen([str(build(work, name)), *map(str, arguments)], stdout=subprocess.PIPE, text=True, env=environment)


def finish(process):
    """The values of its line "BENCH {...}"."""
    output, _ = process.communicate()
    lines = [line for line in output.splitlines() if line.startswith("BENCH ")]
    if process.returncode != 0 or not lines:
        raise BenchError(f"{process.args}: exit {process.returncode}\n{output}")
    return json.loads(lines[-1][6:])


def flood(work, port, rate, seconds, connections, paths):
    """Changes jobs at a fixed rate; `paths` is a file with their paths."""
    command = [str(build(work, "flood")), *map(str, (port, rate, seconds, connections, paths))]
    done = subprocess.run(command, capture_output=True, text=True)
    return read_report(command, done.returncode, done.stdout, done.stderr)


def write_paths(chronos, folder, count):
    """A file with the paths of the jobs that create_jobs made."""
    jobs = chronos.get_json(f"/api/v1/jobs?limit={count}&tag.team=backend")["jobs"]
    path = folder / "paths"
    path.write_text("".join(f"/api/v1/jobs/{job['id']}\n" for job in jobs))
    return str(path)
