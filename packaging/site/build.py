#!/usr/bin/env python3
"""Builds the manual as a site with search: `packaging/site/build.py FOLDER`. Needs the packages mkdocs and mkdocs-material.
Exits with 1 if MkDocs warns, a link is dead, or a page loads something from another host.

The pages are written for the repository. MkDocs gets a copy of docs/, together with the files outside it that the pages link to."""
import html.parser
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
DOCS = ROOT / "docs"
OUTSIDE = "more"  # folder of the site for files outside docs/
FOLDER_TITLES = {"adr": "Decisions"}
LIST_ITEM = re.compile(r"(-|\d+\.) ")
CODE_OR_LINK = re.compile(r"`[^`]*`|\]\(([^)\s#:]+)(#[^)\s]*)?\)")


def place(source):
    """The path of a file in the site."""
    return source.relative_to(DOCS) if source.is_relative_to(DOCS) else OUTSIDE / source.relative_to(ROOT)


def convert(page, linked):
    """The page for Python-Markdown, with links to the places in the site. Appends the targets to `linked`."""
    def relink(match):
        target = Path(os.path.normpath(page.parent / (match[1] or "")))
        if match[1] is None or not target.is_file():  # a dead link is reported after the build
            return match[0]
        linked.append(target)
        return f"]({os.path.relpath(place(target), place(page).parent)}{match[2] or ''})"

    lines, in_fence, in_list, padding = [], False, False, ""
    for line in page.read_text().splitlines():
        is_fence = line.lstrip().startswith("```")
        if not in_fence:
            padding = " " * (-(len(line) - len(line.lstrip(" "))) % 4)  # it needs four spaces in lists
            line = CODE_OR_LINK.sub(relink, line)
            if line.lstrip().startswith("|"):  # it shows the backslash of `a\|b`
                line = re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), line)
            if LIST_ITEM.match(line) and not in_list:  # it needs an empty line before an item that follows a paragraph
                lines.append("")
            in_list = bool(LIST_ITEM.match(line)) or (in_list and line.strip() != "" and not is_fence)
        lines.append(padding + line)
        in_fence ^= is_fence
    return "\n".join(lines) + "\n"


def copy_pages(folder):
    waiting, done = sorted(DOCS.rglob("*.md")), set()
    while waiting:
        source = waiting.pop()
        if source in done:
            continue
        done.add(source)
        copy = folder / place(source)
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.suffix == ".md":
            copy.write_text(convert(source, waiting))
        else:
            shutil.copyfile(source, copy)


def listing(folder, top):
    entries = []
    for path in sorted(folder.iterdir(), key=lambda path: (path.name != "README.md", path.name)):
        if path.suffix == ".md":
            entries.append(str(path.relative_to(top)))
        elif path.is_dir() and (below := listing(path, top)):
            entries.append({FOLDER_TITLES.get(path.name, path.name.capitalize()): below})
    return entries


def navigation(top):
    """The groups of index.md, as in the sidebar of the built-in manual, and then the pages outside the manual."""
    entries = [{"Introduction": "index.md"}]
    for section in re.split(r"^#+ ", (DOCS / "index.md").read_text(), flags=re.M):
        if rows := re.findall(r"^\| \[(.+?)\]\((\S+\.md)\) \|", section, re.M):
            entries.append({section.splitlines()[0]: [{name: page} for name, page in rows]})
    return entries + [{name.capitalize(): listing(top / name, top)} for name in ("internals", OUTSIDE)]


def write_redirects(site):
    """Each page of docs/moved.txt leads to its new place, with and without .html in its address."""
    for old, new in re.findall(r"^(\w[^#\s]*)\.md (\w\S*)$", (DOCS / "moved.txt").read_text(), re.M):
        for file in site / f"{old}.html", site / old / "index.html":
            target = os.path.relpath(site / new.replace(".md", ".html"), file.parent)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f'<!doctype html><meta http-equiv="refresh" content="0; url={target}"><a href="{target}">This page has moved.</a>\n')


class Page(html.parser.HTMLParser):
    """The anchors of a built page, its links, and what a browser loads with it."""

    def __init__(self, path):
        super().__init__()
        self.anchors, self.links, self.loads = {""}, set(), set()
        self.feed(path.read_text())

    def handle_starttag(self, tag, attrs):
        for name, value in attrs:
            if name == "id":
                self.anchors.add(value)
            elif name in ("href", "src"):
                (self.links if tag == "a" else self.loads).add(value or "")


def problems(site):
    """MkDocs 1.4 does not check anchors."""
    pages = {path: Page(path) for path in sorted(site.rglob("*.html")) if path.name != "404.html"}
    for path, page in pages.items():
        for link in sorted(page.links | page.loads):
            url = urllib.parse.urlsplit(link)
            target = Path(os.path.normpath(path.parent / urllib.parse.unquote(url.path))) if url.path else path
            if url.scheme or url.netloc:
                if link in page.loads:
                    yield f"{path.relative_to(site)}: loads {link} from another host"
            elif not target.exists() or (target in pages and urllib.parse.unquote(url.fragment) not in pages[target].anchors):
                yield f"{path.relative_to(site)}: the link {link} is dead"


def main():
    if len(sys.argv) != 2:
        return __doc__
    if shutil.which("mkdocs") is None:
        return "mkdocs is missing; install the packages mkdocs and mkdocs-material"
    site = Path(sys.argv[1]).resolve()
    if site.exists() and any(site.iterdir()) and not (site / "search/search_index.json").exists():
        return f"{site} has other files, which MkDocs would delete; name a new folder"
    with tempfile.TemporaryDirectory() as work:
        pages, configuration = Path(work, "docs"), Path(work, "mkdocs.yml")
        copy_pages(pages)
        shutil.copy(HERE / "site.css", pages)
        configuration.write_text(f"{(HERE / 'mkdocs.yml').read_text()}nav: {json.dumps(navigation(pages))}\n")
        # Not --quiet: it hides the warnings from --strict.
        failed = subprocess.run(["mkdocs", "build", "--strict", "--config-file", configuration, "--site-dir", site]).returncode != 0
    write_redirects(site)
    found = list(problems(site))
    print("\n".join(found) or f"To read the site: python3 -m http.server --bind 127.0.0.1 --directory {site}")
    return 1 if failed or found else 0


sys.exit(main())
