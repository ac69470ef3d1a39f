// Times on the clock of a job or a calendar, which need not be that of the page. Pure functions.
import {clock} from "./words.js";

/** The name, or undefined if this browser lacks the zone. @param {string} name */
export function knownZone(name) {
  try {
    clock(0, name);
    return name;
  } catch {
    return undefined;
  }
}

/** @type {Map<string, Intl.DateTimeFormat>} */
const formats = new Map();

/** "2026-12-15" @param {number} t @param {string} timeZone */
export function dateIn(t, timeZone) {
  if (!formats.has(timeZone))
    formats.set(
      timeZone,
      new Intl.DateTimeFormat("en-GB", {timeZone, year: "numeric", month: "2-digit", day: "2-digit"}),
    );
  return formats.get(timeZone).format(t).split("/").reverse().join("-");
}

/** "2026-12-15 02:00" @param {number} t @param {string} timeZone */
export const stampIn = (t, timeZone) => `${dateIn(t, timeZone)} ${clock(t, timeZone)}`;
