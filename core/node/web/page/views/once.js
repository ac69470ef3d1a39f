// One run with parameters, or with other options than those of the job, which stays as it is.
import {Fragment, h, useState} from "../h.js";
import {call, may, useApi} from "../api.js";
import {mergePatch} from "../document.js";
import {errorAt, Names} from "../parts/form.js";
import {ExecutorOptions} from "../parts/executor-options.js";
import {useValues} from "../parts/params.js";
import {Action, Check, JobLink, NotDone, runNow, sayStarted, Waiting} from "../parts/parts.js";
import {Form} from "../parts/save.js";

/** A step runs for all items only after the job that gives their list. */
const AllItems = ({name, listJob}) =>
  h("div", {className: "notice"},
    h("p", null, `${name} runs once for each item that `, h(JobLink, {name: listJob}), ` lists. For all items, run ${listJob}, which lists them anew. The form below runs one item.`),
    h("div", {className: "actions"}, h(Action, {onClick: () => runNow(listJob)}, `Run ${listJob}, and then all items`)),
  );

/** `first`, `firstHosts`: the parameters and hosts that the form begins with. `isPlain`: only values can be given. */
export function Once({name, first = undefined, firstHosts = [], isPlain = false}) {
  const {data: job, error} = useApi(`jobs/${name}`, {topics: []});
  const [edit, setEdit] = useState(null); // {base, config}: as in the editor
  const [force, setForce] = useState(false);
  const [dependents, setDependents] = useState(true);
  const [hosts, setHosts] = useState(firstHosts);
  const [problem, setProblem] = useState(null);
  const values = useValues(name, problem, {first});
  if (!job || !values.isReady) return h(Waiting, {what: `job ${name}`, error});
  const {base, config} = edit || {base: job.config, config: job.config};
  const start = async () => {
    setProblem(null);
    const changes = mergePatch(base, config);
    try {
      const run = await call("POST", `jobs/${name}/trigger`, {...(Object.keys(changes).length > 0 && {config: changes}), ...values.body, ...(hosts.length > 0 && {hosts}), force, dependents});
      location.hash = run.sets ? `#/jobs/${name}` : `#/runs/${run.id}`;
      await sayStarted(run);
    } catch (reason) {
      setProblem(reason);
    }
  };
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs"), " / ", h("a", {href: `#/jobs/${name}`}, name)),
    h("h1", null, isPlain ? `Run ${name}` : "Run it once with changes"),
    h("p", {className: "lead"}, isPlain ? "The values count for this run, and for the jobs that depend on it." : `${name} itself stays as it is.`),
    isPlain && values.listJob && h(AllItems, {name, listJob: values.listJob}),
    h(Form, {className: "form", onSubmit: start, problem},
      values.fields,
      !isPlain && may("editor") && h(ExecutorOptions, {executor: job.executor, config, isStored: true, errorOf: (path) => errorAt(problem, path), onChange: (next) => setEdit({base, config: next})}),
      job.placement?.hosts && h(Names, {label: "Only on these of its hosts, one per line", placeholder: "any", help: "* stands for any text, and !web-3 leaves a host out.", value: hosts, error: errorAt(problem, "hosts"), onChange: setHosts}),
      h(Check, {text: "Even if the previous run is still running", checked: force, onChange: setForce}),
      !(job.placement?.all && hosts.length > 0) && h(Check, {text: "Start the jobs that depend on it, too", checked: dependents, onChange: setDependents}),
      problem && h(NotDone, {problem, head: "Not started."}),
      h("div", {className: "actions"}, h(Action, {primary: true, type: "submit"}, "Run it now"), h("a", {className: "button", href: `#/jobs/${name}`}, "Cancel")),
    ),
  );
}

/** With `like`, the form begins with the parameters and hosts of that run. */
export function Trigger({name, query}) {
  const like = /^\w+$/.test(query.get("like") || "") && query.get("like");
  const {data: run, error} = useApi(like ? `executions/${like}` : null, {topics: []});
  return like && !run && !error ? null : h(Once, {name, first: run?.params, firstHosts: run?.only_hosts, isPlain: true});
}
