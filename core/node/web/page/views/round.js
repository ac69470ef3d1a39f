// One round: its graph while it runs, one step in detail, where the time went, and the rounds before it.
import {Fragment, h, useEffect, useMemo, useRef, useState} from "../h.js";
import {useApi} from "../api.js";
import {capital, clockSeconds, count, duration, number} from "../words.js";
import {fanOuts, hasSets} from "../nights.js";
import {customerOf} from "../run-list.js";
import {Failure} from "../graph/failure.js";
import {Graph, useBoxes} from "../graph/graph.js";
import {History} from "../graph/history.js";
import {FailedItems} from "../graph/items.js";
import {StepLink, StepList} from "../graph/list.js";
import {ItemNights, SetNights, useFirstJob} from "../graph/nights.js";
import {mayChange, Resume} from "../graph/resume.js";
import {approvalsOf, changesFor, elapsed, hasFailed, isOpen, itemTally, nameOf, outcome, roundMark, roundName, roundWords, stateOf, stepMark, tally, tallyWords} from "../graph/steps.js";
import {Approvals, ParentWait} from "../graph/waits.js";
import {Paused} from "../parts/decide.js";
import {Choice} from "../parts/form.js";
import {DeadlineNotice, deadlineFacts, deadlineWords} from "../parts/notes.js";
import {SkipItem} from "../parts/problem-dialogs.js";
import {useTitle} from "../parts/tab.js";
import {act, Action, Confirm, Facts, JobLink, joined, Mark, noted, say, Title, Waiting} from "../parts/parts.js";
import {setLine, Values} from "../parts/values.js";
import {Who} from "../parts/who.js";

const NOTICES = 3; // approved steps that a pause holds
const UNUSUAL = 50; // steps that are marked so
const LINKED = 8; // parents of a step
const TRIGGERS = {manual: "by hand", backfill: "by a backfill", replay: "as a replay", catchup: "late, after a missed time", call: "by a call"};

function facts(round, now) {
  const approvals = round.steps.reduce((sum, step) => sum + (step.items?.approvals ?? 0), 0);
  const ms = elapsed(round, now);
  const started = round.triggered_by ? h(Fragment, null, "by ", h(Who, {principal: round.triggered_by})) : TRIGGERS[round.trigger];
  return [
    started && ["Started", started],
    ms !== null && [isOpen(round) ? "Running for" : "Duration", duration(ms)],
    round.item && ["Part of", h("a", {href: `#/rounds/${round.item.parent}`}, "the whole round")],
    round.items && ["Items", tallyWords(itemTally({counts: round.items.counts, approvals})) || "none"],
    ...deadlineFacts(round, now),
    round.resumes > 0 && ["Retried", count(round.resumes, "time")],
    round.correction && ["Corrected to", `${setLine(round.correction.after)} (${round.correction.comment})`],
  ];
}

function stepFacts(step, steps, now) {
  const ms = elapsed(step, now);
  const ends = {failed: " (if it fails)", any: " (if it succeeds or fails)", always: " (always)", not_failed: " (also if it has nothing to do)"};
  const parents = step.parents.slice(0, LINKED).map((i) => h(Fragment, null, h(StepLink, {step: steps[i]}), ends[{...step.conditions}[i]]));
  const more = step.parents.length - parents.length + (step.other_parents || 0);
  return [
    step.started_at && ["Started", clockSeconds(Date.parse(step.started_at))],
    ms !== null && [isOpen(step) ? "Running for" : "Duration", duration(ms)],
    step.per_item && ["Runs", "once for each item"],
    step.gathers && ["Runs", "once, after all items"],
    step.deadline && ["Deadline", deadlineWords(step.deadline, now)],
    step.attempts > 1 && ["Attempts", String(step.attempts)],
    parents.length > 0 && ["After", h(Fragment, null, joined(parents), more > 0 && ` and ${number(more)} more`)],
  ];
}

function Step({step, steps, mayResume, onResume, onSkip, now}) {
  const hasEnded = !isOpen(step) && step.status !== "waiting" && step.status !== "not_planned";
  return h(Fragment, null,
    h("div", {className: "title"},
      h("h2", null, h(Mark, {of: stepMark(step)}), nameOf(step)),
      step.job_name &&
        h("div", {className: "actions"},
          step.execution_id && h("a", {className: "button", href: `#/runs/${step.execution_id}`}, "See the run"),
          h("a", {className: "button", href: `#/jobs/${step.job_name}`}, "See the job"),
          mayResume && hasEnded && h(Action, {onClick: () => onResume({from: step})}, "Retry from here"),
          mayResume && hasEnded && (hasFailed(step) || step.status === "cancelled") && h(Action, {onClick: () => onResume({done: step})}, "Mark as done"),
        ),
    ),
    h("p", {className: hasFailed(step) ? "problem" : undefined}, capital(outcome(step, now))),
    step.items && h(FailedItems, {step, onSkip}),
    h(Facts, {of: stepFacts(step, steps, now)}),
    h(Values, {title: "Outputs", of: step.outputs, level: "h3"}),
  );
}

