// Arranges a forecast by the days and hours of the page's clock, and by jobs. Pure functions.
import {stamp} from "./words.js";

export const HOUR = 3600000;
const COUNTS = ["runs", "busy_ms", "skipped", "lock_waits", "missed_deadlines", "frequent_runs", "frequent_busy_ms"];

/** Without the frequent jobs. As the node weighs the quietest hour: a start counts as a minute, because not each duration is known. */
export const workOf = (step) => step.busy_ms - (step.frequent_busy_ms ?? 0) + (step.runs - (step.frequent_runs ?? 0)) * 60000;

function add(sum, step, start) {
  const all = sum || {start, ...Object.fromEntries(COUNTS.map((name) => [name, 0]))};
  for (const name of COUNTS) all[name] += step[name] ?? 0;
  all.end = start + HOUR;
  return all;
}

/** Steps of an hour as days with 24 places. An hour that the clock skips is null, and one that it repeats has both steps. */
export function daysOf(steps) {
  const days = new Map();
  for (const step of steps) {
    const start = Date.parse(step.start);
    const [date, time] = stamp(start).split(" ");
    const day = add(days.get(date), step, start);
    day.hours ||= Array(24).fill(null);
    day.hours[parseInt(time, 10)] = add(day.hours[parseInt(time, 10)], step, start);
    days.set(date, day);
  }
  return [...days.values()];
}

/** The hour of these days that has the time. */
export function bounds(days, t) {
  const hour = days.flatMap((day) => day.hours).find((one) => one && t >= one.start && t < one.end);
  return {from: hour?.start, until: hour?.end};
}

/** A lane for each job: by their first start, and then the frequent ones. */
export function lanesOf({runs, frequent}) {
  const lanes = new Map();
  for (const run of runs) {
    if (!lanes.has(run.id)) lanes.set(run.id, {subject: run, runs: [], counted: false});
    lanes.get(run.id).runs.push(run);
  }
  for (const subject of frequent) lanes.set(subject.id, {subject, runs: [], counted: true});
  return [...lanes.values()];
}
