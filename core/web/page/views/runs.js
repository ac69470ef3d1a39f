// The runs of all jobs, the newest first.
import {Fragment, h} from "../h.js";
import {duration, kind, owner, place, result, when} from "../words.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {Table} from "../parts/table.js";
import {Mark, Waiting} from "../parts/parts.js";

const RESULTS = [
  ["", "any"],
  ["failed", "failed"],
  ["timeout", "timed out"],
  ["lost", "lost"],
  ["skipped", "skipped"],
  ["cancelled", "cancelled"],
  ["success", "succeeded"],
  ["running", "running"],
  ["pending", "waiting"],
];
const FIELDS = [
  ["job", "Job", "any"],
  ["status", "Result", RESULTS],
  ["node", "Node", "any"],
  ["before", "Before", "now"],
];
const NONE = {job: "", status: "", node: "", before: "", round: ""};

const Owner = ({run}) => {
  const {name, href, isNotifier} = owner(run);
  return h(Fragment, null, h("a", {href}, name), isNotifier && h("span", {className: "quiet"}, "a message"));
};

const toRow = (now) => (run) => ({
  key: run.id,
  cells: [
    h(Owner, {run}),
    when(Date.parse(run.scheduled_time), now),
    h(Fragment, null, h(Mark, {of: kind(run)}), h("a", {href: `#/runs/${run.id}`}, result(run, now))),
    run.duration_ms === null ? "" : duration(run.duration_ms),
    place(run),
  ],
});

export function Runs({query, now}) {
  const [filter, setFilter] = useFilter(NONE, query, "runs");
  const {pages, error, older} = usePages("executions", filter, now, ["run"]);
  const runs = pages.flatMap((page) => page.executions);
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs")),
    h("h1", null, filter.round ? "Runs of one round" : "Runs"),
    filter.round && h("p", {className: "lead"}, h("button", {type: "button", onClick: () => setFilter({...filter, round: ""})}, "Show all rounds")),
    h(Filters, {filter, setFilter, fields: FIELDS, now}),
    error?.status === 404 ? h("p", {className: "quiet"}, "No job has this name.") : pages.length === 0 && h(Waiting, {what: "the runs", error}),
    pages.length > 0 && runs.length === 0 && !older && h("p", {className: "quiet"}, "There is no such run."),
    runs.length > 0 && h(Table, {isPlain: true, columns: ["Job", "Due", "Result", "Took", "Ran on"], rows: runs.map(toRow(now))}),
    older,
  );
}
