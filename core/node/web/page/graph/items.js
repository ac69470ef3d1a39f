// The failed items of a step that runs once for each item.
import {h} from "../h.js";
import {count, plain} from "../words.js";
import {Action, Mark} from "../parts/parts.js";
import {failedItemCount, stateWord} from "./steps.js";

/** The address of this step in the item's own round, where it can be retried or marked as done. */
export const itemAddress = (item, step) => `#/rounds/${item.round}?step=${step.job_id}`;

/** Nothing if the item cannot be skipped now, or if `onSkip` is null. */
export function SkipButton({item, onSkip}) {
  if (!onSkip || !item.can_skip) return null;
  return h(Action, {"aria-label": `Skip the item ${item.name}`, onClick: () => onSkip(item)}, "Skip the item");
}

/** The failed items by name, each with a link to its own round. The node names only the first few. */
export function FailedItems({step, onSkip = null}) {
  const {failed} = step.items;
  const more = failedItemCount(step.items) - failed.length;
  const row = (item) =>
    h(
      "li",
      {key: item.round},
      h("span", null, h(Mark, {of: "bad"}), h("a", {href: itemAddress(item, step)}, item.name)),
      h("span", {className: "quiet"}, plain(item.error ?? stateWord({status: item.status}))),
      h(SkipButton, {item, onSkip}),
    );
  if (failed.length === 0) return null;
  return h(
    "div",
    null,
    h("ul", {className: "failed-items"}, failed.map(row)),
    more > 0 && h("p", {className: "quiet"}, `${count(more, "more item has", "more items have")} failed.`),
  );
}
