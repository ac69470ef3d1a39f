// The dialogs "Try again", with the daemon's plan, and "Dismiss".
import {h, useEffect, useState} from "../h.js";
import {call} from "../api.js";
import {count} from "../words.js";
import {Field} from "./form.js";
import {Ask, Check, noted, say} from "./parts.js";

/** The members of the request that lift a refusal or widen the plan. The dialog offers one when the daemon names it. */
const OPTIONS = [
  {name: "force", named: /\bforce\b/, text: "Run it anyway (force)"},
  {name: "include_lost", named: /\binclude.lost\b/, text: "Also repeat lost work, which may have been done (include_lost)"},
];

/** The answer to a dry run with this body: {plan, warnings} or {refusal}; null until it has come. */
function usePlan(path, body) {
  const asked = JSON.stringify(body);
  const [answer, setAnswer] = useState(null);
  useEffect(() => {
    const stop = new AbortController();
    call("POST", `${path}?dry_run=true`, JSON.parse(asked), {signal: stop.signal}).then(
      ({plan, warnings}) => setAnswer({asked, plan, warnings}),
      (error) => stop.signal.aborted || setAnswer({asked, refusal: error.status ? error.message : "no answer from the server"}),
    );
    return () => stop.abort();
  }, [path, asked]);
  return answer?.asked === asked ? answer : null;
}

export function TryAgain({problem, onClose}) {
  const path = `problems/${problem.id}/retry`;
  const [body, setBody] = useState({});
  const {plan = null, warnings = [], refusal = ""} = usePlan(path, body) || {};
  const offered = OPTIONS.filter(({name, named}) => name in body || named.test([refusal, ...warnings, ...(plan || [])].join(" ")));
  const send = async () => {
    const answer = await call("POST", path, body);
    const link = answer.round ? {href: `#/rounds/${answer.round}`, text: "See the round"} : {href: `#/runs?job=${problem.job_name}`, text: "See the runs"};
    say(`${problem.job_name} is tried again.${noted(answer)}`, link);
  };
  return h(Ask, {title: `Try ${problem.subject} again?`, action: "Run this plan", isReady: Boolean(plan), onConfirm: send, onClose},
    h("div", {className: "plan", role: "status"},
      refusal && h("p", {className: "problem"}, `It cannot be tried again: ${refusal}`),
      plan?.map((line, i) => h("p", {key: i}, line)),
      warnings.map((line) => h("p", {key: line, className: "notice"}, line)),
    ),
    offered.map(({name, text}) => h(Check, {key: name, text, checked: Boolean(body[name]), onChange: (isOn) => setBody({...body, [name]: isOn})})),
  );
}

export function Dismiss({problem, onClose}) {
  const [comment, setComment] = useState("");
  const send = async () => {
    const {job_name: job, remaining} = await call("POST", `problems/${problem.id}/dismiss`, {comment});
    say(`The problem is dismissed.${job && remaining > 0 ? ` ${job} has ${count(remaining, "other problem")}.` : ""}`);
  };
  return h(Ask, {title: `Dismiss ${problem.subject}?`, action: "Dismiss it", isReady: comment.trim() !== "", onConfirm: send, onClose},
    h("p", null, "The problem leaves the list, and nothing runs again. The audit log and the notifiers get your comment."),
    h(Field, {label: "Why does nobody need to solve it?", value: comment, required: true, maxLength: 400, onChange: (event) => setComment(event.target.value)}),
  );
}
