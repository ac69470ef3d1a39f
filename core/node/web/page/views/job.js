// One job: how it goes, every time it was due, what it does, and what was changed.
import {Fragment, h, useEffect, useState} from "../h.js";
import {inPageWords, may, useApi} from "../api.js";
import {after, asSentence, canTrigger, capital, count, duration, editable, endsInCommand, exactly, field, hasSchedule, kind, notedResult, number, openRuns, place, result, standingOf, value, when, workOf, zoneName} from "../words.js";
import {childrenOf} from "../job-list.js";
import {customerOf, foldKey, foldWords, paramWords} from "../run-list.js";
import {SetNights} from "../graph/nights.js";
import {hasSets} from "../nights.js";
import {returnsTo} from "../versions.js";
import {Durations} from "../parts/durations.js";
import {Change} from "../parts/table.js";
import {act, Action, Button, CancelRun, Confirm, disable, enable, JobLink, joined, Linked, Mark, More, NextTimes, noted, runNow, say, sayChanged, Tabs, Title, Waiting} from "../parts/parts.js";
import {Approval} from "../parts/approval.js";
import {Backfills} from "../parts/backfills.js";
import {code, JobSettings, Parents, Terms} from "../parts/job-settings.js";
import {NewItems} from "../parts/new-items.js";
import {deadlineWords} from "../parts/notes.js";
import {PauseDialog, pauseTerms, Resume, usePauses} from "../parts/pauses.js";
import {ProblemRow, ProblemsTitle, solvable, useProblems} from "../parts/problems.js";
import {useTitle} from "../parts/tab.js";
import {usePastTime} from "../parts/times.js";
import {DeleteJob} from "../parts/deletion.js";
import {ManagedBy} from "../parts/drift.js";
import {JobMutes, MuteDialog} from "../parts/mutes.js";
import {isShownAsProblem, NewestOutput} from "../parts/newest-output.js";
import {Findings} from "../parts/findings.js";
import {pipelineMark} from "../parts/pipeline.js";
import {Pings} from "../parts/ping.js";
import {CheckDialog} from "../parts/preflight.js";
import {Join} from "../parts/round.js";
import {JobCopies} from "./copies.js";
import {Runs} from "./runs.js";
import {Search} from "./search.js";
import {Trends} from "./trends.js";

const TABS = {runs: Runs, trends: Trends, search: Search};
const LIMIT = 100; // runs that the view knows
const ROWS = 12; // before "Show more"
const OPEN = 3; // running runs in the head, and as many that wait

/**
 * What happened, the newest first: runs, times without a run, and changes of the job. Equal results in a row become one entry,
 * so what is left is what a person looks for.
 */
function story(runs, versions, missed) {
  const oldest = runs.length < LIMIT ? "" : runs.at(-1).scheduled_time;
  const all = [
    ...runs.map((run) => ({at: run.scheduled_time, run})),
    ...missed.map((gap) => ({at: gap.last, gap})),
    ...versions.filter((one) => one.changes?.length).map((change) => ({at: change.updated_at, change})),
  ]
    .filter(({at}) => at >= oldest)
    .sort((a, b) => (a.at < b.at ? 1 : -1));
  const entries = [];
  for (const one of all) {
    const last = entries.at(-1);
    const key = foldKey(one.run);
    if (key && key === foldKey(last?.alike?.[0])) last.alike.push(one.run);
    else entries.push(key ? {alike: [one.run]} : one);
  }
  return entries.flatMap((entry) => (entry.alike && entry.alike.length < 3 ? entry.alike.map((run) => ({run})) : [entry]));
}

