// What the grids of rounds share: the width and the heading of a column.
import {h} from "../h.js";
import {clock, clockSeconds, day} from "../words.js";

const [NAMES, NAMES_ON_PHONE, COLUMN] = [200, 110, 56]; // pixels; style.css has the width of a column, too

/** How many columns fit into this width. */
export function columnsIn(width) {
  const names = width < 3 * NAMES ? NAMES_ON_PHONE : NAMES;
  return Math.max(1, Math.floor((width - names) / COLUMN));
}

/** Two short lines for each time, which tell the times apart: "Mon" and "4 Jan", or "4 Jan" and "13:05". */
export function headingsOf(times) {
  const all = times.map((time) => Date.parse(time));
  const differ = (words) => new Set(all.map(words)).size === new Set(all).size;
  const isByDay = differ((t) => day(t));
  const time = differ((t) => day(t) + clock(t)) ? clock : clockSeconds;
  return all.map((t) => {
    const [weekday, ...date] = day(t).split(" ");
    const lines = isByDay ? [weekday, date.join(" ")] : [date.join(" "), time(t)];
    return h("span", {className: "due"}, h("span", null, lines[0]), " ", h("span", null, lines[1]));
  });
}
