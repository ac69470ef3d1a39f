#!/usr/bin/env python3
"""Packs a build as the archives of node and agent, each with its SBOM. release.sh calls it.

With --libraries, the prefix of libraries.sh, the archives get the private libraries, and must run on old systems and keep their size limits.
The same input gives the same bytes."""
import argparse
import gzip
import io
import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[1]
SIZE_MAX = {"chronos": 12_000_000, "chronos-agent": 5_000_000}
GLIBC_MAX = (2, 17)
GLIBC_FILES = re.compile(r"lib(c|m|dl|rt|pthread|resolv|util)\.so\.\d|ld-linux.*")
PRIVATE = "lib/chronos/private"
SETUP = "share/chronos/setup"  # the templates for install.sh
DOCS = "share/doc/chronos"
AGENT_PLUGINS = ("executor_shell",)  # the libraries of the others exceed the size on arm64
PLACES = {"@CMAKE_INSTALL_PREFIX@": "@PREFIX@", "@CMAKE_INSTALL_FULL_BINDIR@": "@PREFIX@/bin", "@CMAKE_INSTALL_FULL_SYSCONFDIR@": "@PREFIX@/etc",
          "@CMAKE_INSTALL_FULL_DATADIR@": "@PREFIX@/share"}
# Debian's packages whose code the node's program contains. All have the MIT licence.
COMPILED_IN = {"llhttp": "node-llhttp", "react": "node-react", "react-dom": "node-react-dom", "scheduler": "node-scheduler",
               "dagre": "node-dagre-layout", "graphlib": "node-graphlibrary", "lodash": "node-lodash", "marked": "node-marked",
               "bootstrap-icons": "bootstrap-icons"}


@dataclass
class File:
    content: bytes = b""
    mode: int = 0o644
    link: str = ""  # the path in the archive that a symbolic link names


@dataclass
class Component:
    name: str
    version: str
    licence: str  # an expression of SPDX
    purl: str
    licence_text: bytes


Files = dict[str, File]


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def program(path: Path) -> File:
    with tempfile.NamedTemporaryFile() as stripped:
        output(os.environ.get("STRIP", "strip"), "--strip-unneeded", "-o", stripped.name, path)
        return File(Path(stripped.name).read_bytes(), 0o755)


def template(path: str, mode: int = 0o644) -> File:
    """A file of the sources, with @PREFIX@ where it names the place of the installation."""
    return File(re.sub(r"@CMAKE_\w+@", lambda found: PLACES[found[0]], (SOURCE / path).read_text()).encode(), mode)


def agent_files(build: Path) -> Files:
    plugins = build / "lib/chronos/plugins"
    return {
        "bin/chronos": File(link="libexec/chronos/chronos-agent"),
        "libexec/chronos/chronos-agent": program(build / "lib/chronos/chronos-agent"),
        "libexec/chronos/chronos-shell-guardian": program(plugins / "chronos-shell-guardian"),
        "libexec/chronos/agent-setup": template("packaging/agent-setup", 0o755),
        **{f"libexec/chronos/{name}": template(f"packaging/systemd/{name}", 0o755) for name in ("end-runs", "prepare-runs-cgroup")},
        "lib/chronos/chronos-agent": File(link="libexec/chronos/chronos-agent"),
        "lib/chronos/chronos-plugin-host": program(build / "lib/chronos/chronos-plugin-host"),
        "lib/chronos/plugins/chronos-shell-guardian": File(link="libexec/chronos/chronos-shell-guardian"),
        **{f"lib/chronos/plugins/{path.name}": program(path) for path in plugins.glob("*.so") if path.stem in AGENT_PLUGINS},
        **{f"{SETUP}/systemd/{name}": template(f"packaging/systemd/{name}.in") for name in ("chronos-agent.service", "chronos-agent-runs.service")},
        **{f"{SETUP}/pam/{name}/chronos": template(f"packaging/pam/{name}/chronos") for name in ("debian", "fedora")},
        f"{SETUP}/sysusers/chronos-agent.conf": template("packaging/systemd/agent-sysusers.conf"),
        "share/man/man8/chronos-agent.8": template("docs/man/chronos-agent.8"),
        f"{DOCS}/LICENSE": template("LICENSE"),
    }


def node_files(build: Path, agent: Files) -> Files:
    """The node's archive has the agent, too."""
    plugins = [path for path in (build / "lib/chronos/plugins").glob("*.so") if (SOURCE / "plugins" / path.stem).is_dir()]
    monitoring = [path.relative_to(SOURCE) for name in ("prometheus", "grafana") for path in (SOURCE / "configs" / name).iterdir()]
    return agent | {
        **{f"bin/{name}": program(build / "bin" / name) for name in ("chronos", "chronosctl")},
        **{f"lib/chronos/plugins/{path.name}": program(path) for path in plugins if path.stem not in AGENT_PLUGINS},
        **{f"{SETUP}/systemd/{name}": template(f"packaging/systemd/{name}.in")
           for name in ("chronos.service", "chronos-commands.socket", "chronos-commands@.service", "run-as.conf", "webhook-only.conf")},
        f"{SETUP}/sysusers/chronos.conf": template("packaging/systemd/sysusers.conf"),
        f"{SETUP}/chronos.yaml": template("configs/chronos.yaml"),
        **{f"{SETUP}/systemd/{name}": template(f"packaging/systemd/{name}") for name in ("chronos-tmp.service", "chronos-cleanup.service")},
        **{f"libexec/chronos/{name}": template(f"packaging/systemd/{name}", 0o755) for name in ("after-stop", "before-removal")},
        "libexec/chronos/consent-setup": template("packaging/consent-setup", 0o755),
        "lib/chronos/chronos-supervisor": program(build / "lib/chronos/chronos-supervisor"),
        f"{SETUP}/chronos-setup": template("packaging/setup.in"),
        **{f"share/man/man{path.suffix[1:]}/{path.name}": template(f"docs/man/{path.name}") for path in (SOURCE / "docs/man").glob("*.[1-8]")},
        **{f"{DOCS}/{path}": template(str(path)) for path in monitoring},
    }


