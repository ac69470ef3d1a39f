// The trends of a job: results, duration, lateness and usage of each day, and its edits.
import {Fragment, h, useMemo, useState} from "../h.js";
import {useApi} from "../api.js";
import {about, count, duration, number, size, stamp, when} from "../words.js";
import {DAY, DayChart, dayName} from "../parts/day-chart.js";
import {useFilter} from "../parts/pages.js";
import {Waiting} from "../parts/parts.js";
import {Table} from "../parts/table.js";

const RANGES = ["30", "90", "400"]; // days
const RESULTS = {success: "succeeded", timeout: "timed out"};
const COUNTING = "A run counts on the day (UTC) on which it was due. A backfill or a repetition of an earlier time counts on the day on which somebody started it.";
const CHARTS = [
  ["Duration", "The median of the successes, and from the shortest to the longest. A diamond is a day with an unusual run.",
    {unit: "ms", value: (row) => row.duration_ms?.median, low: (row) => row.duration_ms.min, high: (row) => row.duration_ms?.max, hasNotes: true}],
  ["Results", "Runs that went wrong are red, skipped and cancelled ones grey.", {unit: "count", value: (row) => row.runs}],
  ["Lateness", "From the due time to the start: the median, and up to the latest.", {unit: "ms", value: (row) => row.late_ms?.median, high: (row) => row.late_ms?.max, isWhole: true}],
  ["Output", "The median of what the successes printed.", {unit: "bytes", value: (row) => row.output_bytes?.median}],
  ["CPU time", "The median of the successes.", {unit: "ms", value: (row) => row.cpu_ms?.median}],
  ["Peak memory", "The most that a run used.", {unit: "bytes", value: (row) => row.peak_memory_bytes?.max}],
].map(([title, caption, series]) => ({title, caption, series: /** @type {any} */ (series)}));

/** Each day of the answer from the first with a run or an edit, also those without runs. At least a week. */
function everyDay({since, until, days, edits}) {
  const rows = new Map(days.map((row) => [Date.parse(row.day), row]));
  const edited = edits.map(({at}) => Math.floor(Date.parse(at) / DAY) * DAY);
  const first = Math.max(Date.parse(since), Math.min(Date.parse(until) - 6 * DAY, ...rows.keys(), ...edited));
  return Array.from({length: (Date.parse(until) - first) / DAY + 1}, (_, i) => ({t: first + i * DAY, row: rows.get(first + i * DAY)}));
}

const unusualOf = (n, unusual) => (unusual > 0 ? (unusual < n ? ` (${number(unusual)} of them unusual)` : " (unusual)") : "");
const results = (row) => Object.entries(row.results).map(([name, n]) => `${number(n)} ${RESULTS[name] || name}${name === "success" ? unusualOf(n, row.unusual) : ""}`).join(", ");
const took = ({duration_ms: ms}) => (ms ? duration(ms.median) + (ms.max > ms.min ? ` (${duration(ms.min)} to ${duration(ms.max)})` : "") : "");
const runsOf = (name, t) => `#/runs?${new URLSearchParams({job: name, since: stamp(t), before: stamp(t + DAY)})}`;

/** The answer to "since when is it slower?". An edit of that day or the day before is the likely cause. */
function verdict({change, edits, days}) {
  if (!change) return days.length === 0 ? "It had no runs in these days." : "No lasting change of its duration was found in these days.";
  const since = Date.parse(change.since);
  const edit = edits.filter(({at, version}) => version > 1 && Math.abs(Date.parse(at) - since) < DAY).pop();
  return h(Fragment, null,
    h("strong", null, `${change.to_ms > change.from_ms ? "Slower" : "Faster"} since ${dayName(since)}: `),
    `it takes ${about(change.to_ms)}, and took ${about(change.from_ms)} before.`,
    edit && ` It was edited on ${dayName(Date.parse(edit.at))}, to version ${edit.version}.`,
  );
}

