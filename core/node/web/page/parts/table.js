// Tables that become lists on phones, and what changes look like.
import {Fragment, h} from "../h.js";
import {sortRows} from "../sorting.js";
import {field, value} from "../words.js";
import {useSort} from "./sort-controls.js";
import {WithJobNames} from "./who.js";

/**
 * `rows`: each with a key, its cells, and `values` for sortRows. A column without a name has the actions.
 * Each column needs a name of its own: a cell keeps its focus and its open dialog by that name while other columns come and go.
 * `isPlain`: cells say what they are, also without their column. `isPartial`: more rows can be loaded. `kind`: a further class.
 */
export function Table({columns, rows, isPlain = false, isPartial = false, kind = ""}) {
  const {order, heads, above} = useSort(columns, rows.length, isPartial);
  return h(Fragment, null,
    above,
    h("table", {className: `rows ${isPlain ? "plain" : ""} ${kind}`},
      h("thead", null, h("tr", null, heads)),
      h("tbody", null,
        sortRows(rows, columns, order).map(({key, cells: [first, ...others]}) =>
          h("tr", {key},
            h("th", {scope: "row"}, first),
            others.map((cell, i) => h("td", {key: columns[i + 1], className: columns[i + 1] ? undefined : "do", "data-name": (cell !== "" && columns[i + 1]) || undefined}, cell)),
          ),
        ),
      ),
    ),
  );
}

/** The options of an executor are the user's text, which stays as it is. */
const shown = (pointer, one) => (pointer.startsWith("/config") ? value(one) : h(WithJobNames, {text: value(one)}));

/** A member that has changed, as it was and as it is. */
export const Change = ({field: pointer, from, to}) =>
  h("p", {className: "change"},
    h("span", {className: "quiet"}, field(pointer)),
    from !== undefined && h("del", null, shown(pointer, from)),
    to !== undefined && h("ins", null, shown(pointer, to)),
  );
