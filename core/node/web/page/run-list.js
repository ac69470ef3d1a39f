// Lists of runs: names the customer of each run, and folds the successes and the equal failures of frequent jobs, so
// that they do not hide the other runs. Pure functions.
import {number, plain, value, when} from "./words.js";

const HOUR = 3600000;
const LEAST = 3; // runs of a folded row
const [VALUES_SHOWN, VALUE_SHOWN] = [4, 32]; // in a name; characters of each

const cut = (text) => (text.length > VALUE_SHOWN ? `${text.slice(0, VALUE_SHOWN - 1)}…` : text);

/** Whether `other` has each parameter of `run`, with the same value. */
export const hasSameParams = (other, run) =>
  Object.entries(run.params ?? {}).every(([name, one]) => value(other.params?.[name]) === value(one));

/**
 * The parameters of a run or round on one short line, such as "customer=wonka, region=us". Empty if it has none.
 * @param {any} run
 * @param {any[]} [among] the list that shows it; the parameters that differ within its job come first
 */
export function customerOf(run, among = []) {
  if ("item" in run) return run.item.name;

  const {job_name: job, params = {}} = run;
  const differs = ([name, one]) =>
    among.some((other) => other.job_name === job && value(other.params?.[name]) !== value(one));
  const pairs = Object.entries(params);
  const ordered = pairs.length > 1 ? [...pairs.filter(differs), ...pairs.filter((pair) => !differs(pair))] : pairs;
  const words = ordered.map(([name, one]) => `${cut(name)}=${cut(value(one).replace(/\s+/g, " "))}`);
  return [...words.slice(0, VALUES_SHOWN), ...(words.length > VALUES_SHOWN ? ["…"] : [])].join(", ");
}

/** "invoice for customer=wonka", or only the job. `among`: see customerOf. */
export const runName = (run, among = []) => [run.job_name, customerOf(run, among)].filter(Boolean).join(" for ");

/** Runs of a job with the same key may share a row. "": the run needs its own row. */
export function foldKey(run) {
  if (!run || run.unusual || run.warning || run.placement_note) return "";
  if (run.status === "success") return "success";
  if (!["failed", "timeout", "lost", "skipped"].includes(run.status)) return "";
  return JSON.stringify([run.status, run.result_description?.text, run.status !== "skipped" && run.error, run.params]);
}

/**
 * Returns a function that gives the parameters of one of these runs as "customer=acme, mode=full". Those that differ
 * between the runs of a job come first, so that a narrow column still tells the runs apart.
 */
export function paramWords(runs) {
  const firstValues = new Map();
  const differing = new Set();
  for (const {job_name: job, params = {}} of runs) {
    for (const [name, one] of Object.entries(params)) {
      const key = `${job} ${name}`;
      if (!firstValues.has(key)) firstValues.set(key, value(one));
      if (firstValues.get(key) !== value(one)) differing.add(key);
    }
  }

  return ({job_name: job, params = {}}) => {
    const rank = (pair) => (differing.has(`${job} ${pair[0]}`) ? 0 : 1);
    const pairs = Object.entries(params).sort((a, b) => rank(a) - rank(b));
    return pairs.map(([name, one]) => `${name}=${value(one)}`).join(", ");
  };
}

/** The `last_error` that all these runs have, unless the result `words` has it already. */
export function sharedError(runs, words) {
  const lines = new Set(runs.map((run) => plain(run.last_error ?? "").trim()));
  const [line] = lines;
  return lines.size === 1 && !words.includes(line) ? line : "";
}

/** "12 runs failed since today 04:00: exit code 1" */
export function foldWords(runs, now) {
  const {label = runs[0].status, detail = ""} = runs[0].result_description || {};
  const isShared = detail && runs.every((run) => run.result_description?.detail === detail);
  const since = when(Date.parse(runs.at(-1).scheduled_time), now);
  return `${number(runs.length)} runs ${label} since ${since}${isShared ? `: ${detail}` : ""}`;
}

const isRoutine = (run) => run.trigger !== "manual" && foldKey(run) !== "";
const groupOf = (run) => `${run.job_name} ${foldKey(run)}`;

function areFrequent(runs) {
  const span = Date.parse(runs[0].scheduled_time) - Date.parse(runs.at(-1).scheduled_time);
  return runs.length >= LEAST && span / (runs.length - 1) < 2 * HOUR;
}

/** A list of runs for each row. Equal results of a frequent job share the row of the newest one. */
export function foldRuns(runs) {
  const groups = new Map();
  for (const run of runs.filter(isRoutine)) {
    if (!groups.has(groupOf(run))) groups.set(groupOf(run), []);
    groups.get(groupOf(run)).push(run);
  }

  return runs.flatMap((run) => {
    const alike = groups.get(groupOf(run));
    if (!isRoutine(run) || !areFrequent(alike)) return [[run]];
    return run === alike[0] ? [alike] : [];
  });
}
