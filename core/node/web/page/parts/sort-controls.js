// The controls that sort a table. The page's address keeps the order.
import {h, useState} from "../h.js";
import {sortKey} from "../sorting.js";
import {count} from "../words.js";
import {replaceAddress} from "./parts.js";

const FEW_ROWS = 5; // a phone offers no order for these

/** `isPartial`: the list has more rows than the page has loaded. */
export function useSort(columns, rowCount, isPartial) {
  const choices = columns.filter(Boolean).flatMap((column) => [
    [sortKey(column), column],
    [`-${sortKey(column)}`, `${column}, descending`],
  ]);
  const readQuery = () => new URLSearchParams(location.hash.split("?")[1]);
  const [order, setOrder] = useState(() => choices.find(([one]) => one === readQuery().get("sort"))?.[0] ?? "");
  const choose = (next) => {
    const query = readQuery();
    if (next) query.set("sort", next);
    else query.delete("sort");
    replaceAddress(`${location.hash.split("?")[0]}?${query}`.replace(/\?$/, ""));
    setOrder(next);
  };

  const heads = columns.map((column) => {
    const turns = [sortKey(column), `-${sortKey(column)}`];
    const turn = column ? turns.indexOf(order) : -1;
    return h(
      "th",
      {key: column, scope: "col", "aria-sort": ["ascending", "descending"][turn]},
      column
        ? h(
            "button",
            {type: "button", title: "Sort by this column", onClick: () => choose(turns[turn + 1] ?? "")},
            column,
          )
        : h("span", {className: "hidden"}, "Actions"),
    );
  });

  // A phone shows no column heads, so it gets a menu.
  const options = [["", "default"], ...choices].map(([value, text]) => h("option", {key: value, value}, text));
  const above = [
    rowCount > FEW_ROWS &&
      h(
        "label",
        {key: "menu", className: "sort-menu"},
        "Sort by",
        h("select", {value: order, onChange: ({target}) => choose(target.value)}, options),
      ),
    order &&
      isPartial &&
      h(
        "p",
        {key: "note", className: "quiet caption"},
        `Only the ${count(rowCount, "loaded row")} can be sorted. The button below the list loads more.`,
      ),
  ];
  return {order, heads, above};
}
