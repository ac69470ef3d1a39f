"""Prints the branch coverage from the counters that the programs of a coverage build have written. run.sh calls it."""

import argparse
import functools
import json
import os
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]

# The files of the agent that decide whether and when something starts. The row of core/agent includes them, too.
AGENT_DECISIONS = (
    "core/agent/autonomous/",  # the due times of autonomous jobs, their runs and their reports
    "core/agent/assigned.c",  # the attempts that the cluster has assigned: leases, cancels and results
    "core/agent/assigned_start.c",  # whether such an attempt starts
    "core/agent/journal.c",  # at most one start, also across a crash
    "core/agent/redial.c",  # when to dial
    "core/agent/cron/adoptions.c",  # whether cron or the agent starts an adopted line
    "core/agent/cron/follow.c",
    "core/agent/cron/ledger.c",
)

NOTES = """\
A branch is one outcome of a condition, of each operand of && and ||, or one case of a switch (also a default that is not written).
A macro counts at each use. Not counted: assert() and the conditions in it, constant conditions, macros of system headers,
code that the preprocessor removes, and code outside core/ and plugins/."""

EXPANSION_REGION = 1
# Comments and literals come first, so that a parenthesis or the word in them has no effect.
TOKEN = re.compile(rb"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\bassert\(|[()]""", re.DOTALL)


class Span(NamedTuple):
    """Lines and columns count from 1; the end is exclusive."""

    path: str
    line: int
    column: int
    end_line: int
    end_column: int


class Branch(NamedTuple):
    spans: tuple[Span, ...]  # the uses of macros from the outermost one, then the condition
    outcome: str


class Source:
    def __init__(self, path: str) -> None:
        self.text = (ROOT / path).read_bytes()
        self.line_starts = [0] + [match.end() for match in re.finditer(b"\n", self.text)]
        self.assertions = list(self.find_assertions())

    def find_assertions(self) -> Iterator[range]:
        start = depth = 0
        for token in TOKEN.finditer(self.text):
            if depth == 0 and token[0] == b"assert(":
                start, depth = token.start(), 1
            elif depth > 0 and token[0] in (b"(", b")"):
                depth += 1 if token[0] == b"(" else -1
                if depth == 0:
                    yield range(start, token.end())

    def offset(self, line: int, column: int) -> int:
        return self.line_starts[line - 1] + column - 1


source_of = functools.cache(Source)


@functools.cache
def relative(path: str) -> str:
    return os.path.relpath(os.path.realpath(path), ROOT)


def text_of(span: Span) -> str:
    source = source_of(span.path)
    return " ".join(source.text[source.offset(span.line, span.column) : source.offset(span.end_line, span.end_column)].decode().split())


def is_in_assertion(span: Span) -> bool:
    source = source_of(span.path)
    offset = source.offset(span.line, span.column)
    return any(offset in assertion for assertion in source.assertions)


def outcomes_of(span: Span) -> tuple[str, ...]:
    """llvm-cov gives a case two outcomes, but the second one only says that another case was taken."""
    source = source_of(span.path)
    if re.match(r"(case|default)\b", text_of(span)):
        return ("taken",)
    if source.text.endswith(b"switch (", 0, source.offset(span.line, span.column)):
        return ("without a case",)
    return ("true", "false")


def branches_of(function: dict[str, Any]) -> Iterator[tuple[Branch, bool]]:
    """Each use of a macro has a file id of its own, which an expansion region ties to the place of the use."""
    paths = [relative(name) for name in function["filenames"]]
    uses = {region[6]: region for region in function["regions"] if region[7] == EXPANSION_REGION}
    for region in function["branches"]:
        file_id = region[6]
        spans = [Span(paths[file_id], *region[:4])]
        while file_id in uses:
            use = uses[file_id]
            file_id = use[5]
            spans.insert(0, Span(paths[file_id], *use[:4]))
        if spans[0].path.startswith(("core/", "plugins/")) and not any(is_in_assertion(span) for span in spans):
            for outcome, count in zip(outcomes_of(spans[-1]), region[4:6]):
                # llvm-cov computes some counts as differences. A fork or a kill can make one negative, which it exports as a huge number.
                yield Branch(tuple(spans), outcome), 0 < count < 2**62


