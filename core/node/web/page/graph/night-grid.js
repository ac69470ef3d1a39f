// Draws the grid of customers by nights. The API has the latest column first, and the page has it at the right.
import {Fragment, h} from "../h.js";
import {capital, count, dated, number, when} from "../words.js";
import {failureWords, GAPS, gapOf, labelOf} from "../nights.js";
import {Button, Mark} from "../parts/parts.js";
import {EmptyCell, Gap, headingsOf, MissedHeading} from "./columns.js";
import {roundMark, roundResult} from "./steps.js";

const FIND_LENGTH_MAX = 250;

/** Tab reaches only the newest round of a row. */
function Cell({round, column, label, isNewest, here, now}) {
  const words = `${label}, ${dated(Date.parse(column.scheduled_time), now)}: ${roundResult(round)}`;
  const link = {
    href: `#/rounds/${round.id}`,
    tabIndex: isNewest ? undefined : -1,
    title: words,
    "aria-label": words,
    "aria-current": round.id === here ? "page" : undefined,
  };
  return h("td", null, h("a", link, h(Mark, {of: roundMark(round)})));
}

const cellAt = (row, column) => row.cells.find((cell) => cell.column === column);

function Row({row, grid, noun, here, now}) {
  const label = labelOf(row, grid.parameter);
  const [newest] = row.cells;
  const cell = (column, i) => {
    const round = cellAt(row, i);
    if (!round) return h(EmptyCell, {key: i, gap: gapOf(column, grid.only_new)});
    return h(Cell, {key: i, round: {...round}, column, label, isNewest: round === newest, here, now});
  };

  return h(
    "tr",
    {className: row.is_current && newest.status === "failed" ? "has-failed" : undefined},
    h(
      "th",
      {scope: "row", title: label},
      h("span", {className: "clamp"}, label),
      !row.is_current && h("small", {className: "quiet"}, noun === "set" ? "removed" : "not in the newest list"),
    ),
    grid.columns.map(cell).reverse(),
  );
}

/** A night of items has a round of its own, which can fail before or after them. */
function Heading({column, lines, isEmpty, here}) {
  const {round} = column;
  if (!round && column.missed && isEmpty) return h(MissedHeading, {column, lines});
  if (!round) return h("th", {scope: "col"}, lines);

  const link = {href: `#/rounds/${round.id}`, "aria-current": round.id === here ? "page" : undefined};
  const result = h("span", {className: "hidden"}, `: the whole round ${roundResult(round)}`);
  return h("th", {scope: "col"}, h("a", link, lines, h(Mark, {of: roundMark(round)}), result));
}

function Legend({grid, now}) {
  const {columns, rows, complete_since: since} = grid;
  const hasGap = (i) => rows.length === 0 || rows.some((row) => !cellAt(row, i));
  const gaps = new Set(columns.map((column, i) => hasGap(i) && gapOf(column, grid.only_new)));
  const note = since ? `Retention has deleted runs that were due until ${when(Date.parse(since), now)}.` : "";
  return h(
    "p",
    {className: "legend caption quiet"},
    h("span", null, `${count(columns.length, "due time")}, the newest at the right. ${note}`),
    Object.keys(GAPS)
      .filter((gap) => gaps.has(gap))
      .map((gap) => h("span", {key: gap}, h(Gap, {of: gap}), GAPS[gap])),
  );
}

function Table({grid, noun, here, now}) {
  const {columns, rows, parameter} = grid;
  const headings = headingsOf(columns.map((column) => column.scheduled_time));
  const heading = (column, i) =>
    h(Heading, {key: i, column, lines: headings[i], isEmpty: noun === "item" || rows.length === 0, here});
  const corner = h("th", {scope: "col"}, noun === "item" ? "Whole round" : parameter || capital(noun));
  return h(
    "table",
    {className: "history nights"},
    h("thead", null, h("tr", null, corner, columns.map(heading).reverse())),
    h(
      "tbody",
      null,
      rows.map((row) => h(Row, {key: row.cells[0].id, row, grid, noun, here, now})),
    ),
  );
}

/**
 * `noun`: "set" or "item". `here`: the id of the round that the view shows. `text`: what the person has typed to find
 * rows. `onMore` is null if no further rows can be loaded.
 */
export function NightGrid({grid, noun, here, hasFinder, text, onFind, onMore, now}) {
  const {rows, matches} = grid;
  const finder = {
    type: "search",
    "aria-label": `Find ${grid.parameter || noun}`,
    placeholder: `Find one of ${number(grid.total)}`,
    maxLength: FIND_LENGTH_MAX,
    value: text,
    onChange: ({target}) => onFind(target.value),
  };

  return h(
    Fragment,
    null,
    h(
      "div",
      {className: "above-grid"},
      hasFinder && h("input", finder),
      h("p", {className: "quiet"}, failureWords(grid)),
    ),
    h(Table, {grid, noun, here, now}),
    matches === 0 && text && h("p", {className: "quiet", role: "status"}, `No ${noun} has this text.`),
    h(Legend, {grid, now}),
    matches > rows.length &&
      h(
        "p",
        null,
        onMore && h(Button, {onClick: onMore}, "Show more"),
        h("span", {className: "quiet"}, ` ${number(rows.length)} of ${number(matches)}`),
        !onMore && h("span", {className: "quiet"}, ". Type a part of a name to find the others."),
      ),
  );
}
