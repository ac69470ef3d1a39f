// Jobs, and what they share, from files. What the files change is shown before it is stored.
import {Fragment, h, useState} from "../h.js";
import {together} from "../api.js";
import {planRequest, textOf} from "../files.js";
import {capital, number} from "../words.js";
import {convert, hasJobs, openCrontab, PASTE} from "../parts/crontab.js";
import {Field} from "../parts/form.js";
import {readFile} from "../parts/job-file.js";
import {Action, Button, Check, explain, Mark} from "../parts/parts.js";
import {wholeUrl} from "../parts/ping.js";
import {askPlan, Fields, Remarks} from "../parts/plan.js";
import {Form} from "../parts/save.js";

const SHOWN = 50;

// How many: one, or several; before the documents are stored, and afterwards.
const ACTIONS = {
  create: {planned: ["is new", "are new"], done: ["is created", "are created"]},
  update: {planned: ["changes", "change"], done: ["is changed", "are changed"]},
  refuse: {planned: ["is refused", "are refused"]},
  unchanged: {planned: ["stays as it is", "stay as they are"], done: ["is as it was", "are as they were"]},
};
const wordsOf = (action, isDone) => ACTIONS[action][isDone ? "done" : "planned"];

const counted = (summary, isDone) =>
  Object.keys(ACTIONS)
    .map((action) => [action, summary[action] + (action === "unchanged" ? summary.skip : 0)])
    .filter(([, n]) => n > 0)
    .map(([action, n]) => `${number(n)} ${wordsOf(action, isDone)[n === 1 ? 0 : 1]}`)
    .join(", ");

function Entry({entry}) {
  const {kind, name, action, problem, hook_url: hook} = entry;
  const url = hook ?? entry.ping_url;
  const isDone = entry.result === "done";
  const place = kind === "job" ? "#/jobs" : `#/settings/${kind}s`;
  return h("li", null,
    h("p", null,
      problem && h(Mark, {of: "bad"}),
      h("strong", null, isDone ? h("a", {href: `${place}/${encodeURIComponent(name)}`}, name) : name),
      h("span", {className: "quiet"}, ` ${kind === "job" ? "" : `(${kind}) `}${wordsOf(action, isDone)[0]}`),
    ),
    problem && h("p", {className: "problem"}, explain(problem)),
    isDone && url && h("p", null, `Give its sender the new ${hook ? "hook" : "ping"} URL: `, h("code", null, wholeUrl(url))),
    !isDone && action === "update" && h(Fields, {entry}),
    !isDone && action === "create" && h("details", null, h("summary", null, "With these values"), h(Fields, {entry})),
    h(Remarks, {entry}),
  );
}

function Entries({plan, isDone}) {
  const all = [...plan.refused, ...plan.changes];
  return h("section", {className: "form", role: "status"},
    h("p", {className: "sentence"}, counted(plan.summary, isDone)),
    plan.refused.length > 0 && h("p", null, "The files are stored together or not at all. Correct them, and choose them again."),
    h("ul", {className: "versions"}, all.slice(0, SHOWN).map((entry) => h(Entry, {key: `${entry.kind}/${entry.index}`, entry}))),
    all.length > SHOWN && h("p", {className: "quiet"}, `and ${number(all.length - SHOWN)} more`),
  );
}

/** What the button will do: "Create 3, change 1" */
function promise({create = 0, update = 0} = {}) {
  return capital([create > 0 && `create ${create}`, update > 0 && `change ${update}`].filter(Boolean).join(", ") || "store them");
}

/** As in each import, the times of a job may be over. */
const request = (items, keeps, stamps) => planRequest(items, {allow_past: true, on_conflict: keeps ? "skip" : "replace", stamps});

function whyStopped(problem, hasStored) {
  if (problem.code === "VERSION_MISMATCH" && !hasStored) return "Nothing is stored. Somebody has changed one of them since the comparison.";
  const reason = problem.status || problem.errors ? explain(problem) : problem.message;
  return hasStored ? capital(reason) : `Nothing is stored. ${reason}`;
}

