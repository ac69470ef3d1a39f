// The editor's fields for pipelines: parameters, outputs, approval and calls.
import {Fragment, h} from "../h.js";
import {outputLines, readDeclarations, readOutputs, writeDeclarations} from "../declarations.js";
import {Choice, Field, Parsed, Texts, useWritten} from "./form.js";
import {Control, Folded} from "./controls.js";
import {Button, Check} from "./parts.js";
import {readSets} from "./typed.js";
import {setLine} from "./values.js";

export const PIPELINE_FIELDS = ["params", "each", "only_new", "gather", "outputs", "skip_exit_codes", "approval", "calls"];
const TYPES = ["text", "number", "boolean", "date", "json"];
const ROLES = ["operator", "editor", "administrator"].map((role) => [role, role]);

/** An object with one member changed; without it if it is empty. */
function withMember(object, name, value) {
  const {[name]: old, ...others} = object || {};
  return value || value === 0 ? {...object, [name]: value} : others;
}

const MEMBERS = ["default", "choices", "pattern", "min", "max", "description"];

function Declaration({row, number, isTwice, errorOf, onChange, onRemove}) {
  const errorIn = (member) => row.name && errorOf(`params/${row.name}/${member}`);
  const error = row.name && !MEMBERS.some(errorIn) && errorOf(`params/${row.name}`);
  const field = (name, label, more) => h(Field, {label, error: errorIn(name), value: row[name], onChange: (event) => onChange({...row, [name]: event.target.value}), ...more});
  const hasChoices = row.type !== "boolean" && row.type !== "json";
  const hasRange = row.type === "number" || row.type === "date";
  return h("fieldset", {className: "declaration"},
    h("legend", null, `Parameter ${number}`),
    h("div", {className: "row"},
      field("name", "Its name", {required: true, placeholder: "region", wrong: isTwice ? "Another parameter has this name." : ""}),
      h(Field, {label: "Type"}, (common) => h("select", {...common, value: row.type, onChange: (event) => onChange({...row, type: event.target.value})}, TYPES.map((one) => h("option", {key: one}, one)))),
      field("default", "Default", {rows: 1}),
      hasChoices && h(Texts, {label: "Choices", error: errorIn("choices"), value: row.choices, onChange: (choices) => onChange({...row, choices})}),
      hasChoices && field("pattern", "Pattern"),
      hasRange && field("min", "At least"),
      hasRange && field("max", "At most"),
    ),
    field("description", "What it means"),
    error && h("p", {className: "problem"}, error),
    h("p", {className: "further"}, h(Button, {onClick: onRemove, "aria-label": `Remove parameter ${number}`}, "Remove")),
  );
}

function Declarations({params, errorOf, onChange}) {
  const [{text: rows}, setWritten] = useWritten(params, readDeclarations);
  const set = (next) => {
    const made = writeDeclarations(next);
    setWritten({text: next, of: JSON.stringify(made), wrong: ""});
    onChange(made);
  };
  const isTwice = (row, i) => row.name && rows.findIndex((one) => one.name === row.name) < i;
  return h(Fragment, null,
    rows.map((row, i) =>
      h(Declaration, {key: i, row, number: i + 1, isTwice: isTwice(row, i), errorOf,
        onChange: (next) => set(rows.map((one) => (one === row ? next : one))), onRemove: () => set(rows.filter((one) => one !== row))}),
    ),
    h("div", {className: "field"},
      h(Button, {onClick: () => set([...rows, ...readDeclarations({"": {type: "text"}})])}, "Add a parameter"),
      !rows.some((row) => row.name && errorOf(`params/${row.name}`)) && errorOf("params")
        ? h("p", {className: "problem"}, errorOf("params"))
        : h("p", {className: "quiet"}, "An operator sets it at a trigger. Commands read $CHRONOS_PARAM_NAME; other options take ${param:name}."),
    ),
  );
}

function ApprovalFields({approval, errorOf, onChange}) {
  const error = !errorOf("approval/timeout") && errorOf("approval");
  const own = approval === true ? {} : approval;
  const set = (name, value) => onChange({role: "operator", ...withMember(own, name, value)});
  return h("div", {className: "field"},
    h(Check, {text: "Each run waits for approval", checked: Boolean(own), onChange: (isOn) => onChange(isOn ? {role: "operator"} : undefined)}),
    own &&
      h(Fragment, null,
        h(Choice, {legend: "By the role", name: "approver", options: ROLES, chosen: own.role || "operator", onChange: (role) => set("role", role)}),
        h(Field, {label: "Refuse it after", help: "Such as 4h. Empty: it waits without a limit.", error: errorOf("approval/timeout"), value: own.timeout || "", onChange: (event) => set("timeout", event.target.value)}),
        h(Check, {text: "The person who started the round cannot approve", checked: Boolean(own.others_only), onChange: (isOn) => set("others_only", isOn)}),
      ),
    error && h("p", {className: "problem"}, error),
  );
}

