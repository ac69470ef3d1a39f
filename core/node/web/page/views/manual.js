// The manual, which the node serves itself. Markdown becomes elements, never HTML text.
import {Lexer} from "marked";
import {Fragment, h, useEffect, useMemo, useState} from "../h.js";
import {urlOf} from "../api.js";
import {contentsOf, parseMoves, parsePages, resolve, search, searchable, sectionsOf} from "../manual.js";
import {replaceAddress, Title, Waiting} from "../parts/parts.js";
import {useQuestion} from "../parts/question.js";
import {count} from "../words.js";

const INSTALLED = "/usr/share/doc/chronos";
const RESULTS_MAX = 40;
const HAS_SIDEBAR = "(min-width: 761px)"; // as in style.css
const TAGS = {paragraph: "p", strong: "strong", em: "em", del: "del", blockquote: "blockquote", list_item: "li"};

let loaded = null; // each link opens the view anew

async function readFile(address, signal) {
  const response = await fetch(urlOf(address), {signal});
  if (!response.ok) throw new Error(response.statusText);
  return response.text();
}

async function readManual(address, signal) {
  const [pages, moves] = await Promise.all([readFile(address, signal), readFile("web/moved.txt", signal)]);
  loaded = {pages: parsePages(pages), moves: parseMoves(moves)};
  return loaded;
}

const addressOf = (page, anchor) => `#/manual/${page}${anchor ? `?section=${anchor}` : ""}`;

function linkTo(href, page) {
  if (/^https?:/.test(href)) return {href, target: "_blank", rel: "noreferrer"};
  const {pathname, hash} = new URL(href, `file:///docs/${page}.md`);
  const path = pathname.startsWith("/docs/") ? pathname.slice("/docs/".length) : `..${pathname}`;
  return {href: addressOf(path.replace(/\.md$/, ""), hash.slice(1))};
}

function Token({token, page}) {
  const all = (tokens) => tokens.map((one, key) => h(Token, {key, token: one, page}));
  const cells = (tag, row) => row.map((cell, key) => h(cell.text ? tag : "td", {key}, all(cell.tokens)));
  switch (token.type) {
    case "heading":
      return h(`h${token.depth}`, {id: `section-${token.anchor}`}, all(token.tokens));
    case "code":
      return h("pre", {className: token.lang === "text" ? "code printed" : "code"}, token.text);
    case "codespan":
      return h("code", null, token.raw.replace(/^`+|`+$/g, ""));
    case "link":
      return h("a", linkTo(token.href, page), all(token.tokens));
    case "list":
      return h(token.ordered ? "ol" : "ul", {start: token.start || undefined}, all(token.items));
    case "table":
      return h(
        "table",
        null,
        h("thead", null, h("tr", null, cells("th", token.header))),
        h(
          "tbody",
          null,
          token.rows.map((row, key) => h("tr", {key}, cells("td", row))),
        ),
      );
    case "escape":
      return token.raw.slice(1);
    case "html":
    case "image":
    case "def":
      return null;
    default:
      return h(TAGS[token.type] ?? Fragment, null, token.tokens ? all(token.tokens) : token.raw);
  }
}

function tokensOf(markdown) {
  const sections = sectionsOf(markdown);
  return Lexer.lex(markdown).map((token) =>
    token.type === "heading" ? {...token, anchor: sections.shift()?.anchor} : token,
  );
}

function Article({markdown, page, anchor}) {
  const content = useMemo(() => markdown && h(Token, {token: {tokens: tokensOf(markdown)}, page}), [markdown, page]);
  useEffect(() => {
    document.getElementById(`section-${anchor}`)?.scrollIntoView();
  }, [content, anchor]);
  if (content) return content;
  if (!/^(\.\.|internals)\//.test(page))
    return h(Title, {lead: "Use the search or the contents."}, "The manual has no such page");

  const file = new URL(/\.\w+$|\/$/.test(page) ? page : `${page}.md`, `file://${INSTALLED}/docs/`).pathname;
  const lead = h(Fragment, null, "The packages install it as ", h("code", null, file), ".");
  return h(Title, {lead}, "This file is not part of the built-in manual");
}

function Results({pages, question}) {
  const sections = useMemo(() => searchable(pages), [pages]);
  const found = useMemo(() => search(sections, question), [sections, question]);
  const summary =
    found.length > 0 ? `Found in ${count(found.length, "section")}.` : "No section has all of these words.";
  const result = ({page, pageTitle, anchor, title, excerpt}) =>
    h(
      "li",
      {key: `${page}#${anchor}`},
      h("a", {href: addressOf(page, anchor)}, title === pageTitle ? title : `${pageTitle}: ${title}`),
      h("p", {className: "quiet"}, excerpt),
    );

  return h(
    Fragment,
    null,
    h("h1", null, "Search results"),
    h("p", {role: "status"}, summary, found.length > RESULTS_MAX && ` These are the best ${RESULTS_MAX}.`),
    h("ul", {className: "found"}, found.slice(0, RESULTS_MAX).map(result)),
  );
}

/** Scrolls only the sidebar, which scrollIntoView cannot do. */
function reveal(entry) {
  const sidebar = entry?.closest("nav");
  if (sidebar) sidebar.scrollTop = entry.offsetTop - sidebar.clientHeight / 3;
}

function Contents({pages, current}) {
  const groups = useMemo(() => contentsOf(pages.get("index")), [pages]);
  const sections = useMemo(
    () => sectionsOf(pages.get(current) ?? "").filter(({depth}) => depth === 2),
    [pages, current],
  );
  const section = ({title, anchor}) => h("li", {key: anchor}, h("a", {href: addressOf(current, anchor)}, title));
  const entry = ({name, page}) =>
    page === current
      ? h(
          "li",
          {key: page, ref: reveal},
          h("a", {href: addressOf(page), "aria-current": "page"}, name),
          h("ul", null, sections.map(section)),
        )
      : h("li", {key: page}, h("a", {href: addressOf(page)}, name));
  const group = (one) => h("li", {key: one.title}, h("strong", null, one.title), h("ul", null, one.pages.map(entry)));

  return h(
    "details",
    {open: matchMedia(HAS_SIDEBAR).matches},
    h("summary", null, "Contents"),
    h("nav", {"aria-label": "Manual"}, h("ul", null, entry({name: "Introduction", page: "index"}), groups.map(group))),
  );
}

export function Manual({name, query}) {
  const {error} = useQuestion(loaded ? "" : "web/manual.txt", readManual);
  const [question, setQuestion] = useState(query.get("q") ?? "");
  if (!loaded) return h(Waiting, {what: "the manual", error});

  const {pages, moves} = loaded;
  const [page, anchor] = resolve(moves, name || "index", query.get("section"));
  // The question is in the address, so that "Back" returns to the results.
  const onChange = ({target: {value}}) => {
    setQuestion(value);
    scrollTo(0, 0);
    replaceAddress(value ? `${addressOf(page)}?q=${encodeURIComponent(value)}` : addressOf(page, anchor));
  };
  const label = "Search the manual";

  return h(
    "div",
    {className: "manual-frame"},
    h(
      "div",
      {className: "manual-side"},
      h("input", {
        type: "search",
        "aria-label": label,
        placeholder: label,
        spellCheck: false,
        value: question,
        onChange,
      }),
      h(Contents, {pages, current: page}),
    ),
    h(
      "article",
      {className: "manual"},
      question.trim() ? h(Results, {pages, question}) : h(Article, {markdown: pages.get(page), page, anchor}),
    ),
  );
}
