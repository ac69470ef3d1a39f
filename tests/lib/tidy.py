"""Runs clang-tidy on the files whose inputs have changed since they last passed: `tidy.py BUILD JOBS FILE...`, in the root of the checkout.

The name of a cache entry is a hash of the linter, its settings, the file and its compiler flags. The entry has the hash of each included
header. Neither contains the path of the checkout, so checkouts share the cache. Failures are not cached.
"""
import functools
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

LINTER = "clang-tidy-22"
ROOT = Path.cwd()
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "chronos-tests/tidy"
# Headers and fuzz targets are not in the build, so clang-tidy takes the flags of a similar file, which may lack include paths.
EXTRA_FLAGS = ["-H", "-w", "-fno-caret-diagnostics", "-U_FORTIFY_SOURCE", f"-I{ROOT}/core", f"-I{ROOT}/sdk/include", f"-I{ROOT}/plugins"]
EXTRA_FLAGS.append("-D__builtin_c23_va_start=__builtin_va_start")  # the analyzer does not know that of C23
INCLUDED = re.compile(r"^\.+ (.*)\n", re.MULTILINE)  # the output of -H


@functools.cache
def hash_of(path: str) -> str:
    return hashlib.sha256(Path(path).read_bytes()).hexdigest() if os.path.exists(path) else "missing"


class Linter:
    def __init__(self, build: Path, database: str) -> None:
        """Writes the compiler commands into the directory `database`, without gcc's precompiled headers."""
        self.build, self.database = build, database
        self.flags: dict[str, list[str]] = {}

        commands = [one for one in json.loads((build / "compile_commands.json").read_text()) if "cmake_pch" not in one["file"]]
        for one in commands:
            one["command"] = re.sub(r' -include ("[^"]*cmake_pch\.h"|\S*cmake_pch\.h)', "", one["command"])
            self.flags.setdefault(os.path.relpath(one["file"]), []).append(self.portable(one["command"].partition(" -o ")[0]))
        Path(database, "compile_commands.json").write_text(json.dumps(commands))

        self.all_flags = sorted({flags for of_file in self.flags.values() for flags in of_file})

    def portable(self, text: str) -> str:
        return text.replace(str(self.build), "<build>").replace(f"{ROOT}/", "")

    def entry_of(self, file: str) -> Path:
        settings = [str(directory / ".clang-tidy") for directory in Path(file).parents]
        hashes = [hash_of(path) for path in (str(shutil.which(LINTER)), __file__, file, *settings)]
        inputs = json.dumps([file, hashes, self.flags.get(file, self.all_flags)])
        return CACHE / hashlib.sha256(inputs.encode()).hexdigest()

    def has_passed(self, file: str) -> bool:
        try:
            headers = json.loads(self.entry_of(file).read_text())
        except (FileNotFoundError, ValueError):  # another run may be writing the entry
            return False
        return all(hash_of(path.replace("<build>", str(self.build))) == known for path, known in headers.items())

    def check(self, file: str) -> bool:
        done = subprocess.run([LINTER, "--quiet", "-p", self.database, *(f"--extra-arg={flag}" for flag in EXTRA_FLAGS), file],
                              capture_output=True, text=True, errors="replace")
        print(done.stdout + INCLUDED.sub("", done.stderr), end="", flush=True)
        if done.returncode != 0:
            return False

        headers = set(INCLUDED.findall(done.stderr))
        begun = os.path.getmtime(self.database)
        was_edited_meanwhile = any(os.path.getmtime(path) > begun for path in (file, *headers))
        if not was_edited_meanwhile:
            self.entry_of(file).write_text(json.dumps({self.portable(path): hash_of(path) for path in headers}))
        return True


def main() -> bool:
    build, jobs, *files = sys.argv[1:]
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as database, ThreadPoolExecutor(int(jobs)) as pool:
        linter = Linter(Path(build).resolve(), database)
        changed = [file for file in files if not linter.has_passed(file)]
        results = list(pool.map(linter.check, changed))

    print(f"clang-tidy: {len(changed)} checked, {len(files) - len(changed)} cached")
    return all(results)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
