// Times, durations and results in words. Pure functions: tests call them without a browser.
import {strip} from "./ansi.js";
import {inPageWords} from "./wording.js";

const SECOND = 1000,
  MINUTE = 60 * SECOND,
  HOUR = 60 * MINUTE,
  DAY = 24 * HOUR;

const zones = {device: Intl.DateTimeFormat().resolvedOptions().timeZone};
export const deviceZone = () => zones.device;
export const zone = () => zones.chosen || zones.device;
export const chooseZone = (name) => {
  zones.chosen = name;
};
/** "Europe/Berlin" is "Berlin time"; UTC stays UTC. */
export const zoneName = (name = zone()) =>
  /^(Etc\/)?UTC$/.test(name) ? "UTC" : `${name.split("/").at(-1).replaceAll("_", " ")} time`;

const formats = new Map();
function parts(t, options, at = zone()) {
  const key = at + JSON.stringify(options);
  if (!formats.has(key))
    formats.set(key, new Intl.DateTimeFormat("en-GB", {timeZone: at, hourCycle: "h23", ...options}));
  return formats.get(key).format(t);
}

export const clock = (t, at) => parts(t, {hour: "2-digit", minute: "2-digit"}, at);
export const clockSeconds = (t, at) => parts(t, {hour: "2-digit", minute: "2-digit", second: "2-digit"}, at);
const date = (t, at) => parts(t, {year: "numeric", month: "2-digit", day: "2-digit"}, at);
export const day = (t, at) => parts(t, {weekday: "short", day: "numeric", month: "short"}, at).replace(",", "");

/** When the day of `t` begins on the page's clock, or the day that is `days` later. */
export function dayStart(t, days = 0) {
  const start = new Date(t);
  return zone() === "UTC" ? start.setUTCHours(24 * days, 0, 0, 0) : start.setHours(24 * days, 0, 0, 0);
}

/** Counts the days of the calendar, which do not all have 24 hours. */
const dayNumber = (t, at) => Date.parse(date(t, at).split("/").reverse().join("-")) / DAY;

const dayOrYear = (t, now, at) => day(t, at) + (Math.abs(t - now) > 300 * DAY ? ` ${parts(t, {year: "numeric"}, at)}` : "");
const seconds = (t, at) => (t % MINUTE === 0 ? "" : parts(t, {second: "2-digit"}, at).padStart(2, "0").padStart(3, ":"));

/** "today 04:00", "yesterday 22:00", "Fri 18 Dec 06:00" */
export function when(t, now, at) {
  const name = ["yesterday", "today", "tomorrow"][dayNumber(t, at) - dayNumber(now, at) + 1];
  return `${name || dayOrYear(t, now, at)} ${clock(t, at)}`;
}

/** "2026-12-15 02:00" */
export const stamp = (t) => {
  const [year, month, date] = ["year", "month", "day"].map((part) => parts(t, {[part]: "numeric"}).padStart(2, "0"));
  return `${year}-${month}-${date} ${clock(t)}`;
};

/** A time as the node reads it. */
export const editable = (t, now) => ([0, 1].includes(dayNumber(now) - dayNumber(t)) ? when(t, now) : stamp(t));

/** With the seconds, where a schedule has them. */
export const exactly = (t, now, at) => when(t, now, at) + seconds(t, at);

/** As `exactly`, but with the date also for today. */
export const dated = (t, now) => `${dayOrYear(t, now)} ${clock(t)}${seconds(t)}`;

/** "40 ms", "0.2 s", "41 s", "12 min", "4 h 2 min", "3 days": two units at most */
export function duration(ms) {
  if (ms < 100) return `${Math.max(0, Math.round(ms))} ms`;
  if (ms < 10 * SECOND) return `${(ms / SECOND).toFixed(1)} s`;
  if (ms < MINUTE) return `${Math.round(ms / SECOND)} s`;
  if (ms < 10 * MINUTE && Math.round(ms / SECOND) % 60)
    return `${Math.floor(Math.round(ms / SECOND) / 60)} min ${Math.round(ms / SECOND) % 60} s`;
  if (ms < HOUR) return `${Math.round(ms / MINUTE)} min`;
  const minutes = Math.round(ms / MINUTE);
  if (ms < DAY) return `${Math.floor(minutes / 60)} h${minutes % 60 ? ` ${minutes % 60} min` : ""}`;
  if (ms < 2 * DAY) return `${Math.round(ms / HOUR)} h`;
  const days = Math.round(ms / DAY);
  return `${days} day${days === 1 ? "" : "s"}`;
}

