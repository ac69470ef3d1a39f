// What a source manages, and somebody has edited by hand.
import {h} from "../h.js";
import {number, when} from "../words.js";

const FIRST = 3;

const edit = ({source, edited_by: by, edited_at: at}, now, change = "edited") => `was ${change} ${by ? `by ${by} ` : ""}${when(Date.parse(at), now)}. The next apply of ${source} undoes that.`;

export function Drift({drift, count, now}) {
  return h("div", {className: "notice"},
    h("p", null, h("strong", null, count === 1 ? "One document differs from its source." : `${number(count)} documents differ from their sources.`)),
    drift.slice(0, FIRST).map((one) =>
      h("p", {key: `${one.kind}/${one.name}`}, one.change === "deleted" ? one.name : h("a", {href: `#/${one.kind === "job" ? "" : "settings/"}${one.kind}s/${one.name}`}, one.name), ` ${edit(one, now, one.change)}`),
    ),
  );
}

export const ManagedBy = ({of, now}) =>
  of.edited_at
    ? h("p", {className: "notice"}, h("strong", null, "It differs from its source."), ` It ${edit(of, now)}`)
    : h("p", {className: "quiet"}, `Managed by ${of.source}${of.revision ? `, revision ${of.revision}` : ""}.`);
