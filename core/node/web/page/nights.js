// The grid of customers by nights: a row for each set or item, and a column for each due time. Pure functions.
import {count, number, value} from "./words.js";

/** The words for a cell without a round. */
export const GAPS = {
  missed: "missed",
  paused: "paused",
  idle: "did not run",
  old: "not among the new items",
  deleted: "deleted by retention",
};

/** Why a row has no round in this column: a key of GAPS. */
export function gapOf({is_complete: isComplete, missed = "", round = null}, isOnlyNew = false) {
  if (!isComplete) return "deleted";
  if (missed) return missed === "paused" ? "paused" : "missed";
  return isOnlyNew && round?.items ? "old" : "idle";
}

/** The name of a row. `parameter`: the only one that all rows have, which then heads the column. */
export function labelOf({name, params = {}}, parameter) {
  if (parameter && parameter in params) return value(params[parameter]) || '""';
  const pairs = Object.entries(params).map(([key, one]) => `${key}=${value(one)}`);
  return pairs.join(", ") || name;
}

/** The sentence above the grid; empty if nothing has failed. */
export function failureWords({failed, current, only_new: isOnlyNew = false}) {
  if (failed === 0) return "";
  if (isOnlyNew) return `${number(failed)} of these ${count(current, "new item")} failed.`;
  return `The newest round has failed for ${number(failed)} of ${number(current)}.`;
}

/** Whether a job begins a round for each of its sets. A step with `each` has items instead. */
export const hasSets = ({each = null, depends_on: parents = []}) => Array.isArray(each) && parents.length === 0;

/** The steps with which items begin. */
export const fanOuts = (steps) =>
  steps.filter((step) => step.per_item && step.job_name && !step.parents.some((i) => steps[i].per_item));
