// What a source manages, and somebody has edited by hand.
import {h} from "../h.js";
import {when} from "../words.js";

const edit = ({source, edited_by: by, edited_at: at}, now) => `was edited ${by ? `by ${by} ` : ""}${when(Date.parse(at), now)}. The next apply of ${source} undoes that.`;

/** For the form of a managed job, before anybody has typed. */
export const UndoneByApply = ({of}) =>
  h("p", {className: "notice"}, h("strong", null, `This job is managed by ${of.source}.`), ` The next apply of ${of.source} undoes what you save here. To keep a change, make it in the job's file.`);

export const ManagedBy = ({of, now}) =>
  of.edited_at
    ? h("p", {className: "notice"}, h("strong", null, "It differs from its source."), ` It ${edit(of, now)}`)
    : h("p", {className: "quiet job-summary"}, `Managed by ${of.source}${of.revision ? `, revision ${of.revision}` : ""}.`);
