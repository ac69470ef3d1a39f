// What a change would do, from the node's dry run: the jobs that stop or lose their alerts, and the work that is dropped.
// A request is [method, path, body], as `call` takes them.
import {Fragment, h} from "../h.js";
import {call} from "../api.js";
import {asSentence, count, number, told} from "../words.js";
import {act, Confirm, explain, JobLink, joined, Mark} from "./parts.js";
import {useQuestion} from "./question.js";

const NAMED = 12; // jobs of a group; the others are folded
const REFUSALS = [403, 404, 409, 422]; // the change itself would get the same status

/** For each effect: whether it harms, and what follows "1 job" and "2 jobs". */
const EFFECTS = {
  stops: [true, "has no other machine, and stops running", "have no other machine, and stop running"],
  loses_alerts: [true, "will alert nobody of a failure", "will alert nobody of a failure"],
  paused: [false, "will be paused", "will be paused"],
  needs_machine: [true, "waits while this machine is off", "wait while this machine is off"],
  may_fail: [true, "may not work on another node", "may not work on another node"],
  skips_machine: [false, "runs only on its other machines", "run only on their other machines"],
  moves: [false, "moves to another machine", "move to another machine"],
  runs_alone: [false, "keeps sharing the lock, one run at a time", "keep sharing the lock, one run at a time"],
  leaves_team: [false, "leaves the team", "leave the team"],
};

/** Warnings about single jobs that share one line. The node's sentences end in commands. */
const JOB_WARNINGS = {
  drops_counted_work: "No later run makes up for a lost due time, so run these jobs afterwards",
  drops_rare_run: "These jobs lose a run, and are not due again within four days, so that becomes a problem",
};

/** @param {any[]} request @param {AbortSignal} [signal] @returns {Promise<any>} */
export function dryRun([method, path, body], signal) {
  return call(method, `${path}${path.includes("?") ? "&" : "?"}dry_run=true`, body ?? undefined, {signal});
}

/** @param {string} question @param {AbortSignal} signal */
const ask = (question, signal) => dryRun(JSON.parse(question), signal);

/** The dry run of a request, as `useQuestion` gives it. @param {any[] | null} request null asks nothing */
export const useDryRun = (request) => useQuestion(request ? JSON.stringify(request) : "", ask);

/** The group of a dry run with this effect. @returns {{count: number, jobs: string[]}} */
export const groupOf = (preview, effect) =>
  preview.affected_jobs?.find((group) => group.effect === effect) ?? {count: 0, jobs: []};

/** @param {{jobs: string[], total?: number}} props */
function Names({jobs, total = jobs.length}) {
  const links = (names) => joined(names.map((name) => h(JobLink, {name})));
  const unnamed = total > jobs.length && ` and ${number(total - jobs.length)} more`;
  return h(
    Fragment,
    null,
    links(jobs.slice(0, NAMED)),
    total > NAMED &&
      h("details", null, h("summary", null, `${number(total - NAMED)} more`), links(jobs.slice(NAMED)), unnamed),
  );
}

/** @param {{isHarm?: boolean, children?: any}} props */
const Line = ({isHarm = true, children}) =>
  h("li", null, h(Mark, {of: isHarm ? "unusual" : "run"}), h("div", null, children));

function groupLine({effect, count: total, jobs}) {
  const [isHarm, one, many] = EFFECTS[effect] ?? [true, "is affected", "are affected"];
  const head = `${count(total, "job")} ${total === 1 ? one : many}:`;
  return h(Line, {key: effect, isHarm}, h(isHarm ? "strong" : "span", null, head), " ", h(Names, {jobs, total}));
}

function warningLines(warnings) {
  const isOfJob = ({code, subject}) => code in JOB_WARNINGS && Boolean(subject);
  const grouped = Object.entries(JOB_WARNINGS).map(([code, text]) => {
    const jobs = warnings.filter((one) => isOfJob(one) && one.code === code).map((one) => one.subject.name);
    return jobs.length > 0 && h(Line, {key: code}, `${text}: `, h(Names, {jobs}));
  });
  const others = warnings.filter((one) => !isOfJob(one));
  return [...grouped, ...others.map(({message}) => h(Line, {key: message}, asSentence(told(message))))];
}

/**
 * The list of the effects. `none` is the sentence for a change that affects no job.
 * `without` has the codes of the warnings that do not apply.
 * @param {{preview: any, none?: string, without?: string[]}} props
 */
export function Effects({preview, none = "", without = []}) {
  const groups = preview.affected_jobs ?? [];
  const hidden = [...without, "loses_notifier"]; // the group loses_alerts names these jobs
  const warnings = (preview.warning_details ?? []).filter(({code}) => !hidden.includes(code));
  return h(
    "ul",
    {className: "effects", "aria-label": "Effects"},
    groups.length === 0 && none && h(Line, {isHarm: false}, none),
    groups.map(groupLine),
    warningLines(warnings),
  );
}

/** Whether a dry run shows that the node would refuse the change. */
export const isRefused = ({error}) => REFUSALS.includes(error?.status);

/** The effects, or why they are not there. `asked` comes from useDryRun; further properties go to Effects. */
export function DryRun({asked: {data, error, isCurrent}, isBinding = true, ...rest}) {
  let content = h("p", {className: "quiet"}, "Looking for the effects.");
  if (isCurrent && data) content = h(Effects, {preview: data, ...rest});
  else if (isCurrent && isBinding && isRefused({error})) {
    const advice = error.cause === "in_use" ? " Change or delete those first." : "";
    content = h(
      "p",
      {className: "notice"},
      h("strong", null, "This cannot be done. "),
      asSentence(explain(error)),
      advice,
    );
  } else if (isCurrent && error)
    content = h("p", {className: "notice"}, h("strong", null, "The effects are not known. "), explain(error));
  return h("div", {"aria-live": "polite"}, content);
}

/**
 * Asks before a change, and shows its dry run above the children. The button appears with the effects, unless the node would refuse.
 * `onDone` gets the response. `like` is another request with the same effects, for a change that has no dry run.
 * `none` and `without` are as in Effects.
 * @param {{title: string, action: string, request: any[], like?: any[], none?: string, without?: string[], onDone: (response: any) => any, onClose: () => void, children?: any}} props
 */
export function ConfirmChange({title, action, request, like = null, onDone, onClose, children = null, ...rest}) {
  const [method, path, body] = request;
  const asked = useDryRun(like ?? request);
  const isBlocked = asked.isCurrent && !like && isRefused(asked);
  return h(
    Confirm,
    {
      title,
      action: asked.isCurrent && !isBlocked ? action : null,
      onConfirm: () => act(method, path, body, onDone),
      onClose,
    },
    h(DryRun, {asked, isBinding: !like, ...rest}),
    !isBlocked && children,
  );
}
