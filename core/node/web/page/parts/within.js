// The runs behind a bar of the overview's chart.
import {h, useState} from "../h.js";
import {useApi} from "../api.js";
import {clock, day, isOfJob, kind, result} from "../words.js";
import {Coming} from "../views/forecast.js";
import {Button, Mark} from "./parts.js";
import {RunName} from "./run-name.js";

const FIRST = 10; // rows before "Show more"
const SELECTIONS = [
  "status=failed",
  "status=timeout",
  "status=lost",
  "status=skipped",
  "status=running",
  "status=pending",
  "status=success",
];
const ORDER = ["bad", "miss", "run", "off", "good"];

/** Failed runs are asked for by themselves, because others can be thousands. */
export function Within({start, step, now}) {
  const from = Date.parse(start);
  const [limit, setLimit] = useState(FIRST);
  const range = `since=${start}&until=${new Date(from + step).toISOString()}&limit=${limit}`;
  const answers = SELECTIONS.map(
    (selection) => useApi(`executions?overview=true&${selection}&${range}`).data?.executions,
  );
  if (!answers.every(Boolean)) return null;
  const runs = answers
    .flat()
    .filter(isOfJob)
    .sort((a, b) => ORDER.indexOf(kind(a)) - ORDER.indexOf(kind(b)));
  return h(
    "section",
    {className: "within"},
    h("h2", null, `${day(from)} ${clock(from)} to ${clock(from + step)}`),
    runs.length === 0 && from + step <= now && h("p", {className: "quiet"}, "Nothing ran."),
    h(
      "ul",
      {className: "lines"},
      runs
        .slice(0, limit)
        .map((run) =>
          h(
            "li",
            {key: run.id},
            h(Mark, {of: kind(run)}),
            h(RunName, {run, among: runs}),
            h("span", {className: "quiet"}, `${clock(Date.parse(run.scheduled_time))} ${result(run, now)}`),
          ),
        ),
    ),
    runs.length > limit &&
      limit < 1000 &&
      h("p", {className: "further"}, h(Button, {onClick: () => setLimit(Math.min(1000, limit * 5))}, "Show more")),
    from + step > now && h(Coming, {from, until: from + step, now}),
  );
}
