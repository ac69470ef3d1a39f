// The lists of the settings.
import {Fragment, h} from "../h.js";
import {manages} from "../api.js";
import {labelLines} from "../document.js";
import {capital} from "../words.js";
import {Title, Waiting} from "./parts.js";
import {Table} from "./table.js";

export const Back = ({list}) =>
  h("p", {className: "back"}, h("a", {href: "#/settings"}, "Settings"), list && h(Fragment, null, " / ", h("a", {href: `#/settings/${list}`}, capital(list))));

export const LISTED = 1000; // the most that the API gives at once

/** The jobs that a variable, notifier, calendar or lock serves. */
export const served = (one) => labelLines(one.tags).join(", ") || "all";

/** A list of the settings. `answer`: what useApi gave; `toRow` makes a row of an item. */
export function List({list, noun, lead, mayAdd = manages(), actions = null, adder = null, answer: {data, error}, columns, toRow}) {
  if (!data) return h(Waiting, {what: `the ${list}`, error});
  const rows = data[list].map(toRow);
  return h(Fragment, null,
    h(Back),
    h(Title, {lead, actions: adder || (mayAdd && h(Fragment, null, actions, h("a", {className: "button primary", href: `#/new/${noun}`}, `New ${noun}`)))}, capital(list)),
    rows.length > 0 ? h(Table, {columns, rows}) : h("p", {className: "none"}, `There is no ${noun} yet.`),
    data.next_cursor && h("p", {className: "quiet"}, `These are the first ${LISTED}. `, h("code", null, `chronosctl ${noun} list`), " shows all."),
  );
}
