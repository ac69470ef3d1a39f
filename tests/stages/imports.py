"""Finds which Python files of the tests import each other, without running them."""
import ast
import functools
import os
from pathlib import Path


def python_files(root: Path) -> list[Path]:
    """Does not follow the links to the package `support`."""
    folders = [folder for top in ("tests", "packaging/tests") for folder in os.walk(root / top)]
    return sorted(Path(folder, name) for folder, _, names in folders for name in names if name.endswith(".py"))


@functools.cache
def module_names(file: Path) -> set[str]:
    """The dotted names that the file imports. `from a import b` gives a and a.b, because b may be a module."""
    names = set()
    for node in ast.walk(ast.parse(file.read_text(), str(file))):
        if isinstance(node, ast.Import):
            names |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom) and node.module:
            names |= {node.module, *(f"{node.module}.{alias.name}" for alias in node.names)}
    return names


@functools.cache
def imported_files(file: Path, root: Path) -> set[Path]:
    """The modules of `support` and of the file's own folder."""
    found = set()
    for name in module_names(file):
        folder = root / "tests" if name.startswith("support.") else file.parent
        module = folder / f"{name.replace('.', '/')}.py"
        if module.is_file():
            found.add(module)
    return found
