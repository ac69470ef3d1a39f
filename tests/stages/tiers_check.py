"""Checks the declarations and imports of all tests: `tiers_check.py BUILD`. Exits with 1 if one is wrong.

- Each test of the build, and each Python file that runs tests, has one tier and only known words.
- A test of the tier `long` names a part, each part has tests, and their files exist.
- No file imports a test, and each name that a file imports from `support` exists.
- A main test imports only the libraries that `tests/run.sh` installs."""
import ast
import functools
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from catalog import ROOT, Test, read_declarations, read_parts, read_tests
from imports import imported_files, module_names, python_files

WORD = re.compile(r"tier=(main|ci|long)|once|release|sanitized|builds|computes|container|background|full|peers|parallel"
                  r"|timeout=\d+|search=(crashes|none)|(part|needs|by|skip|[A-Z_]+)=.+")
MAIN_LIBRARIES = {"aiosmtpd", "yaml"}  # those of tests/support/libraries.py


def check_declaration(test: Test, parts: list[str], root: Path) -> Iterator[str]:
    if len(test.values("tier")) != 1:
        yield "it needs one of tier=main, tier=ci and tier=long"
    if "tier=long" in test.words and not test.values("part"):
        yield "it needs part=NAME, with a name of tests/stages/parts.txt"

    yield from (f"the word {word} is unknown" for word in test.words if not WORD.fullmatch(word))
    yield from (f"tests/stages/parts.txt has no part {part}" for part in test.values("part") if part not in parts)

    scripts = [word for word in test.command if re.fullmatch(r"[\w/.-]+\.(py|sh)", word)]
    yield from (f"there is no {name}" for name in scripts + test.values("by") if not (root / name).is_file())
    for script in test.values("by"):
        if (root / script).is_file() and test.name not in (root / script).read_text():
            yield f"{script} does not start it"


@functools.cache
def names_in(module: Path) -> set[str]:
    """All names that the module binds anywhere, which is enough to find one that has moved."""
    names = set()
    for node in ast.walk(ast.parse(module.read_text())):
        if isinstance(node, (ast.FunctionDef, ast.ClassDef)):
            names.add(node.name)
        elif isinstance(node, ast.alias):
            names.add(node.asname or node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
    return names


def has_name(dotted: str, root: Path) -> bool:
    path = root / "tests" / dotted.replace(".", "/")
    module = path.parent.with_suffix(".py")
    return path.is_dir() or path.with_suffix(".py").is_file() or (module.is_file() and path.name in names_in(module))


def check_imports(file: Path, root: Path) -> Iterator[str]:
    for module in sorted(imported_files(file, root)):
        if module.name.startswith("test_") or read_declarations(module):
            yield f"it imports the test {module.name}; move the shared code into tests/support"

    for name in sorted(module_names(file)):
        is_old_name = (root / "tests/support" / f"{name}.py").is_file() and not file.with_name(f"{name}.py").is_file()
        if is_old_name:
            yield f"it imports {name}; write support.{name}"
        elif name.startswith("support.") and not has_name(name, root):
            yield f"it imports {name}, which does not exist"


def check_main_libraries(file: Path, root: Path) -> Iterator[str]:
    """The gate installs more libraries, so the test itself would not fail there."""
    seen, todo = {file}, [file]
    while todo:
        module = todo.pop()
        packages = {name.partition(".")[0] for name in module_names(module)}
        for package in sorted(packages - sys.stdlib_module_names - MAIN_LIBRARIES - {"support"}):
            if not module.with_name(f"{package}.py").is_file():
                yield f"it is a main test, but {module.name} imports {package}, which tests/run.sh does not install"

        todo += imported_files(module, root) - seen
        seen.update(todo)


def check_file(file: Path, parts: list[str], started: set[str], root: Path) -> Iterator[str]:
    """`started` has the words of the commands of all tests in the build."""
    declarations = read_declarations(file)
    runs_tests = file.name.startswith("test_") or re.search(r"^ +(unittest|guests)\.main\(", file.read_text(), re.M)
    is_library = root / "tests/support" in file.parents
    if runs_tests and not is_library and not declarations and str(file) not in started:
        yield 'it has no tier: begin it with a line such as "# ctest: tier=ci"'

    uses_support = any(name.partition(".")[0] == "support" for name in module_names(file))
    if uses_support and not is_library and not file.with_name("support").is_dir():
        yield "its folder needs a link `support` to tests/support"

    for test in declarations:
        yield from check_declaration(test, parts, root)
    yield from check_imports(file, root)
    if any("tier=main" in test.words for test in declarations):
        yield from check_main_libraries(file, root)


def find_errors(tests: list[Test], parts: list[str], root: Path) -> list[str]:
    started = {word for test in tests for word in test.command}
    errors = [f"{test.name}: {error}" for test in tests for error in check_declaration(test, parts, root)]
    for file in python_files(root):
        errors += [f"{file.relative_to(root)}: {error}" for error in check_file(file, parts, started, root)]
    return errors


def main() -> int:
    tests, parts = read_tests(Path(sys.argv[1])), read_parts()
    errors = find_errors(tests, parts, ROOT)

    functions = re.findall(r"^part_(\w+)\(\)", (ROOT / "tests/stages/long.sh").read_text(), re.M)
    used = {*functions, *(part for test in tests for part in test.values("part"))}
    errors += [f"the part {part} has no test" for part in parts if part not in used]

    print("\n".join(errors) or f"{len(tests)} tests have a tier, and {len(parts)} parts have their files")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
