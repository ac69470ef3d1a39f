// One run: what became of it, its output as it is written, and its attempts.
import {Fragment, h, useEffect, useState} from "../h.js";
import {useApi} from "../api.js";
import {about, beyondExit, distance, duration, isAway, kind, owner, sentence, when} from "../words.js";
import {Approval, decision} from "../parts/approval.js";
import {Attempts} from "../parts/attempts.js";
import {Ended, Repaired} from "../parts/ended.js";
import {Action, cancel, disable, Facts, joined, Mark, RunLinks, Title, Waiting} from "../parts/parts.js";
import {Output} from "../parts/output-box.js";
import {GiveUp, polling, Rollout, RolloutActions} from "../parts/rollout.js";
import {Round} from "../parts/round.js";
import {Values} from "../parts/values.js";

const TRIGGERS = {manual: "Started by hand", backfill: "Backfill for", replay: "Repeated for", dependency: "Round of", call: "Called for"};

function facts(run, good, now) {
  const due = Date.parse(run.scheduled_time);
  const started = run.started_at && Date.parse(run.started_at);
  const isOver = Boolean(run.completed_at) || run.status === "skipped";
  const end = run.completed_at ? Date.parse(run.completed_at) : now;
  return [
    [TRIGGERS[run.trigger] || "Due", `${when(due, now)}${isOver ? `, ${distance(due, now)}` : ""}`],
    !["replay", "backfill", "dependency"].includes(run.trigger) && (started || !isOver) && ["Waited", duration(Math.max(0, (started || now) - due))],
    started && (isAway(run) ? ["Started", distance(started, now)] : [isOver ? "Took" : "Running for", duration(Math.max(0, end - started))]),
    run.parents?.length > 0 && [run.reason === "parent" ? "Skipped because of" : "Started by", h(RunLinks, {ids: run.parents})],
    decision(run, now),
    run.call && ["Call", h("a", {href: `#/jobs/${run.job_name}/calls?key=${encodeURIComponent(run.call.key)}`}, run.call.key)],
    run.call?.group && ["Group", run.call.group],
    run.waits_for && ["Lock", h("a", {href: "#/settings/locks"}, run.waits_for.lock)],
    run.waits_for?.holders.length > 0 && ["Held by", joined(run.waits_for.holders.map((one) => h("a", {href: `#/runs/${one.execution}`}, one.job)))],
    run.cause && ["Cause", run.cause],
    run.output_lost && ["Output", "a part is lost"],
    run.fencing_number && ["Fencing number", String(run.fencing_number)],
    run.next_attempt_at && ["Next attempt", distance(Date.parse(run.next_attempt_at), now)],
    run.typical_ms && ["Usually", about(run.typical_ms)],
    run.host && ["Host", h("a", {href: `#/hosts/${encodeURIComponent(run.host)}`}, run.host)],
    run.node_id && [run.detached ? "Last node" : "Node", run.node_id],
    run.attempts.length > 0 && ["Attempts", String(run.attempts.at(-1).attempt)],
    run.status !== "success" && good && ["Last success", h("a", {href: `#/runs/${good.id}`}, when(Date.parse(good.scheduled_time), now))],
  ];
}

/** A run on one host can be given up while that host is lost. */
function LostHost({run: {id, host}}) {
  const {data} = useApi(`hosts/${encodeURIComponent(host)}`, {topics: ["host"]});
  return data?.status === "lost" && h(GiveUp, {id, host});
}

const isOpen = ({status}) => status === "running" || status === "pending";

/** The call or else the round of a run that did not succeed. They say whether the failure still needs a repair. */
function useCause(run) {
  const isBroken = run && !isOpen(run) && run.status !== "success" && !owner(run).isNotifier;
  const path = isBroken && (run.call ? `jobs/${run.job_id}/calls/${encodeURIComponent(run.call.key)}` : run.round && `rounds/${run.round}`);
  return useApi(path || null, {topics: [run?.call ? "run" : "round"]});
}

function Actions({run, cause, now}) {
  const isLive = isOpen(run);
  return h(Fragment, null,
    run.hosts?.total > 0 && h(RolloutActions, {run}),
    isLive && run.host && h(LostHost, {run}),
    isLive ? h(Action, {onClick: () => cancel(run)}, "Cancel") : h(Ended, {run, cause, now}),
    h(Action, {onClick: () => disable(run.job_name)}, "Disable the job"),
  );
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
  const good = useApi(run && !isNotifier && run.status !== "success" ? `jobs/${run.job_id}/executions?status=success&limit=1` : null, {topics: []}).data?.executions[0];
  const cause = useCause(run);
  if (!run) return h(Waiting, {what: "run with this id", error});
  const title = sentence(run, now);
  const reason = run.detached ? run.waiting_for : (run.exit_code === null || run.cause ? run.error && !title.includes(run.error) && run.error : beyondExit(run));
  return h(Fragment, null,
    h("p", {className: "back"}, isNotifier ? h("a", {href: "#/settings/notifiers"}, "Notifiers") : h("a", {href: "#/jobs"}, "Jobs"), " / ", h("a", {href}, name)),
    h(Title, {lead: isAway(run) ? "If the node stays away, the run starts on another node or ends as lost." : reason, actions: !isNotifier && h(Actions, {run, cause, now})}, h(Mark, {of: run.reason === "approval" ? "slow" : kind(run)}), title),
    cause.path && h(Repaired, {run, cause, now}),
    h(Facts, {of: facts(run, good, now)}),
    h(Approval, {run, now}),
    h(Values, {title: "Parameters", of: run.params}),
    h(Values, {title: "Outputs", of: run.outputs}),
    run.hosts?.stopped && h("p", {className: "notice"}, "Too many hosts have failed, so the rollout has stopped: no further host starts."),
    run.hosts ? h(Rollout, {run, first: query.get("host"), now}) : h(Output, {run}),
    h(Round, {run, now}),
    run.attempts.length > 1 && h(Attempts, {run, now}),
  );
}
