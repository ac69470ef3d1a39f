"""Laws 6 and 7, about job files. What needs an empty cluster is tried on the spare node, once for each content of the file."""
import contextlib
import difflib
import re

from support.ctl import DIFFERENT, DONE

from support.laws.pictures import differences, picture
from support.laws.stage import Refused


def attempt(world, *words, code=DONE, node=None):
    done = world.ctl(*map(str, words), node=node)
    if done.returncode != code:
        yield f"chronosctl {' '.join(map(str, words))} ends with {done.returncode}: {done.stdout}{done.stderr}"


def is_new(world, path):
    is_known, world.memory[path] = world.memory.get(path) == path.read_text(), path.read_text()
    return not is_known


def empty_spare(world):
    while jobs := world.api("GET", "/jobs", node=world.spare)["jobs"]:
        for job in jobs:
            with contextlib.suppress(Refused):  # it has dependents still
                world.api("DELETE", f"/jobs/{job['id']}", node=world.spare)
    for kind in ("notifiers", "calendars"):
        for one in world.api("GET", f"/{kind}", node=world.spare)[kind]:
            world.api("DELETE", f"/{kind}/{one['name']}", node=world.spare)


def check_apply(world):
    """Law 6: `apply` of an unchanged file changes nothing and starts nothing. `diff`, `--dry-run` and `import` accept what `apply` accepts."""
    if not world.jobs:
        return
    path, before = world.write_file(), picture(world)
    for words in (("diff",), ("apply", "--dry-run"), ("apply",)):
        yield from attempt(world, "job", *words, "-f", path)
    world.pass_marker()
    yield from (f"after apply of the unchanged file, {text}" for text in differences(before, picture(world)))
    if is_new(world, path):
        empty_spare(world)
        others = [*attempt(world, "job", "diff", "-f", path, code=DIFFERENT, node=world.spare)]
        for words in (("apply", "--dry-run"), ("import", "--dry-run"), ("import",)):
            others += attempt(world, "job", *words, "-f", path, node=world.spare)
        empty_spare(world)
        if others and not list(attempt(world, "job", "apply", "-f", path, node=world.spare)):
            yield from (f"apply accepts the file on an empty cluster, but {text}" for text in others)
        empty_spare(world)


def export(world, path, node=None):
    yield from attempt(world, "job", "export", "--ping-urls", "--hook-urls", "-f", path, node=node)


def content(path):
    """Without the homes, because the spare cluster has other nodes."""
    text = re.sub(r"(?m)^( *)stays_on:.*\n(\1 +.*\n)*", "", path.read_text())
    return [line for line in text.splitlines() if not line.startswith("#")]


def check_export(world):
    """Law 7: each export with secrets can be imported, and gives the same export."""
    first, second = world.folder / "export.yaml", world.folder / "export-again.yaml"
    yield from export(world, first)
    if is_new(world, first):
        yield from attempt(world, "job", "import", "-f", first, node=world.spare)
        yield from export(world, second, world.spare)
        empty_spare(world)
        if changed := list(difflib.unified_diff(content(first), content(second), lineterm="")):
            yield "the export of an import differs:\n" + "\n".join(changed)
