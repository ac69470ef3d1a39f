// The dialog that retries a round, with the daemon's preview of what will run.
import {Fragment, h, useEffect, useState} from "../h.js";
import {call, may, useApi} from "../api.js";
import {now} from "../clock.js";
import {count, exactly, some} from "../words.js";
import {Field} from "../parts/form.js";
import {Ask, Check, explain, say, useRested} from "../parts/parts.js";
import {customerOf} from "../parts/run-name.js";
import {FailedItems} from "./items.js";
import {nameOf} from "./steps.js";

const ACTIONS = {mark_done: "Marked as done", run: "Runs again", items: "Runs again for items", follow: "Follows", keep: "Keeps its result"};
const NAMED = 12;

/** Retry and cancel need all steps in the caller's scope. */
export const mayChange = (round) => may("operator", true) || (may("operator") && round.steps.every((step) => step.job_name));

/** The answer to a dry run: {steps} or {error}; null before the first one. */
function usePreview(path, body) {
  const asked = useRested(JSON.stringify(body), 300);
  const [preview, setPreview] = useState(null);
  useEffect(() => {
    const stop = new AbortController();
    call("POST", `${path}?dry_run=true`, JSON.parse(asked), {signal: stop.signal}).then(({steps, warnings, warning_details: details, is_truncated: isCut}) => setPreview({steps, warnings, details, isCut}), (error) => stop.signal.aborted || setPreview({error}));
    return () => stop.abort();
  }, [path, asked]);
  return preview;
}

function Preview({steps, warnings = [], isCut}) {
  const changed = steps.filter((step) => step.changed && ["run", "items", "follow"].includes(step.action));
  const lacking = steps.filter((step) => step.missing_outputs?.length > 0);
  const names = (all) => some(all.map((step) => nameOf(step) + (step.items ? ` (${count(step.items, "item")})` : "")), NAMED);
  return h(Fragment, null,
    h("dl", null,
      Object.entries(ACTIONS).map(([action, words]) => {
        const own = steps.filter((step) => step.action === action);
        return own.length > 0 && h("div", {key: action}, h("dt", null, words), h("dd", null, action === "keep" && own.length > NAMED ? count(own.length, "step") : names(own)));
      }),
    ),
    isCut && h("p", {className: "quiet"}, "The round has more steps than this preview."),
    lacking.length > 0 && h("p", {className: "notice"}, h("strong", null, `Missing outputs: ${some([...new Set(lacking.flatMap((step) => step.missing_outputs))], NAMED)}.`), ` Without them, ${names(lacking)} will fail.`),
    changed.length > 0 && h("p", {className: "notice"}, h("strong", null, `Changed since this round: ${names(changed)}.`), " Jobs run as they are now."),
    warnings.map((text) => h("p", {key: text, className: "notice"}, text)),
  );
}

/** Whether the preview leaves out work whose result is unknown. */
const lacksLost = ({error, details}) => Boolean(error?.errors?.some((one) => one.field === "/include_lost") || details?.some((one) => one.code === "needs_include_lost"));

/** Why the node would refuse. `done`: the step to mark. */
function Refusal({error, done}) {
  if (error.cause !== "output_needed") return h("p", {className: "problem"}, `It cannot be retried: ${explain(error)}`);

  const need = `A later step gathers the output ${error.subject.name} of all items`;
  if (!done.items) return h("p", {className: "problem"}, `${need}. Enter its value for this item above.`);
  return h(Fragment, null, h("p", {className: "problem"}, `${need}, so each item needs a value of its own. Open an item, and mark the step there.`), h(FailedItems, {step: done}));
}

/** `from`: a step to start from. `done`: a step to mark as done. Without both, all that failed runs again. */
export function Resume({round, from = null, done = null, onClose}) {
  const [outputs, setOutputs] = useState({});
  const [comment, setComment] = useState("");
  const [isForAll, setForAll] = useState(false);
  const [withLost, setWithLost] = useState(null); // null: the person has not chosen
  const declared = useApi(done && !done.per_item ? `jobs/${done.job_id}` : null, {topics: []}).data?.outputs || [];
  const given = Object.fromEntries(Object.entries(outputs).filter(([, text]) => text !== ""));
  const body = {...(from && {from: [from.job_id]}), ...(isForAll && {all_items: true}), ...(withLost && {include_lost: true}), ...(done && {mark_done: [{job: done.job_id, outputs: given}]})};
  const path = `rounds/${round.id}/resume`;
  const preview = usePreview(path, body);
  const whose = customerOf(round) && ` for ${customerOf(round)}`;
  const send = async () => {
    await call("POST", path, {...body, ...(comment && {comment})});
    say(done ? `${done.job_name}${whose} is marked as done, and the round goes on.` : `The round${whose} runs again.`);
  };
  const title = done ? `Mark ${done.job_name}${whose} as done?` : from ? `Retry from ${from.job_name}${whose}?` : `Retry this round${whose}?`;
  return h(Ask, {title, action: done ? "Mark it and continue" : "Retry it", isReady: Boolean(preview?.steps), onConfirm: send, onClose},
    h("p", null, done && `${done.job_name} does not run, and counts as a success${done.items ? " in each item that lacks it" : ""}. `, `The round of ${exactly(Date.parse(round.scheduled_time), now())} keeps its parameters, outputs and due time.`),
    (Array.isArray(declared) ? declared : Object.keys(declared)).map((name) => name.replace("?", "")).map((name) =>
      h(Field, {key: name, label: `Output ${name}`, help: "Without it, a step that uses it fails."}, (common) =>
        h("textarea", {...common, rows: 1, onChange: (event) => setOutputs({...outputs, [name]: event.target.value})}),
      ),
    ),
    from?.items && h(Check, {text: "Also repeat the items that have succeeded", checked: isForAll, onChange: setForAll}),
    h("div", {className: "plan", role: "status"}, preview?.error ? h(Refusal, {error: preview.error, done}) : preview && h(Preview, preview)),
    (withLost !== null || (preview && lacksLost(preview))) && h(Check, {text: "Also retry lost work, which may have been done", checked: Boolean(withLost), onChange: setWithLost}),
    h(Field, {label: "Comment for the audit log, if you like", value: comment, onChange: (event) => setComment(event.target.value)}),
  );
}
