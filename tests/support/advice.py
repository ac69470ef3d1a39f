"""Finds the paths and settings that the manual, the web page, the help and the messages advise. test_advice.py tries them against the packaged
configuration, and advice_installed.py against the installed services."""
import re
import textwrap
from collections import namedtuple

from support.harness import ROOT

PACKAGED = (ROOT / "configs/chronos.yaml").read_text()
SECTIONS = "|".join(re.findall(r"^(\w+):", PACKAGED, re.M))
BLOCK = re.compile(r"^( *)```(\w*)\n(.*?)^\1```$", re.M | re.S)
INLINE = re.compile(rf"(?<!packages )\b(?:[Ss]et|[Ww]rite|[Aa]dd)\s+`((?:{SECTIONS})(?:\.\w+)*): ([^`]+)`|`(executors): (\{{[^`]+)`")
PAGES = [ROOT / "README.md", *(page for page in sorted((ROOT / "docs").rglob("*.md")) if "internals" not in page.parts)]
SOURCES = [*sorted((ROOT / "docs/man").iterdir()), *sorted((ROOT / "configs").glob("*.yaml")),
           *(file for folder in ("core", "plugins") for file in sorted((ROOT / folder).rglob("*")) if file.suffix in (".c", ".h", ".js", ".yaml"))]
# Examples leave out what only the reader has.
FILLED = {"$y$j9T$...": re.search(r"\$y\$[^,]+", PACKAGED)[0], "client_secret: ...": "client_secret: change-me"}

# `before` and `after`: the shell blocks around it in its section.
Setting = namedtuple("Setting", "place text before after")


def find(pattern, files=(*PAGES, *SOURCES)):
    """Each different match, with the first file that has it."""
    found = {}
    for file in files:
        for match in re.findall(pattern, file.read_text()):
            found.setdefault(match, file.relative_to(ROOT))
    return found


def references():
    """Those with a real name. In prose, and in the sources, ${env:NAME} only shows the form."""
    found = find(r"\$\{file:/(?!path\})[\w./-]+\}")
    for page in PAGES:
        for _, _, body in BLOCK.findall(page.read_text()):
            found.update({reference: page.relative_to(ROOT) for reference in re.findall(r"(?<!\$)\$\{env:\w+\}", body)})
    return found


def installed_paths():
    """The files and folders of Chronos in /usr."""
    return find(r"(?<![\w}@/])/usr/(?!local/)[\w/-]*chronos[\w./-]*\w")


def nested(key, value):
    *groups, last = key.split(".")
    return "".join(f"{'  ' * depth}{group}:\n" for depth, group in enumerate(groups)) + f"{'  ' * len(groups)}{last}: {value}\n"


def settings_of(place, text):
    blocks = [(block.start(), block[2], textwrap.dedent(block[3])) for block in BLOCK.finditer(text)]
    # A section of chronos.yaml is never a list, so `executors: [` begins a part of agent.yaml.
    found = [(at, body) for at, language, body in blocks if language == "yaml" and re.match(rf"({SECTIONS}):(?! \[)", body)]
    found += [(span.start(), nested(span[1] or span[3], span[2] or span[4])) for span in INLINE.finditer(text)]
    shell = [(at, body) for at, language, body in blocks if language == "sh"]
    for at, body in found:
        for gap, value in FILLED.items():
            body = body.replace(gap, value)
        yield Setting(place, body, [script for start, script in shell if start < at], [script for start, script in shell if start > at])


def settings():
    """The parts of chronos.yaml."""
    for page in PAGES:
        text = page.read_text()
        outside = BLOCK.sub(lambda block: " " * len(block[0]), text)  # comments in blocks look like headings
        headings = list(re.finditer(r"^#+ (.*)", outside, re.M))
        for heading, end in zip(headings, [heading.start() for heading in headings[1:]] + [len(text)]):
            yield from settings_of(f"{page.relative_to(ROOT)}: {heading[1]}", text[heading.end():end])
    for socket, file in find(r"unix://(/[\w./-]+\.sock)").items():
        yield Setting(str(file), nested("server.http.unix_socket", socket), [], [])


def is_whole_file(setting):
    return "node_id:" in setting.text


def agent_settings():
    """The parts of agent.yaml: blocks that begin with a key that only it has, lines that a command appends, and the examples in its table of keys."""
    manual = (ROOT / "docs/operation/agents.md").read_text().split("\n## agent.yaml\n")[1].split("\n## ")[0]
    keys = re.findall(r"^\| `(\w+)` \|", manual, re.M)
    own = "|".join(set(keys) - set(SECTIONS.split("|")))
    for page in PAGES:
        text = page.read_text()
        found = [textwrap.dedent(body) for _, language, body in BLOCK.findall(text) if language == "yaml" and re.match(rf" *({own}):", body)]
        found += [line + "\n" for line in re.findall(r"echo '(.*)' .*/agent\.yaml", text) + re.findall(rf"`((?:{own}): [^`]+)`", text)]
        yield from (Setting(str(page.relative_to(ROOT)), body, [], []) for body in found)
