// The entries of a calendar as the lines that people write. The node reads such lines: see parts/typed.js.
import {knownZone, stampIn} from "./zones.js";
import {clock, count, zone} from "./words.js";

const MINUTE = 60000;
const CLOCK_CHANGES = [30, 60, 120]; // minutes

/** On the clock of the zone, unless that has shown the time before, or the moment has seconds. */
function moment(text, at) {
  const t = Date.parse(text);
  const isRepeated = CLOCK_CHANGES.some((minutes) => clock(t - minutes * MINUTE, at) === clock(t, at));
  return t % MINUTE === 0 && !isRepeated ? stampIn(t, at) : text;
}

/** The time zone in which people read and write the periods of a calendar. */
export const periodZone = ({timezone}) => timezone?.trim() || zone();

export function toLines({days = [], weekly = [], periods = [], timezone = ""}) {
  const at = knownZone(periodZone({timezone}));
  const hours = ({days: on, from, to}) => (on && from === "00:00" && to === "24:00" ? "" : `${from}-${to}`);
  const periodLine = ({from, to}) => (at ? `${moment(from, at)}/${moment(to, at)}` : `${from}/${to}`);
  return [...days, ...weekly.map((one) => [one.days, hours(one)].filter(Boolean).join(" ")), ...periods.map(periodLine)];
}

const NEAR_DAYS = 60;

/** Its last date, and whether that is past or near; "" if it has none. */
export function lastDate({last_date: last, dismissed_end: dismissed}, now) {
  if (!last) return "";
  const left = Math.ceil((Date.parse(last) - now) / 86400000);
  return left > NEAR_DAYS || last === dismissed ? last : `${last} (${left < 0 ? "past" : left === 0 ? "today" : `in ${count(left, "day")}`})`;
}
