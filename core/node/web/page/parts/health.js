// The health of a notifier. The daemon decides it; no view has a rule of its own.
import {Fragment, h} from "../h.js";
import {healthMark, healthReason, shownOf} from "../words.js";
import {Badge} from "./parts.js";

export function Health({health}) {
  const shown = {...health, ...shownOf({health})};
  const isUntested = shown.state === "untested";
  const reason = isUntested ? "no delivery with these settings yet" : healthReason(shown); // the page has a button in place of the advised command
  return h(Fragment, null, h(Badge, {of: isUntested ? "open" : healthMark(shown)}, shown.state), " ", h("span", {className: "reason", title: reason}, reason));
}
