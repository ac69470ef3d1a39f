// Jobs, and what they share, from files. What the files change is shown before it is stored.
import {Fragment, h, useEffect, useState} from "../h.js";
import {isRaced, plan, store, tryItem} from "../apply.js";
import {asFile, differences} from "../document.js";
import {readItems, toJson} from "../files.js";
import {capital} from "../words.js";
import {yaml} from "../yaml.js";
import {Field} from "../parts/form.js";
import {Change} from "../parts/table.js";
import {Action, Button, Check, explain, Mark} from "../parts/parts.js";
import {wholeUrl} from "../parts/ping.js";

const SHOWN = 50;

/** What of a job or another item is different in the file. */
function Differences({item}) {
  const [answer, setAnswer] = useState({list: null, error: null});
  useEffect(() => {
    const {tried = item.json} = item;
    const cut = Object.fromEntries(Object.keys(tried).filter((name) => tried[name] !== item.json[name]).map((name) => [name, item.json[name]]));
    tryItem({...item, json: tried}).then(
      ({after}) => setAnswer({list: differences(asFile(item.before), asFile({...after, ...cut})), error: null}),
      (error) => setAnswer({list: null, error}),
    );
  }, [item]);
  if (answer.error) return h("p", {className: "problem"}, explain(answer.error));
  if (answer.list?.length === 0) return h("p", {className: "quiet"}, "Only a secret gets another value.");
  return h(Fragment, null, answer.list?.map((one) => h(Change, {key: one.field, ...one})));
}

// How many: one, or several; before the items are stored, and afterwards.
const RESULTS = {
  created: {planned: ["is new", "are new"], done: ["is created", "are created"]},
  replaced: {planned: ["changes", "change"], done: ["is changed", "are changed"]},
  failed: {planned: ["is refused", "are refused"], done: ["was refused", "were refused"]},
  unchanged: {planned: ["stays as it is", "stay as they are"], done: ["is as it was", "are as they were"]},
};
const stage = (isDone) => (isDone ? "done" : "planned");

const counted = (items, isDone) =>
  Object.entries(RESULTS)
    .map(([result, words]) => [items.filter((item) => item.result === result).length, words[stage(isDone)]])
    .filter(([n]) => n)
    .map(([n, [one, many]]) => `${n.toLocaleString("en-GB")} ${n === 1 ? one : many}`)
    .join(", ");

function Item({item, isDone}) {
  const {list, json, result, problem, ping_url: url, warnings = []} = item;
  const place = list === "jobs" ? "#/jobs" : `#/settings/${list}`;
  return h("li", null,
    h("p", null,
      result === "failed" && h(Mark, {of: "bad"}),
      h("strong", null, isDone && result !== "failed" ? h("a", {href: `${place}/${encodeURIComponent(json.name)}`}, json.name) : json.name),
      h("span", {className: "quiet"}, ` ${list === "jobs" ? "" : `(${list.slice(0, -1)}) `}${RESULTS[result][stage(isDone)][0]}`),
    ),
    problem && h("p", {className: "problem"}, isRaced(item) ? "Somebody has changed it since the comparison." : explain(problem)),
    warnings.map((warning) => h("p", {key: warning, className: "quiet"}, `Note: ${warning}.`)),
    isDone && url && h("p", null, "Give its sender the new ping URL: ", h("code", null, wholeUrl(url))),
    !isDone && result === "replaced" && h(Differences, {item}),
    !isDone && result === "created" && h("details", null, h("summary", null, "With these values"), h("pre", {className: "code"}, yaml(asFile(JSON.parse(toJson(json)))))),
  );
}

function Results({items, isDone}) {
  const shown = items.filter(({result}) => result !== "unchanged").sort((a, b) => Number(b.result === "failed") - Number(a.result === "failed"));
  return h("section", {className: "form", role: "status"},
    h("p", {className: "sentence"}, counted(items, isDone)),
    h("ul", {className: "versions"}, shown.slice(0, SHOWN).map((item) => h(Item, {key: `${item.list}/${item.json.name}`, item, isDone}))),
    shown.length > SHOWN && h("p", {className: "quiet"}, `and ${shown.length - SHOWN} more`),
  );
}

/** What the button will do: "Create 3, change 1" */
function promise(todo) {
  const fresh = todo.filter(({result}) => result === "created").length;
  const words = [fresh > 0 && `create ${fresh}`, todo.length > fresh && `change ${todo.length - fresh}`].filter(Boolean);
  return words.length > 0 ? capital(words.join(", ")) : "Store them";
}

const NOTHING = {items: [], isDone: false, isBusy: false, problem: null};

export function Import() {
  const [state, setState] = useState(NOTHING);
  const [keeps, setKeeps] = useState(false);
  const {items, isDone, isBusy, problem} = state;
  const shown = items.map((item) => (keeps && !isDone && item.result === "replaced" ? {...item, result: "unchanged"} : item));
  const todo = shown.filter(({result}) => result === "created" || result === "replaced");
  const run = (work, next) => {
    setState({...state, isBusy: true, problem: null});
    return work().then((all) => setState({...NOTHING, items: all, ...next}), (error) => setState({...NOTHING, problem: error}));
  };
  const read = ({target}) =>
    run(async () => {
      const files = await Promise.all([...target.files].map(async (file) => ({name: file.name, text: await file.text()})));
      return plan(readItems(files));
    }, {});
  const save = (event) => {
    event.preventDefault();
    run(() => store(todo), {isDone: true});
  };
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs")),
    h("h1", null, "Jobs from files"),
    h("p", {className: "lead"}, "You see what they change before anything is stored. A file is YAML or JSON, as this page and chronosctl write it. It may have calendars, locks, variables and notifiers, too."),
    h("form", {className: "form", onSubmit: save},
      h(Field, {label: "File", type: "file", multiple: true, accept: ".yaml,.yml,.json,.ndjson", onChange: read}),
      h(Check, {text: "Only add what is missing: leave what exists as it is", checked: keeps, onChange: setKeeps}),
      problem && h("p", {className: "field problem", role: "alert"}, `Nothing is stored. ${problem.status || problem.errors ? explain(problem) : problem.message}`),
      isBusy && h("p", {className: "field quiet", role: "status"}, "Comparing the files with the cluster"),
      items.length > 0 && h(Results, {items: shown, isDone}),
      h("div", {className: "actions"},
        !isDone && h(Action, {needs: "editor", primary: true, type: "submit", disabled: isBusy || todo.length === 0}, promise(todo)),
        isDone && items.some(isRaced) && h(Button, {primary: true, onClick: () => run(() => plan(items.map(({list, json}) => ({list, json}))), {})}, "Compare again"),
        h("a", {className: "button", href: "#/jobs"}, isDone ? "To the jobs" : "Cancel"),
      ),
    ),
  );
}
