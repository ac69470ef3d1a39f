// What the grids of rounds share: the width and the heading of a column, and the cells without a round.
import {h} from "../h.js";
import {clock, clockSeconds, day} from "../words.js";
import {GAPS, gapOf} from "../nights.js";

const [NAMES, NAMES_ON_PHONE, COLUMN] = [200, 110, 56]; // pixels; style.css has the width of a column, too

/** How many columns fit into this width. */
export function columnsIn(width) {
  const names = width < 3 * NAMES ? NAMES_ON_PHONE : NAMES;
  return Math.max(1, Math.floor((width - names) / COLUMN));
}

/** Two short lines for each time, which tell the times apart: "Mon" and "4 Jan", or "4 Jan" and "13:05". */
export function headingsOf(times) {
  const all = times.map((time) => Date.parse(time));
  const isShared = (t, words) => all.some((other) => other !== t && words(other) === words(t));
  const isByDay = !all.some((t) => isShared(t, (one) => day(one)));
  return all.map((t) => {
    const [weekday, ...date] = day(t).split(" ");
    const needsSeconds = isShared(t, (one) => day(one) + clock(one));
    const lines = isByDay ? [weekday, date.join(" ")] : [date.join(" "), needsSeconds ? clockSeconds(t) : clock(t)];
    const second = h("span", {className: needsSeconds ? "seconds" : undefined}, lines[1]);
    return h("span", {className: "due"}, h("span", null, lines[0]), " ", second);
  });
}

/** The sign for a key of GAPS. */
export const Gap = ({of}) => h("span", {className: `gap-${of}`, "aria-hidden": true});

export const EmptyCell = ({gap}) =>
  h("td", {title: GAPS[gap]}, h(Gap, {of: gap}), h("span", {className: "hidden"}, GAPS[gap]));

/** The heading of a due time that has no round. `lines` are those of headingsOf. */
export function MissedHeading({column, lines}) {
  const gap = gapOf(column);
  const words = h("span", {className: "hidden"}, `: ${GAPS[gap]}`);
  return h("th", {scope: "col", title: GAPS[gap]}, h("span", {className: "missed"}, lines, h(Gap, {of: gap}), words));
}