function Readout({name, day: {t, row}}) {
  const facts = row && [
    results(row),
    row.duration_ms && `took ${took(row)}`,
    row.late_ms && `${duration(row.late_ms.median)} late`,
    row.output_bytes && `printed ${size(row.output_bytes.median)}`,
    row.cpu_ms && `CPU ${duration(row.cpu_ms.median)}`,
    row.peak_memory_bytes && `memory ${size(row.peak_memory_bytes.max)}`,
  ];
  return h("p", {className: "readout", role: "status"},
    h("strong", null, dayName(t)),
    `: ${facts ? facts.filter(Boolean).join(" · ") : "no runs"}`,
    row && h(Fragment, null, " · ", h("a", {href: runsOf(name, t)}, "Runs that were due on this day")),
  );
}

function Days({name, days}) {
  const [isOpen, setOpen] = useState(false);
  const toRow = ({t, row}) => ({key: t, values: {Duration: row.duration_ms?.median, Lateness: row.late_ms?.median}, cells: [row.day, results(row), took(row), row.late_ms ? duration(row.late_ms.median) : "", h("a", {href: runsOf(name, t), "aria-label": `Runs due on ${row.day}`}, "Runs due")]});
  return h("details", {onToggle: ({target}) => setOpen(target.open)},
    h("summary", null, "The days as a table"),
    isOpen && h(Table, {columns: ["Day (UTC)", "Results", "Duration", "Lateness", ""], rows: days.filter(({row}) => row).reverse().map(toRow)}),
  );
}

const EditList = ({name, edits, now}) =>
  h("section", null,
    h("div", {className: "title"}, h("h2", null, "Edits, dashed in the charts"), h("a", {href: `#/jobs/${name}?versions`}, "See the changes")),
    h("p", {className: "quiet"}, edits.slice(-12).reverse().map(({at, version}) => `v${version}: ${when(Date.parse(at), now)}`).join(" · "), edits.length > 12 && ` and ${count(edits.length - 12, "older one")}`),
  );

function Charts({name, data, now}) {
  const days = useMemo(() => everyDay(data), [data]);
  const [day, setDay] = useState(null);
  const chosen = day ?? (Date.parse(data.days.at(-1).day) - days[0].t) / DAY;
  const edits = data.edits.filter(({version}) => version > 1).sort((a, b) => a.version - b.version);
  const [first, ...others] = CHARTS.filter(({series}) => data.days.some((row) => series.value(row) !== undefined));
  const chart = (one, height) => h("div", {key: one.title, className: "card"}, h(DayChart, {...one, days, edits, height, chosen, onChoose: setDay}));
  return h("div", {className: "trends"},
    h(Readout, {name, day: days[chosen]}),
    chart(first, 260),
    h("p", {className: "quiet caption"}, COUNTING),
    h("div", {className: "two"}, others.map((one) => chart(one, 160))),
    edits.length > 0 && h(EditList, {name, edits, now}),
    h(Days, {name, days}),
  );
}

export function Trends({name, query, now}) {
  const [filter, setFilter] = useFilter({days: ""}, query, `jobs/${name}/trends`);
  const range = RANGES.includes(filter.days) ? filter.days : "90";
  const {data, error} = useApi(`jobs/${name}/trends?since=${new Date(now - (Number(range) - 1) * DAY).toISOString().slice(0, 10)}`, {topics: ["job"]});
  if (!data) return h(Waiting, {what: `job ${name}`, error});
  const actions = h("div", {className: "choice", role: "radiogroup", "aria-label": "Days"},
    RANGES.map((days) => h("label", {key: days}, h("input", {type: "radio", name: "days", checked: days === range, onChange: () => setFilter({days})}), h("span", null, `${days} days`))),
  );
  return h(Fragment, null,
    h("div", {className: "title further"}, h("p", null, verdict(data)), actions),
    data.days.length > 0 && h(Charts, {key: data.since, name, data, now}),
  );
}
