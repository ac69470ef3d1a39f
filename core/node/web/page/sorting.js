// The order of a table's rows. Pure functions. An order is the key of a column, with a leading "-" if it is descending, or "".

const collator = new Intl.Collator("en", {numeric: true});

/** "Last used" is "last_used" in the page's address. */
export const sortKey = (column) => column.toLowerCase().replace(/\W+/g, "_");

/** The text of a cell. A link to a job has no children, only the name. */
function textOf(cell) {
  if (Array.isArray(cell)) return cell.map(textOf).join("");
  if (cell?.props) return textOf(cell.props.children ?? cell.props.name);
  return ["string", "number"].includes(typeof cell) ? String(cell) : "";
}

/**
 * A row's `values` has the time or number behind a cell, by the name of its column. Other cells are sorted by their text.
 * Rows without a value come last in both directions, and equal rows keep their order.
 */
export function sortRows(rows, columns, order) {
  const index = columns.findIndex((column) => column && sortKey(column) === order.replace(/^-/, ""));
  if (index < 0) return rows;

  const column = columns[index];
  const valueOf = ({values = {}, cells}) => (column in values ? (values[column] ?? "") : textOf(cells[index]));
  const sign = order.startsWith("-") ? -1 : 1;
  const compare = (a, b) => {
    if (a === "" || b === "") return Number(a === "") - Number(b === "");
    return sign * (typeof a === "number" ? a - b : collator.compare(a, b));
  };
  return rows
    .map((row) => ({row, value: valueOf(row)}))
    .sort((a, b) => compare(a.value, b.value))
    .map(({row}) => row);
}