function RunRow({run, params, isProblem = false, now}) {
  const facts = [
    run.duration_ms !== null && duration(run.duration_ms),
    run.attempts.length > 1 && `${run.attempts.length} attempts`,
    run.trigger !== "schedule" && {manual: "by hand", catchup: "late, after a missed time", backfill: "backfill", replay: "replay", dependency: "after another job", call: "a call"}[run.trigger],
    !run.hosts && place(run),
  ];
  return h("li", null,
    h(Mark, {of: run.unusual || run.warning ? "unusual" : kind(run)}),
    h("span", {className: "at"}, (run.trigger === "schedule" ? exactly : when)(Date.parse(run.scheduled_time), now)),
    h("span", null,
      h("a", {href: `#/runs/${run.id}`}, isProblem && run.status === "failed" && !run.placement_note ? "failed" : notedResult(run, now)),
      params && h("span", {className: "params quiet"}, params),
    ),
    h("span", {className: "quiet"}, facts.filter(Boolean).join(", ")),
  );
}

function GapRow({job, gap, now, mayBackfill}) {
  const times = gap.count > 1 ? `${gap.at_least ? "at least " : ""}${gap.count} times since ${when(Date.parse(gap.first), now)}` : "no run";
  return h("li", null,
    h(Mark, {of: ["paused", "calendar", "max_runs"].includes(gap.reason) ? "off" : "miss"}),
    h("span", {className: "at"}, when(Date.parse(gap.last), now)),
    h("span", {className: mayBackfill ? undefined : "wide"}, `${times}: ${gap.detail}`),
    mayBackfill && h("a", {href: `#/jobs/${job}/backfill?from=${gap.first}&to=${gap.last}`}, gap.count > 1 ? "Run them" : "Run it"),
  );
}

const toVersions = () => document.getElementById("versions")?.scrollIntoView();

function ChangeRow({change, now}) {
  return h("li", {className: "changed"},
    h("span", {className: "at"}, when(Date.parse(change.updated_at), now)),
    h("span", null, `${change.updated_by || "Somebody"} changed ${change.changes.map((one) => field(one.field)).join(", ")}`),
    h("button", {type: "button", onClick: toVersions}, "See the change"),
  );
}

function FoldedRow({runs, now, onOpen}) {
  return h("li", null,
    h(Mark, {of: kind(runs[0])}),
    h("span", {className: "at"}, when(Date.parse(runs[0].scheduled_time), now)),
    h("span", null, foldWords(runs, now)),
    h("button", {type: "button", onClick: onOpen}, "Show each"),
  );
}

function Story({job, runsElsewhere, schedule, skips, runs, problems, versions, missed, now}) {
  const mayBackfill = may("operator") && !runsElsewhere && !/^@after\b/i.test(schedule); // @after has no past times
  const [open, setOpen] = useState(new Set());
  const [all, setAll] = useState(false);
  const entries = story(runs, versions, missed);
  const paramsOf = paramWords(runs);
  const row = ({run, gap, change, alike}) => {
    if (run) return h(RunRow, {key: run.id, run, params: paramsOf(run), isProblem: problems.length === 1 && isShownAsProblem(run, problems), now});
    if (gap) return h(GapRow, {key: gap.last + gap.reason, job, gap, now, mayBackfill});
    if (change) return h(ChangeRow, {key: change.version, change, now});
    const oldest = alike.at(-1).id;
    if (open.has(oldest)) return alike.map((one) => h(RunRow, {key: one.id, run: one, params: paramsOf(one), now}));
    return h(FoldedRow, {key: oldest, runs: alike, now, onOpen: () => setOpen(new Set([...open, oldest]))});
  };
  return h("section", null,
    h("div", {className: "title"},
      h("h2", null, "History"),
      mayBackfill && h("a", {href: `#/jobs/${job}/backfill`}, "Backfill past times"),
    ),
    skips && h("p", null, h("strong", null, "Skipped: "), skips.text),
    entries.length === 0 && h("p", {className: "quiet"}, "It has not run yet."),
    h("ul", {className: "slots"}, entries.slice(0, all ? undefined : ROWS).map(row)),
    entries.length > ROWS && !all && h(Button, {onClick: () => setAll(true)}, "Show more"),
    runs.length === LIMIT && (all || entries.length <= ROWS) && h("p", {className: "further"}, h("a", {href: `#/jobs/${job}/runs`}, "All its runs")),
  );
}