/** What the chosen box of a graph holds. It comes into view unless `staysPut`, and the focus stays in the graph. */
export function Chosen({box, inner = null, staysPut = false, children}) {
  const ref = useRef(null);
  useEffect(() => {
    if (box && !staysPut) ref.current.firstChild.scrollIntoView({block: "nearest"});
  }, [box?.label, inner]);
  return h("div", {ref, className: "step", role: "region", "aria-label": "Chosen step", hidden: !box}, children);
}

/** All steps in time, or those on the critical path: each of them waited for the one before. */
function Times({steps, span, now}) {
  const [which, setWhich] = useState("all");
  const critical = useMemo(() => steps.filter((step) => step.is_critical), [steps]);
  const isCritical = which === "critical" && critical.length > 0;
  const working = critical.reduce((sum, step) => sum + elapsed(step, now), 0);
  return h("section", null,
    h("div", {className: "title times"},
      h("h2", null, "Steps"),
      critical.length > 0 && h(Choice, {legend: "Show", name: "steps", options: [["all", "All"], ["critical", "Critical path"]], chosen: which, onChange: setWhich}),
    ),
    isCritical && h("p", {className: "quiet"}, `${count(critical.length, "step")} ran for ${duration(working)} of the ${duration(span[1] - span[0])}. Faster steps elsewhere would not shorten the round.`),
    h(StepList, {key: which, steps: isCritical ? critical : steps, isInOrder: isCritical, span, now}),
  );
}

/** The first and the last time of the steps. A step that runs counts until `now`. */
function useSpan(steps, now) {
  const [first, last, isRunning] = useMemo(() => {
    const started = steps.filter((step) => step.started_at);
    const least = (all) => all.reduce((a, b) => Math.min(a, b), Infinity);
    return [least(started.map((step) => Date.parse(step.started_at))), -least(started.map((step) => -Date.parse(step.completed_at || step.started_at))), started.some(isOpen)];
  }, [steps]);
  return [first, isRunning ? Math.max(now, last) : last];
}

function Cancel({round, onClose}) {
  const cancel = () => act("POST", `rounds/${round.id}/cancel`, undefined, (answer) => say(`The round is cancelled. Steps that run were asked to end.`, null, noted(answer)));
  return h(Confirm, {title: `Cancel this round${customerOf(round) && ` for ${customerOf(round)}`}?`, action: "Cancel it", otherwise: "Let it run", onConfirm: cancel, onClose},
    h("p", null, "Steps that run or wait are cancelled, and no further step starts. Steps with \"always\" still run, until you cancel a second time. You can retry the round later."),
  );
}

function Head({round, counts, isMain, onAsk, now}) {
  const actions = mayChange(round) && h(Fragment, null,
    round.can_resume && h(Action, {primary: isMain, onClick: () => onAsk({resume: {}})}, "Retry"),
    round.item?.can_skip && h(Action, {onClick: () => onAsk({skip: {round: round.id, name: round.item.name}})}, "Skip the item"),
    isOpen(round) && h(Action, {onClick: () => onAsk({isCancel: true})}, "Cancel the round"),
  );
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/rounds"}, "Rounds"), round.job_name && h(Fragment, null, " / ", (round.steps.length > 1 || round.item) && round.job_id ? h("a", {href: `#/pipelines/${round.job_name}`}, round.job_name) : h(JobLink, {name: round.job_name}))),
    h(Title, {actions, lead: h("span", {role: "status"}, `${count(round.steps.length, "step")}: ${tallyWords(counts)}.`)}, h(Mark, {of: roundMark(round)}), `The round of ${nameOf(round)} ${roundWords(round)} `, h("small", null, roundName(round, now))),
  );
}

/** The steps, with the note of each whose run was unusual. */
function useSteps({id, steps, counts}) {
  const {data} = useApi(counts.success > 0 ? `executions?round=${id}&unusual=true&limit=${UNUSUAL}` : null, {topics: ["round"]});
  return useMemo(() => {
    const notes = new Map(data?.executions.map((run) => [run.id, run.unusual]));
    return steps.map((step) => (notes.has(step.execution_id) ? {...step, unusual: notes.get(step.execution_id)} : step));
  }, [steps, data]);
}

/** The rounds before and beside this one. */
function OtherRounds({round, firstJob, boxes, steps, now}) {
  const {id: here, job_name: first} = round;
  const lists = round.item ? [first] : fanOuts(steps).map(nameOf);
  if (lists.length > 0) return lists.map((job) => h(ItemNights, {key: job, job, here, now}));
  if (firstJob && hasSets(firstJob)) return h(SetNights, {job: first, here, now});
  return firstJob !== undefined && h(History, {job: round.job_id, boxes, steps, here, now});
}

