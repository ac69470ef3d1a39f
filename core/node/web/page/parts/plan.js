// Plans: the node says what documents would change, and what follows from that.
import {Fragment, h} from "../h.js";
import {call} from "../api.js";
import {asSentence} from "../words.js";
import {explain, Mark, useRested} from "./parts.js";
import {useQuestion} from "./question.js";
import {Change} from "./table.js";

/** `route`: "plans" or "plans:apply". `body`: JSON. */
export const askPlan = (route, body, signal) => call("POST", route, body, {signal});

const isSecret = ({from, to}) => JSON.stringify(from) === JSON.stringify(to); // the same mask on both sides

export function Fields({entry: {changes = [], secrets_differ: hasOtherSecret}}) {
  return h(Fragment, null,
    changes.map(({field, from, to}) =>
      h(Change, {key: field, field, ...(isSecret({from, to}) ? {to: "another value of a secret"} : {from: from ?? undefined, to: to ?? undefined})}),
    ),
    hasOtherSecret && changes.length === 0 && h("p", {className: "quiet"}, "Only a secret gets another value."),
  );
}

const remarksOf = ({effects = [], warnings = [], standing_warnings: standing = []}) => [...effects, ...[...warnings, ...standing].map((text) => ({level: "warning", text: asSentence(text)}))];

/** Effects and warnings. */
export function Remarks({entry}) {
  const all = remarksOf(entry);
  return all.length > 0 && h("ul", {className: "remarks"},
    all.map(({level, text}) => h("li", {key: text, className: level}, h(Mark, {of: level === "warning" ? "unusual" : "run"}), h("span", null, text))),
  );
}

/** What "Save" would do with the job of the editor, in its file form. `name`: of the stored job, if there is one. */
export function useSavePlan(name, file) {
  const document = file && {...file, name: file.name || "unnamed", ...(name && name !== file.name && {previous_name: name})};
  const wanted = file ? JSON.stringify({jobs: [document], on_conflict: name ? "replace" : "fail"}) : "";
  const asked = useRested(wanted, 250);
  const {data: plan, isCurrent} = useQuestion(asked, askSavePlan); // after an error, "Save" says what is wrong
  const entry = plan?.changes[0] ?? plan?.unchanged[0];
  const warnings = [...(entry?.warning_details ?? []), ...(entry?.standing_warning_details ?? [])].map((one) => ({...one}));
  return {plan, warnings, isCurrent: isCurrent && asked === wanted};
}

const askSavePlan = (body, signal) => askPlan("plans", body, signal);

/** `fileWarnings`: about the job's text as YAML. `notes`: the warnings that are beside no field. */
export function BeforeSave({name, plan, fileWarnings, notes}) {
  const [[refused], [entry]] = [plan.refused, plan.changes];
  const remarked = {effects: entry?.effects, warnings: fileWarnings};
  if (!name && !notes && remarksOf(remarked).length === 0) return null; // a new job is incomplete while it is typed
  return h("section", {className: "before-save", "aria-live": "polite"},
    h("h2", null, "If you save it"),
    refused && h("p", {className: "quiet"}, `It would be refused. ${explain(refused.problem)}`),
    !refused && !entry && h("p", {className: "quiet"}, "Nothing changes."),
    entry && name && h(Fields, {entry}),
    h(Remarks, {entry: remarked}),
    notes,
  );
}
