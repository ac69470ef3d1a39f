// Steps and rounds in words. Pure functions.
import {count, duration, number, result} from "../words.js";
import {commonName} from "./fold.js";

/** The states that the page tells apart, the most urgent first: their mark and their word. */
const STATES = {
  failed: ["bad", "failed"],
  approval: ["slow", "needs approval", "to approve"],
  running: ["run", "running"],
  cancelled: ["off", "cancelled"],
  blocked: ["miss", "blocked"],
  skipped: ["off", "skipped"],
  waiting: ["open", "waiting"],
  success: ["good", "succeeded"],
  not_planned: ["off", "not planned"],
  disabled: ["off", "disabled"],
  hidden: ["open", "see the round"],
  never: ["open", "no run yet"],
};
const ORDER = Object.keys(STATES);

export function stateOf({status, reason}) {
  if (status === "pending") return reason === "approval" ? "approval" : "waiting";
  if (status === "skipped" && reason === "parent") return "blocked";
  return status === "timeout" || status === "lost" ? "failed" : STATES[status] ? status : "never";
}

export const markOf = (state) => STATES[state][0];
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

/** The name of a box with these steps. */
export const labelOf = (steps) => (steps.length === 1 ? nameOf(steps[0]) : commonName(steps.map(nameOf)) || "several jobs");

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

/** The few words in a box: "41 s", "failed, 2.0 s", "blocked" */
export function brief(step, now) {
  const state = stateOf(step);
  const ms = elapsed(step, now);
  if (step.marked_done) return "marked as done";
  if (ms === null || !["success", "failed", "running"].includes(state)) return STATES[state][1];
  const time = ms < 100 ? `${ms} ms` : duration(ms);
  if (isUnusual(step)) return `unusual, ${time}`;
  return state === "success" ? time : `${STATES[state][1]}, ${time}`;
}

/** What became of a step, with the reason. */
export function outcome(step, now) {
  if (step.marked_done) return "marked as done";
  if (isUnusual(step)) return `unusual: ${step.unusual}`;
  if (step.status === "waiting") return "waits for the steps before it";
  if (step.status === "not_planned") return "not planned in this round";
  const {status, reason, started_at: started, duration_ms: ms, error} = step;
  if (status === "failed" && error) return `failed: ${error}`;
  const words = result({status, reason, started_at: started, duration_ms: ms, ...(error && {error})}, now);
  return reason === "parent" ? words.replace("skipped", "blocked") : words;
}

const isIncomplete = (round) => round.status === "skipped" && (round.counts?.success > 0 || Boolean(round.steps?.some((step) => step.status === "success")));

/** "failed", "waits for approval", "is running", "is incomplete: a pause skipped 2 steps" */
export function roundWords(round) {
  if (round.reason === "approval") return "waits for approval";
  if (!isIncomplete(round)) return {pending: "waits", running: "is running", success: "succeeded", failed: "failed"}[round.status] || `was ${round.status}`;
  const paused = round.steps?.filter((step) => step.status === "skipped" && step.reason === "paused").length;
  return paused > 0 ? `is incomplete: a pause skipped ${count(paused, "step")}` : "is incomplete";
}

export const roundMark = (round) => (isIncomplete(round) ? "miss" : markOf(round.reason === "approval" ? "approval" : stateOf(round)));