def export(build: Path, profiles: list[Path], objects: list[Path]) -> Any:
    merged = build / "coverage.profdata"
    subprocess.run(["llvm-profdata-22", "merge", "-o", merged, *profiles], check=True)
    command = ["llvm-cov-22", "export", "--skip-expansions", f"--instr-profile={merged}", str(objects[0]), *(f"--object={path}" for path in objects[1:])]
    done = subprocess.run(command, capture_output=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stderr.decode())
    return json.loads(done.stdout)["data"][0]["functions"]


@functools.cache
def module_of(path: str) -> str:
    """The innermost folder with a CMakeLists.txt; "" if that is the root."""
    folder = next(folder for folder in (Path(path), *Path(path).parents) if (ROOT / folder / "CMakeLists.txt").exists())
    return "" if folder == Path() else str(folder)


def measure(build: Path, prefix: str) -> dict[Branch, bool]:
    """Reads object files, not programs, so that a file which nothing links counts, too."""
    profiles = sorted(build.glob("profiles/*.profraw"))
    if not profiles:
        sys.exit(f"{build}/profiles has no counters; run tests/coverage/run.sh first")
    module = module_of(prefix) if prefix.startswith("core/") and not prefix.endswith(".h") else ""
    commands = json.loads((build / "compile_commands.json").read_text())
    commands = [command for command in commands if relative(command["file"]).startswith(module or ("core/", "plugins/"))]
    objects = [build / command["command"].split(" -o ")[1].split()[0] for command in commands]
    built = [path for path in objects if path.exists()]
    if len(built) < len(objects):
        print(f"Not counted: {len(objects) - len(built)} of {len(objects)} object files are not built.")
    taken: dict[Branch, bool] = defaultdict(bool)
    empty = build / "empty.proftext"
    empty.write_text("# no counters\n")
    # llvm-cov leaves out a function if only another one of that name has run, such as a test's stub. Without counters it lists them all.
    for function in export(build, [empty], built) + export(build, profiles, built):
        for branch, is_taken in branches_of(function):
            if branch.spans[0].path.startswith(prefix):
                taken[branch] |= is_taken  # a function in a header has a copy in each object file
    return taken


def print_row(name: str, taken: Iterable[bool]) -> None:
    values = list(taken)
    per_mille = 1000 * sum(values) // len(values)  # rounds down
    print(f"{name:<30} {len(values):>8} {values.count(False):>8} {per_mille / 10:>7.1f} %")


def print_table(taken: dict[Branch, bool]) -> None:
    modules = defaultdict(list)
    for branch, is_taken in taken.items():
        modules[module_of(branch.spans[0].path) or "plugins (shared files)"].append(is_taken)
    print(f"{'':<30} {'branches':>8} {'missed':>8} {'taken':>9}")
    for name in sorted(modules):
        print_row(name, modules[name])
        if name == "core/agent":
            print_row("  the agent's decisions", (is_taken for branch, is_taken in taken.items() if branch.spans[0].path.startswith(AGENT_DECISIONS)))
    print_row("all", taken.values())
    print(f"\n{NOTES}")


def print_missed(taken: dict[Branch, bool], prefix: str) -> None:
    if not taken:
        sys.exit(f"{prefix} has no branches; name a file or folder in core/ or plugins/, relative to the root of the repository")
    for branch in sorted(branch for branch, is_taken in taken.items() if not is_taken):
        place = branch.spans[0]
        print(f"{place.path}:{place.line}:{place.column}: never {branch.outcome}: {' -> '.join(text_of(span) for span in branch.spans)}")
    print_row(prefix, taken.values())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--missed", metavar="PATH", help="list the branches of this file or folder that were not taken")
    arguments = parser.parse_args()
    if missing := [path for path in AGENT_DECISIONS if not (ROOT / path).exists()]:
        sys.exit(f"AGENT_DECISIONS in {__file__} names {missing[0]}, which does not exist")
    if arguments.missed:
        print_missed(measure(arguments.build, arguments.missed), arguments.missed)
    else:
        print_table(measure(arguments.build, ""))


if __name__ == "__main__":
    main()
