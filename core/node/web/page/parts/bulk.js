// What can be done to the chosen jobs of the list.
import {h, useState} from "../h.js";
import {call, together} from "../api.js";
import {capital, count, some} from "../words.js";
import {DeleteJobs} from "./deletion.js";
import {Field} from "./form.js";
import {Action, Ask, Button, Confirm, explain, REFUSAL, say, sayDisabled} from "./parts.js";
import {PauseDialog} from "./pauses.js";

const namesOf = (jobs) => jobs.map((job) => job.name);

/** Does the same to many jobs, one wave after the other, and says how many took it and which did not. */
async function toAll(waves, method, path, done, link, tell = say) {
  const jobs = waves.flat();
  const answers = [];
  await together(async () => {
    for (const wave of waves) answers.push(...(await Promise.allSettled(wave.map((job) => call(method, `jobs/${job.id}${path}`)))));
  });
  const refused = answers.flatMap((answer, i) => (answer.status === "rejected" ? [{name: jobs[i].name, why: explain(answer.reason)}] : []));
  if (refused.length === 0) return tell(`${count(jobs.length, "job")} ${jobs.length === 1 ? "is" : "are"} ${done}.`, link);
  const good = jobs.length - refused.length;
  return tell(`${good} of ${count(jobs.length, "job")} ${good === 1 ? "is" : "are"} ${done}. Not ${some(namesOf(refused))}. ${refused[0].name}: ${refused[0].why}`, null, REFUSAL);
}

const enableAll = (jobs) => toAll([jobs], "POST", "/enable", "enabled");
const disableAll = (jobs) => toAll([jobs], "POST", "/disable", "disabled", {text: "Undo", onClick: () => enableAll(jobs.filter((job) => job.enabled))}, (text, link, more) => sayDisabled(jobs, text, link, more));
const startAll = (jobs) => toAll([jobs], "POST", "/trigger", "started");

const Names = ({jobs}) => h("p", {className: "code", tabIndex: 0}, namesOf(jobs).join(", "));

/** Retries or dismisses each problem of the jobs, and says how many took it. */
async function toProblems(jobs, verb, body) {
  const ids = new Set(jobs.map((job) => job.id));
  const problems = [];
  for (let cursor = ""; cursor !== null; ) {
    const page = await call("GET", `problems?limit=1000${cursor && `&cursor=${cursor}`}`);
    problems.push(...page.problems.filter((one) => ids.has(one.job_id) && (verb === "dismiss" || one.can_retry)));
    cursor = page.next_cursor;
  }
  const refused = [];
  await together(async () => {
    for (const {id, subject} of problems) await call("POST", `problems/${id}/${verb}`, body).catch((error) => refused.push(`${subject}: ${explain(error)}`));
  });
  const totals = `${verb === "retry" ? "Retried" : "Dismissed"} ${problems.length - refused.length} of ${count(problems.length, "problem")}.`;
  return refused.length === 0 ? say(totals) : say(`${totals} ${refused[0]}`, null, REFUSAL);
}

function ProblemsDialog({verb, jobs, onDone, onClose}) {
  const [comment, setComment] = useState("");
  const isRetry = verb === "retry";
  const send = () => toProblems(jobs, verb, isRetry ? {} : {comment}).then(onDone);
  return h(Ask, {title: `${capital(verb)} the problems of ${count(jobs.length, "job")}?`, action: `${capital(verb)} them`, isReady: isRetry || comment.trim() !== "", onConfirm: send, onClose},
    h(Names, {jobs}),
    !isRetry && h(Field, {label: "Why does nobody need to solve them?", value: comment, required: true, maxLength: 400, onChange: (event) => setComment(event.target.value)}),
  );
}

function Dialog({action, jobs, onDone, onClose}) {
  const many = count(jobs.length, "job");
  const confirmed = (work) => () => {
    onDone();
    work(jobs);
  };
  if (action === "pause") return h(PauseDialog, {which: {jobs: namesOf(jobs)}, onBegin: onDone, onClose});
  if (action === "retry" || action === "dismiss") return h(ProblemsDialog, {verb: action, jobs, onDone, onClose});
  if (action === "start")
    return h(Confirm, {title: `Start ${many} now?`, action: `Start ${many}`, otherwise: "Not now", onConfirm: confirmed(startAll), onClose},
      h(Names, {jobs}),
      h("p", null, "They begin at the same time, also if they are disabled or paused."),
    );
  const remove = (waves) => {
    onDone();
    toAll(waves, "DELETE", "", "deleted");
  };
  return h(DeleteJobs, {jobs, onConfirm: remove, onClose});
}

/** `jobs`: the chosen ones that the list shows; `hidden`: how many others were chosen. `more`: what to say about rows that are not loaded. */
export function Bulk({jobs: chosen, hidden, more, onClear}) {
  const jobs = chosen.filter((job) => !job.watched);
  const watched = chosen.length - jobs.length;
  const [asked, setAsked] = useState(null); // with its own jobs: the list can change below a dialog
  const ask = (action) => () => setAsked({action, jobs});
  const run = (work) => () => {
    onClear();
    work(jobs);
  };
  const disabled = jobs.length === 0;
  const mayHaveProblems = jobs.some((job) => job.health?.state !== "ok");
  return h("div", {className: "bulk", role: "group", "aria-label": "Chosen jobs"},
    h("strong", null, `${chosen.length} chosen`),
    h(Action, {disabled, onClick: jobs.length === 1 ? run(startAll) : ask("start")}, "Run now"),
    mayHaveProblems && h(Action, {onClick: ask("retry")}, "Retry"),
    mayHaveProblems && h(Action, {onClick: ask("dismiss")}, "Dismiss"),
    h(Action, {disabled, onClick: ask("pause")}, "Pause"),
    h(Action, {disabled, onClick: run(disableAll)}, "Disable"),
    h(Action, {disabled, onClick: run(enableAll)}, "Enable"),
    h(Action, {disabled, needs: "editor", onClick: ask("delete")}, "Delete"),
    h(Button, {onClick: onClear}, "Choose none"),
    hidden > 0 && h("p", {className: "quiet"}, `${count(hidden, "job")} that you chose ${hidden === 1 ? "is" : "are"} not in this list, and ${hidden === 1 ? "is" : "are"} left out.`),
    watched > 0 && h("p", {className: "quiet"}, `${count(watched, "watched job is", "watched jobs are")} left out: change the crontab instead.`),
    more && h("p", {className: "quiet"}, more),
    asked && h(Dialog, {...asked, onDone: onClear, onClose: () => setAsked(null)}),
  );
}
