"""The tests of a build, with the words of their declarations.

`catalog.py BUILD PART` prints the groups of packages that this part of `long` needs."""
import functools
import json
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]


class Test(NamedTuple):
    name: str
    words: tuple[str, ...]
    command: tuple[str, ...] = ()
    folder: Path = ROOT  # of the CMakeLists.txt that has added it

    def values(self, key: str) -> list[str]:
        """The values of all words KEY=VALUE."""
        return [word.removeprefix(f"{key}=") for word in self.words if word.startswith(f"{key}=")]


@functools.cache
def read_programs(build: Path) -> dict[str, str]:
    """The program of each test. ctest lists only those that are built."""
    texts = (file.read_text() for file in build.rglob("CTestTestfile.cmake"))
    return {name: program for text in texts for name, program in re.findall(r'add_test\(\[=*\[(.*?)\]=*\] "(.*?)"', text)}


def read_tests(build: Path) -> list[Test]:
    listing = json.loads(subprocess.check_output(["ctest", "--test-dir", str(build), "-C", "long", "--show-only=json-v1"]))
    nodes, files = listing["backtraceGraph"]["nodes"], listing["backtraceGraph"]["files"]

    def folder_of(node: int) -> Path:
        while "parent" in nodes[node]:
            node = nodes[node]["parent"]
        return Path(files[nodes[node]["file"]]).parent

    tests = []
    for test in listing["tests"]:
        properties = {one["name"]: one["value"] for one in test["properties"]}
        folder = folder_of(test["backtrace"]) if "backtrace" in test else ROOT
        command = test.get("command") or [read_programs(build).get(test["name"], "")]
        tests.append(Test(test["name"], tuple(properties.get("LABELS", ())), tuple(command), folder))
    return tests


def read_declarations(file: Path) -> list[Test]:
    """One test for each line "# ctest:" of a Python file."""
    lines = [line for line in file.read_text().splitlines() if line.startswith("# ctest: ")]
    return [Test(file.stem, tuple(line.partition(" -- ")[0].split()[2:]), (str(file),), file.parent) for line in lines]


def read_parts() -> list[str]:
    lines = (ROOT / "tests/stages/parts.txt").read_text().splitlines()
    return [line.split()[0] for line in lines if not line.startswith("#")]


if __name__ == "__main__":
    of_part = [test for test in read_tests(Path(sys.argv[1])) if sys.argv[2] in test.values("part")]
    print(*sorted({group for test in of_part for group in test.values("needs")}))
