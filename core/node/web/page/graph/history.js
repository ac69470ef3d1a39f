// Rounds as a grid: a column for each round and each missed due time, the latest at the right, and a row for each box of the graph.
import {Fragment, h, useMemo, useState} from "../h.js";
import {useApi} from "../api.js";
import {count, duration, value} from "../words.js";
import {GAPS, gapOf} from "../nights.js";
import {customerOf} from "../run-list.js";
import {useWidth} from "../parts/charts.js";
import {Button, JobLink, Mark, Waiting} from "../parts/parts.js";
import {columnsIn, EmptyCell, Gap, headingsOf, MissedHeading} from "./columns.js";
import {brief, elapsed, keyIn, markOf, roundMark, roundName, roundWords, tally, tallyWords} from "./steps.js";

const ROUNDS_MAX = 30;
const ROWS = 40; // before "Show all"
const MANY_STEPS = 300; // with more, the grid is read when a round begins or ends, not after each run

/** For each round, the steps that it has of each box. */
function cellsOf(columns, boxes, steps) {
  const ofJob = keyIn(steps);
  const boxOf = new Map(boxes.flatMap(({members}, box) => members.map((i) => [ofJob(steps[i]), box])));
  return columns.map(({round}) => {
    const cells = boxes.map(() => []);
    if (!round) return cells;
    const ofStep = keyIn(round.steps);
    for (const step of round.steps) if (ofStep(step)) cells[boxOf.get(ofStep(step))]?.push({...step});
    return cells;
  });
}

function Cell({steps, round, job, isCut, now}) {
  if (steps.length === 0) return h("td", null, h("span", {className: "hidden"}, isCut ? "not listed" : "no run"));
  const counts = tally(steps);
  const [[state]] = counts;
  const words = steps.length > 1 ? tallyWords(counts) : `${state === "success" ? "succeeded, " : ""}${brief(steps[0], now)}`;
  return h("td", null, h("a", {href: `#/rounds/${round.id}?step=${job}`, tabIndex: -1, title: words, "aria-label": words}, h(Mark, {of: markOf(state)})));
}

function Column({round, heading, longest, isHere, now}) {
  const ms = elapsed(round, now);
  const words = `${roundWords(round)}${ms === null ? "" : `, ${duration(ms)}`}`;
  return h("th", {scope: "col"},
    h("a", {href: `#/rounds/${round.id}`, title: `The round of ${roundName(round, now)} ${words}`, "aria-current": isHere ? "page" : undefined},
      heading,
      h("b", {"aria-hidden": true}, Object.values(round.params ?? {}).map(value).join(", ").slice(0, 40)),
      h("span", {className: "hidden"}, ` ${customerOf(round)} ${words}`),
      h("span", {className: "room"}, h("span", {className: `bar ${roundMark(round)}`, style: {height: `${Math.max(6, (100 * ms) / longest)}%`}})),
    ),
  );
}

function Grid({columns, hasOlder, boxes, steps, here, now}) {
  const [isAll, setAll] = useState(false);
  const cells = useMemo(() => cellsOf(columns, boxes, steps), [columns, boxes]);
  const rounds = columns.map((column) => column.round).filter(Boolean);
  const gaps = new Set(columns.filter((column) => !column.round).map((column) => gapOf(column)));
  const longest = Math.max(1, ...rounds.map((round) => elapsed(round, now)));
  const headings = headingsOf(columns.map((column) => column.scheduled_time));
  const isCut = columns.map(({round}) => round?.steps.length >= 1000);
  const row = ({label, members}, box) =>
    h("tr", {key: box},
      h("th", {scope: "row", title: label}, members.length === 1 && steps[members[0]].job_name ? h(JobLink, {name: label}) : label, members.length > 1 && h("span", {className: "tag"}, count(members.length, "step"))),
      columns.map((column, i) =>
        column.round ? h(Cell, {key: i, steps: cells[i][box], round: column.round, job: cells[i][box][0]?.job_id, isCut: isCut[i] || !steps[members[0]].job_name, now}) : h(EmptyCell, {key: i, gap: gapOf(column)}),
      ),
    );
  const heading = (column, i) =>
    column.round ? h(Column, {key: i, round: column.round, heading: headings[i], longest, isHere: column.round.id === here, now}) : h(MissedHeading, {key: i, column, lines: headings[i]});
  return h(Fragment, null,
    h("table", {className: "history"},
      h("thead", null, h("tr", null, h("th", {scope: "col"}, `Total time, up to ${duration(longest)}`), columns.map(heading))),
      h("tbody", null, boxes.slice(0, isAll ? undefined : ROWS).map(row)),
    ),
    h("p", {className: "legend caption quiet"},
      h("span", null, `${hasOlder ? "The last " : ""}${count(rounds.length, "round")} by due time, the newest at the right.`, isCut.includes(true) && " The grid has the first 1,000 steps of each."),
      [...gaps].map((gap) => h("span", {key: gap}, h(Gap, {of: gap}), GAPS[gap])),
    ),
    boxes.length > ROWS && !isAll && h("p", {className: "further"}, h(Button, {onClick: () => setAll(true)}, "Show all steps")),
  );
}

/** The rounds with a step of `job`. `here` is the id of the one that the view shows. */
export function History({job, boxes, steps, here = "", now}) {
  const [ref, width] = useWidth();
  const limit = Math.min(ROUNDS_MAX, columnsIn(width));
  const {data, error} = useApi(width ? `jobs/${job}/grid?steps=true&columns=${limit}` : null, {topics: steps.length > MANY_STEPS ? ["round"] : ["run", "round"]});
  const columns = useMemo(() => data && data.columns.slice(0, limit).reverse(), [data, limit]);
  const name = steps.find((step) => step.job_id === job)?.job_name || job;
  const hasOthers = steps.filter((step) => step.parents.length === 0).length > 1; // each first job has rounds of its own
  return h("section", {ref},
    h("div", {className: "title"}, h("h2", null, hasOthers ? `Rounds of ${name}` : "Rounds"), h("a", {href: `#/rounds?job=${name}`}, "All rounds")),
    !columns ? error && h(Waiting, {what: "the rounds", error}) : columns.length === 0 ? h("p", {className: "quiet"}, "It has no round yet.") : h(Grid, {columns, hasOlder: data.has_older, boxes, steps, here, now}),
  );
}