/** The daemon's answer in words. `run`: the run of that time, if there was one. */
function verdict(answer, run, now) {
  const around = [answer.before, answer.after].filter(Boolean).map((time) => when(Date.parse(time), now)).join(" and ");
  switch (answer.result) {
    case "ran":
      return run ? `${run.status === "success" ? "Yes, it" : "It ran, and"} ${result(run, now)}${run.duration_ms === null ? "" : `, after ${duration(run.duration_ms)}${run.hosts ? "" : ` on ${place(run)}`}`}.` : "Yes.";
    case "waiting":
      return `It was due and has not started yet. ${answer.detail || ""}`;
    case "not_a_slot":
      return `It was not due then.${answer.detail ? ` ${answer.detail}` : ""}${around && ` The nearest times: ${around}.`}`;
    case "future":
      return answer.detail || "It will be due then.";
    default:
      return `${answer.result === "unknown" ? "" : "No. "}${answer.detail || ""}`;
  }
}

function Answer({answer, now}) {
  const {data: run} = useApi(answer.execution && `executions/${answer.execution}?overview=true`);
  return h("p", null, verdict({...answer, detail: inPageWords(answer.detail ?? "")}, run, now), answer.execution && h(Fragment, null, " ", h("a", {href: `#/runs/${answer.execution}`}, "See the run")));
}

function DidItRun({name, first, now}) {
  const [text, setText] = useState(() => editable(first, now));
  const [asked, setAsked] = useState({text: "", at: 0});
  const time = usePastTime(asked.text, now, asked.at);
  const {data, error} = useApi(time.data && `jobs/${name}/explain?at=${time.data.slice(0, 16)}Z`);
  const submit = (event) => {
    event.preventDefault();
    setAsked({text, at: now});
  };
  return h("section", null,
    h("h2", null, "Did it run at ...?"),
    h("form", {className: "ask", onSubmit: submit},
      h("label", {className: "hidden", htmlFor: "asked"}, `Day and time, ${zoneName()}`),
      h("input", {id: "asked", value: text, required: true, autoComplete: "off", "aria-invalid": Boolean(time.error), onChange: (event) => setText(event.target.value)}),
      h(Button, {type: "submit"}, "Ask"),
    ),
    h("div", {role: "status"},
      time.error && h("p", null, time.error.message),
      error && h("p", {className: "problem"}, error.message),
      data?.answers.slice(0, 5).map((answer, i) => h(Answer, {key: answer.time || i, answer, now})),
    ),
  );
}

/** Place, limits and alerts. They are shown even if they are defaults. */
const Summary = ({job: {summary = [], zone_summary: zone = [], sandbox_summary: sandbox = []}}) => h("p", {className: "quiet job-summary"}, summary.concat(zone, sandbox).map((sentence) => h("span", {key: sentence}, `${capital(sentence)}.`)));

/** An option of an executor, with a line for each item of a list and for each variable or header. */
function optionLines(name, option) {
  if (Array.isArray(option) && option.length > 0) return option.map(value);
  if (["env", "headers"].includes(name)) return Object.entries(option).map(([key, text]) => `${key}=${value(text)}`);
  return [value(option)];
}

/** The command, request or image, and the other options of the executor. */
function Work({job}) {
  const {config = {}, executor} = job;
  const main = workOf(job);
  const options = Object.entries(config).filter(([name]) => !main || !["command", "argv", "url", "method"].includes(name));
  const described = useApi(`executors/${executor}?cluster=true`, {topics: [], everyMs: 600000}).data?.config.options || [];
  const label = (name) => described.find((other) => other.name === name)?.label || name;
  const option = ([name, one]) => [label(name), optionLines(name, one).map((line, i) => h("div", {key: i}, code(line)))];
  return h("section", null,
    h("div", {className: "title"},
      h("h2", null, main ? (executor === "http" ? "Web request" : "Command") : `Runs with ${executor}`),
      may("operator") && !job.watched && h("a", {href: `#/jobs/${job.name}/run`}, "Run once with changes"),
    ),
    main && h("pre", {className: "code work", tabIndex: 0}, main),
    h(Terms, {of: options.map(option)}),
    h(Summary, {job}),
  );
}

