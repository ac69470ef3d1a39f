// The list of jobs: its address, its request, its order and its groups. Pure functions: tests call them without a browser.
import {shownOf} from "./words.js";

export const ROWS = 200; // at first, and with each "Show more"
export const MOST = 1000; // rows that the API gives at once
export const ALL = {q: "", state: "all", last_status: "", tag: ""};
export const UNSUCCESSFUL = "failed,timeout,lost"; // as a last_status
export const DELETED_JOBS = "#/settings/audit?action=job.delete";
export const BY_HEALTH = "health"; // as a group; the others are "tag.KEY"

/** States that need attention, the worst first. */
export const PROBLEMS = ["failing", "held", "blocked", "missed", "silent", "slow"];
const STATES = [...PROBLEMS, "ended", "cannot_start", "late", "at_risk", "skipping", "ok", "paused", "disabled"];

/** Other shown states last only for a run, and rows must not jump with each run. */
const stateOf = (job) => (STATES.includes(shownOf(job).state) ? shownOf(job).state : job.health.state);

const time = (text) => (text ? Date.parse(text) : Infinity);

/** The usual duration. A job without a success has that of its last run. */
export const durationOf = (job) => (job.ping ? null : (job.typical_ms ?? job.recent?.find((run) => run.duration_ms !== null)?.duration_ms ?? null));

/** What each order compares; the smallest comes first. The server has an index for the first three. */
const KEYS = {
  name: () => 0,
  next_run: (job) => time(job.next_run),
  last_run: (job) => (job.last_run ? -time(job.last_run) : Infinity),
  health: (job) => STATES.indexOf(stateOf(job)),
  schedule: (job) => job.schedule_description || "",
  duration: (job) => -(durationOf(job) ?? -1),
};
const INDEXED = ["name", "next_run", "last_run"];

export const readTag = (tag) => [tag.slice(0, tag.indexOf("=")), tag.slice(tag.indexOf("=") + 1)];

/** Whether more than the state selects jobs. */
export const isNarrowed = (view) => Boolean(view.q || view.last_status || view.tag);

/** @param {URLSearchParams} query */
export function readView(query) {
  const [key, value] = [...query].find(([name]) => name.startsWith("tag.")) || [];
  const given = Object.fromEntries(["q", "state", "last_status", "group"].map((name) => [name, query.get(name) || ALL[name] || ""]));
  const rows = Math.min(MOST, Math.max(0, Number.parseInt(query.get("rows"), 10) || 0) || ROWS);
  return {...ALL, group: "", ...given, tag: key ? `${key.slice(4)}=${value}` : "", sort: Object.keys(KEYS).includes(query.get("sort")?.replace(/^-/, "")) ? query.get("sort") : "", rows};
}

const text = (values) => new URLSearchParams(Object.entries(values).filter(([, value]) => value)).toString();

function narrowing({q, last_status: status, tag}) {
  const [key, value] = readTag(tag);
  return [text({q, last_status: status}), tag && new URLSearchParams({[`tag.${key}`]: value}).toString()];
}
const selection = (view) => [...narrowing(view), view.q && "in_command=true"];
const join = (...parts) => parts.filter(Boolean).join("&");

/** The parameters of the page's address. */
export const address = (view) => join(...narrowing(view), text({state: view.state !== "all" && view.state, sort: view.sort, group: view.group, rows: view.rows !== ROWS && view.rows}));

/** The request for what `countStates` takes. */
export const countRequest = (view) => join(`jobs?fields=health&limit=${MOST}`, ...selection(view));

export function countStates(jobs) {
  const having = (...states) => jobs.filter((job) => states.includes(job.health.state)).length;
  const shown = jobs.map(shownOf);
  return {all: jobs.length, attention: shown.filter((one) => one.needs_attention).length, running: shown.filter((one) => one.activity === "running").length, paused: having("paused"), disabled: having("disabled")};
}

/**
 * The request for the rows. `isOrdered`: the server gives them in the order of the view, so that the first ones are the right ones.
 * Otherwise the page asks for as many as it can, and orders them itself.
 * `areMany`: more jobs match than one answer has. For fewer, the order by name is better: only it has an index for filters.
 */
export function request(view, areMany) {
  const {state, sort, group} = view;
  const hasOwnOrder = state === "attention" || state === "running";
  const isOrdered = !sort || (INDEXED.includes(sort) && !hasOwnOrder && (areMany || !isNarrowed(view)));
  const limit = isOrdered && !group ? view.rows : MOST;
  const which = hasOwnOrder ? {state: `shown_${state}`} : {health: state !== "all" && state};
  const isByAttention = state === "all" && !view.last_status; // last_status has an index in another order
  const order = sort ? isOrdered && sort : isByAttention && "attention";
  return {isOrdered, limit, path: join(`jobs?overview=true&limit=${limit}`, ...selection(view), text({...which, sort: order}))};
}

const compare = (a, b) => (a < b ? -1 : Number(a > b));

