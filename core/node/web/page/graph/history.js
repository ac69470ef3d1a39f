// Earlier rounds as a grid: a column for each round, the newest at the right, and a row for each box of the graph.
import {Fragment, h, useMemo, useState} from "../h.js";
import {useApi} from "../api.js";
import {count, duration, value} from "../words.js";
import {useWidth} from "../parts/charts.js";
import {Button, JobLink, Mark, Waiting} from "../parts/parts.js";
import {columnsIn, headingsOf} from "./columns.js";
import {brief, elapsed, keyIn, markOf, roundMark, roundName, roundWords, tally, tallyWords, valueWords} from "./steps.js";

const ROUNDS_MAX = 30;
const ROWS = 40; // before "Show all"
const MANY_STEPS = 300; // with more, the grid is read when a round begins or ends, not after each run

/** For each round, the steps that it has of each box. */
function cellsOf(rounds, boxes, steps) {
  const ofJob = keyIn(steps);
  const boxOf = new Map(boxes.flatMap(({members}, box) => members.map((i) => [ofJob(steps[i]), box])));
  return rounds.map((round) => {
    const cells = boxes.map(() => []);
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
      h("span", {className: "hidden"}, ` ${valueWords(round)} ${words}`),
      h("span", {className: "room"}, h("span", {className: `bar ${roundMark(round)}`, style: {height: `${Math.max(6, (100 * ms) / longest)}%`}})),
    ),
  );
}

function Grid({rounds, hasOlder, boxes, steps, here, now}) {
  const [isAll, setAll] = useState(false);
  const cells = useMemo(() => cellsOf(rounds, boxes, steps), [rounds, boxes]);
  const longest = Math.max(1, ...rounds.map((round) => elapsed(round, now)));
  const headings = headingsOf(rounds.map((round) => round.scheduled_time));
  const isCut = rounds.map((round) => round.steps.length >= 1000);
  const row = ({label, members}, box) =>
    h("tr", {key: box},
      h("th", {scope: "row", title: label}, members.length === 1 && steps[members[0]].job_name ? h(JobLink, {name: label}) : label, members.length > 1 && h("span", {className: "tag"}, count(members.length, "step"))),
      rounds.map((round, i) => h(Cell, {key: round.id, steps: cells[i][box], round, job: cells[i][box][0]?.job_id, isCut: isCut[i] || !steps[members[0]].job_name, now})),
    );
  return h(Fragment, null,
    h("table", {className: "history"},
      h("thead", null, h("tr", null, h("th", {scope: "col"}, `Total time, up to ${duration(longest)}`), rounds.map((round, i) => h(Column, {key: round.id, round, heading: headings[i], longest, isHere: round.id === here, now})))),
      h("tbody", null, boxes.slice(0, isAll ? undefined : ROWS).map(row)),
    ),
    h("p", {className: "caption quiet"}, `${hasOlder ? "The last " : ""}${count(rounds.length, "round")}, the newest at the right.`, isCut.includes(true) && " The grid has the first 1,000 steps of each."),
    boxes.length > ROWS && !isAll && h("p", {className: "further"}, h(Button, {onClick: () => setAll(true)}, "Show all steps")),
  );
}

/** The rounds with a step of `job`. `here` is the id of the one that the view shows. */
export function History({job, boxes, steps, here = "", now}) {
  const [ref, width] = useWidth();
  const limit = Math.min(ROUNDS_MAX, columnsIn(width));
  const {data, error} = useApi(width ? `rounds?job=${job}&steps=true&limit=${limit}` : null, {topics: steps.length > MANY_STEPS ? ["round"] : ["run", "round"]});
  const rounds = useMemo(() => data && data.rounds.slice(0, limit).reverse(), [data, limit]);
  const name = steps.find((step) => step.job_id === job)?.job_name || job;
  const hasOthers = steps.filter((step) => step.parents.length === 0).length > 1; // each first job has rounds of its own
  return h("section", {ref},
    h("div", {className: "title"}, h("h2", null, hasOthers ? `Rounds of ${name}` : "Rounds"), h("a", {href: `#/rounds?job=${name}`}, "All rounds")),
    !rounds ? error && h(Waiting, {what: "the rounds", error}) : rounds.length === 0 ? h("p", {className: "quiet"}, "It has no round yet.") : h(Grid, {rounds, hasOlder: Boolean(data.next_cursor), boxes, steps, here, now}),
  );
}