function Versions({job, versions, now, asked}) {
  const [restored, setRestored] = useState(null);
  useEffect(() => {
    if (asked) toVersions();
  }, [asked]);
  const restore = () =>
    act("POST", `jobs/${job.id}/rollback/${restored.version}`, undefined, (saved) => {
      const isRenamed = saved.name !== job.name;
      if (isRenamed) location.replace(`#/jobs/${saved.name}`);
      sayChanged(saved, `${job.name} is as it was in version ${restored.version}${isRenamed ? `, and has the name ${saved.name} again` : ""}.`, null, noted(saved));
    });
  return h("section", {id: "versions"},
    h("div", {className: "title"},
      h("h2", null, "Changes"),
      may("administrator") && h("a", {href: `#/settings/audit?job=${job.name}`}, "Audit log"),
    ),
    h("ul", {className: "versions"},
      versions.map((one, i) =>
        h("li", {key: one.version},
          h("p", null,
            h("strong", null, when(Date.parse(one.updated_at), now)),
            `${one.updated_by ? ` by ${one.updated_by}` : ""}, version ${one.version}`,
            one.revision && `, revision ${one.revision}`,
            returnsTo(versions, i) > 0 && `: back to version ${returnsTo(versions, i)}`,
            one.version !== job.version && h(Action, {needs: "editor", className: "after", onClick: () => setRestored(one)}, "Restore"),
          ),
          one.changes === null && h("p", {className: "quiet"}, "The version before is not kept."),
          one.changes?.length === 0 && h("p", {className: "quiet"}, one.version === 1 ? "The job was created." : "Nothing differs."),
          one.changes?.map((change) => h(Change, {key: change.field, ...change})),
        ),
      ),
    ),
    restored &&
      h(Confirm, {title: `Restore version ${restored.version}?`, action: "Restore it", onConfirm: restore, onClose: () => setRestored(null)},
        h("p", null, `${job.name} gets all settings that it had ${when(Date.parse(restored.updated_at), now)}, as a new version. Whether it is disabled does not change.`),
      ),
  );
}

function Upcoming({job, now}) {
  const {data} = useApi(`jobs/${job.name}/upcoming?count=5`, {topics: ["job", "cluster", "run"]});
  const schedule = [].concat(job.schedule || []).join(", ");
  if (!hasSchedule(job)) return h("section", null, h("h2", null, "Next run"), h("p", {className: "quiet"}, `${capital(after(job) || "only when triggered")}.`));
  if (data?.after_run)
    return h("section", null,
      h("h2", null, "Next run"),
      h(NextTimes, {times: data.upcoming, timezone: job.timezone, now}),
      h("p", {className: "quiet"}, `The job is due ${data.after_run} after the end of each run.`),
    );
  return h("section", null,
    h("h2", null, job.enabled ? "Next runs" : "Next times, once it is enabled"),
    data?.upcoming.length === 0 && h("p", {className: "quiet"}, after(job) ? `${capital(after(job))}.` : data.at_boot ? "At each boot of a host." : "No run is scheduled."),
    data && h(NextTimes, {times: data.upcoming, timezone: job.timezone, moved: data.moved, now}),
    h("p", {className: "quiet"}, `${schedule} in ${job.timezone}`),
  );
}

function times(job) {
  if (job.ping?.every) return `Expects a ping ${job.ping.every} after the last one. `;
  if (!hasSchedule(job)) return !after(job) && "Runs only when triggered. ";
  return job.schedule_description && `${job.ping ? "Expects a ping" : "Runs"} ${job.schedule_description}, ${zoneName(job.timezone)}. `;
}

const STOPPED = {retired: "No host has its line any more. ", ended: "Its last due time has passed. ", max_runs: "It has reached max_runs. ", quarantined: "Nothing starts it until you enable it. "};

const FOLLOWERS = 5; // in the head

const HEADS = {ok: "OK", "no runs": "no run yet", cancelled: "its newest run was cancelled"};

