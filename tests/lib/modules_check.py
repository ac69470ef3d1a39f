"""The modules of core/ include each other as core/README.md says, without a cycle, and never each other's private headers.
Every include of a header of core/ is a path from core/, and the files that core/README.md names exist.
The folders of core/node/api keep the order of that file, and no folder of core/ or plugins/ has more than 40 C files.
The folders of core/state use each other as that file says (state_folders.py).
A folder of plugins/ includes only the modules that its row in that file lists; without a row, it includes none.
Only the state machine names a feature level at or below LEVEL_FLOOR, because no other module works there.

    modules_check.py ROOT [--print]

--print shows what each module includes and what each folder of core/state uses, for the tables.
"""
import re
import sys
from collections import Counter, defaultdict
from pathlib import Path

import state_folders

INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]*)"', re.MULTILINE)
ROW = re.compile(r"^\| `([a-z_]+)` \|.*\|([^|\n]*)\|$", re.MULTILINE)
API_ROW = re.compile(r"^\| `(node/api/[a-z]+)/` \|", re.MULTILINE)
PLUGIN_ROW = re.compile(r"^\| `\.\./(plugins/[a-z_/]+)/` \|.*\|([^|\n]*)\|$", re.MULTILINE)
LEVEL_COMPARISON = re.compile(r"feature_level\b(?:\([^()]*\))? *[<>]=? *(\d+)")
C_FILES_MAX = 40


def all_includes(core):
    """Each include with quotes, as (file, header); both are paths from core/."""
    return [(path.relative_to(core), Path(name)) for path in sorted(core.rglob("*.[ch]")) for name in INCLUDE.findall(path.read_text())]


def module_of(core, path):
    """The name of the innermost folder with a CMakeLists.txt; None: the path is in no module."""
    return next((folder.name for folder in path.parents if (core / folder / "CMakeLists.txt").exists()), None)


def includes(core):
    """{module: {other: [files that include its headers]}}, and the includes that are not allowed anywhere."""
    found, wrong = defaultdict(lambda: defaultdict(list)), []
    for path, header in all_includes(core):
        module, other = module_of(core, path), module_of(core, header)
        if other is None or ".." in header.parts:
            wrong.append(f'{path} includes "{header}": write its path from core/')
        elif other != module:
            found[module][other].append(str(path))
            if header.name.endswith("_internal.h"):
                wrong.append(f"{path} includes {header}, which is private to {other}")
    return found, wrong


def api_problems(core):
    """A folder of api includes only node/api/api.h and the folders above it in the table, and none of their private headers."""
    order = [Path(name) for name in API_ROW.findall((core / "README.md").read_text())] + [Path("node/api")]
    folders = {path.parent.relative_to(core) for path in (core / "node/api").rglob("*.[ch]")}
    lines = [f"core/README.md has no row for {folder}/" for folder in sorted(folders - set(order))]
    for path, header in all_includes(core):
        if path.parent not in order or header.parent not in order or header.parent == path.parent or header == Path("node/api/api.h"):
            continue
        if order.index(header.parent) > order.index(path.parent):
            lines.append(f"{path} includes {header}, against the order in core/README.md")
        elif header.name.endswith("_internal.h"):
            lines.append(f"{path} includes {header}, which is private to {header.parent}")
    return lines


def plugin_problems(root):
    """The includes of core/ in plugins/ that the source map does not allow."""
    core = root / "core"
    table = {Path(folder): {"base", *re.findall(r"[a-z_]+", cell)} for folder, cell in PLUGIN_ROW.findall((core / "README.md").read_text())}
    lines = []
    for file in sorted((root / "plugins").rglob("*.[ch]")):
        path = file.relative_to(root)
        for header in (Path(name) for name in INCLUDE.findall(file.read_text()) if (core / name).is_file()):
            module = module_of(core, header)
            if module not in table.get(path.parent, ()):
                lines.append(f"core/README.md does not let {path.parent}/ include {module}: {path}")
            elif header.name.endswith("_internal.h"):
                lines.append(f"{path} includes {header}, which is private to {module}")
    return lines


