// One run: what became of it, its output as it is written, and its attempts.
import {Fragment, h, useEffect, useState} from "../h.js";
import {useApi} from "../api.js";
import {about, ago, distance, duration, exactly, furtherError, isAway, isStopping, kind, owner, sentence, size, when, workOf} from "../words.js";
import {RunWarning} from "../parts/accept.js";
import {Approval, decision} from "../parts/approval.js";
import {Attempts} from "../parts/attempts.js";
import {Ended, Repaired} from "../parts/ended.js";
import {DeadlineNotice, deadlineFacts} from "../parts/notes.js";
import {useTitle} from "../parts/tab.js";
import {CancelRun, Facts, Mark, RunLinks, Title, Waiting} from "../parts/parts.js";
import {Output} from "../parts/output-box.js";
import {Tail} from "../parts/problems.js";
import {GiveUp, polling, Rollout, RolloutActions} from "../parts/rollout.js";
import {Round} from "../parts/round.js";
import {customerOf, runName, useLastSuccess} from "../parts/run-name.js";
import {Inputs, Values} from "../parts/values.js";

const TRIGGERS = {manual: "Started by hand", backfill: "Backfill for", replay: "Replay of", dependency: "Round of", call: "Called for"};

/** A ping has a duration only if another ping reported the start. */
function pingTimes(run, now) {
  const [due, started, ended] = [run.scheduled_time, run.started_at, run.completed_at].map(Date.parse);
  const isReported = run.attempts.length > 0 && ["success", "failed"].includes(run.status);
  return [
    (run.trigger !== "manual" || !started) && [run.trigger === "manual" ? "Expected since" : "Due", when(due, now)],
    started && started !== ended && ["Start reported by a ping", exactly(started, now)],
    ended && [isReported ? "Reported by a ping" : "Ended", `${exactly(ended, now)}, ${ago(ended, now)}`],
    run.duration_ms > 0 && ["Duration", duration(run.duration_ms)],
    started && !ended && ["Running for", duration(Math.max(0, now - started))],
  ];
}

function times(run, now) {
  const due = Date.parse(run.scheduled_time);
  const started = run.started_at && Date.parse(run.started_at);
  const isOver = Boolean(run.completed_at) || run.status === "skipped";
  const end = run.completed_at ? Date.parse(run.completed_at) : now;
  return [
    [TRIGGERS[run.trigger] || "Due", `${when(due, now)}${isOver ? `, ${ago(due, now)}` : ""}`],
    !["replay", "backfill", "dependency"].includes(run.trigger) && (started || !isOver) && ["Waited", duration(Math.max(0, (started || now) - due))],
    started && ["Started", isAway(run) ? ago(started, now) : exactly(started, now)],
    started && run.completed_at && ["Ended", exactly(end, now)],
    started && !isAway(run) && [isOver ? "Duration" : "Running for", duration(Math.max(0, end - started))],
  ];
}

function facts(run, job, good, now) {
  return [
    ...(job?.ping ? pingTimes : times)(run, now),
    run.parents?.length > 0 && [run.reason === "parent" ? "Skipped because of" : "Started by", h(RunLinks, {ids: run.parents})],
    run.moved_from && ["Moved from", when(Date.parse(run.moved_from), now)],
    decision(run, now),
    run.call && ["Call", h("a", {href: `#/jobs/${run.job_name}/calls?key=${encodeURIComponent(run.call.key)}`}, run.call.key)],
    run.call?.group && ["Group", run.call.group],
    run.only_hosts && ["Only on hosts", run.only_hosts.join(", ")],
    run.waits_behind && ["Waits for", h(RunLinks, {ids: [run.waits_behind]})],
    run.waits_for && ["Lock", h("a", {href: "#/settings/locks"}, run.waits_for.lock)],
    run.waits_for?.holders.length > 0 && ["Held by", h(RunLinks, {ids: run.waits_for.holders.map((one) => one.execution)})],
    run.cause && ["Cause", run.cause],
    run.output_lost && ["Output", "a part is lost"],
    run.fencing_number && ["Fencing number", String(run.fencing_number)],
    run.next_attempt_at && ["Next attempt", distance(Date.parse(run.next_attempt_at), now)],
    run.typical_ms && ["Usually", about(run.typical_ms)],
    ...deadlineFacts(run, now),
    run.usage?.cpu_ms > 0 && ["CPU time", duration(run.usage.cpu_ms)],
    run.usage?.peak_memory_bytes > 0 && ["Peak memory", size(run.usage.peak_memory_bytes)],
    run.output_bytes > 0 && ["Output size", size(run.output_bytes)],
    run.host && ["Host", h("a", {href: `#/hosts/${encodeURIComponent(run.host)}`}, run.host)],
    run.node_id && [run.detached ? "Last node" : "Node", run.node_id],
    run.attempts.at(-1)?.attempt > 1 && ["Attempts", String(run.attempts.at(-1).attempt)],
    run.status !== "success" && good && ["Last success", h("a", {href: `#/runs/${good.id}`}, `ended ${when(Date.parse(good.completed_at), now)}`)],
  ];
}

/** A run on one host can be given up while that host is lost. */
function LostHost({run: {id, host}}) {
  const {data} = useApi(`hosts/${encodeURIComponent(host)}`, {topics: ["host"]});
  return data?.status === "lost" && h(GiveUp, {id, host});
}

/** The job of a trial is hidden, and ends with its run. */
const isTrial = (run) => run.job_name.includes(":trial-");

const isOpen = ({status}) => status === "running" || status === "pending";

