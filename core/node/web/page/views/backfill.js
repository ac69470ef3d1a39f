// Runs for times of the past: the page shows what would run before it does.
import {Fragment, h, useEffect, useState} from "../h.js";
import {call, useAccess, useApi} from "../api.js";
import {clock, count, day, exactly, zone, zoneName} from "../words.js";
import {dateIn, knownZone, stampIn} from "../zones.js";
import {errorAt, Field} from "../parts/form.js";
import {useValues} from "../parts/params.js";
import {act, Action, Check, explain, joined, noted, REFUSAL, say, useRested, Waiting} from "../parts/parts.js";
import {Form} from "../parts/save.js";
import {usePastTime} from "../parts/times.js";

const MINUTE = 60000;
const DAY = 24 * 60 * MINUTE;
const SHOWN = 12;
const OWN_FIELDS = /^\/(from|to|parallel|params\/.+)$/; // their errors stand beside them

/** What the daemon would run. `asked` is the question that it has answered. Each `turn` asks again. */
function usePlan(name, question, turn) {
  const rested = useRested(question, 400);
  const [plan, setPlan] = useState({asked: "", data: null, error: null});
  const hasAccess = useAccess();
  useEffect(() => {
    if (!rested || !hasAccess) return undefined;
    const stop = new AbortController();
    const set = (more) => stop.signal.aborted || setPlan({asked: rested, data: null, error: null, ...more});
    call("POST", `jobs/${name}/backfill?dry_run=true`, JSON.parse(rested), {signal: stop.signal}).then((data) => set({data}), (error) => set({error}));
    return () => stop.abort();
  }, [name, rested, turn, hasAccess]);
  return plan;
}

function Plan({data, error, now, at}) {
  if (error?.errors?.length > 0 && error.errors.every((one) => OWN_FIELDS.test(one.field))) return h("p", {className: "quiet"}, "Nothing, until the marked field is valid.");
  if (error) return h("p", {className: "problem"}, explain(error));
  if (!data) return null;
  const {slots, total, left_out: others, failed_rounds: failed = [], warnings = []} = data;
  return h(Fragment, null,
    h("p", {className: "sentence"}, total ? count(total, "run") : others ? "Nothing is left to run" : "It was not due in this time"),
    h("ol", {className: "lines next5"}, slots.slice(0, SHOWN).map((one) => h("li", {key: one}, exactly(Date.parse(one), now, at)))),
    total > SHOWN && h("p", {className: "quiet"}, `and ${count(total - SHOWN, "more", "more")}, the last ${exactly(Date.parse(slots.at(-1)), now, at)}`),
    others > 0 && h("p", {className: "quiet"}, `${count(others, "time")} ${others === 1 ? "is" : "are"} left out: a run has succeeded or is running, or a calendar excludes it${warnings.length > 0 ? ", unless a note names another cause" : ""}.`),
    warnings.map((line) => h("p", {key: line, className: "notice"}, line)),
    failed.length > 0 &&
      h("p", {className: "notice"}, h("strong", null, "A later step has failed in rounds that are left out."), " Retry them: ", joined(failed.map((id, i) => h("a", {href: `#/rounds/${id}`}, `round ${i + 1}`)))),
  );
}

/** The range of the address, or the last day. */
function range(query, now, at) {
  const [from, to] = ["from", "to"].map((name) => Date.parse(query.get(name)));
  return {from: stampIn(from || now - DAY, at), to: stampIn(Math.min(now, Math.ceil((to || now) / MINUTE) * MINUTE), at)};
}

/** What the node has made of a typed time. */
function meaning({data}, now, at) {
  const t = Date.parse(data);
  return data && `That is ${exactly(t, now, at)}${at === zone() ? "" : `, or ${exactly(t, now)} ${zoneName()}`}.`;
}

/** A day without a time means 00:00, which few people want for the end of a range. */
function RestOfDay({end, now, at, onChange}) {
  const t = Date.parse(end);
  if (!end || clock(t, at) !== "00:00" || t > now) return null;

  const wholeDay = dateIn(t, at) === dateIn(now, at) ? "now" : `${dateIn(t, at)} 23:59:59`;
  return h("p", {className: "notice field"},
    `The range ends when ${day(t, at)} begins, so the later times of that day are left out. `,
    h("button", {type: "button", onClick: () => onChange(wholeDay)}, `Include ${day(t, at)}`),
  );
}

