// What can be done after a run has ended. A plain trigger neither retries a call nor repairs the round of the run, so these have their own buttons.
import {Fragment, h, useState} from "../h.js";
import {may, useApi} from "../api.js";
import {exactly, when} from "../words.js";
import {mayChange, Resume} from "../graph/resume.js";
import {isOpen} from "../graph/steps.js";
import {act, Action, Confirm, noted, runNow, say, sayStarted} from "./parts.js";
import {Retry} from "./problem-dialogs.js";
import {JobYaml} from "./job-file.js";

/** The step of a run that did not succeed, and what has become of it since. */
function since(run, round) {
  const step = round?.steps.find((one) => one.job_id === run.job_id);
  const isRepaired = step?.status === "success";
  return {step, isRepaired, isResumed: step && round.resumes > 0 && (isRepaired || isOpen(step) || step.status === "waiting")};
}

const hasFailedCall = (run, call) => call?.status === "failed" && call.idempotency_key === run.idempotency_key;

/** Says that the failure of a run is out of date. `cause`: the answer about its call, or else its round; none after a success. */
export function Repaired({run, cause, now}) {
  const notice = (text, href = "") => h("p", {className: "notice going"}, h("strong", null, text), " ", href && h("a", {href}, "See the step"));
  if (run.call) return run.status === "failed" && cause.error?.status === 404 && notice("The call has since succeeded, or was removed.");
  const {step, isRepaired, isResumed} = since(run, cause.data);
  if (!isRepaired && !isResumed) return null;
  const time = step.completed_at ? ` ${exactly(Date.parse(step.completed_at), now)}` : "";
  return notice(isRepaired ? `This step was ${step.marked_done ? "marked as done" : "repaired"}${time}.` : "A retry runs this step again.", `#/rounds/${run.round}?step=${run.job_id}`);
}

/** What a replay would run, asked of the daemon before. */
function Replay({run, plan, now, onClose}) {
  const repeat = () => act("POST", `executions/${run.id}/replay`, undefined, sayStarted);
  return h(Confirm, {title: "Replay this run?", action: "Replay it", otherwise: "Not now", onConfirm: repeat, onClose},
    h("p", null, `It counts as the run of ${when(Date.parse(plan.scheduled_time), now)}, with version ${plan.job_version} of the job:`),
    h(JobYaml, {job: {config: plan.config}}),
    plan.warnings?.map((text) => h("p", {key: text, className: "notice"}, text)),
  );
}

/** How the main action differs from the replay beside it. */
const DIFFERENCES = {
  run: "Run now starts a new run of the job as it is now.",
  retry: "Retry does the missing work with the job as it is now.",
};

function Main({run, cause, hasReplay, onResume, onRetry}) {
  const explained = (verb, button) =>
    h(Fragment, null, button, hasReplay && may("operator") && h("p", {className: "difference"}, DIFFERENCES[verb], h("br"), "Replay repeats this run with its version of the job."));
  const primary = !run.hosts || run.status === "success"; // else RolloutActions has the main action
  const problems = useApi(run.status === "success" || run.hosts ? null : `problems?job=${run.job_id}&limit=100`, {topics: ["run", "job"]});
  if (run.idempotency_key) {
    const repeat = () => act("POST", `jobs/${run.job_id}/calls/repeat`, {keys: [run.call.key]}, (answer) => say(answer.count ? "The call will run again." : "The call is no longer failed.", null, noted(answer)));
    return run.call && hasFailedCall(run, cause.data) && h(Action, {primary, onClick: repeat}, "Retry the call");
  }
  const round = cause.data;
  if (cause.path && !round && cause.error?.status !== 404) return null; // not known yet
  const {isRepaired, isResumed} = since(run, round);
  const isStep = round ? round.steps.length > 1 || Boolean(round.item) : !cause.path && run.round && run.parents?.length > 0;
  if (!isStep && !isRepaired && !isResumed) {
    if (problems.path && !problems.data && !problems.error) return null;
    const problem = problems.data?.problems.find((one) => one.can_retry && [one.execution, one.first_execution].includes(run.id));
    if (problem) return explained("retry", h(Action, {primary, onClick: () => onRetry(problem)}, "Retry"));
    return explained("run", h(Action, {primary: primary && run.reason !== "parent", onClick: () => runNow(run.job_name, run.id, Boolean(run.only_hosts))}, "Run now"));
  }
  if (round?.can_resume && mayChange(round) && !isRepaired && !isResumed) return explained("retry", h(Action, {primary, onClick: onResume}, "Retry the round"));
  return h("a", {className: "button", href: `#/rounds/${run.round}?step=${run.job_id}`}, "See the round");
}

/** The buttons. `cause` is as for Repaired. */
export function Ended({run, cause, now}) {
  const [asked, setAsked] = useState(null); // {plan} of a replay, {problem} to retry, or {isResume}
  const onClose = () => setAsked(null);
  const isRefused = run.call ? hasFailedCall(run, cause.data) : since(run, cause.data).isResumed;
  const hasReplay = !isRefused && (run.attempts.length > 0 || run.hosts?.total > 0);
  return h(Fragment, null,
    h(Main, {run, cause, hasReplay, onResume: () => setAsked({isResume: true}), onRetry: (problem) => setAsked({problem})}),
    hasReplay &&
      h(Action, {onClick: () => act("POST", `executions/${run.id}/replay?dry_run=true`, undefined, (plan) => setAsked({plan}))}, "Replay"),
    asked?.plan && h(Replay, {run, plan: asked.plan, now, onClose}),
    asked?.problem && h(Retry, {problem: asked.problem, onClose}),
    asked?.isResume && cause.data && h(Resume, {round: cause.data, onClose}),
  );
}
