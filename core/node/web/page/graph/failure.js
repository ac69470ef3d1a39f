// Why a step has failed: its error, and the last lines of its output.
import {h} from "../h.js";
import {useApi} from "../api.js";
import {capital, count, plain} from "../words.js";
import {joined, Mark} from "../parts/parts.js";
import {Tail} from "../parts/problems.js";
import {itemAddress, SkipButton} from "./items.js";
import {nameOf, outcome} from "./steps.js";

const LINES = 12;

/** The record of a long output has its beginning and its end. The end begins within a line. */
const endOf = (text) => text.replace(/^[^]*\n\.\.\. \d+ bytes left out \.\.\.\n(.*\n(?=.))?/, "");

/** A run on all hosts has no output of its own: that of its largest group of failed hosts stands for it. */
function useOutput(id) {
  const {data: run} = useApi(id ? `executions/${id}` : null, {topics: []});
  const groups = useApi(run?.hosts ? `executions/${id}/outputs?hosts=1` : null, {topics: []}).data?.outputs;
  const group = groups?.find(({status}) => status !== "success" && status !== "skipped");
  if (!group) return {text: run && !run.hosts ? run.output || "" : null};
  return {text: group.output, where: `on ${group.hosts[0]}${group.count > 1 ? ` and ${count(group.count - 1, "more host")}` : ""}`};
}

/** `others`: the number of further steps that have failed. `onSkip`: see SkipButton. */
export function Failure({step, others, onSkip, now}) {
  const [item, ...otherItems] = step.items?.failed ?? [];
  const run = item ? item.execution_id : step.execution_id;
  const {text, where} = useOutput(run);
  return h("section", {className: "failure", "aria-label": "Failed step"},
    h("h2", null, h(Mark, {of: "bad"}), nameOf(step)),
    h("p", {className: "problem clamp"}, capital(plain(outcome(step, now)))),
    item && h("p", null, h("a", {href: itemAddress(item, step)}, h("strong", null, item.name)), item.error && `: ${plain(item.error)}`),
    text?.trim() ? h(Tail, {text: endOf(text), lines: LINES, where}) : text !== null && h("p", {className: "quiet"}, "It printed nothing."),
    run && h("p", null, h("a", {href: `#/runs/${run}`}, "See the whole output")),
    item?.can_skip && onSkip && h("p", null, h(SkipButton, {item, onSkip})),
    otherItems.length > 0 && h("p", null, "Also failed: ", joined(otherItems.map((one) => h("a", {href: itemAddress(one, step)}, one.name)))),
    others > 0 && h("p", {className: "quiet"}, `${count(others, "more step has", "more steps have")} failed. Choose one in the graph.`),
  );
}
