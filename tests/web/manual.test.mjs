// The contents, addresses and search of the built-in manual, with the real pages.
import assert from "node:assert/strict";
import {readdirSync, readFileSync} from "node:fs";
import test from "node:test";
import {
  contentsOf,
  parseMoves,
  parsePages,
  resolve,
  search,
  searchable,
  sectionsOf,
} from "../../core/node/web/page/manual.js";

const ROOT = new URL("../../", import.meta.url);
const read = (path) => readFileSync(new URL(path, ROOT), "utf8");
const filesIn = (...folders) =>
  folders.flatMap((folder) => readdirSync(new URL(folder, ROOT)).map((name) => folder + name));

const files = filesIn("docs/", "docs/guides/", "docs/operation/", "docs/reference/").filter((path) =>
  path.endsWith(".md"),
);
const pages = parsePages(files.map((path) => `\f${path.replace("docs/", "")}\n${read(path)}`).join(""));
const moves = parseMoves(read("docs/moved.txt"));
const exists = ([page, anchor]) =>
  pages.has(page) && (!anchor || sectionsOf(pages.get(page)).some((one) => one.anchor === anchor));

test("the sidebar has each page once", () => {
  const listed = contentsOf(pages.get("index")).flatMap((group) => group.pages.map(({page}) => page));
  assert.deepEqual(["index", ...listed].sort(), [...pages.keys()].sort());
});

test("each link of the web page leads to a built-in section", () => {
  const source = filesIn("core/node/web/page/parts/", "core/node/web/page/views/").map(read).join();
  const links = source.match(/(?<=")(guides|operation|reference)\/[\w?=-]+(?=")/g);
  assert.deepEqual(
    links.filter((link) => !exists(resolve(moves, ...link.split("?section=")))),
    [],
  );
});

test("each old address of a built-in page leads to a built-in section", () => {
  const old = [...moves.keys()].filter((address) => !address.startsWith("reference/"));
  assert.deepEqual(
    old.filter((address) => !exists(resolve(moves, ...address.split("#")))),
    [],
  );
  assert.deepEqual(resolve(moves, "guides/calls", "unknown"), ["guides/hooks", "calls"]);
  assert.deepEqual(resolve(moves, "index", "hosts"), ["terms", "hosts"]);
});

test("five pages come first, and the others are optional", () => {
  const [first, ...others] = contentsOf(pages.get("index"));
  assert.equal(first.pages.length, 5);
  for (const {title} of others) assert.match(title, /optional/);
});

test("the words of a cron user lead to the main topic", () => {
  const best = (question) => search(searchable(pages), question)[0];
  assert.equal(best("timezone").anchor, "time-zones-and-clock-changes");
  assert.equal(best("MAILTO").page, "guides/notifications");
});

test("a repeated heading gets a number, and a comment in a block is no heading", () => {
  const sections = sectionsOf("# A `b`?\n```sh\n# comment\n```\n## Limits\n## Limits\n");
  assert.deepEqual(
    sections.map(({anchor}) => anchor),
    ["a-b", "limits", "limits-1"],
  );
});

test("a search needs all words, and prefers headings and guides", () => {
  const sections = searchable(
    parsePages("\freference/a.md\n# Time zone\n\fb.md\n# B\nA [zone](hidden.md) has a time.\n## Time zones\n## Time\n"),
  );
  const found = (question) => search(sections, question).map(({anchor}) => anchor);
  assert.deepEqual(found("TIME zone"), ["time-zones", "time-zone", "b"]);
  for (const question of ["hidden", " ", "(.*"]) assert.deepEqual(found(question), []);
});