/** The call or else the round of a run that did not succeed. They say whether the failure still needs a repair. */
function useCause(run) {
  const isBroken = run && !isOpen(run) && run.status !== "success" && !owner(run).isNotifier;
  const path = isBroken && (run.call ? `jobs/${run.job_id}/calls/${encodeURIComponent(run.call.key)}` : run.round && `rounds/${run.round}`);
  return useApi(path || null, {topics: [run?.call ? "run" : "round"]});
}

function Actions({run, job, cause, now}) {
  const isLive = isOpen(run);
  if (!isLive && isTrial(run)) return null;
  return h(Fragment, null,
    run.hosts?.total > 0 && h(RolloutActions, {run}),
    isLive && run.host && h(LostHost, {run}),
    isLive ? h(CancelRun, {run}) : !job?.ping && h(Ended, {run, cause, now}),
  );
}

/** What ran, as its version of the job says it, and the id of the run. */
function Details({run, job}) {
  const what = job && workOf(job);
  const term = job?.executor === "http" ? "Web request" : "Command";
  return h("section", {className: "card values"},
    h("h2", null, "Details"),
    h("dl", null,
      what && h("div", null,
        h("dt", null, run.has_overrides ? `${term} of the job` : term),
        h("dd", null, h("code", {tabIndex: 0}, what), run.has_overrides && h("p", {className: "quiet"}, "This run was started with changes, which are not shown here.")),
      ),
      job && h("div", null, h("dt", null, "Version of the job"), h("dd", null, h("a", {href: `#/jobs/${run.job_name}?versions`}, run.job_version))),
      h("div", null, h("dt", null, "Id"), h("dd", null, h("code", {className: "id"}, run.id))),
    ),
  );
}

const IN_VIEW = 12; // lines of output that a desk shows without scrolling

/** The end of a failed run's output, where that is far below: always on a phone. */
const LastLines = ({text}) => h("div", {className: text.split("\n").length > IN_VIEW ? "urgent" : "urgent beside"}, h(Tail, {text, lines: 3}));

const Unusual = ({run}) =>
  h("p", {className: "notice"}, h(Mark, {of: "unusual"}), h("strong", null, "Unusual: "), `${run.unusual}. `, h("a", {href: `#/jobs/${run.job_name}/trends`}, "See the trends"));

function leadOf(run) {
  if (isAway(run)) return "If the node stays away, the run starts on another node or ends as lost.";
  return isStopping(run) ? "It is killed if it does not end by itself." : furtherError(run);
}

export function Run({name: id, query, now}) {
  const [isQueued, setQueued] = useState(false); // the holders of its lock change without an event of this run
  const [everyMs, setEveryMs] = useState(undefined); // and so do the counts of its hosts
  const {data: run, error} = useApi(`executions/${id}?overview=true`, {topics: ["run"], id: isQueued ? undefined : id, everyMs});
  const wantedMs = run?.hosts && polling(run).everyMs;
  useEffect(() => setEveryMs(wantedMs), [wantedMs]);
  const reasonNow = run?.reason;
  useEffect(() => setQueued(reasonNow === "lock"), [reasonNow]);
  const {name, href, isNotifier} = owner(run || {job_name: ""});
  const good = useLastSuccess(run && !isNotifier && run.status !== "success" && run);
  const {data: job, error: jobError} = useApi(run && !isNotifier ? `jobs/${run.job_id}/versions/${run.job_version}` : null, {topics: [], everyMs: 36e5});
  const cause = useCause(run);
  useTitle(run && `${isNotifier ? name : runName(run)} ${when(Date.parse(run.scheduled_time), now)}: ${run.status}`);
  if (!run) return h(Waiting, {what: "run with this id", error});
  const title = sentence(run, now);
  return h(Fragment, null,
    h("p", {className: "back"}, isNotifier ? h("a", {href: "#/settings/notifiers"}, "Notifiers") : h("a", {href: "#/jobs"}, "Jobs"), " / ", isTrial(run) ? "Trial" : h("a", {href}, name), customerOf(run) && ` / ${customerOf(run)}`),
    h(Title, {lead: leadOf(run), actions: !isNotifier && (job ? !job.watched : Boolean(jobError)) && h(Actions, {run, job, cause, now})}, h(Mark, {of: run.reason === "approval" ? "slow" : kind(run)}), title),
    cause.path && h(Repaired, {run, cause, now}),
    run.unusual && h(Unusual, {run}),
    run.placement_note && h("p", {className: "notice"}, h(Mark, {of: "unusual"}), `The job ${run.placement_note}.`),
    run.late_result && h("p", {className: "notice"}, h(Mark, {of: "unusual"}), `An attempt counts as lost, but ${run.late_result}.`),
    run.warning && h(RunWarning, {run}),
    h(DeadlineNotice, {of: run, now}),
    kind(run) === "bad" && run.output && h(LastLines, {text: run.output}),
    h(Approval, {run, now}),
    h(Facts, {of: facts(run, job, good, now)}),
    run.approval ? h(Inputs, {run}) : h(Values, {title: "Parameters", of: run.params}),
    h(Values, {title: "Outputs", of: run.outputs}),
    run.hosts?.stopped && h("p", {className: "notice"}, "Too many hosts have failed, so the rollout has stopped: no further host starts."),
    run.hosts ? h(Rollout, {run, first: query.get("host"), now}) : h(Output, {run}),
    h(Round, {run, now}),
    run.attempts.length > 1 && h(Attempts, {run, now}),
    h(Details, {run, job}),
  );
}
