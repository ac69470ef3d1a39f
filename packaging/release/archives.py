#!/usr/bin/env python3
"""Packs a build as the archives of node and agent, each with its SBOM. release.sh calls it.

With --libraries, the prefix of libraries.sh, the archives get the private libraries, and must run on old systems and keep their size limits.
With --glibc, the folder of glibc.sh, it also packs the layer for container images.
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
LAYER_EXTRA_MAX = 3_000_000  # beyond the node's archive
LAYER_HOME = "/opt/chronos"  # the kernel needs the absolute path of a program's loader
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
        "lib/chronos/plugins/chronos-list-files": program(plugins / "chronos-list-files"),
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
        "lib/chronos/plugins/chronos-ssh": program(build / "lib/chronos/plugins/chronos-ssh"),
        **{f"{SETUP}/systemd/{name}": template(f"packaging/systemd/{name}.in")
           for name in ("chronos.service", "chronos-commands.socket", "chronos-commands@.service", "chronos-crontabs.service", "run-as.conf",
                        "webhook-only.conf")},
        f"{SETUP}/sysusers/chronos.conf": template("packaging/systemd/sysusers.conf"),
        f"{SETUP}/chronos.yaml": template("configs/chronos.yaml"),
        **{f"{SETUP}/systemd/{name}": template(f"packaging/systemd/{name}")
           for name in ("chronos-tmp.service", "chronos-cleanup.service", "chronos-crontabs.timer")},
        **{f"libexec/chronos/{name}": template(f"packaging/systemd/{name}", 0o755) for name in ("before-start", "after-stop", "before-removal")},
        "libexec/chronos/consent-setup": template("packaging/consent-setup", 0o755),
        **{f"lib/chronos/{name}": program(build / "lib/chronos" / name) for name in ("chronos-supervisor", "chronos-docker-jobs")},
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
            components.append(component_of(package, licence, prefix / "origins" / package))
    return components


def with_loader(file: File, loader: str) -> File:
    """RPATH, unlike RUNPATH, also applies to plugins and their libraries. Unlike a variable, it reaches no job."""
    if not file.content.startswith(b"\x7fELF"):
        return file
    with tempfile.NamedTemporaryFile() as copy:
        Path(copy.name).write_bytes(file.content)
        if " INTERP " not in output("readelf", "--wide", "--program-headers", copy.name):
            return file
        folder = f"{LAYER_HOME}/{PRIVATE}"
        output(os.environ.get("PATCHELF", "patchelf"), "--set-interpreter", f"{folder}/{loader}", "--force-rpath", "--set-rpath", folder, copy.name)
        return File(Path(copy.name).read_bytes(), file.mode)


def layer_files(node: Files, glibc: Path) -> Files:
    """The node with a C library of its own, and without what only systemd needs."""
    [loader] = (glibc / "lib").glob("ld-linux*")
    wanted = ("bin/", "lib/", "libexec/chronos/chronos-", f"{DOCS}/LICENSE")
    files = {name: with_loader(file, loader.name) for name, file in node.items() if name.startswith(wanted)}
    return files | {f"{PRIVATE}/{path.name}": File(path.read_bytes(), 0o755) for path in (glibc / "lib").iterdir()}


def component_of(name: str, licence: str, origin: Path) -> Component:
    purl = (origin / "purl").read_text()
    return Component(name, re.split("[@?]", purl)[1], licence, purl, (origin / "licence").read_bytes())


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


def publish(given: argparse.Namespace, name: str, top: str, files: Files, components: list[Component], size_max: int) -> int:
    """Writes an archive with its licences, and its SBOM. Returns the size of the archive."""
    contents = sbom(name, given.version, given.commit, components)
    licences = {f"{DOCS}/licences/{part.name}.txt": File(part.licence_text) for part in components}
    archive = pack(top, files | licences | {f"{DOCS}/sbom.cdx.json": File(contents)}, 9)
    if len(archive) > size_max:
        sys.exit(f"archives.py: {top}.tar.gz has {len(archive):,} bytes; the limit is {size_max:,}")
    (given.out / f"{top}.cdx.json").write_bytes(contents)
    (given.out / f"{top}.tar.gz").write_bytes(archive)
    return len(archive)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for flag in ("--version", "--commit", "--architecture"):
        parser.add_argument(flag, required=True)
    parser.add_argument("--libraries", type=Path)
    parser.add_argument("--glibc", type=Path)
    parser.add_argument("build", type=Path)
    parser.add_argument("out", type=Path)
    given = parser.parse_args()
    agent = agent_files(given.build)
    for name, files in (("chronos", node_files(given.build, agent)), ("chronos-agent", agent)):
        top = f"{name}-{given.version}-linux-{given.architecture}"
        if not given.libraries:
            (given.out / f"{top}.tar.gz").write_bytes(pack(top, files, 1))
            continue
        components = add_libraries(files, given.libraries) + (compiled_in() if name == "chronos" else [])
        size = publish(given, name, top, files, components, SIZE_MAX[name])
        if name == "chronos" and given.glibc:
            components.append(component_of("glibc", "LGPL-2.1-or-later", given.glibc))
            publish(given, "chronos-layer", f"chronos-layer-{given.version}-{given.architecture}", layer_files(files, given.glibc), components,
                    size + LAYER_EXTRA_MAX)


if __name__ == "__main__":
    main()