/** Equal jobs are in the order of their names. Without `sort`, the order stays. A leading "-" reverses it. */
export function sorted(jobs, sort) {
  if (sort.startsWith("-")) return sorted(jobs, sort.slice(1)).reverse();
  return sort ? [...jobs].sort((a, b) => compare(KEYS[sort](a), KEYS[sort](b)) || compare(a.name, b.name)) : jobs;
}

/** @returns {{name: string, jobs: any[], entries?: any[]}[]} jobs without the tag come last; without `group`, one that has no name */
export function grouped(jobs, group) {
  if (!group) return [{name: "", jobs}];
  const key = group.slice(4);
  const groups = new Map();
  for (const job of jobs) {
    const value = group === BY_HEALTH ? stateOf(job) : new Map(Object.entries(job.tags)).get(key);
    if (!groups.has(value)) groups.set(value, []);
    groups.get(value).push(job);
  }
  const values = group === BY_HEALTH ? STATES.filter((state) => groups.has(state)) : [...groups.keys()].sort(); // puts undefined last
  return values.map((value) => ({name: group === BY_HEALTH ? value.replaceAll("_", " ") : value === undefined ? `without ${key}` : `${key}=${value}`, jobs: groups.get(value)}));
}

/** Parents first; otherwise the order stays. */
function inStepOrder(jobs) {
  const left = new Map(jobs.map((job) => [job.name, job]));
  const take = (name) => {
    const job = left.get(name);
    return left.delete(name) ? [...(job.depends_on || []).flatMap((one) => take(one.job || one)), job] : [];
  };
  return jobs.flatMap((job) => take(job.name));
}

/** States of steps that need no attention. The first one that a step has stands for its pipeline. */
const CALM_STATES = ["warning", "unusual", "waiting", "running", "cancelled", "skipping", "paused", "disabled", "ok"];

function severity(job) {
  const {state, needs_attention: isUrgent} = shownOf(job);
  if (isUrgent) return STATES.indexOf(stateOf(job));
  return STATES.length + (CALM_STATES.includes(state) ? CALM_STATES.indexOf(state) : CALM_STATES.length);
}

/** The number of failing steps besides the worst one. */
export const otherFailures = ({jobs, worst}) => jobs.filter((job) => job !== worst && job.health.state === "failing").length;

/** The steps of each pipeline, parents first. `worst` is the first of its worst steps. */
function byPipeline(steps) {
  const entries = new Map(steps.map(({pipeline}) => [pipeline.name, {name: pipeline.name, jobs: [], pipeline}]));
  for (const job of inStepOrder(steps)) entries.get(job.pipeline.name).jobs.push(job);
  return [...entries.values()].map((entry) => ({...entry, worst: entry.jobs.reduce((a, b) => (severity(b) < severity(a) ? b : a))}));
}

/**
 * The groups of the default order: what needs attention, the other pipelines, and the remaining jobs. Each of their `entries` is a job or a whole pipeline.
 * @returns {{name: string, jobs: any[], entries: any[], isUrgent?: boolean}[]} the remaining jobs have no name if they are all
 */
export function attentionFirst(jobs) {
  const single = jobs.filter((job) => !job.pipeline).map((job) => ({name: job.name, jobs: [job], worst: job}));
  const pipelines = byPipeline(jobs.filter((job) => job.pipeline));
  const isCalm = ({worst}) => !shownOf(worst).needs_attention;
  const urgent = [...single, ...pipelines].filter((entry) => !isCalm(entry));
  const others = single.filter(isCalm);
  return [
    {name: "Need attention", entries: urgent.sort((a, b) => severity(a.worst) - severity(b.worst) || compare(a.name, b.name)), isUrgent: true},
    {name: "Pipelines", entries: pipelines.filter(isCalm)},
    {name: others.length < jobs.length ? "Other jobs" : "", entries: others},
  ].filter(({entries}) => entries.length > 0).map((group) => ({...group, jobs: group.entries.flatMap((entry) => entry.jobs)}));
}

/** The names of the jobs that run after a job, from the steps of its pipeline; null for one outside of the caller's scope. */
export function childrenOf(steps, id) {
  const at = steps.findIndex((step) => step.job_id === id);
  return steps.filter((step) => step.parents?.includes(at)).map((step) => step.job_name);
}

/**
 * A job can be deleted only after those that depend on it.
 * @param {any[]} jobs @param {Map<string, (string | null)[]>} children by name
 * @returns {{waves: any[][], kept: any[]}} `waves`: what can be deleted, in this order
 */
export function deletion(jobs, children) {
  const waves = [];
  const gone = new Set();
  for (let kept = jobs; ; kept = kept.filter((job) => !gone.has(job.name))) {
    const wave = kept.filter((job) => (children.get(job.name) || []).every((name) => gone.has(name)));
    if (wave.length === 0) return {waves, kept};
    wave.forEach((job) => gone.add(job.name));
    waves.push(wave);
  }
}
