// What the list of pipelines and the view of one share: its state in words, its last rounds, and what a person can do with it.
import {Fragment, h, useState} from "../h.js";
import {call} from "../api.js";
import {count, number, some} from "../words.js";
import {collectingJoins, dueWords, roundMark, roundName} from "../graph/steps.js";
import {act, Action, Button, Confirm, explain, Mark, REFUSAL, runNow, say} from "./parts.js";
import {PauseDialog} from "./pauses.js";
import {problemMark} from "./problems.js";

export const PIPELINE_TOPICS = ["job", "run", "round", "cluster"]; // pauses are events of the cluster

/** The problems decide, not the newest round: another set of values may have failed. */
export function pipelineMark({problems, paused_steps: paused, disabled_steps: disabled, approvals = 0, recent}) {
  if (problems.length > 0) return problemMark(problems[0]);
  if (approvals > 0) return "slow";
  return paused + disabled > 0 ? "off" : recent.length > 0 ? "good" : "open";
}

/** "2 problems, paused", "1 step disabled", "ok": as in chronosctl */
export function stateWords(pipeline) {
  const steps = (n, word) => n > 0 && (n < pipeline.step_count ? `${count(n, "step")} ${word}` : word);
  const known = [pipeline.problem_count > 0 && count(pipeline.problem_count, "problem"), pipeline.approvals > 0 && `${count(pipeline.approvals, "run waits", "runs wait")} for approval`, steps(pipeline.paused_steps, "paused"), steps(pipeline.disabled_steps, "disabled")];
  return [known.filter(Boolean).join(", ") || "ok", steps(pipeline.hidden_steps, "hidden")].filter(Boolean).join(", ");
}

/** A mark for the worst round of each due time, the newest at the right. */
export const Recent = ({recent, now}) =>
  h("span", {className: "due-times"},
    [...recent].reverse().map((due) => {
      const words = `${roundName(due.round, now)}: ${dueWords(due)}`;
      return h("a", {key: due.round.id, href: `#/rounds/${due.round.id}`, tabIndex: -1, title: words, "aria-label": words}, h(Mark, {of: roundMark(due.round)}));
    }),
  );

/** A list has only the first steps. */
const namesOf = async ({name}) => (await call("GET", `pipelines/${name}`)).steps.map((step) => step.job_name).filter(Boolean);

/** Ends the pauses that hold no job of another pipeline. */
async function unpause(pipeline) {
  const names = new Set(await namesOf(pipeline));
  const {pauses} = await call("GET", "pauses?limit=1000");
  for (const pause of pauses.filter(({state, jobs}) => state === "active" && jobs?.length > 0 && jobs.every((job) => names.has(job))))
    if (!(await act("DELETE", `pauses/${pause.id}`))) return;
  if ((await call("GET", `pipelines/${pipeline.name}`)).paused_steps === 0) say(`The pause of the pipeline ${pipeline.name} has ended.`);
  else say(`Not done: ${pipeline.name} stays in a pause that can hold other jobs, too.`, {href: "#/settings/pauses", text: "See the pauses"}, REFUSAL);
}

const backfill = (job) => (location.hash = `#/jobs/${job}/backfill`);

/** One shared step, such as a cleanup, connects work that is otherwise unrelated. So an action starts one first job. */
function ChooseFirst({firsts, joins = [], verb, start, onClose}) {
  const choose = (job) => {
    onClose();
    return start(job);
  };
  return h(Confirm, {title: `${verb} which job?`, action: null, onConfirm: null, onClose},
    h("p", null, `The pipeline begins with ${some(firsts)}. `, joins.length > 0 ? `Backfill each of them, and then ${some(joins)}.` : "A step that joins them waits for each."),
    h("div", {className: "actions firsts"}, [...firsts, ...joins].map((job) => h(Button, {key: job, onClick: () => choose(job)}, job))),
  );
}

export function PipelineActions({pipeline, isMain = false}) {
  const {name, first_jobs: firsts, step_count: all, hidden_steps: hidden, paused_steps: paused, disabled_steps: disabled} = pipeline;
  const [asked, setAsked] = useState(null);
  const close = () => setAsked(null);
  const refuse = (problem) => say(`Not done: ${explain(problem)}`, null, REFUSAL);
  const action = (text, onClick, primary = false) => h(Action, {onClick, primary, "aria-label": `${text}: ${name}`}, text);
  const onFirst = (verb, start, findJoins = (_steps) => []) => () => (firsts.length === 1 ? start(firsts[0]) : setAsked({verb, start, joins: findJoins(pipeline.steps)}));
  const label = hidden > 0 ? `your ${number(all - hidden)} of the ${all} steps of ${name}` : `all ${number(all)} steps of ${name}`;
  return h(Fragment, null,
    firsts.length > 0 && action("Run now", onFirst("Run", runNow), isMain && paused === 0),
    paused + disabled < all - hidden && action("Pause", () => namesOf(pipeline).then((jobs) => setAsked({jobs}), refuse)),
    paused > 0 && action("Resume", () => unpause(pipeline).catch(refuse), isMain),
    firsts.length > 0 && (pipeline.next_run || paused + disabled > 0) && action("Backfill", onFirst("Backfill", backfill, collectingJoins)),
    asked?.start && h(ChooseFirst, {firsts, ...asked, onClose: close}),
    asked?.jobs && h(PauseDialog, {which: {jobs: asked.jobs}, label, onClose: close}),
  );
}