function headWords({word, reason}) {
  if (word === "unusual") return `its newest run ${reason}`;
  if (word === "late" || word === "at risk") return reason;
  return [HEADS[word] ?? word, reason].filter(Boolean).join(/^(for|on) /.test(reason) ? " " : ": ");
}

/** The reason of a failure is left to the `problems` that the view shows, if one of them has it. */
function Lead({job, steps, problems, pause, now}) {
  const {health} = job;
  const standing = standingOf(job);
  const isRepeated = standing.word === "failing" && problems.some((one) => one.cause.includes(health.reason));
  const words = isRepeated ? standing.word : headWords(standing);
  const below = childrenOf(steps, job.id).filter(Boolean);
  return h(Fragment, null,
    h(Mark, {of: standing.mark}),
    h("strong", null, `${asSentence(words)} `),
    endsInCommand(words) && h("br", null),
    job.held && health.state !== "held" && h("strong", null, `${inPageWords(job.held)}. `),
    pause && `The pause lasts ${pauseTerms(pause, now)}. `,
    !job.enabled && STOPPED[job.disabled_reason],
    after(job) && h(Fragment, null, job.start_when === "both" ? "Each due time runs only after " : "Runs after ", h(Parents, {job}), ". "),
    times(job),
    below.length > 0 && h(Fragment, null, "Starts ", joined(below.slice(0, FOLLOWERS).map((name) => h(JobLink, {name}))), below.length > FOLLOWERS && ` and ${below.length - FOLLOWERS} more`, ". "),
    job.description && h("span", {className: "purpose"}, h(Linked, {text: job.description})),
  );
}

const Culprit = ({health: {parent}}) => parent ? h("p", {className: "evidence"}, "See ", h(JobLink, {name: parent})) : null;

/** A step can be OK while the work of its pipeline is not done. `own`: the number of the step's problems. */
function PipelineProblems({name, own}) {
  const {data} = useApi(`pipelines/${name}`, {topics: ["job", "round"]});
  const others = data ? data.problem_count - own : 0;
  return others > 0 && h("p", {className: "notice"},
    h(Mark, {of: pipelineMark(data)}),
    h("strong", null, `Other steps of its pipeline have ${count(others, "problem")}. `),
    h("a", {href: `#/pipelines/${name}`}, "See the pipeline"),
  );
}

const Problems = ({problems, main, hasRounds, more, now}) =>
  problems.length > 0 && h("section", {className: "urgent"},
    h(ProblemsTitle, {problems}),
    h("ul", {className: "troubles"}, problems.map((problem) => h(ProblemRow, {key: problem.id, problem, isMain: problem === main, isWhole: problems.length === 1, now, leftOut: hasRounds ? ["job"] : ["job", "round"]}))),
    more,
  );

const isAsking = (run) => run.approval?.state === "waiting";

/** Runs that have not ended. They are asked for by themselves, because skipped runs can push them out of the newest ones. */
function OpenRuns({name, status, isMain, isWatched, now}) {
  const runs = useApi(`jobs/${name}/executions?overview=true&status=${status}&limit=${OPEN + 1}`, {topics: ["run"]}).data?.executions || [];
  return h(Fragment, null,
    runs.slice(0, OPEN).map((run) =>
      isAsking(run) ? h(Approval, {key: run.id, run, isNamed: true, isMain: isMain && run === runs.find(isAsking), now}) : h("div", {key: run.id, className: "notice going"},
        h("a", {href: `#/runs/${run.id}`}, h("strong", null, capital(result(run, now)))),
        customerOf(run, runs) && `, for ${customerOf(run, runs)}`,
        `${place(run) && !run.hosts ? `, on ${place(run)}` : ""}, due ${when(Date.parse(run.scheduled_time), now)}. `,
        run.deadline ? `${capital(deadlineWords(run.deadline, now))}. ` : run.expected_at && `Expected to end ${when(Date.parse(run.expected_at), now)}. `,
        !isWatched && h(CancelRun, {run}),
      ),
    ),
    runs.length > OPEN && h("p", {className: "further"}, h("a", {href: `#/runs?job=${name}&status=${status}`}, `All runs that ${status === "running" ? "are running" : "wait"}`)),
  );
}