/** A single file that turns out to be a crontab continues in the view for crontabs. */
async function readJobFile(file, isAlone) {
  const text = await textOf(file);
  try {
    return await readFile({name: file.name, text});
  } catch (error) {
    const mayBeCrontab = isAlone && error.cause === "file_unreadable" && !/\.(ya?ml|json|ndjson|jsonl)$/.test(file.name);
    if (mayBeCrontab && hasJobs(await convert({text}).catch(() => null))) openCrontab(text);
    throw error;
  }
}

const forgetChoice = ({target}) => (target.value = ""); // else the same file, corrected, would be no change

const NOTHING = {items: null, plan: null, isDone: false, isBusy: false, problem: null, mayHaveStored: false};

export function Import() {
  const [state, setState] = useState(NOTHING);
  const [keeps, setKeeps] = useState(false);
  const [warnings, setWarnings] = useState([]); // about the text of the files
  const {items, plan, isDone, isBusy, problem, mayHaveStored} = state;
  const compare = async (getItems, keepsNow) => {
    setState({...NOTHING, isBusy: true});
    try {
      const all = await getItems();
      setState({...NOTHING, items: all, plan: await askPlan("plans", request(all, keepsNow))});
    } catch (error) {
      setState({...NOTHING, problem: error});
    }
  };
  const readItems = async (files) => {
    setWarnings([]);
    const all = await Promise.all(files.map((file) => readJobFile(file, files.length === 1)));
    setWarnings(all.flatMap((one) => one.warnings));
    return all.flatMap((one) => one.items);
  };
  const read = ({target}) => compare(() => readItems([...target.files]), keeps);
  const changeKeeps = (next) => {
    setKeeps(next);
    if (items && !isDone) compare(() => items, next);
  };
  const save = async () => {
    setState({...state, isBusy: true});
    try {
      setState({...NOTHING, isDone: true, plan: await together(() => askPlan("plans:apply", request(items, keeps, plan.stamps)))});
    } catch (error) {
      setState({...NOTHING, items, plan: error.plan, problem: error, mayHaveStored: !error.status || error.status >= 500 || error.plan?.summary.done > 0});
    }
  };
  const canStore = !isBusy && plan?.changes.length > 0 && plan.refused.length === 0;
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs")),
    h("h1", null, "Jobs from files"),
    h("p", {className: "lead"}, "You see what they change before anything is stored. A file is YAML or JSON, as this page and chronosctl write it. It may have calendars, locks, variables, notifiers and teams, too."),
    h("p", {className: "quiet"}, "You can also ", h("a", {href: `#/${PASTE}`}, "paste a crontab"), "."),
    h(Form, {className: "form", onSubmit: save, problem},
      h(Field, {label: "File", type: "file", multiple: true, disabled: isBusy, onChange: read, onClick: forgetChoice}),
      h(Check, {text: "Only add what is missing: leave what exists as it is", checked: keeps, disabled: isBusy, onChange: changeKeeps}),
      problem && h("p", {className: "field problem", role: "alert"}, whyStopped(problem, mayHaveStored)),
      isBusy && h("p", {className: "field quiet", role: "status"}, plan ? "Storing the files" : "Comparing the files with the cluster"),
      warnings.map((text) => h("p", {key: text, className: "notice"}, text)),
      plan && h(Entries, {plan, isDone}),
      h("div", {className: "actions"},
        problem && items
          ? h(Button, {primary: true, onClick: () => compare(() => items, keeps)}, "Compare again")
          : !isDone && h(Action, {needs: "editor", primary: true, type: "submit", disabled: !canStore}, promise(plan?.summary)),
        h("a", {className: "button", href: "#/jobs"}, isDone ? "To the jobs" : "Cancel"),
      ),
    ),
  );
}
