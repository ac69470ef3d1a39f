// The form of the values that a trigger, a backfill or a call takes. The daemon checks them.
import {Fragment, h, useState} from "../h.js";
import {useApi} from "../api.js";
import {capital} from "../words.js";
import {Field, TextBox} from "./form.js";
import {setLine, valueText} from "./values.js";

const errorOf = (problem, pointer) => problem?.errors?.filter((one) => one.field === pointer).map((one) => one.message).join("; ") || undefined;

function helpOf({type, description, pattern, min, max, job, default: preset}) {
  const range = [min !== undefined && `from ${valueText(min)}`, max !== undefined && `up to ${valueText(max)}`].filter(Boolean).join(" ");
  const rule = [{number: "a number", date: "a date such as 2026-12-31", json: "JSON"}[type], range, pattern && `matches ${pattern}`].filter(Boolean).join(", ");
  const origin = job && `Declared by ${job}. Empty: as in the job's newest round if this run repairs it${preset === undefined ? "" : `, or else ${valueText(preset)}`}`;
  return [description?.replace(/\.$/, ""), rule && capital(rule), origin].filter(Boolean).map((one) => `${one}.`).join(" ");
}

function Param({name, declared, isOfSets, text, error, onChange}) {
  const choices = declared.choices?.map(valueText) || (declared.type === "boolean" && ["true", "false"]);
  const required = !declared.job && !isOfSets && declared.default === undefined;
  const own = {required, value: text ?? "", onChange: (event) => onChange(event.target.value)};
  return h(Field, {label: name, help: helpOf(declared) + (isOfSets ? " Empty: as in the sets." : ""), error}, (common) => {
    if (choices) return h("select", {...common, ...own}, (declared.job || isOfSets || !choices.includes(text)) && h("option", {value: ""}), choices.map((one) => h("option", {key: one, value: one}, one)));
    return ["text", "json"].includes(declared.type) ? h(TextBox, {...common, ...own, rows: 1}) : h("input", {...common, ...own});
  });
}

function SetChoice({sets, chosen, onChange}) {
  return h(Field, {label: "Set of values", help: "Each set has its own round."}, (common) =>
    h("select", {...common, value: chosen, onChange: (event) => onChange(Number(event.target.value))},
      h("option", {value: -1}, `All ${sets.length}, or those with the values below`),
      sets.map((set, i) => h("option", {key: i, value: i}, setLine(set))),
    ),
  );
}

/**
 * What the job takes, as fields and as members of a request. Values are sent as text, so that long numbers keep their digits.
 * @param {string} job @param {any} problem the refusal of the last request
 * @param {{first?: object, isWhole?: boolean, hasSets?: boolean}} [options] `first`: values in place of the defaults. `isWhole`: also inherited parameters, and outputs. `hasSets`: the values pick among the job's sets
 * @returns {{fields: any, body: {params?: object, outputs?: object}, isReady: boolean, listJob?: string}} `listJob` has the list, if the job runs for each item of one
 */
export function useValues(job, problem, options = {}) {
  const {first = {}, isWhole = true, hasSets = true} = options;
  const {data, error} = useApi(`jobs/${job}/params`, {topics: ["job"]});
  const [typed, setTyped] = useState(new Map());
  const type = (key) => (text) => setTyped(new Map(typed).set(key, text));
  const before = new Map(Object.entries(first));
  const sets = (hasSets && data?.each) || [];
  const setNames = new Set(sets.flatMap(Object.keys));
  const params = Object.entries(data?.params || {}).filter(([, one]) => isWhole || !one.job).map(([name, declared]) => {
    const isOfSets = setNames.has(name);
    const preset = before.has(name) ? before.get(name) : declared.job || isOfSets ? undefined : declared.default;
    return {name, declared, isOfSets, text: typed.get(name) ?? (preset === undefined ? undefined : valueText(preset))};
  });
  const outputs = (isWhole && data?.outputs) || [];
  const given = params.filter(({declared, isOfSets, text}) => text || (text === "" && declared.type === "text" && !declared.job && !isOfSets)).map(({name, text}) => [name, text]);
  const givenOutputs = outputs.filter((name) => typed.get(name)).map((name) => [name, typed.get(name)]);
  const textsOf = (set) => params.filter((one) => one.isOfSets).map(({name, declared}) => [name, valueText(set[name] ?? declared.default ?? "")]);
  const texts = new Map(params.map(({name, text}) => [name, text]));
  const chosen = sets.findIndex((set) => textsOf(set).every(([name, text]) => text === texts.get(name)));
  const choose = (i) => setTyped(new Map(/** @type {any} */ ([...typed, ...(sets[i] ? textsOf(sets[i]) : [...setNames].map((name) => [name, ""]))])));
  const fields = h(Fragment, null,
    sets.length > 0 && h(SetChoice, {sets, chosen, onChange: choose}),
    params.map((one) => h(Param, {key: one.name, ...one, error: errorOf(problem, `/params/${one.name}`), onChange: type(one.name)})),
    outputs.map((name) =>
      h(Field, {key: name, label: `Output ${name}`, help: "Empty: as in the job's newest round if this run repairs it, or else the run fails.", error: errorOf(problem, `/outputs/${name}`)}, (common) =>
        h("textarea", {...common, rows: 1, value: typed.get(name) || "", onChange: (event) => type(name)(event.target.value)}),
      ),
    ),
  );
  return {fields, listJob: data?.list_job, isReady: Boolean(data || error), body: {...(given.length > 0 && {params: Object.fromEntries(given)}), ...(givenOutputs.length > 0 && {outputs: Object.fromEntries(givenOutputs)})}};
}
