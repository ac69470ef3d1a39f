// The dialog that approves or refuses a run, and the pause that holds an approved run back.
import {h, useEffect, useRef, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {runName} from "../run-list.js";
import {capital, when} from "../words.js";
import {outputsAbove} from "../graph/steps.js";
import {DryRun, useDryRun} from "./effects.js";
import {Ask, noted, REFUSAL, say} from "./parts.js";
import {pauseTerms, usePauses} from "./pauses.js";
import {Inputs, Values} from "./values.js";

const OUTPUTS = 20; // in the dialog

/** `job`: its id. */
export function Paused({job: id, now}) {
  const {data: job} = useApi(`jobs/${id}`, {topics: ["job", "cluster"]});
  const pause = usePauses().find((one) => one.id === job?.health.pause);
  return pause ? h("p", {className: "notice"}, h("strong", null, `${job.name} is paused`), ` ${pauseTerms(pause, now)}. An approved run starts when the pause ends.`) : null;
}

/** Says why the dialog has closed by itself, if the run no longer waits. */
async function sayOvertaken(id) {
  const run = await call("GET", `executions/${id}`).catch(() => null);
  if (!run || run.approval.state === "waiting") return;

  const {state, by} = run.approval;
  const what = ["approved", "refused"].includes(state) ? `${by || "Somebody"} has ${state} ${runName(run)}` : `${runName(run)} has stopped waiting`;
  say(`${what} meanwhile. Your decision was not sent.`, {href: `#/runs/${id}`, text: "See the run"}, REFUSAL);
}

export function Decide({run: live, verb, now, onClose}) {
  const [run] = useState(live); // the decision is about what the person has read
  const [comment, setComment] = useState("");
  const isUndecided = useRef(true);
  useEffect(() => () => isUndecided.current && sayOvertaken(run.id), [run]);
  const {data: job} = useApi(`jobs/${run.job_id}`, {topics: ["job"]});
  const {data: round} = useApi(run.round ? `rounds/${run.round}` : null, {topics: []});
  const {data: whole} = useApi(run.config ? null : `executions/${run.id}`, {topics: []}); // a list of runs lacks the config
  const isUsed = (name) => run.approval.inputs?.some((input) => input.kind === "output" && `${input.job}.${input.name}` === name);
  const outputs = round ? outputsAbove(round.steps, run.job_id).filter(([name]) => !isUsed(name)) : [];
  const isYes = verb === "approve";
  const path = `executions/${run.id}/${verb}`;
  const revision = run.approval.revision ?? 0;
  const asked = useDryRun(isYes ? ["POST", path, {revision}] : null);
  const send = async () => {
    isUndecided.current = false;
    const answer = await call("POST", path, {comment: comment || undefined, revision});
    say(`${runName(run)} is ${verb}d.`, {href: `#/runs/${run.id}`, text: "See the run"}, isYes ? noted(answer) : {});
  };
  const close = () => {
    isUndecided.current = false;
    onClose();
  };
  return h(Ask, {title: `${capital(verb)} ${runName(run)}?`, action: !isYes || asked.isCurrent ? `${capital(verb)} it` : null, onConfirm: send, onClose: close},
    h("p", null, `The run of ${when(Date.parse(run.scheduled_time), now)} ${isYes ? "may start" : round?.steps.length > 1 ? "is cancelled, and the steps below it are skipped" : "is cancelled"}. The audit log records your decision.`),
    isYes && h(DryRun, {asked, isBinding: false, without: ["old_version_runs"]}),
    isYes && h(Paused, {job: run.job_id, now}),
    job?.version > run.job_version && h("p", {className: "notice"}, h("strong", null, "The job has changed since."), ` This run keeps version ${run.job_version}; the job has version ${job.version}.`),
    (run.config || whole) && h(Inputs, {run: whole || run, level: "h3"}),
    h(Values, {title: `Other outputs of the steps before it${outputs.length > OUTPUTS ? `, ${OUTPUTS} of ${outputs.length}` : ""}`, of: Object.fromEntries(outputs.slice(0, OUTPUTS)), level: "h3"}),
    h("label", {className: "comment"}, "Comment, if you like", h("input", {value: comment, autoComplete: "off", onChange: (event) => setComment(event.target.value)})),
  );
}
