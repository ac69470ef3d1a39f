"""The part of lint.modules that compares the folders of core/state with the column "uses" in core/README.md.

A folder uses another folder if it includes a header of that folder, or calls a function that the folder defines. Calls count too, because
a file can get a declaration through another header.
"""
import re
from collections import defaultdict

SHARED = {"apply", "policy", "rows"}  # every folder may use them
SECTION = re.compile(r"^## `state`$(.*?)(?=^## |\Z)", re.MULTILINE | re.DOTALL)
ROW = re.compile(r"^\| `([a-z_]+)/` \|.*\|([^|\n]*)\|$", re.MULTILINE)
INCLUDE = re.compile(r'^\s*#\s*include\s+"state/([a-z_]+)/', re.MULTILINE)
COMMENT_OR_TEXT = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'""", re.DOTALL)
# A definition or a declaration, as clang-format writes them.
FUNCTION = re.compile(r"^(?!typedef)(?=[a-z])(static )?[\w *]*?[ *](\w+)\([^;{]*?\)(\n\{|;)", re.MULTILINE)
CALL = re.compile(r"(?<![.\w])(?<!->)(\w+)\(")


class Source:
    """One C file or header in a folder of core/state."""

    def __init__(self, core, path):
        text = path.read_text()
        code = COMMENT_OR_TEXT.sub(" ", text)
        functions = FUNCTION.findall(code)
        is_header = path.suffix == ".h"
        self.name = str(path.relative_to(core))
        self.folder = path.relative_to(core).parts[1]
        self.includes = set(INCLUDE.findall(text))
        self.exports = {name for static, name, end in functions if end != ";" and (is_header or not static)}
        self.declares = {name for static, name, end in functions if end == ";" and not static}
        self.calls = set(CALL.findall(code)) - {name for _, name, _ in functions}


def read_sources(core):
    """The files in the folders of core/state, without the folders that are modules."""
    folders = [path for path in (core / "state").iterdir() if path.is_dir() and not (path / "CMakeLists.txt").exists()]
    return [Source(core, path) for folder in sorted(folders) for path in sorted(folder.rglob("*.[ch]"))]


def owners_of(sources):
    """{function: the folder that defines it}"""
    return {name: source.folder for source in sources for name in source.exports}


def uses_of(sources):
    """{folder: {other folder: [files that use it]}}, without the shared folders among the others."""
    owners = owners_of(sources)
    uses = {source.folder: defaultdict(list) for source in sources}
    for source in sources:
        others = source.includes | {owners[name] for name in source.calls if name in owners}
        for other in (others & set(uses)) - SHARED - {source.folder}:
            uses[source.folder][other].append(source.name)
    return uses


def misplaced_declarations(sources):
    """A function of a feature is declared in that feature. Only rows/ also declares the encodings of the features' rows."""
    owners = owners_of(sources)
    return [
        f"{source.name} declares {name}: move that to a header of state/{owners[name]}/"
        for source in sources
        for name in sorted(source.declares & set(owners))
        if source.folder != "rows" and owners[name] not in SHARED | {source.folder}
    ]


def problems(core):
    sources = read_sources(core)
    uses = uses_of(sources)
    section = "".join(SECTION.findall((core / "README.md").read_text()))
    listed = {folder: set(re.findall(r"[a-z_]+", cell)) for folder, cell in ROW.findall(section)}

    lines = [f"core/README.md has no row for state/{folder}/" for folder in sorted(set(uses) - set(listed))]
    lines += [f"core/README.md has a row for state/{folder}/, which does not exist" for folder in sorted(set(listed) - set(uses))]
    for folder in sorted(set(uses) & set(listed)):
        for other in sorted(set(uses[folder]) - listed[folder]):
            lines.append(f"core/README.md does not let state/{folder}/ use {other}: {', '.join(uses[folder][other][:3])}")
        for other in sorted(listed[folder] - set(uses[folder])):
            lines.append(f"core/README.md lists {other} for state/{folder}/, which does not use it")
    return lines + misplaced_declarations(sources)
