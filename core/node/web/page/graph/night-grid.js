// Draws the grid of nights.js.
import {Fragment, h, useMemo, useState} from "../h.js";
import {capital, count, dated, number} from "../words.js";
import {rowsOf} from "../nights.js";
import {Button, Mark} from "../parts/parts.js";
import {headingsOf} from "./columns.js";
import {roundMark, roundResult} from "./steps.js";

const ROWS = 12; // before "Show more"
const FURTHER_ROWS = 200;
const GAPS = {idle: "did not run", deleted: "deleted by retention"};

const gapOf = (night) => (night.isComplete ? "idle" : "deleted");
const Gap = ({of}) => h("span", {className: `gap-${of}`, "aria-hidden": true});

/** Tab reaches only the newest round of a row. */
function Cell({round, night, label, isNewest, here, now}) {
  if (!round) {
    const words = GAPS[gapOf(night)];
    return h("td", {title: words}, h(Gap, {of: gapOf(night)}), h("span", {className: "hidden"}, words));
  }

  const words = `${label}, ${dated(Date.parse(night.time), now)}: ${roundResult(round)}`;
  const link = {
    href: `#/rounds/${round.id}`,
    tabIndex: isNewest ? undefined : -1,
    title: words,
    "aria-label": words,
    "aria-current": round.id === here ? "page" : undefined,
  };
  return h("td", null, h("a", link, h(Mark, {of: roundMark(round)})));
}

function Row({row: {label, cells}, nights, here, now}) {
  const newest = cells.filter(Boolean).at(-1);
  const cell = (round, i) =>
    h(Cell, {key: nights[i].key, round, night: nights[i], label, isNewest: round === newest, here, now});
  return h(
    "tr",
    {className: newest.status === "failed" ? "has-failed" : undefined},
    h("th", {scope: "row", title: label}, h("span", {className: "clamp"}, label)),
    cells.map(cell),
  );
}

/** A night of items has a round of its own, which can fail before or after them. */
function Heading({night: {parent}, lines, here}) {
  if (!parent) return h("th", {scope: "col"}, lines);

  const link = {href: `#/rounds/${parent.id}`, "aria-current": parent.id === here ? "page" : undefined};
  const result = h("span", {className: "hidden"}, `: the whole round ${roundResult(parent)}`);
  return h("th", {scope: "col"}, h("a", link, lines, h(Mark, {of: roundMark(parent)}), result));
}

/** "3 of 50 failed", for the newest round of each row. */
function tallyOf(rows) {
  const failed = rows.filter(({cells}) => cells.filter(Boolean).at(-1).status === "failed").length;
  return failed > 0 ? `The newest round has failed for ${number(failed)} of ${number(rows.length)}.` : "";
}

function Legend({rows, nights, note}) {
  const gaps = new Set(rows.flatMap(({cells}) => cells.map((round, i) => !round && gapOf(nights[i]))));
  return h(
    "p",
    {className: "legend caption quiet"},
    h("span", null, `${count(nights.length, "due time")}, the newest at the right. ${note}`),
    Object.keys(GAPS)
      .filter((gap) => gaps.has(gap))
      .map((gap) => h("span", {key: gap}, h(Gap, {of: gap}), GAPS[gap])),
  );
}

/** `noun`: "set" or "item". `here`: the id of the round that the view shows. `note` follows the caption. */
export function NightGrid({nights, noun, here, note = "", now}) {
  const [limit, setLimit] = useState(ROWS);
  const [text, setText] = useState("");
  const {title, rows} = useMemo(() => rowsOf(nights), [nights]);
  const found = rows.filter(({label}) => label.toLowerCase().includes(text.trim().toLowerCase()));
  const shown = found.filter(({cells}, i) => i < limit || cells.some((round) => round?.id === here));
  const headings = headingsOf(nights.map((night) => night.time));
  const finder = {
    type: "search",
    "aria-label": `Find ${title || noun}`,
    placeholder: `Find one of ${number(rows.length)}`,
    value: text,
    onChange: ({target}) => setText(target.value),
  };

  return h(
    Fragment,
    null,
    h(
      "div",
      {className: "above-grid"},
      rows.length > ROWS && h("input", finder),
      h("p", {className: "quiet"}, tallyOf(rows)),
    ),
    h(
      "table",
      {className: "history nights"},
      h(
        "thead",
        null,
        h(
          "tr",
          null,
          h("th", {scope: "col"}, nights[0].parent ? "Whole round" : title || capital(noun)),
          nights.map((night, i) => h(Heading, {key: night.key, night, lines: headings[i], here})),
        ),
      ),
      h(
        "tbody",
        null,
        shown.map((row) => h(Row, {key: row.key, row, nights, here, now})),
      ),
    ),
    found.length === 0 && text && h("p", {className: "quiet", role: "status"}, `No ${noun} has this text.`),
    h(Legend, {rows: shown, nights, note}),
    found.length > shown.length &&
      h(
        "p",
        null,
        h(Button, {onClick: () => setLimit(limit + FURTHER_ROWS)}, "Show more"),
        h("span", {className: "quiet"}, ` ${number(shown.length)} of ${number(found.length)}`),
      ),
  );
}
