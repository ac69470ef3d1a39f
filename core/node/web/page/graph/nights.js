// Reads the grid of customers by nights. The node chooses and sorts the rows, so one request does for any list.
import {h, useEffect, useState} from "../h.js";
import {useApi} from "../api.js";
import {useWidth} from "../parts/charts.js";
import {useRested, Waiting} from "../parts/parts.js";
import {columnsIn} from "./columns.js";
import {NightGrid} from "./night-grid.js";
import {changesFor} from "./steps.js";

const NIGHTS_MAX = 14;
const [ROWS, FURTHER_ROWS, ROWS_MAX] = [12, 200, 1000];

function Section({title, noun, job, here, now}) {
  const [ref, width] = useWidth();
  const [rows, setRows] = useState(ROWS);
  const [text, setText] = useState("");
  const [size, setSize] = useState(0);
  const words = useRested(text.trim());
  const query = new URLSearchParams({
    columns: String(Math.min(NIGHTS_MAX, columnsIn(width))),
    rows: String(rows),
    ...(words && {q: words}),
    ...(here && {round: here}),
  });
  const {data: grid, error} = useApi(width ? `jobs/${job}/grid?${query}` : null, changesFor(size));
  useEffect(() => setSize(grid?.total ?? 0), [grid?.total]);

  const onMore = rows < ROWS_MAX ? () => setRows(Math.min(ROWS_MAX, rows + FURTHER_ROWS)) : null;
  return h(
    "section",
    {ref},
    h("div", {className: "title"}, h("h2", null, title), h("a", {href: `#/rounds?job=${job}`}, "All rounds")),
    (!grid || error) && h(Waiting, {what: "the rounds", error}),
    grid?.columns.length === 0 && h("p", {className: "quiet"}, "It has no round yet."),
    grid?.columns.length > 0 &&
      h(NightGrid, {grid, noun, here, hasFinder: grid.total > ROWS || text !== "", text, onFind: setText, onMore, now}),
  );
}

/** `job`: the name of a first job with `each`. `here`: the id of the round that the view shows. */
export const SetNights = ({job, here = "", now}) =>
  h(Section, {title: "Rounds of each set", noun: "set", job, here, now});

/** `job`: the name of a step with `each`. */
export const ItemNights = ({job, here = "", now}) =>
  h(Section, {title: `Items of ${job}`, noun: "item", job, here, now});

/** A first job by its name: undefined until it is known, and null if it is hidden or deleted. */
export function useFirstJob(name) {
  const {data, error} = useApi(name ? `jobs/${name}` : null, {topics: ["job"]});
  return name && !data && !error ? undefined : data;
}
