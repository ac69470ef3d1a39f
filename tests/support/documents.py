"""Documents for `chronosctl validate` and `chronosctl schema`: the examples of the manual, and the verdicts of both."""
import functools
import json
import re
import subprocess
import tempfile
import textwrap
from pathlib import Path

from support.harness import ROOT
from support.libraries import yaml
from support.offline_ctl import ctl

BLOCK = re.compile(r"^( *)```yaml\n(.*?)^\1```$", re.M | re.S)


class Loader(yaml.SafeLoader):
    """YAML 1.2, as editors read it: `on`, 12:30 and dates are texts."""
    yaml_implicit_resolvers = {first: [(tag, pattern) for tag, pattern in resolvers if tag.endswith((":null", ":merge"))]
                               for first, resolvers in yaml.SafeLoader.yaml_implicit_resolvers.items()}


for kind, pattern in ("bool", "true|false"), ("int", "-?(0|[1-9][0-9]*)"), ("float", r"-?[0-9]+\.[0-9]+"):
    Loader.add_implicit_resolver(f"tag:yaml.org,2002:{kind}", re.compile(f"^({pattern})$"), list("tf-0123456789"))


def manual_examples():
    """{"page:line": text} of each YAML block with jobs or other named documents."""
    examples = {}
    for page in [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]:
        content = page.read_text()
        for block in BLOCK.finditer(content):
            text = textwrap.dedent(block[2])
            first = next(yaml.load_all(text, Loader))
            keys = set(first[0] if isinstance(first, list) else first)
            if keys & {"jobs", "calendars", "notifiers"} and "runs-on" not in text or "name" in keys and keys & {"schedule", "depends_on", "ping"}:
                examples[f"{page.relative_to(ROOT)}:{content.count(chr(10), 0, block.start()) + 1}"] = text
    return examples


@functools.cache
def tools():
    return subprocess.run(["sh", ROOT / "tests/openapi/install.sh"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def schema_errors(values, schema=None):
    """For each value its first error, or "". `schema` None: that of chronosctl."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "schema.json")
        file.write_text(schema or ctl("schema").stdout)
        done = subprocess.run([f"{tools()}/python/bin/python", ROOT / "tests/openapi/match_schema.py", file], stdout=subprocess.PIPE, text=True, check=True,
                              input="".join(json.dumps(value) + "\n" for value in values))
    assert len(done.stdout.splitlines()) == len(values)
    return done.stdout.splitlines()
