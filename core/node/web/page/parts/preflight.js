// Whether a job can start on each node or host that may get it. The check runs nothing.
import {h} from "../h.js";
import {call} from "../api.js";
import {count, plain} from "../words.js";
import {Badge, Confirm, explain} from "./parts.js";
import {useQuestion} from "./question.js";

const RESULTS = {ok: ["good", "can start"], cannot_start: ["bad", "cannot start"], unknown: ["open", "unknown"]};

export const checkJob = (file, saved) => call("POST", `jobs:check${saved ? `?job=${saved}` : ""}`, file);

export function CheckResult({check: {places, counts}}) {
  const others = Object.values(counts).reduce((sum, n) => sum + n, 0) - places.length;
  return h(
    "ul",
    {className: "checked"},
    places.length === 0 && h("li", null, h(Badge, {of: "bad"}, "cannot start"), " No node or host matches the job."),
    places.map(({kind, name, result, message, avoided}) =>
      h(
        "li",
        {key: kind + name},
        avoided ? h(Badge, {of: "open"}, "cannot fail over") : h(Badge, {of: RESULTS[result][0]}, RESULTS[result][1]),
        ` ${avoided ? "to" : "on"} ${name}`,
        message && `: ${plain(message)}`,
      ),
    ),
    others > 0 && h("li", null, `The list leaves out ${count(others, "machine")}.`),
  );
}

const checkSaved = async (name) => checkJob((await call("GET", `jobs/${name}/file`)).file, name);

export function CheckDialog({name, onClose}) {
  const {data, error} = useQuestion(name, checkSaved);
  return h(
    Confirm,
    {title: `Can ${name} start?`, action: null, otherwise: "Close", onConfirm: null, onClose},
    h(
      "div",
      {role: "status"},
      error && h("p", {className: "problem"}, explain(error)),
      data ? h(CheckResult, {check: data}) : !error && "Checking its program, user and files.",
    ),
  );
}