def large_folders(root):
    counts = Counter(path.parent.relative_to(root) for top in ("core", "plugins") for path in (root / top).rglob("*.c"))
    return [f"{folder} has {count} C files; split it, the limit is {C_FILES_MAX}" for folder, count in sorted(counts.items()) if count > C_FILES_MAX]


def allowed(readme, modules):
    """{module: modules that it may include}; `base` is always allowed."""
    table = {}
    for name, cell in ROW.findall(readme.read_text()):
        words = set(re.findall(r"[a-z_]+", cell))
        table[name] = set(modules) - {name} if words == {"all"} else words & set(modules) | ({"base"} - {name})
    return table


def cycle(graph):
    """A path that ends where it began; None: there is no cycle."""
    done, path = set(), []

    def visit(module):
        if module in path:
            return path[path.index(module):] + [module]
        if module in done:
            return None
        path.append(module)
        for other in sorted(graph.get(module, ())):
            found = visit(other)
            if found:
                return found
        done.add(path.pop())
        return None

    return next(filter(None, map(visit, sorted(graph))), None)


def old_levels(core: Path) -> list[str]:
    """Finds the names and numbers of such levels in the scheduler and outside of state/."""
    header = (core / "state/level.h").read_text()
    floor = int(re.findall(r"\bLEVEL_FLOOR = (\d+)", header)[0])
    declared = re.findall(r"\b((?:LEVEL|RULE)_[A-Z_]+) =\s+(\d+)", header + (core / "state/policy/old_rules.h").read_text())
    old = {name for name, level in declared if int(level) <= floor} - {"LEVEL_FLOOR"}

    lines = []
    for path in sorted(core.rglob("*.[ch]")):
        name = path.relative_to(core)
        if name.is_relative_to("state") and not name.is_relative_to("state/scheduler"):
            continue
        text = path.read_text()
        found = old.intersection(re.findall(r"\b(?:LEVEL|RULE)_[A-Z_]+\b", text))
        found |= {f"level {number}" for number in LEVEL_COMPARISON.findall(text) if int(number) <= floor}
        lines += [f"core/{name} asks for {one}, but works only from feature level {floor} on" for one in sorted(found)]
    return lines


def problems(root):
    core = root / "core"
    modules = {path.parent.name for path in core.rglob("CMakeLists.txt")}
    found, wrong = includes(core)
    table = allowed(core / "README.md", modules)
    lines = wrong + api_problems(core) + state_folders.problems(core) + plugin_problems(root) + large_folders(root) + old_levels(core)
    lines += [f"core/README.md has no row for {m}" for m in sorted(modules - set(table))]
    lines += [f"core/README.md has a row for {m}, which is no module" for m in sorted(set(table) - modules)]
    for module in sorted(modules & set(table)):
        for other in sorted(set(found[module]) - table[module]):
            lines.append(f"core/README.md does not let {module} include {other}: {', '.join(found[module][other][:3])}")
    named = re.findall(r"`((?:[a-z_]+/)+[a-z_]+\.[ch])`", (core / "README.md").read_text())
    lines += [f"core/README.md names {name}, which does not exist" for name in named if not (core / name).exists()]
    loop = cycle({m: set(found[m]) for m in modules})
    return lines + ([f"modules include each other in a circle: {' -> '.join(loop)}"] if loop else [])


def main():
    root = Path(sys.argv[1])
    if "--print" in sys.argv:
        for module, others in sorted(includes(root / "core")[0].items()):
            print(f"{module}: {', '.join(sorted(set(others) - {'base'}))}")
        for folder, others in state_folders.uses_of(state_folders.read_sources(root / "core")).items():
            print(f"state/{folder}/: {', '.join(sorted(others))}")
        return 0
    found = problems(root)
    print("\n".join(found) or "the modules include each other as core/README.md says")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
