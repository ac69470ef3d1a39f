"""Chooses the tests for `tests/run.sh changed`: `changed.py BASE FOLDER BUILD [SANITIZED_BUILD]`.

Writes the names of the chosen tests and steps to FOLDER/chosen, and the affected files to FOLDER/files. Prints what it leaves out."""
import subprocess
import sys
import textwrap
from collections import Counter
from pathlib import Path

from catalog import ROOT, Test, read_tests
from selection import Change, folders_of, tests_started_by_scripts

NAMED_MAX = 30  # more tests are only counted


def git(*arguments: str) -> list[str]:
    done = subprocess.run(["git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT), *arguments], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"git {' '.join(arguments)}: {done.stderr.strip()}")
    return [name for name in done.stdout.split("\0") if name]


def changed_paths(base: str) -> list[str]:
    """Committed, uncommitted and new files. A moved file counts in both places."""
    return git("diff", "-z", "--name-only", "--no-renames", "--merge-base", base, "--") + git("ls-files", "-z", "--others", "--exclude-standard")


def group_of(test: Test) -> str:
    kind = test.name.partition(".")[0]
    return f"integration/{min(folders_of(test)).name}" if kind == "integration" else kind


def print_list(title: str, items: list[str]) -> None:
    print(textwrap.fill(f"{title}: {', '.join(items) or 'nothing'}", 140, subsequent_indent="    ", break_on_hyphens=False))


def steps_for(change: Change, gate: list[Test]) -> list[str]:
    """The steps of gate.sh that are no tests of ctest."""
    needs = {"sanitized-build": any("sanitized" in test.words for test in gate),
             "container": any("container" in test.words for test in gate),
             "quickstart": bool(change.reasons_for_all) or "install" in change.patterns}
    return [step for step, is_needed in needs.items() if is_needed]


def main(base: str, folder: str, *builds: str) -> None:
    paths = changed_paths(base)
    change = Change(paths)

    known: dict[str, Test] = {}
    chosen: dict[str, Test] = {}
    for build in (Path(name).resolve() for name in builds):
        is_first = not known
        tests = read_tests(build) + tests_started_by_scripts() if is_first else [test for test in read_tests(build) if "sanitized" in test.words]
        known |= {test.name: test for test in tests}
        chosen |= {test.name: test for test in change.select(tests, build)}

    gate = [test for test in chosen.values() if "tier=long" not in test.words]
    left_out = Counter(group_of(test) for name, test in known.items() if name not in chosen and "tier=long" not in test.words)
    parts = sorted({part for test in chosen.values() for part in test.values("part")})

    print(f"{len(paths)} files differ from {base}. They select {len(gate)} of the gate's {len(gate) + sum(left_out.values())} tests.")
    if change.reasons_for_all:
        print(f"{change.reasons_for_all[0]} selects everything; see tests/stages/subjects.txt.")

    totals = left_out + Counter(map(group_of, gate))
    names = sorted(test.name for test in gate if not test.name.startswith("lint."))
    if len(names) <= NAMED_MAX:
        print_list("Selected beside the linters", names)
    print_list("Left out", [f"{group}\u00a0({count}\u00a0of\u00a0{totals[group]})" for group, count in sorted(left_out.items())])
    if parts:
        print_list("The change can also affect these parts of `tests/run.sh long`", parts)

    Path(folder, "chosen").write_text("".join(f"{name}\n" for name in [*(test.name for test in gate), *steps_for(change, gate)]))
    Path(folder, "files").write_text("".join(f"{path}\n" for path in sorted(change.paths)))


if __name__ == "__main__":
    main(*sys.argv[1:])
