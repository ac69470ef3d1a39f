// Steps and rounds in words. Pure functions.
import {count, dated, duration, number, result, value} from "../words.js";
import {commonName} from "./fold.js";

/** The states that the page tells apart, the most urgent first: their mark, and the word that chronosctl has, too. */
const STATES = {
  failed: ["bad", "failed"],
  timeout: ["bad", "timed out"],
  lost: ["bad", "lost"],
  approval: ["slow", "waits for approval", "to approve"],
  running: ["run", "running"],
  cancelled: ["off", "cancelled"],
  skipped: ["miss", "skipped"],
  pending: ["open", "pending"],
  waiting: ["open", "waiting"],
  success: ["good", "succeeded"],
  not_planned: ["off", "not planned"],
  disabled: ["off", "disabled"],
  hidden: ["open", "see the round"],
  never: ["open", "no run yet"],
};
const ORDER = Object.keys(STATES);

export function stateOf({status, reason}) {
  if (status === "pending" && reason === "approval") return "approval";
  return STATES[status] ? status : "never";
}

export const markOf = (state) => STATES[state][0];
export const stateWord = (step) => STATES[stateOf(step)][1];
export const hasFailed = (step) => markOf(stateOf(step)) === "bad";
/** Only the view of a round adds this note to its steps. */
export const isUnusual = (step) => "unusual" in step;
export const stepMark = (step) => (isUnusual(step) ? "unusual" : markOf(stateOf(step)));
export const urgency = (step) => ORDER.indexOf(stateOf(step));
export const nameOf = (step) => step.job_name ?? "a hidden job";
export const isOpen = ({status}) => status === "pending" || status === "running";

/** Gives the key that finds a step in another list of steps. Hidden jobs have no id, so only a single one can be found. */
export function keyIn(steps) {
  const isSingle = steps.filter((step) => !step.job_name).length === 1;
  return (step) => step.job_id || (isSingle && !step.job_name ? "hidden" : null);
}

/** The outputs of all steps above that of a job, the nearest first. @returns {[string, any][]} */
export function outputsAbove(steps, job) {
  const above = new Set(steps.find((step) => step.job_id === job)?.parents);
  for (const i of above) for (const parent of steps[i].parents) above.add(parent);
  return [...above].flatMap((i) => Object.entries(steps[i].outputs || {}).map(([name, one]) => /** @type {[string, any]} */ ([`${steps[i].job_name}.${name}`, one])));
}

/** The names of the joins whose parents have different first jobs, and so end in different rounds. */
export function collectingJoins(steps) {
  const firsts = [];
  for (const {parents} of steps) firsts.push(parents.length === 0 ? [firsts.length] : [...new Set(parents.flatMap((i) => firsts[i]))]);
  return steps.filter(({job_name: name, parents}, i) => name && parents.some((parent) => firsts[parent].length < firsts[i].length)).map(nameOf);
}

/** The name of a box with these steps. */
export const labelOf = (steps) => (steps.length === 1 ? nameOf(steps[0]) : commonName(steps.map(nameOf)) || "several jobs");

/** The first steps that wait for approval. */
export const toApprove = (steps, most = 3) => steps.filter((step) => stateOf(step) === "approval" && step.execution_id).slice(0, most);

/** How many steps have each state, the most urgent first. @returns {[string, number][]} */
export function tally(steps) {
  const counts = ORDER.map(() => 0);
  for (const step of steps) counts[urgency(step)]++;
  return ORDER.flatMap((state, i) => (counts[i] > 0 ? [/** @type {[string, number]} */ ([state, counts[i]])] : []));
}

/** "2 failed, 238 succeeded" */
export const tallyWords = (counts) => counts.map(([state, n]) => `${number(n)} ${STATES[state].at(-1)}`).join(", ");

/** How long a step or round took, or has taken so far; null if it has not started. */
export const elapsed = (one, now) => (isOpen(one) && one.started_at ? Math.max(0, now - Date.parse(one.started_at)) : (one.duration_ms ?? null));

/** How many items of a step or a round have each state, as `tally` gives it. @returns {[string, number][]} */
export function itemTally({counts}) {
  const known = {...counts};
  return ORDER.filter((state) => known[state] > 0).map((state) => [state, known[state]]);
}

/** "10 of 12": the items that have succeeded. */
const noItems = ({only_new: onlyNew}) => (onlyNew ? "no new items" : "no items");
const itemShare = ({total, counts, only_new = false}) => (total === 0 ? noItems({only_new}) : `${number({...counts}.success ?? 0)} of ${number(total)}`);

/** "12 items: 2 failed, 10 succeeded" */
const itemWords = (items) => (items.total === 0 ? noItems(items) : `${count(items.total, "item")}: ${tallyWords(itemTally(items))}`);

/** The few words in a box: "41 s", "failed, 2.0 s", "skipped" */
export function brief(step, now) {
  const state = stateOf(step);
  const ms = elapsed(step, now);
  if (step.marked_done) return "marked as done";
  if ("items" in step) return itemShare(step.items);
  if (ms === null || !(hasFailed(step) || ["success", "running"].includes(state))) return STATES[state][1];
  const time = ms < 100 ? `${ms} ms` : duration(ms);
  if (isUnusual(step)) return `unusual, ${time}`;
  return state === "success" ? time : `${STATES[state][1]}, ${time}`;
}

/** What became of a step, with the reason. */
export function outcome(step, now) {
  if (step.marked_done) return "marked as done";
  if ("items" in step) return itemWords(step.items);
  if (isUnusual(step)) return `unusual: ${step.unusual}`;
  return "result_description" in step ? result(step, now) : stateWord(step);
}

const isInPart = (round) => round.status === "skipped" && (round.counts?.success > 0 || Boolean(round.steps?.some((step) => step.status === "success")));

/** "failed", "waits for approval", "is running", "was skipped in part" */
export function roundWords(round) {
  if (round.reason === "approval") return "waits for approval";
  if (!isInPart(round)) return {pending: "is pending", running: "is running", success: "succeeded", failed: "failed"}[round.status] || `was ${round.status}`;
  const paused = round.steps?.filter((step) => step.status === "skipped" && step.reason === "paused").length;
  return paused > 0 ? `was skipped in part: a pause covered ${count(paused, "step")}` : "was skipped in part";
}

export const roundMark = (round) => markOf(round.reason === "approval" ? "approval" : stateOf(round));

/** "failed", "running" */
export const roundResult = (round) => roundWords(round).replace(/^(is|was) /, "");

/** The rounds of one due time: "failed", or "1 failed, 999 succeeded" */
export function dueWords({counts, round}) {
  const all = Object.entries(counts);
  return all.length === 1 && all[0][1] === 1 ? roundResult(round) : tallyWords(all);
}

const [VALUES_SHOWN, VALUE_SHOWN] = [4, 32]; // in a title; characters of each

/** "region=us, rows=9" on one line; empty without parameters */
export function valueWords({params = {}, item = null}) {
  if (item) return item.name;
  const cut = (text) => (text.length > VALUE_SHOWN ? `${text.slice(0, VALUE_SHOWN - 1)}…` : text);
  const all = Object.entries(params).map(([name, one]) => `${cut(name)}=${cut(value(one).replace(/\s+/g, " "))}`);
  return [...all.slice(0, VALUES_SHOWN), ...(all.length > VALUES_SHOWN ? ["…"] : [])].join(", ");
}

/** What tells the rounds of a pipeline apart: "Thu 24 Dec 02:00, region=us" */
export const roundName = (round, now) => [dated(Date.parse(round.scheduled_time), now), valueWords(round)].filter(Boolean).join(", ");
