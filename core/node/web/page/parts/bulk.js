// What can be done to the chosen jobs of the list.
import {Fragment, h, useState} from "../h.js";
import {call, may, together} from "../api.js";
import {DELETED_JOBS} from "../job-list.js";
import {count, some} from "../words.js";
import {createAgain, DeleteJobs} from "./deletion.js";
import {errorAt, Lines} from "./form.js";
import {ManyProblems, problemsOf} from "./many-problems.js";
import {MuteDialog} from "./mutes.js";
import {Action, Ask, Button, Confirm, explain, REFUSAL, say, sayDisabled} from "./parts.js";
import {RETRY_OR_RUN} from "./problems.js";
import {PauseDialog} from "./pauses.js";
import {readTags} from "./typed.js";

const namesOf = (jobs) => jobs.map((job) => job.name);

/** Why a settled request has not done its work; empty if it has. A trigger can be accepted, and its run skipped. */
function whyNot({reason = null, value = null}) {
  if (reason) return explain(reason);
  return value && "status" in value && value.status === "skipped" ? "its run was skipped" : "";
}

/** Does the same to many jobs, one wave after the other, and says how many took it and which did not. */
async function toAll(waves, method, path, done, link, tell = say, body = undefined) {
  const jobs = waves.flat();
  const answers = [];
  await together(async () => {
    for (const wave of waves) answers.push(...(await Promise.allSettled(wave.map((job) => call(method, `jobs/${job.id}${path}`, body)))));
  });
  const refused = answers.flatMap((answer, i) => (whyNot(answer) ? [{name: jobs[i].name, why: whyNot(answer)}] : []));
  if (refused.length === 0) return tell(`${count(jobs.length, "job")} ${jobs.length === 1 ? "is" : "are"} ${done}.`, link);
  const good = jobs.length - refused.length;
  return tell(`${good} of ${count(jobs.length, "job")} ${good === 1 ? "is" : "are"} ${done}. Not ${some(namesOf(refused))}. ${refused[0].name}: ${refused[0].why}`, null, REFUSAL);
}

const enableAll = (jobs) => toAll([jobs], "POST", "/enable", "enabled");
const disableAll = (jobs) => toAll([jobs], "POST", "/disable", "disabled", {text: "Undo", onClick: () => enableAll(jobs.filter((job) => job.enabled))}, (text, link, more) => sayDisabled(jobs, text, link, more));
const startAll = (jobs) => toAll([jobs], "POST", "/trigger", "started");

const Names = ({jobs}) => h("p", {className: "code", tabIndex: 0}, namesOf(jobs).join(", "));

function TagDialog({jobs, onDone, onClose}) {
  const [added, setAdded] = useState([]);
  const [removed, setRemoved] = useState([]);
  const send = async () => {
    const keys = removed.map((line) => line.split("=")[0].trim()).filter(Boolean);
    await toAll([jobs], "PATCH", "", "changed", null, say, {tags: {...Object.fromEntries(keys.map((key) => [key, null])), ...(await readTags(added))}});
    onDone();
  };
  return h(Ask, {title: `Tag ${count(jobs.length, "job")}`, action: "Save the tags", isReady: [...added, ...removed].some((line) => line.trim()), onConfirm: send, onClose},
    (problem) => h(Fragment, null,
      h(Lines, {label: "Add tags, one per line", placeholder: "team=backend", value: added, error: errorAt(problem, "tags"), onChange: setAdded}),
      h(Lines, {label: "Remove the tags with these keys", placeholder: "team", value: removed, onChange: setRemoved}),
      h(Names, {jobs}),
    ),
  );
}

function Dialog({action, jobs, problems, onDone, onClose}) {
  const many = count(jobs.length, "job");
  if (action === "pause") return h(PauseDialog, {which: {jobs: namesOf(jobs)}, onBegin: onDone, onClose});
  if (problems) return h(ManyProblems, {verb: action, problems, onDone, onClose});
  if (action === "mute") return h(MuteDialog, {targets: jobs.map(({name}) => ({job: name})), onDone, onClose});
  if (action === "tag") return h(TagDialog, {jobs, onDone, onClose});
  if (action === "start")
    return h(Confirm, {title: `Start ${many} now?`, action: `Start ${many}`, otherwise: "Not now", onConfirm: () => startAll(jobs).then(onDone), onClose},
      h(Names, {jobs}),
      h("p", null, "They begin at the same time, also if they are disabled or paused."),
    );
  const remove = (waves) => {
    const back = jobs.length === 1 ? createAgain(jobs[0].id, jobs[0]) : may("administrator") && {href: DELETED_JOBS, text: "See deleted jobs"};
    return toAll(waves, "DELETE", "", "deleted", back).then(onDone);
  };
  return h(DeleteJobs, {jobs, onConfirm: remove, onClose});
}

/** `jobs`: the chosen ones that the list shows; `hidden`: how many others were chosen. `more`: what to say about rows that are not loaded. */
export function Bulk({jobs: chosen, hidden, more, onClear}) {
  const jobs = chosen.filter((job) => !job.watched);
  const watched = chosen.length - jobs.length;
  const [asked, setAsked] = useState(null); // with its own jobs: the list can change below a dialog
  const ask = (action, which = jobs) => () => setAsked({action, jobs: which});
  const askProblems = (action, which) => () => problemsOf(which).then((problems) => setAsked({action, jobs: which, problems}), (error) => say(explain(error), null, REFUSAL));
  const run = (work) => () => work(jobs).then(onClear);
  const disabled = jobs.length === 0;
  const mayHaveProblems = chosen.some((job) => job.health?.state !== "ok");
  return h("div", {className: "bulk", role: "group", "aria-label": "Chosen jobs"},
    h("strong", null, `${chosen.length} chosen`),
    h(Action, {disabled, onClick: jobs.length === 1 ? run(startAll) : ask("start")}, "Run now"),
    mayHaveProblems && h(Action, {disabled, onClick: askProblems("retry", jobs)}, "Retry"),
    mayHaveProblems && h(Action, {onClick: askProblems("dismiss", chosen)}, "Dismiss"),
    h(Action, {onClick: ask("mute", chosen)}, "Mute"),
    h(Action, {needs: "editor", onClick: ask("tag", chosen)}, "Edit tags"),
    h(Action, {disabled, onClick: ask("pause")}, "Pause"),
    h(Action, {disabled, onClick: run(disableAll)}, "Disable"),
    h(Action, {disabled, onClick: run(enableAll)}, "Enable"),
    h(Action, {disabled, needs: "editor", onClick: ask("delete")}, "Delete"),
    h(Button, {onClick: onClear}, "Choose none"),
    mayHaveProblems && h("p", {className: "quiet caption"}, RETRY_OR_RUN),
    hidden > 0 && h("p", {className: "quiet"}, `${count(hidden, "job")} that you chose ${hidden === 1 ? "is" : "are"} not in this list, and ${hidden === 1 ? "is" : "are"} left out.`),
    watched > 0 && h("p", {className: "quiet"}, `${count(watched, "watched job is", "watched jobs are")} left out, except for Dismiss, Mute and Edit tags. Change the crontab instead.`),
    more && h("p", {className: "quiet"}, more),
    asked && h(Dialog, {...asked, onDone: onClear, onClose: () => setAsked(null)}),
  );
}
