// Which problems have the same cause. The groups only arrange the list; each problem stays its own. Pure functions.
import {plain} from "./words.js";

const lastLine = (output) => plain(output.trimEnd().split("\n").at(-1)).trim();

/** The error and the last line of output, without what differs between two runs of one outage. */
function causeOf({id, job_name: job, cause, output}) {
  if (!job) return id;
  const line = lastLine(output).replace(/(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d[\d.,]*|\[\d+\]/g, "");
  return `${cause.replace(/ \d+ times in a row| after \d+ ms/g, "")}\n${line}`;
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