def needs(name: str, file: File) -> list[str]:
    """The private libraries that a file needs. Exits if it needs more than those and an old glibc."""
    if not file.content.startswith(b"\x7fELF"):
        return []
    with tempfile.NamedTemporaryFile() as copy:
        Path(copy.name).write_bytes(file.content)
        facts = output("readelf", "--wide", "--dynamic", "--version-info", copy.name)
    libraries = [library for library in re.findall(r"\(NEEDED\).*\[(.*)\]", facts) if not GLIBC_FILES.fullmatch(library)]
    faults = [f"needs {library}" for library in libraries if not library.startswith("libchronos-")]
    faults += [f"needs glibc 2.{minor}" for minor in re.findall(r"Name: GLIBC_2\.(\d+)\S* +Flags", facts) if (2, int(minor)) > GLIBC_MAX]
    faults += [f"searches {path}" for path in re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", facts) if not re.fullmatch(rf"\$ORIGIN(/\.\.)+/{PRIVATE}", path)]
    if faults:
        sys.exit(f"archives.py: {name} {', '.join(faults)}")
    return libraries


def add_libraries(files: Files, prefix: Path) -> list[Component]:
    waiting = list(files)
    while waiting:
        name = waiting.pop()
        for library in needs(name, files[name]):
            if f"{PRIVATE}/{library}" not in files:
                files[f"{PRIVATE}/{library}"] = File((prefix / "lib" / library).read_bytes())
                waiting.append(f"{PRIVATE}/{library}")
    rows = [line.split(None, 5) for line in (HERE / "libraries.txt").read_text().splitlines() if not line.startswith("#")]
    components = []
    for _, package, _, names, _, licence in rows:
        if any(f"{PRIVATE}/libchronos-{name}.so" in files for name in names.split(",")):
            purl = (prefix / "origins" / package / "purl").read_text()
            components.append(Component(package, re.split("[@?]", purl)[1], licence, purl, (prefix / "origins" / package / "licence").read_bytes()))
    return components


def compiled_in() -> list[Component]:
    components = []
    for name, package in COMPILED_IN.items():
        version = output("dpkg-query", "--show", "--showformat=${Version}", package)
        components.append(Component(name, version, "MIT", f"pkg:deb/debian/{package}@{version}", Path(f"/usr/share/doc/{package}/copyright").read_bytes()))
    return components


def sbom(name: str, version: str, commit: str, components: list[Component]) -> bytes:
    return json.dumps({
        "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
        "metadata": {"component": {"type": "application", "name": name, "version": version, "licenses": [{"expression": "Apache-2.0"}],
                                   "properties": [{"name": "commit", "value": commit}]}},
        "components": [{"type": "library", "name": part.name, "version": part.version, "purl": part.purl.replace("+", "%2B"),
                        "licenses": [{"expression": part.licence}]} for part in components]}, indent=2).encode() + b"\n"


def pack(top: str, files: Files, level: int) -> bytes:
    folders = {str(folder) for name in files for folder in Path(top, name).parents[:-1]}
    entries: dict[str, File | None] = {**dict.fromkeys(folders), **{f"{top}/{name}": file for name, file in files.items()}}
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name, file in sorted(entries.items()):
            entry = tarfile.TarInfo(name)
            entry.mtime, entry.mode = int(os.environ["SOURCE_DATE_EPOCH"]), 0o755
            if file is None:
                entry.type = tarfile.DIRTYPE
            elif file.link:
                entry.type, entry.linkname = tarfile.SYMTYPE, os.path.relpath(f"{top}/{file.link}", os.path.dirname(name))
            else:
                entry.size, entry.mode = len(file.content), file.mode
            archive.addfile(entry, io.BytesIO(file.content) if file else None)
    return gzip.compress(packed.getvalue(), level, mtime=0)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for flag in ("--version", "--commit", "--architecture"):
        parser.add_argument(flag, required=True)
    parser.add_argument("--libraries", type=Path)
    parser.add_argument("build", type=Path)
    parser.add_argument("out", type=Path)
    given = parser.parse_args()
    agent = agent_files(given.build)
    for name, files in (("chronos", node_files(given.build, agent)), ("chronos-agent", agent)):
        top = f"{name}-{given.version}-linux-{given.architecture}"
        if given.libraries:
            components = add_libraries(files, given.libraries) + (compiled_in() if name == "chronos" else [])
            files |= {f"{DOCS}/licences/{part.name}.txt": File(part.licence_text) for part in components}
            files[f"{DOCS}/sbom.cdx.json"] = File(sbom(name, given.version, given.commit, components))
            (given.out / f"{top}.cdx.json").write_bytes(files[f"{DOCS}/sbom.cdx.json"].content)
        archive = pack(top, files, 9 if given.libraries else 1)
        if given.libraries and len(archive) > SIZE_MAX[name]:
            sys.exit(f"archives.py: {top}.tar.gz has {len(archive):,} bytes; the limit is {SIZE_MAX[name]:,}")
        (given.out / f"{top}.tar.gz").write_bytes(archive)


if __name__ == "__main__":
    main()
