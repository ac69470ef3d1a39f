// Which problems have the same cause. The groups only arrange the list; each problem stays its own. Pure functions.
import {plain} from "./words.js";

const lastLine = (output) => plain(output.trimEnd().split("\n").at(-1)).trim();

/** The error and the last line of output, without what differs between two runs of one outage. */
function causeOf({id, job_name: job, cause, output}) {
  if (!job) return id;
  const line = lastLine(output).replace(/(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d[\d.,]*|\[\d+\]/g, "");
  return `${cause.replace(/ \d+ times in a row| after \d+ ms/g, "")}\n${line}`;
}

/** Joins the early warnings that differ only in their node or host. `places` has these names. */
export function joinPlaces(warnings) {
  const groups = new Map();
  for (const warning of warnings) {
    const key = JSON.stringify([warning.job_name, warning.cause, warning.alert?.summary]);
    if (!groups.has(key)) groups.set(key, {...warning, places: []});
    const place = warning.host || warning.node_id;
    if (place) groups.get(key).places.push(place);
  }
  return [...groups.values()];
}

/** Lists of problems, in the order of their first ones. Two equal errors without output can be chance, so these need three. */
export function byCause(problems) {
  const groups = new Map();
  for (const problem of problems) {
    const cause = causeOf(problem);
    if (!groups.has(cause)) groups.set(cause, []);
    groups.get(cause).push(problem);
  }
  return [...groups.values()].flatMap((group) =>
    group.length > 2 || group[0].output ? [group] : group.map((one) => [one]),
  );
}