function CallFields({calls, errorOf, onChange}) {
  const limitError = errorOf("calls/group_max_concurrent");
  const set = (name, value) => {
    const next = withMember(calls, name, value);
    onChange(Object.keys(next).length > 0 ? next : undefined);
  };
  return h(Fragment, null,
    h(Field, {label: "Rate of calls in each group", help: "Such as 10/s. Empty: no limit.", value: calls?.group_rate || "", error: !limitError && errorOf("calls"), onChange: (event) => set("group_rate", event.target.value)}),
    h(Control, {of: {label: "Calls of one group at once", type: "integer"}, value: calls?.group_max_concurrent, error: limitError, onChange: (limit) => set("group_max_concurrent", limit)}),
    h(Check, {text: "A call also runs the jobs that depend on this one", checked: Boolean(calls?.dependents), onChange: (isOn) => set("dependents", isOn)}),
  );
}

function readCodes([line = "", ...more]) {
  const codes = [line, ...more].join(" ").split(/[\s,]+/).filter(Boolean);
  if (!codes.every((code) => /^\d+$/.test(code))) throw new Error("Write numbers, such as 3, 4");
  return codes.length > 0 ? codes.map(Number) : undefined;
}

/** `each` is a list of sets, or the reference to an output. */
const setLines = (each) => (Array.isArray(each) ? each.map((one) => setLine(one ?? {})) : [].concat(each ?? []));

function OnlyNew({job, set, errorOf}) {
  const error = !errorOf("only_new/settle") && errorOf("only_new");
  return h("div", {className: "field"},
    h(Check, {text: "Run only for new items", checked: Boolean(job.only_new), onChange: (isOn) => set("only_new", isOn ? {} : undefined)}),
    job.only_new &&
      h(Field, {label: "Wait until unchanged for", help: "Such as 1m, for files that may still be growing. Empty: no wait.", error: errorOf("only_new/settle"), value: job.only_new.settle || "",
        onChange: ({target}) => set("only_new", target.value ? {settle: target.value} : {})}),
    error && h("p", {className: "problem"}, error),
  );
}

function Gather({job, set, errorOf}) {
  return h("div", {className: "field"},
    h(Check, {text: "Run once, after all items", checked: Boolean(job.gather), onChange: (isOn) => set("gather", isOn || undefined)}),
    h("p", {className: errorOf("gather") ? "problem" : "quiet"}, errorOf("gather") || "Otherwise a step below a step with sets also runs once for each item."),
  );
}

export function PipelineFields({job, set, errorOf}) {
  const isStep = job.depends_on?.length > 0;
  const own = (name) => ({error: errorOf(name), onChange: (next) => set(name, next)});
  const help = {shell: "The command writes name=value lines to the file $CHRONOS_OUTPUTS.", kubernetes: "The container writes name=value lines to the file $CHRONOS_OUTPUTS.", http: "A name and a JSON pointer into the answer, such as id /data/id."}[job.executor] || "";
  return h(Folded, {title: "Parameters, outputs, approval, rate limits", isNeeded: PIPELINE_FIELDS.some((name) => job[name] || errorOf(name))},
    h(Declarations, {params: job.params, errorOf, onChange: (next) => set("params", next)}),
    h(Parsed, {label: "Sets of values, one per line", help: `Such as region=eu. ${isStep ? "Or one line with the output of an earlier step, such as ${output:customers.list}. This step and the following ones run once for each item." : "Each due time starts one round for each set."}`, value: job.each, toLines: setLines, fromLines: readSets, ...own("each")}),
    ((isStep && typeof job.each === "string") || job.only_new) && h(OnlyNew, {job, set, errorOf}),
    (isStep || job.gather) && h(Gather, {job, set, errorOf}),
    h(Parsed, {label: "Outputs, one per line", help: `${help} Write name? for an optional one. Jobs below use \${output:${job.name || "job"}.name}, or .name:-default.`, value: job.outputs, toLines: outputLines, fromLines: readOutputs, ...own("outputs")}),
    (["shell", "kubernetes", "ssh"].includes(job.executor) || job.skip_exit_codes) &&
      h(Parsed, {label: "Exit codes that skip the steps below", help: "The run counts as a success.", value: job.skip_exit_codes, toLines: (codes) => [[].concat(codes || []).join(", ")], fromLines: readCodes, ...own("skip_exit_codes")}),
    h(ApprovalFields, {approval: job.approval, errorOf, onChange: (next) => set("approval", next)}),
    h(CallFields, {calls: job.calls, errorOf, onChange: (next) => set("calls", next)}),
  );
}
