// The dialogs "Retry", with the daemon's plan, "Dismiss" and "Skip".
import {Fragment, h, useEffect, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {subjectOf} from "../causes.js";
import {now} from "../clock.js";
import {count, told} from "../words.js";
import {Field} from "./form.js";
import {useValues} from "./params.js";
import {Ask, Check, noted, say, useRested} from "./parts.js";
import {usePastTime} from "./times.js";
import {valueText} from "./values.js";

/** A sentence of the node, with its times as the views show them. */
export const toldNow = (sentence) => told(sentence, null, now());

/** The field for a comment that the action needs. The button stays enabled, so that the browser says what is missing. */
export const Comment = ({label = "Comment", onChange, ...rest}) =>
  h(Field, {label, required: true, pattern: ".*\\S.*", title: "Write a comment.", maxLength: 400, onChange: ({target}) => onChange(target.value), ...rest});

/** The members of the request that lift a refusal or widen the plan. The dialog offers one when an error is at that field, or a warning has its code. */
const OPTIONS = [
  {name: "force", code: "needs_force", text: "Run it anyway"},
  {name: "include_lost", code: "needs_include_lost", text: "Also retry lost work, which may have been done"},
];

/** The answer to a dry run with this body: {plan, warnings, details} or {refusal, errors}; null until it has come. */
export function usePlan(path, body) {
  const asked = JSON.stringify(body);
  const [answer, setAnswer] = useState(null);
  useEffect(() => {
    const stop = new AbortController();
    call("POST", `${path}?dry_run=true`, JSON.parse(asked), {signal: stop.signal}).then(
      ({plan, warnings, warning_details: details}) => setAnswer({asked, plan, warnings, details}),
      (error) => stop.signal.aborted || setAnswer({asked, errors: error.errors, refusal: error.status ? error.message : "no answer from the server"}),
    );
    return () => stop.abort();
  }, [path, asked]);
  return answer?.asked === asked ? answer : null;
}

/** The fields for the parameters of the problem's run, and those of them that the person has changed. */
function useCorrection(problem) {
  const {data: run} = useApi(problem.execution && problem.kind !== "calls" ? `executions/${problem.execution}` : null, {topics: []});
  const first = run?.params || {};
  const {fields, body} = useValues(problem.job_name, null, {first});
  const changed = Object.entries(body.params || {}).filter(([name, text]) => name in first && text !== valueText(first[name]));
  return {fields: Object.keys(first).length > 0 && fields, changed: Object.fromEntries(changed)};
}

export function Retry({problem, onClose}) {
  const path = `problems/${problem.id}/retry`;
  const [body, setBody] = useState({});
  const [isCorrected, setCorrected] = useState(false);
  const [comment, setComment] = useState("");
  const {fields, changed} = useCorrection(problem);
  const typed = JSON.stringify(isCorrected ? changed : {});
  const rested = useRested(typed);
  const params = JSON.parse(rested);
  const corrects = Object.keys(params).length > 0;
  const {plan = null, warnings = [], details = [], errors = [], refusal = ""} = usePlan(path, corrects ? {...body, params, comment: "a dry run"} : body) || {};
  const isReady = Boolean(plan) && typed === rested && (!isCorrected || corrects);
  const offered = OPTIONS.filter(({name, code}) => name in body || errors.some((one) => one.field === `/${name}`) || details.some((one) => one.code === code));
  const {name, about} = subjectOf(problem); // the plan has the due times
  const subject = name + (about && ` (${about})`);
  const send = async () => {
    const answer = await call("POST", path, corrects ? {...body, params, comment} : body);
    const link = answer.round && problem.blocks.length > 0 ? {href: `#/rounds/${answer.round}`, text: "See the round"} : {href: `#/runs?job=${problem.job_name}`, text: "See the runs"};
    say(`${subject} runs again.`, link, noted(answer));
  };
  return h(Ask, {title: `Retry ${subject}?`, action: "Run this plan", isReady, onConfirm: send, onClose},
    h("div", {className: "plan", role: "status"},
      refusal && h("p", {className: "problem"}, `It cannot be retried: ${toldNow(refusal)}`),
      plan?.map((line, i) => h("p", {key: i}, toldNow(line))),
      warnings.map((line) => h("p", {key: line, className: "notice"}, toldNow(line))),
    ),
    offered.map(({name, text}) => h(Check, {key: name, text, checked: Boolean(body[name]), onChange: (isOn) => setBody({...body, [name]: isOn})})),
    fields && h(Check, {text: "Correct a value", checked: isCorrected, onChange: setCorrected}),
    isCorrected && h(Fragment, null, fields,
      h(Comment, {label: "Why was the value wrong?", value: comment, onChange: setComment}),
    ),
  );
}

export function Dismiss({problem, onClose}) {
  const [comment, setComment] = useState("");
  const [only, setOnly] = useState("");
  const time = usePastTime(only, now());
  const send = async () => {
    const {job_name: job, remaining} = await call("POST", `problems/${problem.id}/dismiss`, {comment, scheduled_time: time.data ?? undefined});
    say(`The ${time.data ? "due time" : "problem"} is dismissed.${job && remaining > 0 ? ` ${job} has ${count(remaining, "other problem")}.` : ""}`);
  };
  return h(Ask, {title: `Dismiss ${toldNow(problem.subject)}?`, action: "Dismiss it", isReady: time.isCurrent && !time.error, onConfirm: send, onClose},
    h("p", null, "The problem leaves the list, and nothing runs again. The audit log and the notifiers get your comment."),
    h(Comment, {value: comment, onChange: setComment}),
    problem.kind === "times" && problem.count > 1 &&
      h(Field, {label: "Only this due time", help: "Such as yesterday 2:00. Empty: all of them.", value: only, error: time.error?.message, onChange: (event) => setOnly(event.target.value)}),
  );
}

/** Leaves the item with this round out. `hasOlder`: its problem has earlier due times, which stay. */
export function SkipItem({round, name, hasOlder = false, onClose}) {
  const [comment, setComment] = useState("");
  const send = async () => {
    await call("POST", `rounds/${round}/skip`, {comment});
    say("The item is skipped, and the round goes on without it.");
  };
  return h(Ask, {title: `Skip ${name}?`, action: "Skip it", onConfirm: send, onClose},
    h("p", null, "Its problems in this round close, and its later steps do not run. The steps that gather see it as skipped, and run once the other items are done. A retry of this item takes it back."),
    hasOlder && h("p", null, "This skips only the newest due time. The problem stays open for the earlier due times."),
    h(Comment, {label: "Comment for the audit log", value: comment, onChange: setComment}),
  );
}

export const Skip = ({problem, onClose}) => h(SkipItem, {round: problem.round, name: toldNow(problem.subject), hasOlder: problem.kind === "times" && problem.count > 1, onClose});
