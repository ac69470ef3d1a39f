"""Finds the tests that changed files can affect. subjects.txt has the rules that the sources and the build do not tell."""
import functools
import os
import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from fnmatch import fnmatchcase
from pathlib import Path

from catalog import ROOT, Test, read_declarations
from imports import imported_files, python_files

INCLUDE = re.compile(r'^#include ["<]([^">]+)[">]', re.M)
INCLUDE_ROOTS = ("core", "plugins", "sdk/include")
ALWAYS = ("lint.*",)


def reachable(start: Iterable[str], edges: Mapping[str, Iterable[str]]) -> set[str]:
    found, todo = set(start), list(start)
    while todo:
        new = set(edges.get(todo.pop(), ())) - found
        found |= new
        todo += new
    return found


@functools.cache
def read_includers() -> dict[str, list[str]]:
    """For each header, the C files and headers that include it directly."""
    sources = [os.path.relpath(os.path.join(folder, name), ROOT) for top in ("core", "plugins", "sdk", "tests")
               for folder, _, names in os.walk(ROOT / top) for name in names if name.endswith((".c", ".h"))]
    known, by_name = set(sources), defaultdict(list)
    for source in sources:
        by_name[os.path.basename(source)].append(source)

    includers = defaultdict(list)
    for source in sources:
        for name in INCLUDE.findall((ROOT / source).read_text(errors="replace")):
            exact = known & {os.path.normpath(f"{folder}/{name}") for folder in (os.path.dirname(source), *INCLUDE_ROOTS)}
            # Tests and plugins have further include paths, so any header of that name outside the core may be meant.
            similar = [header for header in by_name[os.path.basename(name)] if not header.startswith("core/")]
            for header in exact or ([] if source.startswith("core/") else similar):
                includers[header].append(source)
    return includers


@functools.cache
def read_importers() -> dict[str, list[str]]:
    """For each Python module, the files that import it directly."""
    importers = defaultdict(list)
    for file in python_files(ROOT):
        for module in imported_files(file, ROOT):
            importers[str(module)].append(str(file))
    return importers


@functools.cache
def read_python_texts() -> dict[str, str]:
    return {str(file): file.read_text() for file in python_files(ROOT) if file.parent.name != "stages"}


@functools.cache
def read_build_graph(build: Path) -> dict[str, list[str]]:
    """For each input of a step of Ninja, the outputs of these steps. All paths are absolute."""
    outputs_of: dict[str, list[str]] = defaultdict(list)
    for line in (build / "build.ninja").read_text().splitlines():
        outputs, _, inputs = line.removeprefix("build ").partition(": ")
        if not line.startswith("build ") or "RERUN_CMAKE" in inputs:
            continue
        made = [os.path.join(build, word) for word in outputs.split()]
        for word in inputs.split()[1:]:
            if not word.startswith("|"):
                outputs_of[os.path.join(build, word)] += made
    return outputs_of


@functools.cache
def read_rows() -> dict[str, list[str]]:
    lines = [line.split() for line in (ROOT / "tests/stages/subjects.txt").read_text().splitlines() if not line.startswith("#")]
    return {words[0]: words[1:] for words in lines if words}


def words_of(path: str) -> list[str]:
    """The words of its row in subjects.txt. The imports tell all that a Python file of the tests affects."""
    rows = read_rows()
    if path.endswith(".py") and path.startswith("tests/") and not path.startswith(("tests/stages/", "tests/abi/")):
        return []
    if path.endswith(".md") and not path.startswith("docs/"):
        return rows["*.md"]
    matching = [start for start in rows if path.startswith(start)]
    return rows[max(matching, key=len)] if matching else ["all"]


def tests_started_by_scripts() -> list[Test]:
    """CMake does not know these tests of `long`."""
    declared = [test for file in python_files(ROOT) for test in read_declarations(file) if test.values("by")]
    return [test._replace(name=f"long.{test.values('part')[0]}.{test.name}") for test in declared]


def folders_of(test: Test) -> set[Path]:
    """Where its files are: the folder of its Python script, or else that of its CMakeLists.txt."""
    return {Path(word).parent for word in test.command if word.endswith(".py")} or {test.folder}


class Change:
    def __init__(self, paths: Iterable[str]) -> None:
        """`paths` are relative to the root of the checkout."""
        self.paths = reachable(set(paths), read_includers())
        # A header has an effect only through the files that include it.
        self.words = {path: words_of(path) for path in self.paths if not path.endswith(".h")}
        self.reasons_for_all = sorted(path for path, words in self.words.items() if "all" in words)
        self.patterns = {*ALWAYS, *(word for words in self.words.values() for word in words)}
        self.beside = [ROOT / path for path, words in self.words.items() if "folder" in words]

        modules = {str(ROOT / "tests" / word) for word in self.patterns if word.startswith("support/")}
        named = {os.path.basename(path) for path in self.paths if not path.startswith(("core/", "plugins/")) and not path.endswith((".h", ".py"))}
        naming = {file for file, text in read_python_texts().items() if any(name in text for name in named - {"CMakeLists.txt"})}
        self.scripts = reachable({*modules, *naming, *(str(ROOT / path) for path in self.paths)}, read_importers())

    def select(self, tests: list[Test], build: Path) -> list[Test]:
        if self.reasons_for_all:
            return tests
        affected = self.scripts | reachable({str(ROOT / path) for path in self.paths}, read_build_graph(build))

        all_folders = {folder for test in tests for folder in folders_of(test)}
        nearest = {next((folder for folder in file.parents if folder in all_folders), None) for file in self.beside}
        shared = [file.parent for file in self.beside if file.parent not in all_folders or file.name == "CMakeLists.txt"]

        def is_selected(test: Test) -> bool:
            folders = folders_of(test)
            has_subject = any(folder.parent.name == "integration" and folder.name in self.patterns for folder in folders)
            is_beside = bool(folders & nearest) or any(parent in folder.parents for parent in shared for folder in folders)
            has_name = any(fnmatchcase(test.name, pattern) for pattern in self.patterns)
            return has_subject or is_beside or has_name or not affected.isdisjoint(test.command)

        return [test for test in tests if is_selected(test)]