/** After a change of its hosts, a job waits until the old ones have given up their copies. */
function Handover({job: {name, handover}}) {
  const [isForcing, setForcing] = useState(false);
  const force = () => act("POST", `jobs/${name}/handover`, {force: true}, () => say(`${name} does not wait for its old hosts any more.`));
  return h("div", {className: "notice"},
    h("strong", null, `The handover waits for ${count(handover.count, "host")}: `),
    joined(handover.hosts.map((host) => h("a", {href: `#/hosts/${host}`}, host))),
    `${handover.count > handover.hosts.length ? " and others" : ""}. Until then, only the old copies run on schedule. `,
    h(Action, {needs: "editor", onClick: () => setForcing(true)}, "Force"),
    isForcing &&
      h(Confirm, {title: "Stop waiting?", action: "Force the handover", otherwise: "Keep waiting", onConfirm: force, onClose: () => setForcing(false)},
        h("p", null, "A host that is away keeps running its copy until it is back, so a due time can run twice."),
      ),
  );
}

function Calls({job, hasRuns}) {
  const {name, call_counts: counts} = job;
  const some = ["failed", "running", "waiting"].filter((status) => counts?.[status] > 0);
  return Boolean(job.calls || counts || hasRuns) && h("section", null,
    h("div", {className: "title"}, h("h2", null, "Calls"), h("a", {href: `#/jobs/${name}/calls`}, "See the calls")),
    h("p", {className: some.length > 0 ? undefined : "quiet"}, some.length > 0 ? joined(some.map((status) => h("a", {href: `#/jobs/${name}/calls?status=${status}`}, `${number(counts[status])} ${status}`))) : "No call waits."),
  );
}

const isStep = (job, steps) => steps.length > 1 || job.depends_on?.length > 0;

/** `isMain`: no problem and no approval has the main action. */
function Head({job, steps, problems, tab, isMain, now}) {
  const {name} = job;
  const pause = usePauses().find((one) => one.id === job.health.pause);
  const [dialog, setDialog] = useState("");
  const onClose = () => setDialog("");
  const needs = job.cron_entry ? "administrator" : "editor";
  const hasEnded = ["ended", "max_runs"].includes(job.disabled_reason);
  const actions = h(Fragment, null,
    !job.enabled && !job.watched && h(Action, {primary: isMain && !hasEnded, onClick: () => enable(name)}, "Enable"),
    pause && h(Resume, {pause, name, primary: isMain && job.enabled}),
    canTrigger(job) && h(Action, {primary: isMain && (job.enabled ? !pause : hasEnded), onClick: () => runNow(name)}, "Run now"),
    !pause && job.enabled && !job.watched && h(Action, {onClick: () => setDialog("pause")}, "Pause"),
    h(Action, {needs, onClick: () => (location.hash = `#/jobs/${name}/edit`)}, "Edit"),
    job.watched && h(Action, {onClick: () => setDialog("mute")}, "Mute alerts"),
    h(More, {items: [
      !job.watched && ["Mute alerts", () => setDialog("mute")],
      !job.ping && !job.cron_entry && ["Check that it can start", () => setDialog("check"), needs],
      !job.cron_entry && ["Clone", () => (location.hash = `#/new?from=${name}`), needs],
      job.enabled && !job.watched && ["Disable", () => disable(name)],
      !(job.watched && job.enabled) && ["Delete", () => setDialog("delete"), needs],
    ]}),
  );
  return h(Fragment, null,
    h(Title, {actions, lead: h(Lead, {job, steps, problems: tab ? [] : problems, pause, now}), below: h(Culprit, {health: job.health})}, name),
    h(Tabs, {label: `Views of ${name}`, here: `jobs/${name}${tab ? `/${tab}` : ""}`, tabs: [
      [`jobs/${name}`, "Summary"],
      [`jobs/${name}/runs`, "Runs"],
      [`jobs/${name}/trends`, "Trends"],
      [`jobs/${name}/search`, "Search"],
      isStep(job, steps) && [`pipelines/${name}`, "Pipeline"],
    ]}),
    dialog === "pause" && h(PauseDialog, {which: {jobs: [name]}, hasSteps: isStep(job, steps), onClose}),
    dialog === "mute" && h(MuteDialog, {targets: [{job: name}], onClose}),
    dialog === "check" && h(CheckDialog, {name, onClose}),
    dialog === "delete" && h(DeleteJob, {job, onClose}),
  );
}

