// The guides of the manual, which the node serves itself. Markdown becomes elements, never HTML text.
import {Lexer} from "marked";
import {Fragment, h, useEffect, useMemo} from "../h.js";
import {Title, Waiting} from "../parts/parts.js";
import {useQuestion} from "../parts/question.js";

const INSTALLED = "/usr/share/doc/chronos";
const TAGS = {paragraph: "p", strong: "strong", em: "em", del: "del", blockquote: "blockquote", list_item: "li"};

/** The pages by their path. embed.cmake describes the file. */
async function readPages(address, signal) {
  const response = await fetch(new URL(address, document.baseURI), {signal});
  if (!response.ok) throw new Error(response.statusText);
  const pages = (await response.text()).split("\f").slice(1);
  return new Map(pages.map((page) => [page.slice(0, page.indexOf(".md\n")), page.slice(page.indexOf("\n"))]));
}

const idOf = (heading) =>
  `section-${heading
    .toLowerCase()
    .replace(/[^\w -]/g, "")
    .replaceAll(" ", "-")}`;

function linkTo(href, page) {
  if (/^https?:/.test(href)) return {href, target: "_blank", rel: "noreferrer"};
  const {pathname, hash} = new URL(href, `file:///docs/${page}.md`);
  const path = pathname.startsWith("/docs/") ? pathname.slice("/docs/".length) : `..${pathname}`;
  return {href: `#/manual/${path.replace(/\.md$/, "")}${hash && `?section=${hash.slice(1)}`}`};
}

function Token({token, page}) {
  const all = (tokens) => tokens.map((one, key) => h(Token, {key, token: one, page}));
  const cells = (tag, row) => row.map((cell, key) => h(cell.text ? tag : "td", {key}, all(cell.tokens)));
  switch (token.type) {
    case "heading":
      return h(`h${token.depth}`, {id: idOf(token.text)}, all(token.tokens));
    case "code":
      return h("pre", {className: "code"}, token.text);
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

export function Manual({name, query}) {
  const page = name || "index";
  const {data: pages, error} = useQuestion("web/manual.txt", readPages);
  const text = pages?.get(page);
  const content = useMemo(() => text && h(Token, {token: {tokens: Lexer.lex(text)}, page}), [text, page]);
  const section = query.get("section");
  useEffect(() => {
    document.getElementById(`section-${section}`)?.scrollIntoView();
  }, [content, section]);
  if (!pages) return h(Waiting, {what: "the manual", error});

  const file = `${INSTALLED}/docs/${page}${/\.\w+$|\/$/.test(page) ? "" : ".md"}`;
  const lead = h(
    Fragment,
    null,
    "Only the guides are built in. The packages install this page as ",
    h("code", null, file),
    ".",
  );
  return h(
    "article",
    {className: "manual"},
    page !== "index" && h("p", {className: "back"}, h("a", {href: "#/manual"}, "Manual")),
    content || h(Title, {lead}, "This page is in the full manual"),
  );
}
