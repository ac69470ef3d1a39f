// The manual as data: its pages, contents, moved addresses and search. A page is named by its path in docs/, without ".md".

const FENCE = /^ *(`{3,})[^]*?^ *\1$/gm;
const LINK = /\[([^\]]+)\]\(([^)]+)\)/g;
const EXCERPT_BEFORE = 60;
const EXCERPT_LENGTH = 220;

/** The Markdown of each page. embed.cmake describes the file. */
export function parsePages(file) {
  const pages = file.split("\f").slice(1);
  return new Map(pages.map((page) => [page.slice(0, page.indexOf(".md\n")), page.slice(page.indexOf("\n"))]));
}

/** The new address for each old one. docs/moved.txt describes the file. */
export function parseMoves(file) {
  const rows = file.replaceAll(".md", "").matchAll(/^(\w\S*) (\S+)$/gm);
  return new Map([...rows].map(([, from, to]) => [from, to]));
}

/** Where a page, or a section of it, is in this version. */
export function resolve(moves, page, anchor) {
  const address = moves.get(`${page}#${anchor}`) ?? moves.get(page);
  return address ? address.split("#") : [page, anchor];
}

const withoutMarkup = (text) => text.replace(LINK, "$1").replace(/<!--.*?-->|```\w*|`|\*\*/g, "");

/** The headings of a page with the text below each. The anchors are those of GitHub. */
export function sectionsOf(markdown) {
  const prose = markdown.replace(FENCE, (block) => " ".repeat(block.length)); // comments in blocks look like headings
  const headings = [...prose.matchAll(/^(#+) (.*)/gm)];
  const uses = new Map();

  return headings.map((heading, index) => {
    const title = withoutMarkup(heading[2]);
    const name = title
      .toLowerCase()
      .replace(/[^\w -]/g, "")
      .replaceAll(" ", "-");
    const earlier = uses.get(name) ?? 0;
    uses.set(name, earlier + 1);

    const text = markdown.slice(heading.index + heading[0].length, headings[index + 1]?.index);
    return {depth: heading[1].length, title, anchor: earlier ? `${name}-${earlier}` : name, text};
  });
}

/** The groups of pages. In the index, a group is a heading above a table whose rows begin with a link. */
export function contentsOf(index) {
  const groups = sectionsOf(index).map(({title, text}) => {
    const rows = [...text.matchAll(/^\| \[(.+?)\]\((\S+)\.md\) \|/gm)];
    return {title, pages: rows.map(([, name, page]) => ({name, page}))};
  });
  return groups.filter((group) => group.pages.length > 0);
}

/** The manual's prose has "time zone", while the field and many readers have "timezone". */
const normal = (text) => text.toLowerCase().replaceAll("timezone", "time zone");

/** The sections of all pages as plain text, for `search`. */
export function searchable(pages) {
  const purposes = new Map(
    [...(pages.get("index") ?? "").matchAll(/^\| \[.+?\]\((\S+)\.md\) \|(.*)/gm)].map(([, page, text]) => [page, text]),
  );
  return [...pages].flatMap(([page, markdown]) => {
    const sections = sectionsOf(markdown);
    return sections.map(({title, anchor, text}, index) => {
      const plain = withoutMarkup(text).replace(/(\|-{3,}|[\s|])+/g, " ");
      const pageTitle = sections[0].title;
      const purpose = (index === 0 && purposes.get(page)) || ""; // what the index says about the page
      return {
        page,
        pageTitle,
        title,
        anchor,
        purpose,
        text: plain,
        all: normal(`${pageTitle} ${title} ${purpose} ${plain}`),
      };
    });
  });
}

/** Headings count most. A guide comes before the reference, which has a heading for each command and route. */
function score(section, words) {
  const hits = (text) => words.filter((word) => normal(text).includes(word)).length / words.length;
  const phrases = Math.min(section.all.split(words.join(" ")).length - 1, 5);
  const weight = section.page.startsWith("reference/") ? 1 : 2;
  return weight * (1 + 10 * hits(section.title) + 6 * hits(section.purpose) + 3 * hits(section.pageTitle) + phrases);
}

function excerpt(text, word) {
  const start = text.lastIndexOf(" ", text.toLowerCase().indexOf(word) - EXCERPT_BEFORE) + 1;
  const end = start + EXCERPT_LENGTH;
  return `${start > 1 ? "…" : ""}${text.slice(start, end)}${end < text.length ? "…" : ""}`;
}

/** The sections that have all words of the question, the best first. */
export function search(sections, question) {
  const words = normal(question).match(/\S+/g);
  if (!words) return [];

  return sections
    .filter((section) => words.every((word) => section.all.includes(word)))
    .map((section) => ({...section, score: score(section, words), excerpt: excerpt(section.text, words[0])}))
    .sort((one, other) => other.score - one.score);
}
