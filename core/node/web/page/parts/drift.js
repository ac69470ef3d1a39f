// What a source manages, and somebody has edited by hand.
import {h} from "../h.js";
import {number, when} from "../words.js";
import {Mark} from "./parts.js";

const FIRST = 3;

const edit = ({source, edited_by: by, edited_at: at}, now, change = "edited") => `was ${change} ${by ? `by ${by} ` : ""}${when(Date.parse(at), now)}. The next apply of ${source} undoes that.`;

const Document = ({kind, name, change}) => (change === "deleted" ? name : h("a", {href: `#/${kind === "job" ? "" : "settings/"}${kind}s/${name}`}, name));

export const Drift = ({drift, count, now}) => [
  ...drift.slice(0, FIRST).map((one) =>
    h("p", {key: `${one.kind}/${one.name}`, className: "notice"}, h(Mark, {of: "unusual"}), h("strong", null, h(Document, {...one}), " differs from its source."), ` It ${edit(one, now, one.change)}`),
  ),
  count > FIRST && h("p", {key: "more", className: "notice quiet"}, `${number(count)} documents differ from their sources in all.`),
];

/** For the form of a managed job, before anybody has typed. */
export const UndoneByApply = ({of}) =>
  h("p", {className: "notice"}, h("strong", null, `This job is managed by ${of.source}.`), ` The next apply of ${of.source} undoes what you save here. To keep a change, make it in the job's file.`);

export const ManagedBy = ({of, now}) =>
  of.edited_at
    ? h("p", {className: "notice"}, h("strong", null, "It differs from its source."), ` It ${edit(of, now)}`)
    : h("p", {className: "quiet job-summary"}, `Managed by ${of.source}${of.revision ? `, revision ${of.revision}` : ""}.`);