export function Backfill({name, query, now}) {
  const {data: job, error} = useApi(`jobs/${name}`, {topics: []});
  return job ? h(BackfillForm, {name, job, query, now}) : h(Waiting, {what: `job ${name}`, error});
}

/** Times are on the job's clock, as in chronosctl. */
function BackfillForm({name, job, query, now}) {
  const at = knownZone(job.round_timezone ?? job.timezone) ?? "UTC";
  const [draft, setDraft] = useState(() => ({...range(query, now, at), parallel: query.get("parallel") || "1", again: false, dependents: query.get("dependents") !== "false"}));
  const from = usePastTime(draft.from, now, 0, at);
  const to = usePastTime(draft.to, now, 0, at);
  const isRead = [from, to].every((time) => time.isCurrent && time.data);
  const isReversed = isRead && Date.parse(from.data) > Date.parse(to.data);
  const [refused, setRefused] = useState(null);
  const values = useValues(name, refused, {isWhole: false});
  const question = isRead && !isReversed && values.isReady ? JSON.stringify({from: from.data, to: to.data, parallel: draft.parallel, include_done: draft.again, dependents: draft.dependents, ...values.body}) : "";
  const [turn, setTurn] = useState(0);
  const plan = usePlan(name, question, turn);
  const planError = plan.asked === question ? plan.error : null;
  useEffect(() => setRefused(planError), [planError]);
  const [problem, setProblem] = useState(null); // of the last press of the button
  const set = (one) => (value) => setDraft({...draft, [one]: value});
  const typed = (one) => (event) => set(one)(event.target.value);
  const errorOf = (one, time) => time.error?.message || errorAt(planError, one);
  const reversal = isReversed && `Since (${exactly(Date.parse(from.data), now, at)}) is later than Until.`;
  const total = plan.asked === question ? plan.data?.total || 0 : 0;
  const wrong = from.error || to.error || planError || (reversal && new Error(reversal));
  const sayBegun = (begun) => {
    if (begun.total === 0) {
      setTurn(turn + 1);
      return say("No run was started, because these times have got runs meanwhile.", null, REFUSAL);
    }
    location.hash = `#/jobs/${name}`;
    return say(`${count(begun.total, "run")} of ${name} ${begun.total === 1 ? "begins" : "begin"}.`, null, noted(begun));
  };
  const start = () => {
    setProblem(wrong ? {cause: wrong} : null); // a new object moves the focus again
    return !wrong && act("POST", `jobs/${name}/backfill`, JSON.parse(question), sayBegun);
  };
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs"), " / ", h("a", {href: `#/jobs/${name}`}, name)),
    h("h1", null, "Backfill past times"),
    h("p", {className: "lead"}, `Each time of the schedule gets a run, with ${name} as it is now.${job.concurrency === "allow" ? "" : " The next begins when the one before has ended."}`),
    h("div", {className: "sides editor"},
      h(Form, {className: "form", onSubmit: start, problem},
        h(Field, {label: `Since, ${zoneName(at)}`, help: meaning(from, now, at), required: true, value: draft.from, error: reversal || errorOf("from", from), onChange: typed("from")}),
        h(Field, {label: `Until, ${zoneName(at)}`, help: meaning(to, now, at), required: true, value: draft.to, error: errorOf("to", to), onChange: typed("to")}),
        h(RestOfDay, {end: to.data, now, at, onChange: set("to")}),
        job.concurrency === "allow" && h(Field, {label: "Runs at the same time", type: "number", min: 1, max: 100, required: true, value: draft.parallel, error: errorAt(planError, "parallel"), onChange: typed("parallel")}),
        values.fields,
        h(Check, {text: "Also times that have succeeded, or whose result is forgotten", checked: draft.again, onChange: set("again")}),
        h(Check, {text: "Start the jobs that depend on it, too", checked: draft.dependents, onChange: set("dependents")}),
        h("div", {className: "actions"},
          h(Action, {primary: true, type: "submit", disabled: total === 0 && !wrong}, total ? `Start ${count(total, "run")}` : "Start"),
          h("a", {className: "button", href: `#/jobs/${name}`}, "Cancel"),
        ),
      ),
      h("div", {className: "preview"}, h("section", {"aria-live": "polite"}, h("h2", null, at === zone() ? "What will run" : `What will run, in ${zoneName(at)}`), question && h(Plan, {...plan, now, at}))),
    ),
  );
}
