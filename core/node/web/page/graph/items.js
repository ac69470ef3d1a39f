// The items of a step that runs once for each item.
import {h} from "../h.js";
import {count, plain} from "../words.js";
import {Mark} from "../parts/parts.js";
import {stateWord} from "./steps.js";

const FAILURES = ["failed", "timeout", "lost"];

/** The failed items by name, each with a link to its own round. The node names only the first few. */
export function FailedItems({step: {items, job_id: job}}) {
  const {failed, counts} = items;
  const more =
    Object.entries(counts).reduce((sum, [status, n]) => sum + (FAILURES.includes(status) ? n : 0), 0) - failed.length;
  const row = (item) =>
    h(
      "li",
      {key: item.round},
      h(Mark, {of: "bad"}),
      h("a", {href: `#/rounds/${item.round}?step=${job}`}, item.name),
      h("span", {className: "quiet"}, plain(item.error ?? stateWord({status: item.status}))),
    );
  if (failed.length === 0) return null;
  return h(
    "div",
    {className: "within"},
    h("ul", {className: "lines"}, failed.map(row)),
    more > 0 && h("p", {className: "quiet"}, `${count(more, "more item has", "more items have")} failed.`),
  );
}
