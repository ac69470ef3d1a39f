// The trial of an unsaved job: it says where it will run, and then shows the run with its output.
import {Fragment, h, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {asSentence, capital, duration, endsInCommand, furtherError, kind, result} from "../words.js";
import {Field} from "./form.js";
import {formatJob} from "./job-file.js";
import {Output} from "./output-box.js";
import {Action, Button, CancelRun, explain, Mark} from "./parts.js";
import {checkJob, CheckResult} from "./preflight.js";
import {goToUnfinished} from "./save.js";

function describe(run) {
  if (!run.completed_at) return `${capital(result(run, Date.now()))}.`;

  const outcome = `It ${result({...run, duration_ms: null}, 0)}`;
  if (!run.started_at || endsInCommand(outcome)) return asSentence(outcome);
  return `${outcome}, after ${duration(run.duration_ms)} on ${run.host ?? run.node_id}.`;
}

function TrialRun({started}) {
  const run = useApi(`executions/${started.id}?overview=true`, {everyMs: 2000}).data ?? started;
  const link = h("a", {href: `#/runs/${run.id}`, target: "_blank"}, "Open the run");
  return h(
    Fragment,
    null,
    h("p", null, h(Mark, {of: kind(run)}), describe(run), " ", link),
    furtherError(run) && h("p", {className: "problem"}, asSentence(furtherError(run))),
    !run.completed_at && h(CancelRun, {run}),
    run.started_at && h(Output, {run}),
  );
}

/** `need` is a query parameter, such as "output.dump.file". */
const labelOf = (need) => need.replace(/^param\./, "Parameter ").replace(/^output\./, "Output ");

/** `saved` is the name of the job that the form edits, if any. */
export function Trial({job, saved}) {
  const [state, setState] = useState(null); // {isBusy}, {preview, file, of}, {check, of}, {run} or {error}
  const [values, setValues] = useState({});
  const send = (file, query) =>
    call("POST", `jobs:try?${new URLSearchParams({...(saved && {job: saved}), ...query})}`, file);
  const step = (next) => async (event) => {
    if (goToUnfinished(event.currentTarget.form)) return; // the job lacks the text of that field
    setState({isBusy: true});
    setState(await next().catch((error) => ({error})));
  };

  const format = () => formatJob({...job, name: job.name || "unnamed", schedule: job.schedule || "@manually"});
  const check = step(async () => ({check: await checkJob((await format()).file, saved), of: JSON.stringify(job)}));
  const ask = step(async () => {
    const {file} = await format();
    return {file, of: JSON.stringify(job), preview: await send(file, {dry_run: true})};
  });
  const start = step(async () => {
    const {on, needs} = state.preview;
    const given = Object.fromEntries(needs.map((need) => [need, values[need]]));
    return {run: await send(state.file, {...(on && {on}), ...given})};
  });
  const askFor = (need) =>
    h(Field, {
      key: need,
      label: labelOf(need),
      value: values[need] ?? "",
      onChange: (event) => setValues({...values, [need]: event.target.value}),
      onKeyDown: (event) => event.key === "Enter" && event.preventDefault(), // it would save the job
    });

  const isCurrent = state?.of === JSON.stringify(job);
  const isAsking = isCurrent && state.preview;
  const lacksValue = isAsking && state.preview.needs.some((need) => values[need] === undefined);
  return h(
    "div",
    {className: "field trial", role: "status"},
    h(
      "div",
      {className: "actions"},
      h(Action, {needs: "editor", disabled: state?.isBusy, onClick: check}, "Check that it can start"),
      h(Action, {needs: "editor", disabled: state?.isBusy, onClick: ask}, "Try it now, without saving"),
    ),
    isCurrent && state.check && h(CheckResult, {check: state.check}),
    state?.error && h("p", {className: "problem"}, `Not tried. ${explain(state.error)}`),
    isAsking && h("p", null, state.preview.summary),
    isAsking && state.preview.needs.map(askFor),
    isAsking && h(Button, {disabled: lacksValue, onClick: start}, "Start the trial"),
    state?.run && h(TrialRun, {key: state.run.id, started: state.run}),
  );
}