/** Durations that only give an idea: "12 min", never "12 min 15 s"; "21 h", never "20 h 53 min" */
export const about = (ms) =>
  ms >= MINUTE && ms < HOUR
    ? `${Math.round(ms / MINUTE)} min`
    : ms > 10 * HOUR && ms < DAY
      ? `${Math.round(ms / HOUR)} h`
      : duration(ms);

/** Days are those of the calendar, so that they agree with `when`. */
export function distance(t, now) {
  const ms = t - now;
  if (Math.abs(ms) < MINUTE) return ms >= 0 ? "in less than a minute" : "just now";
  const far = Math.abs(ms) < 2 * DAY || !ms ? about(Math.abs(ms)) : count(Math.abs(dayNumber(t) - dayNumber(now)), "day");
  return ms > 0 ? `in ${far}` : `${far} ago`;
}

/** As `distance`, for what has happened: the page's clock ticks only once a second, and can be behind. */
export const ago = (t, now) => distance(Math.min(t, now - 1), now);

/** The time on another clock than the page's: "02:00 Tokyo time". Empty if the clocks are the same, or the browser does not know the zone. */
export function elsewhere(t, name) {
  if (!name || zoneName(name) === zoneName()) return "";
  try {
    return `${clock(t, name)} ${zoneName(name)}`;
  } catch {
    return "";
  }
}

/** How far away the next run is. The time can have passed while the page waits for news. */
export const coming = (t, now) => (Math.abs(t - now) < MINUTE && t <= now ? "due now" : distance(t, now));

