// Steps and rounds in words. Pure functions.
import {customerOf} from "../run-list.js";
import {count, dated, duration, number, result} from "../words.js";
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
  parents: ["open", "waits for parents", "waiting for parents"],
  pending: ["open", "pending"],
  waiting: ["open", "waiting"],
  success: ["good", "succeeded"],
  not_planned: ["off", "not planned"],
  disabled: ["off", "disabled"],
  hidden: ["open", "see the round"],
  never: ["open", "no run yet"],
};
const ORDER = Object.keys(STATES);

const FAILURES = ["failed", "timeout", "lost"];

/** The node keeps a step with items open until all items have ended, even if only their later steps are left. */
function stateOfItems(items) {
  const states = itemTally(items).map(([state]) => state);
  const open = ["running", "approval", "pending", "waiting"].find((state) => states.includes(state));
  const hasBegun = states.some((state) => state !== open && state !== "not_planned" && state !== "waiting");
  if (open) return open === "approval" || !hasBegun ? open : "running";
  if (states.some((state) => FAILURES.includes(state))) return "failed";
  return ["cancelled", "success"].find((state) => states.includes(state)) ?? states[0] ?? "running";
}

export function stateOf({status, reason = null, items = null, per_item: isPerItem = false}) {
  if (status === "running" && isPerItem && items) return stateOfItems(items);
  if (status === "pending" && reason === "approval") return "approval";
  if (status === "pending" && reason === "parent") return "parents";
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

/** The runs that wait for approval in these steps and their items: the `ids` of the first ones, and their `total`. */
export function approvalsOf(steps) {
  const own = steps.filter((step) => step.execution_id && stateOf(step) === "approval").map((step) => step.execution_id);
  const lists = steps.map((step) => step.items).filter((items) => items?.to_approve);
  return {ids: [...own, ...lists.flatMap((items) => items.to_approve)], total: lists.reduce((sum, items) => sum + items.approvals, own.length)};
}

const [MANY, MANY_EVERY_MS] = [1000, 5000];

/** When a view asks again, for useApi. With many steps or items, it does not ask after each run of the cluster. */
export const changesFor = (size, topics = ["run", "round"]) => (size > MANY ? {topics: topics.filter((topic) => topic !== "run" && topic !== "job"), everyMs: MANY_EVERY_MS} : {topics});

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
export function itemTally({counts, approvals = 0}) {
  const known = {...counts};
  const among = known.pending > 0 ? "pending" : "running"; // a step counts them as pending, and a round as running
  known.approval = Math.min(approvals, known[among] ?? 0);
  known[among] -= known.approval;
  return ORDER.filter((state) => known[state] > 0).map((state) => [state, known[state]]);
}

export const failedItemCount = ({counts}) => Object.entries(counts).reduce((sum, [status, n]) => sum + (FAILURES.includes(status) ? n : 0), 0);

const itemNoun = ({only_new: isOnlyNew = false}) => (isOnlyNew ? "new item" : "item");
const noItems = (items) => `no ${itemNoun(items)}s`;

/** "10 of 12": the items that have succeeded. Those that wait for a person matter more. */
function itemShare(items) {
  const {total, counts, approvals = 0} = items;
  if (total === 0) return noItems(items);
  return approvals > 0 ? `${number(approvals)} to approve` : `${number({...counts}.success ?? 0)} of ${number(total)}`;
}

/** "12 items: 2 failed, 10 succeeded" */
const itemWords = (items) => (items.total === 0 ? noItems(items) : `${count(items.total, itemNoun(items))}: ${tallyWords(itemTally(items))}`);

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

/** Whether a person has skipped this item: a round, or a cell of a grid. */
const isLeftOut = (round) => "skipped" in round || ("item" in round && Boolean(round.item.skipped));
const isInPart = (round) => round.status === "skipped" && (round.counts?.success > 0 || Boolean(round.steps?.some((step) => step.status === "success")));

/** "failed", "waits for approval", "is running", "was skipped in part" */
export function roundWords(round) {
  if (round.reason === "approval") return "waits for approval";
  if (round.status === "skipped" && isLeftOut(round)) return "was skipped by a person";
  if (round.status === "pending" && round.steps?.some((step) => stateOf(step) === "parents")) return "waits for its parents";
  if (!isInPart(round)) return {pending: "is pending", running: "is running", success: "succeeded", failed: "failed"}[round.status] || `was ${round.status}`;
  const paused = round.steps?.filter((step) => step.status === "skipped" && step.reason === "paused").length;
  return paused > 0 ? `was skipped in part: a pause covered ${count(paused, "step")}` : "was skipped in part";
}

export const roundMark = (round) => markOf(round.reason === "approval" ? "approval" : stateOf({status: round.status}));

/** "failed", "running" */
export const roundResult = (round) => roundWords(round).replace(/^(is|was) /, "");

/** The rounds of one due time: "failed", or "1 failed, 999 succeeded" */
export function dueWords({counts, round}) {
  const all = Object.entries(counts);
  return all.length === 1 && all[0][1] === 1 ? roundResult(round) : tallyWords(all);
}

/** What tells the rounds of a pipeline apart: "Thu 24 Dec 02:00, region=us" */
export const roundName = (round, now) => [dated(Date.parse(round.scheduled_time), now), customerOf(round)].filter(Boolean).join(", ");
