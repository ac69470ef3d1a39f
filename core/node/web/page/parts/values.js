// Parameters and outputs as people read them.
import {h} from "../h.js";
import {isHook, useWho} from "./who.js";

/** Text as it is, also with line ends; all else as JSON. */
export const valueText = (one) => (typeof one === "string" ? one : JSON.stringify(one));

const isPlain = (value) => typeof value !== "object" && !/[,\r\n]|^\s|\s$/.test(String(value));

/** "region=eu, tier=gold"; JSON where that would not be read back. */
export const setLine = (set) => (Object.keys(set).length > 0 && Object.values(set).every(isPlain) ? Object.entries(set).map((pair) => pair.join("=")).join(", ") : JSON.stringify(set));

/** A long one scrolls, so the keyboard must reach it. */
const Value = ({text}) => (text === "" ? h("span", {className: "quiet"}, "empty") : h("code", {tabIndex: text.length > 100 || text.includes("\n") ? 0 : undefined}, text));

/** Named values under a title; nothing if there are none. */
export const Values = ({title, of = {}, level = "h2"}) =>
  Object.keys(of).length > 0 &&
  h("section", {className: "values"},
    h(level, null, title),
    h("dl", null, Object.entries(of).map(([name, one]) => h("div", {key: name}, h("dt", null, name), h("dd", null, h(Value, {text: valueText(one)}))))),
  );

const inputName = ({kind, job, name}) => (kind === "output" ? `${job}.${name}` : name);

/** The inputs of one kind in the record of a run's approval, by name and with who gave them. `nameOf` has the words for a giver. */
export function inputsOf({approval, config, variables}, kind, nameOf = (giver) => giver) {
  const shown = (input) => (kind === "config" ? (config?.[input.name] ?? null) : kind === "variable" ? (variables?.[input.name] ?? "...") : "value" in input ? input.value : "...");
  const inputs = (approval?.inputs || []).filter((input) => input.kind === kind);
  return Object.fromEntries(inputs.map((input) => [inputName(input) + (input.given_by ? ` (given by ${nameOf(input.given_by)})` : ""), shown(input)]));
}

/** What a run with approval gets. A run from before feature level 4 has no record. */
export function Inputs({run, level}) {
  const replaced = (run.approval.inputs || []).filter((input) => input.kind === "config").map((input) => input.name);
  const hook = run.approval.inputs?.map((input) => input.given_by).find(isHook);
  const hookName = useWho(hook);
  const nameOf = (giver) => (giver === hook ? hookName : isHook(giver) ? "another hook" : giver);
  const of = (kind) => inputsOf(run, kind, nameOf);
  const isWaiting = run.approval.state === "waiting";
  return [
    h(Values, {key: "config", level, title: "Replaced by its trigger", of: of("config")}),
    h(Values, {key: "params", level, title: "Parameters", of: run.approval.inputs && isWaiting ? of("param") : run.params}),
    h(Values, {key: "outputs", level, title: "Outputs that it uses", of: of("output")}),
    isWaiting && h(Values, {key: "variables", level, title: "Variables", of: of("variable")}),
    isWaiting && h(Values, {key: "hosts", level, title: run.approval.revision ? "Placement, changed since it asked" : "Placement", of: of("placement")}),
    isWaiting && h(Values, {key: "rest", level, title: "Config", of: Object.fromEntries(Object.entries(run.config || {}).filter(([name]) => !replaced.includes(name)))}),
  ];
}
