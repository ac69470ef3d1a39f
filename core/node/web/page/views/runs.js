// The runs of all jobs, the newest first.
import {Fragment, h} from "../h.js";
import {duration, isOfJob, kind, notedResult, place, when} from "../words.js";
import {foldRuns, foldWords, paramWords, sharedError} from "../run-list.js";
import {useFilter, usePages} from "../parts/pages.js";
import {Table} from "../parts/table.js";
import {Button, JobLink, Mark, Title, Waiting} from "../parts/parts.js";
import {NoSuchJob, RunFilters, trimmed, useJobs} from "../parts/run-filters.js";

const FIELDS = ["job", "tag", "status", "param", "node", "since", "before"];
const FOLDED = {first: 250, further: 1000}; // runs of a page, if frequent jobs take only a row each
const PAGE = 50;
const NONE = {job: "", tag: "", status: "", param: "", node: "", since: "", before: "", round: "", unusual: ""};

const TITLE_MAX = 500; // characters of a tooltip

const Params = ({text}) => h("span", {className: "params", title: text.slice(0, TITLE_MAX)}, text.slice(0, TITLE_MAX));

/** The result of one run, or of the runs of a folded row, with the line that says why they have failed. */
function Result({runs, mark, href, words}) {
  const line = sharedError(runs, words);
  return h(Fragment, null, h(Mark, {of: mark}), h("a", {href}, words), line && h(Fragment, null, " ", h("code", {className: "cause"}, line)));
}

/** `paramsOf`: see paramWords; null if the table has no such column. */
const toRow = (now, hasJob, paramsOf) => (run) => ({
  key: run.id,
  values: {Parameters: paramsOf?.(run), Due: run.scheduled_time, Duration: run.duration_ms},
  cells: [
    ...(hasJob ? [h(JobLink, {name: run.job_name})] : []),
    ...(paramsOf ? [paramsOf(run) && h(Params, {text: paramsOf(run)})] : []),
    when(Date.parse(run.scheduled_time), now),
    h(Result, {runs: [run], mark: run.unusual || run.warning ? "unusual" : kind(run), href: `#/runs/${run.id}`, words: notedResult(run, now)}),
    run.duration_ms === null ? "" : duration(run.duration_ms),
    place(run),
  ],
});

function toFoldedRow(runs, {param, since, before}, paramsOf, now) {
  const [{job_name: name, scheduled_time: newest, status}] = runs;
  const each = new URLSearchParams(Object.entries({param, since, before, status: status === "success" ? "" : status}).filter(([, value]) => value));
  const places = new Set(runs.map((run) => place(run)));
  const longest = Math.max(...runs.map((run) => run.duration_ms ?? 0));
  const sets = [...new Set(paramsOf ? runs.map(paramsOf) : [""])];
  const params = sets.length > 1 ? h("span", {className: "quiet"}, `${sets.length} different`) : sets[0] && h(Params, {text: sets[0]});
  return {
    key: runs[0].id,
    values: {Parameters: sets[0], Due: newest, Duration: longest},
    cells: [
      h(JobLink, {name}),
      ...(paramsOf ? [params] : []),
      when(Date.parse(newest), now),
      h(Result, {runs, mark: kind(runs[0]), href: `#/jobs/${name}/runs?${each}`, words: foldWords(runs, now)}),
      status === "skipped" ? "" : `up to ${duration(longest)}`,
      places.size === 1 ? place(runs[0]) : `${places.size} places`,
    ],
  };
}

const runsOf = (pages) => pages.flatMap((page) => page.executions).filter(isOfJob);

/** Leads to the search, with the filter of the list. */
function ToSearch({filter}) {
  const submit = (event) => {
    event.preventDefault();
    location.hash = `#/search?${new URLSearchParams(Object.entries({q: event.target.q.value, ...filter}).filter(([, value]) => value))}`;
  };
  return h("form", {className: "finder", role: "search", onSubmit: submit},
    h("input", {name: "q", type: "search", "aria-label": "Text in the output", placeholder: "Text in output", spellCheck: false}),
    h(Button, {type: "submit"}, "Search"),
  );
}

/** With `name`, it is a tab of that job. */
export function Runs({name, query, now}) {
  const [filter, setFilter] = useFilter(NONE, query, name ? `jobs/${name}/runs` : "runs");
  const jobs = useJobs();
  const folds = !name && !filter.job && !filter.round;
  const fold = (all) => (folds ? foldRuns(all) : all.map((run) => [run]));
  const furtherLimit = (read) => (fold(runsOf(read)).some((alike) => alike.length > 1) ? FOLDED.further : PAGE);
  const asked = {...trimmed(filter), ...(name && {job: name}), overview: "true", limit: String(folds ? FOLDED.first : PAGE)};
  const {pages, error, older} = usePages("executions", asked, now, ["run"], {furtherLimit});
  const runs = runsOf(pages);
  const paramsOf = runs.some((run) => Object.keys(run.params ?? {}).length > 0) ? paramWords(runs) : null;
  const rows = fold(runs).map((alike) => (alike.length > 1 ? toFoldedRow(alike, filter, paramsOf, now) : toRow(now, !name, paramsOf)(alike[0])));
  const completeSince = Date.parse(pages.at(-1)?.complete_since);
  const isCut = completeSince > 0 && (!older || Date.parse(runs.at(-1)?.scheduled_time) < completeSince);
  const shown = filter.unusual ? {...filter, status: "unusual"} : filter;
  const setShown = (next) => setFilter(next.status === "unusual" ? {...next, status: "", unusual: "true"} : {...next, unusual: ""});
  const lead = filter.round && h("button", {type: "button", onClick: () => setFilter({...filter, round: ""})}, "Show all rounds");
  return h(Fragment, null,
    !name && h(Title, {lead, actions: h(ToSearch, {filter})}, filter.round ? "Runs of one round" : "Runs"),
    h(RunFilters, {names: name ? FIELDS.slice(2) : FIELDS, filter: shown, setFilter: setShown, jobs, runs, results: [["unusual", "unusual"]], now}),
    error?.status === 404 ? h(NoSuchJob, {name: filter.job, jobs, onChoose: (job) => setFilter({...filter, job})}) : pages.length === 0 && h(Waiting, {what: "the runs", error}),
    pages.length > 0 && runs.length === 0 && !older && h("p", {className: "none"}, Object.values(filter).some(Boolean) ? "There is no such run." : "There is no run yet."),
    runs.length > 0 && h(Table, {isPartial: Boolean(older), isPlain: true, kind: "of-runs", columns: [...(name ? [] : ["Job"]), ...(paramsOf ? ["Parameters"] : []), "Due", "Result", "Duration", "Ran on"], rows}),
    isCut && h("p", {className: "quiet"}, `The list is complete only from ${when(completeSince, now)} on. Retention has deleted earlier runs.`),
    older,
  );
}