export const number = (n) => n.toLocaleString("en-GB");
export const count = (n, one, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`;

export const size = (bytes) => (bytes < 1e3 ? count(bytes, "byte") : bytes < 1e6 ? `${Math.round(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`);

/** "a, b, c and 4 more" */
export const some = (names, most = 5) => names.slice(0, most).join(", ") + (names.length > most ? ` and ${names.length - most} more` : "");

/** Tags in a line: "team=backend, zone=b" */
export const pairs = (tags) => Object.entries(tags || {}).map((tag) => tag.join("=")).join(", ");

/** Which jobs a pause covers: "a, b", "all jobs with team=backend" */
export function pausedJobs({jobs = null, tags = null}, most = 5) {
  const labels = pairs(tags);
  if (!jobs) return labels ? `all jobs with ${labels}` : "all jobs";
  return (some(jobs, most) || "deleted jobs") + (labels && ` (only with ${labels})`);
}

/** "a is paused", "All jobs are paused" */
export const arePaused = (pause) => `${pause.jobs?.length ? pausedJobs(pause) : capital(pausedJobs(pause))} ${pause.jobs?.length === 1 ? "is" : "are"} paused`;

/** Whether a job has times of its own. */
export const hasSchedule = (job) => [].concat(job.schedule || []).some((line) => line && line !== "@manually");

/** Pings and the lines of a crontab start elsewhere. */
export const canTrigger = (job) => !job.quarantined && !job.ping && !job.watched;

/** The jobs that a job depends on, each with the end that it waits for unless that is success. */
export const parentsOf = (job) =>
  (job.depends_on || []).map((one) => ({name: one.job || one, end: {failed: " has failed", any: " has succeeded or failed", always: " has ended in any way", not_failed: " has succeeded or had nothing to do"}[one.on] || ""}));

/** "after a and b", "after a or b has failed"; empty without parents */
export function after(job) {
  const parents = parentsOf(job).map(({name, end}) => name + end);
  if (parents.length === 0) return "";
  return `after ${parents.length > 3 ? `${job.depends_match === "any" ? "one of " : ""}${some(parents, 2)}` : parents.join(job.depends_match === "any" ? " or " : " and ")}`;
}

/** "1 first, 10% at once, stops after 2 failed"; empty if all hosts start together */
export const rollout = ({first = 0, at_once: atOnce = null, stop_after: stop = null, spread = "0s", wait_for_absent: wait = null, wait_between: rest = "0s", reboots = false} = {}) =>
  [
    first && `${first} first`,
    atOnce && `${atOnce} at once`,
    stop && `stops after ${stop} failed`,
    spread !== "0s" && `spread over ${spread}`,
    reboots && "waits for each reboot",
    rest !== "0s" && `waits ${rest} between hosts`,
    wait && `waits ${wait} for an absent host`,
  ].filter(Boolean).join(", ");

/** What a person types to find hosts, as a pattern: plain text is found anywhere in a name. */
export const pattern = (text) => text.trim().replace(/^[^*?,]+$/, "*$&*");

export const hostMark = ({status}) => ({up: "good", lost: "bad"})[status] || "off";

/** Where a run was: its node, its host or "500 hosts". Empty if it has none yet. */
export const place = (run) => (run.hosts ? count(run.hosts.total, "host") : run.host || run.node_id || "");
/** The result of a run in a list, with the reason if it has moved or has left out a node. */
export function notedResult(run, now) {
  const words = run.unusual || result(run, now);
  return run.placement_note && !words.includes(run.placement_note) ? `${words}; ${run.placement_note}` : words;
}

/** Nodes that cannot be reached. */
const away = new Set();
/** @param {string[]} nodes */
export function setAway(nodes) {
  away.clear();
  nodes.forEach((node) => away.add(node));
}
/** Whether a run was going on at a node that cannot be reached: nobody knows what became of it. */
export const isAway = (run) => away.size > 0 && run.status === "running" && run.reason !== "detached" && "node_id" in run && away.has(run.node_id);

const AWAITED = {
  waiting: "for an earlier run",
  parent: "for a parent job",
  lock: "for a lock",
  retry: "for the next attempt",
  paused: "for the end of a pause",
  ping: "for a ping",
  connection: "for a connection",
  no_node: "for a matching node",
  node_absent: "for a node that is away",
  no_host: "for a matching host",
  host_absent: "for a host that is away",
  team_limit: "for other runs of the team",
  team_nodes: "for a node of the team",
  superseded: "for a newer run",
  booting: "for a machine that boots",
  late_order: "for earlier late commands",
  excluded_hours: "for the end of excluded hours",
  max_concurrent: "for other runs of the job",
};

/** "4 running, 186 waiting (180 for capacity)" */
export function openRuns({running, waiting, reason, with_reason: some, detached = 0}) {
  const why = reason && ` (${some < waiting ? `${some} ` : ""}${AWAITED[reason] ?? `for ${reason.replaceAll("_", " ")}`})`;
  return `${running} running${detached ? ` (${detached} detached)` : ""}, ${waiting} waiting${why || ""}`;
}

/** Whether a run was asked to end, and has not ended yet. */
export const isStopping = (run) => run.status === "running" && "stopping" in run && run.stopping;

/**
 * What became of a run, in the node's words: "failed: exit code 1". The page adds only durations, and nodes that it cannot reach.
 * Runs have these words with `overview=true`. For other runs, the status stands in.
 */
export function result(run, now) {
  const {text = run.status, detail = ""} = run.result_description || {};
  if (isAway(run)) return `running on ${run.node_id}, which cannot be reached`;
  if (isStopping(run)) return "asked to end";
  if (detail) return text;
  if (run.status === "running" && run.started_at) return `${text} for ${about(now - Date.parse(run.started_at))}`;
  if (run.status === "timeout" && "duration_ms" in run && run.duration_ms) return `${text} after ${about(run.duration_ms)}`;
  return text;
}

/** A whole sentence for the head of a run: "backup-database failed: exit code 1" */
export function sentence(run, now) {
  const {verb = "", detail = ""} = run.result_description || {};
  if (isAway(run)) return `${run.job_name} runs on ${run.node_id}, which cannot be reached`;
  if (isStopping(run)) return `${run.job_name} was asked to end`;
  if (run.status === "running" && run.started_at && !detail) return `${run.job_name} has run for ${about(now - Date.parse(run.started_at))}`;
  return [run.job_name, verb, result(run, now)].filter(Boolean).join(" ");
}

/** The error of a run, unless its result already shows it. */
export const furtherError = (run) => (run.error && !result(run, 0).includes(run.error) ? run.error : "");

/** The messages of a response's warnings, without those that have this code. */
export const warningsWithout = (response, code) => (response.warning_details ?? []).filter((one) => one.code !== code).map((one) => one.message);

export const capital = (text) => text[0].toUpperCase() + text.slice(1);

export const endsInCommand = (text) => /: (sudo |chronosctl )[^;]*$/.test(text);

/** A command at the end gets no full stop, because people would copy it too. */
export const asSentence = (text) => capital(text) + (endsInCommand(text) ? "" : ".");

/** The job of a run, or the notifier whose message it is: messages are runs of a hidden job. */
export function owner(run) {
  const [, notifier] = /^notifier:(.*)$/.exec(run.job_name) || [];
  return notifier ? {name: notifier, href: `#/settings/notifiers/${notifier}`, isNotifier: true} : {name: run.job_name, href: `#/jobs/${run.job_name}`, isNotifier: false};
}

/** Which colour and shape a run has: every view uses these five. */
export function kind(run) {
  if (run.status === "success") return "good";
  if (run.status === "running") return "run";
  if (run.status === "skipped" && ["catchup_window", "no_node", "capacity", "team_limit", "team_nodes", "parent", "no_host", "host_absent", "rollout_stopped", "not_reported"].includes(run.reason)) return "miss";
  if (run.status === "unknown") return "miss";
  if (["failed", "timeout", "lost"].includes(run.status)) return "bad";
  return "off";
}

export const healthMark = ({state}) => ({ok: "good", disabled: "off", paused: "off", failing: "bad", slow: "slow"})[state] || "miss";

/** The state of a job as the node has decided it. */
export const shownOf = ({health: {shown}}) => (shown.at_risk ? {...shown, state: "at_risk"} : shown);

/** The mark, the word and the reason for the state of a job. */
export function standingOf(job) {
  const {health} = job;
  const {state, reason, tone} = shownOf(job);
  if (state === health.state) return {mark: healthMark(health), word: state, reason: healthReason(health)};
  const mark = {no_runs: "open", waiting: "open", unusual: "unusual", warning: "unusual"}[state] || {bad: "bad", busy: "run", neutral: "off"}[tone] || "slow";
  return {mark, word: state.replaceAll("_", " "), reason: told(reason, job.last_run)};
}

/** The reason, without what the state says already. */
export const healthReason = ({state, reason, since = null}) => (state === "paused" ? "" : told(state === "failing" ? reason || "" : inPageWords(reason || ""), since).replace(/^failed: /, "")); // a failure quotes the job

/** "06:00" on the clock of another zone, around the time `t`, as the page's clock shows it. */
function ownClock(text, name, t) {
  const sinceMidnight = (time) => Date.parse(`1970-01-01T${time}Z`);
  try {
    return clock(t + sinceMidnight(text) - sinceMidnight(clock(t, name)));
  } catch {
    return `${text} ${name}`;
  }
}

/** A sentence of the node, with its times in the page's zone. Such sentences are stored, so the node cannot write them for each reader. `around`: its time. With `now`, they read as "Sun 1 Nov 01:00". */
export function told(sentence, around = null, now = null) {
  const text = plain(sentence).replace(/^([\w ]+): \1\b/, "$1");
  const ownStamp = (all, date, time, second = "") => {
    const t = Date.parse(`${date}T${time}Z`);
    if (now !== null && !Number.isNaN(t)) return exactly(t + Number(second.slice(1)) * SECOND, now);
    return zone() === "UTC" || Number.isNaN(t) ? all : stamp(t) + second;
  };
  return text
    .replace(/(\d{4}-\d\d-\d\d) (\d\d:\d\d)(:\d\d)? UTC(?![+-]\d)/g, ownStamp)
    .replace(/(?<=due by )(\d\d:\d\d) ([\w/+-]+)/, (all, time, name) => (around && name !== zone() ? ownClock(time, name, Date.parse(around)) : all));
}

const quoted = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** An executor of the API's list, as a choice in a form: "Says hello (hello)" */
export const executorLabel = ({name, summary = ""}) => (summary && summary !== name ? `${summary.replace(/\.$/, "")} (${name})` : name);

/** The command or the request of a job, as a person would type it; undefined for other executors. */
export const workOf = ({executor, config = /** @type {any} */ ({})}) => ({shell: config.command || config.argv?.map(quoted).join(" "), ssh: config.command && `${config.host}: ${config.command}`, http: `${config.method || "POST"} ${config.url}`})[executor];

/** A line of output as a terminal would leave it: without colours, and what a progress bar wrote last. */
export const plain = (line) => strip(line).replace(/\r+$/, "").replace(/^[^]*\r/, "");

/** A changed value of a job in a line: text as it is, all else as JSON. */
export const value = (one) => (typeof one === "string" ? one : one === undefined || one === null ? "not set" : JSON.stringify(one));

/** "/config/command" is "config.command". */
export const field = (pointer) => pointer.slice(1).replaceAll("/", ".").replaceAll("~1", "/").replaceAll("~0", "~");

/** "Environment, PW2": the label of the described field that has this pointer, and the key within it. @param {{pointer: string, label?: string}[]} described */
export function fieldLabel(pointer, described) {
  const owners = described.filter((one) => one.label && `${pointer}/`.startsWith(`${one.pointer}/`));
  const [owner] = owners.sort((a, b) => b.pointer.length - a.pointer.length);
  return owner ? [owner.label, field(pointer.slice(owner.pointer.length))].filter(Boolean).join(", ") : field(pointer);
}

/** Messages of notifiers are runs, too. Their own view lists them. */
export const isOfJob = (run) => run.trigger !== "notification";

/** How many nodes that vote may fail before nothing can be decided. */
export function reserve(nodes) {
  const voters = nodes.filter((node) => node.voter);
  return voters.filter((node) => node.reachable).length - (Math.floor(voters.length / 2) + 1);
}