/** `key`: the name or the id in the address. */
export function Job({name: key, tab, query, now}) {
  const {data: job, error} = useApi(`jobs/${key}?overview=true`, {topics: ["job", "run", "cluster", "host"]});
  const runs = useApi(`jobs/${key}/executions?overview=true&limit=${LIMIT}`).data?.executions;
  const versions = useApi(`jobs/${key}/versions`, {topics: ["job"]}).data?.versions || [];
  const missed = useApi(`jobs/${key}/missed?limit=${LIMIT}`).data?.missed || [];
  const steps = useApi(`jobs/${key}/pipeline`, {topics: [], everyMs: 600000}).data?.steps || [];
  const list = useProblems(key);
  const findings = useApi(`jobs/${key}/attention`, {topics: ["job", "run"]}).data?.findings || [];
  useTitle(job?.name);
  if (!job || !runs || !list.data) return h(Waiting, {what: `job ${key}`, error: error || list.error});
  const {name} = job;
  const {problems} = list.data;
  const main = solvable(problems);
  const needsApproval = !main && job.open_runs?.reason === "approval";
  const asked = runs.find((run) => run.status === "skipped") || runs[0];
  const head = h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs")),
    h(Head, {job, steps, problems, tab, isMain: !tab && !main && !needsApproval, now}),
  );
  if (tab) return h(Fragment, null, head, h(TABS[tab], {name, query, now}));
  return h(Fragment, null,
    head,
    h(JobMutes, {name, now}),
    findings.length > 0 && h(Findings, {findings, now}),
    job.managed_by && h(ManagedBy, {of: job.managed_by, now}),
    h(Problems, {problems, main, hasRounds: isStep(job, steps), more: list.more, now}),
    isStep(job, steps) && h(PipelineProblems, {name, own: list.data.total}),
    job.handover && h(Handover, {job}),
    job.open_runs?.waiting > OPEN && h("p", null, openRuns(job.open_runs)),
    ["running", "pending"].map((status) => h(OpenRuns, {key: status, name, status, isMain: needsApproval, isWatched: job.watched, now})),
    job.join && h(Join, {join: job.join, now}),
    h(Backfills, {name, now}),
    hasSets(job) && h(SetNights, {job: name, now}),
    !job.ping && h(NewestOutput, {runs, problems, now}),
    runs.length > 2 && (!job.ping || runs.some((run) => run.duration_ms)) && h(Durations, {runs, typical: job.typical_ms}),
    h("div", {className: "sides cards"},
      h("div", null,
        job.ping ? h(Pings, {job}) : h(Work, {job}),
        job.hook && h(Pings, {job}),
        (job.autonomous || job.copies?.all > 0) && h(JobCopies, {job, now}),
        job.new_items && h(NewItems, {memory: job.new_items, now}),
        h(Story, {schedule: String(job.schedule), job: name, runsElsewhere: job.watched || job.ping, skips: job.recent_skips, runs, problems, versions, missed, now}),
        versions.length > 0 && h(Versions, {job, versions, now, asked: query.has("versions")}),
      ),
      h("div", null,
        h(Upcoming, {job, now}),
        h(DidItRun, {name, first: asked ? Date.parse(asked.scheduled_time) : now, now}),
        h(Calls, {job, hasRuns: runs.some((run) => run.trigger === "call")}),
        h(JobSettings, {job}),
      ),
    ),
  );
}
