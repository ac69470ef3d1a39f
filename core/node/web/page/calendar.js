// The entries of a calendar as lines that people write, and back.
import {refusal} from "./document.js";
import {count, stamp} from "./words.js";

const DAY = /^(?:\d{4}-)?\d\d-\d\d(?:\/(?:\d{4}-)?\d\d-\d\d)?$/;
const WEEKLY = /^([A-Za-z][A-Za-z0-9,-]*)?(?:(?:^|\s+)(\d\d:\d\d(?::\d\d)?)-(\d\d:\d\d(?::\d\d)?))?$/;
const PERIOD = /^(\d{4}-[^/]+)\/\s*(\d{4}-[^/]+)$/;
const [MINUTE, HOUR] = [60000, 3600000];

/** On the page's clock, unless that has the time twice or the moment has seconds. */
function moment(text) {
  const t = Date.parse(text);
  return t % MINUTE === 0 && stamp(t - HOUR) !== stamp(t) ? stamp(t) : text;
}

const periodLine = ({from, to}) => `${moment(from)}/${moment(to)}`;

export function toLines({days = [], weekly = [], periods = []}) {
  const hours = ({days: on, from, to}) => (on && from === "00:00" && to === "24:00" ? "" : `${from}-${to}`);
  return [...days, ...weekly.map((one) => [one.days, hours(one)].filter(Boolean).join(" ")), ...periods.map(periodLine)];
}

/** Throws an error as the API reports them. `readTime` asks the node about each period that is not among the `stored` ones. */
export async function fromLines(lines, readTime, stored = []) {
  const known = new Map(stored.map((period) => [periodLine(period), period]));
  const calendar = {days: [], weekly: [], periods: []};
  for (const line of lines.map((one) => one.trim()).filter(Boolean)) {
    const [, from, to] = PERIOD.exec(line) || [];
    const [isWeekly, days, begin = "00:00", end = "24:00"] = WEEKLY.exec(line) || [];
    if (DAY.test(line)) calendar.days.push(line);
    else if (isWeekly) calendar.weekly.push({...(days && {days}), from: begin, to: end});
    else if (from) calendar.periods.push(known.get(line) || {from: await readTime(from, "/periods"), to: await readTime(to, "/periods")});
    else throw refusal("/days", `"${line}" is no day, no hours and no period`);
  }
  return calendar;
}

const NEAR_DAYS = 60;

/** Its last date, and whether that is past or near; "" if it has none. */
export function lastDate({last_date: last, dismissed_end: dismissed}, now) {
  if (!last) return "";
  const left = Math.ceil((Date.parse(last) - now) / 86400000);
  return left > NEAR_DAYS || last === dismissed ? last : `${last} (${left < 0 ? "past" : left === 0 ? "today" : `in ${count(left, "day")}`})`;
}