/** A step has failed for its list, so only a new list helps. */
function InvalidList({steps, onResume}) {
  const step = steps.find((one) => one.invalid_list_from);
  const source = step && steps.find((one) => one.job_name === step.invalid_list_from);
  if (!source) return null;
  return h("div", {className: "notice title"},
    h("p", null, h("strong", null, `The list for ${step.job_name} is invalid.`), ` Correct it, and run ${source.job_name} again to get a new list.`),
    onResume && h("div", {className: "actions"}, h(Action, {onClick: () => onResume({from: source})}, `Retry from ${source.job_name}`)),
  );
}

function Whole({round, first, now}) {
  const steps = useSteps(round);
  const boxes = useBoxes(steps);
  const [job, setJob] = useState(first); // of a step in the chosen box, or the index of a hidden one: indexes change with the pipeline
  const [asked, setAsked] = useState(null);
  const counts = useMemo(() => tally(steps), [steps]);
  const chosen = useMemo(() => boxes.findIndex(({members}) => members.some((i) => (steps[i].job_id ?? `${i}`) === job)), [boxes, job]);
  const box = boxes[chosen];
  const members = useMemo(() => box?.members.map((i) => steps[i]), [box, steps]);
  const firstJob = useFirstJob(round.job_id);
  const approvals = useMemo(() => approvalsOf(steps), [steps]);
  const held = useMemo(() => steps.find((step) => step.execution_id && stateOf(step) === "parents"), [steps]);
  const mayResume = !round.lost_parts && mayChange(round);
  const onResume = (resume) => setAsked({resume});
  const onSkip = mayChange(round) ? (skip) => setAsked({skip}) : null;
  const approved = useMemo(() => steps.filter((step) => step.needs_approval && step.status === "pending" && step.reason !== "approval" && !step.started_at).slice(0, NOTICES), [steps]);
  const span = useSpan(steps, now);
  const choose = (i) => setJob(i < 0 ? null : (steps[boxes[i].members[0]].job_id ?? `${boxes[i].members[0]}`));
  const [inner, setInner] = useState(first); // the job of a step within a box of many
  const step = members?.length === 1 ? members[0] : members?.find((one) => one.job_id && one.job_id === inner);
  const failed = useMemo(() => steps.filter(hasFailed), [steps]);
  const failure = step && hasFailed(step) ? step : failed.find((one) => one.job_name) || failed[0];
  return h("div", {className: failure ? "round has-failure" : "round"},
    h(Head, {round, counts, isMain: approvals.total === 0, onAsk: setAsked, now}),
    h(Facts, {of: facts(round, now)}),
    h(DeadlineNotice, {of: round, now}),
    round.item?.skipped && h("p", {className: "notice"}, "A person has skipped this item. The audit log says who, and why."),
    round.lost_parts && h("p", {className: "notice"}, "Parts of this round are no longer stored, so it cannot be retried."),
    round.is_truncated && h("p", {className: "notice"}, "This round is too large to show in full: some steps, lines or outputs are left out."),
    h(Approvals, {...approvals, isMain: true, now}),
    held && h(ParentWait, {id: held.execution_id, job: firstJob, now}),
    h(InvalidList, {steps, onResume: mayResume && onResume}),
    approved.map(({job_id: id}) => h(Paused, {key: id, job: id, now})),
    h("div", {className: "stage"},
      failure && h(Failure, {key: failure.execution_id, step: failure, others: failed.length - 1, onSkip, now}),
      h(Graph, {steps, boxes, chosen, onChoose: choose, now}),
    ),
    h(Chosen, {box, inner, staysPut: Boolean(step) && step === failure && job === first}, // a link to a failed step leads to its error
      step && h(Step, {step, steps, mayResume, onResume, onSkip, now}),
      members?.length > 1 && h("div", {className: "members"}, h("h2", null, `${box.label}: ${tallyWords(tally(members))}`), h(StepList, {key: box.label, steps: members, span, onChoose: setInner, now})),
    ),
    h(Values, {title: "Parameters", of: round.params}),
    h(Times, {steps, span, now}),
    round.job_id && h(OtherRounds, {round, firstJob, boxes, steps, now}),
    asked?.resume && h(Resume, {round, ...asked.resume, onClose: () => setAsked(null)}),
    asked?.skip && h(SkipItem, {round: asked.skip.round, name: asked.skip.name, onClose: () => setAsked(null)}),
    asked?.isCancel && h(Cancel, {round, onClose: () => setAsked(null)}),
  );
}

export function RoundView({name: id, query, now}) {
  const [ended, setEnded] = useState(0); // its size, once it has ended
  const {data: round, error} = useApi(`rounds/${id}`, changesFor(ended));
  useEffect(() => setEnded(round && !isOpen(round) ? Math.max(round.steps.length, round.items?.total ?? 0) : 0), [round]);
  useTitle(round && `Round of ${nameOf(round)} ${roundName(round, now)}`);
  return round ? h(Whole, {round, first: query.get("step"), now}) : h(Waiting, {what: "round with this id", error, list: "rounds"});
}
