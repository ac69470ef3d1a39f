// The grid of customers by nights: a row for each set or item, and a column for each due time. Pure functions.
//
// A night is {key, time, rounds, isComplete, parent}. `isComplete`: retention has deleted none of its rounds, so a row
// without a round did not run. Only a night of items has a `parent` round.
import {value} from "./words.js";

const collator = new Intl.Collator("en", {numeric: true});
const WORST_FIRST = ["failed", "cancelled", "skipped", "running", "pending", "success"];

/** The values of a round that tell the sets apart. */
const chosen = (params, names) => Object.fromEntries(Object.entries(params).filter(([name]) => names.has(name)));

/**
 * The newest `most` nights of a job with `each`, the oldest first.
 * @param {any[]} rounds the newest first
 * @param {{sets: object[], most: number, isCut: boolean, completeSince?: string}} options `isCut`: older rounds exist
 */
export function nightsOfSets(rounds, {sets, most, isCut, completeSince}) {
  const names = new Set(sets.flatMap((set) => Object.keys(set)));
  const nights = new Map();
  for (const {id, status, scheduled_time: time, params = {}} of rounds) {
    const isComplete = !completeSince || Date.parse(time) >= Date.parse(completeSince);
    if (!nights.has(time)) nights.set(time, {key: time, time, rounds: [], isComplete});
    nights.get(time).rounds.push({id, status, params: chosen(params, names)});
  }

  // The rounds that were not read would look as if they did not run.
  if (isCut && nights.size > 1) nights.delete(rounds.at(-1).scheduled_time);
  return [...nights.values()].sort((a, b) => Date.parse(a.time) - Date.parse(b.time)).slice(-most);
}

/** The night of a parent round. `total`: how many items its list had. */
export const nightOfItems = (parent, items, total) => ({
  key: parent.id,
  time: parent.scheduled_time,
  rounds: items.map(({id, status, name, params}) => ({id, status, name, params})),
  isComplete: items.length >= total,
  parent,
});

/** The name of the parameter, if all rows have only this one. */
function soleName(rows) {
  const names = new Set(rows.flatMap(({params}) => Object.keys(params)));
  return names.size === 1 ? [...names][0] : "";
}

function labelOf({params, name}, sole) {
  if (sole in params) return value(params[sole]) || '""';
  const pairs = Object.entries(params).map(([key, one]) => `${key}=${value(one)}`);
  return pairs.join(", ") || name || "without values";
}

/** The smallest comes first: by the newest round, and then by an earlier failure. */
function rankOf(cells) {
  const rounds = cells.filter(Boolean);
  const hasFailed = rounds.some((round) => round.status === "failed");
  return 2 * WORST_FIRST.indexOf(rounds.at(-1).status) + (hasFailed ? 0 : 1);
}

/**
 * `cells` has a round or nothing for each night. Of two rounds for one night, the newer one counts.
 * @returns {{title: string, rows: {key: string, label: string, cells: any[]}[]}} the failed rows first
 */
export function rowsOf(nights) {
  const byValues = new Map();
  nights.forEach((night, column) => {
    for (const round of night.rounds) {
      const {params = {}, name = ""} = round;
      const key = Object.keys(params).length > 0 ? JSON.stringify(params) : name;
      if (!byValues.has(key)) byValues.set(key, {key, params, name, cells: nights.map(() => null)});
      const {cells} = byValues.get(key);
      cells[column] = cells[column] ?? round;
    }
  });

  const all = [...byValues.values()];
  const title = soleName(all);
  const rows = all.map((row) => ({...row, label: labelOf(row, title), rank: rankOf(row.cells)}));
  return {title, rows: rows.sort((a, b) => a.rank - b.rank || collator.compare(a.label, b.label))};
}

/** The steps with which items begin. */
export const fanOuts = (steps) =>
  steps.filter((step) => step.per_item && step.job_name && !step.parents.some((i) => steps[i].per_item));
