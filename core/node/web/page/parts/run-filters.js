// The filters that the list of runs and the search in their output share.
import {Fragment, h} from "../h.js";
import {useApi} from "../api.js";
import {value as valueWords} from "../words.js";
import {Fold, joined} from "./parts.js";
import {TimeInput} from "./times.js";

const OFFERED = 1000; // jobs whose names and tags the fields offer
const OFFERED_LENGTH = 100; // characters of a parameter that its field offers
const SINCE = ["1 hour ago", "24 hours ago", "7 days ago", "30 days ago"];
const RESULTS = [["", "any"], ["failed,timeout,lost", "any failure"], ...["failed", "timeout", "lost", "skipped", "cancelled", "success", "running", "pending"].map((status) => [status, status])];

export const useJobs = () => useApi(`jobs?fields=name,tags&limit=${OFFERED}`, {topics: [], everyMs: 600000}).data?.jobs || [];

/** The filter without the blanks that a paste leaves around its texts. */
export const trimmed = (filter) => Object.fromEntries(Object.entries(filter).map(([name, text]) => [name, text.trim()]));

function offeredParams(runs) {
  const pairs = runs.flatMap((run) => Object.entries(run.params ?? {}).map(([name, one]) => `${name}=${valueWords(one)}`));
  return [...new Set(pairs.filter((pair) => pair.length <= OFFERED_LENGTH))].slice(0, OFFERED).sort();
}

/** `names`: which fields. `results`: further choices of the result. `runs`: their parameters are offered. */
export function RunFilters({names, filter, setFilter, jobs, runs = [], results = [], now}) {
  const common = (name) => ({value: filter[name], onChange: ({target}) => setFilter({...filter, [name]: target.value})});
  const text = (name, placeholder, offers = [], control = /** @type {any} */ ("input"), more = {}) =>
    h(Fragment, null,
      h(control, {...common(name), placeholder, list: `offers-${name}`, autoComplete: "off", spellCheck: false, ...more}),
      h("datalist", {id: `offers-${name}`}, offers.map((value) => h("option", {key: value, value}))),
    );
  const time = (name, placeholder, offers) => text(name, placeholder, offers, TimeInput, {now});
  const choice = (name, options) =>
    h("select", common(name), [...options, ...(options.some(([value]) => value === filter[name]) ? [] : [[filter[name], filter[name]]])].map(([value, words]) => h("option", {key: value, value}, words)));
  const tags = [...new Set(jobs.flatMap((job) => Object.entries(job.tags).map((tag) => tag.join("="))))].sort();
  const fields = {
    job: () => ["Job", text("job", "any", jobs.map((job) => job.name))],
    tag: () => ["Tag", choice("tag", [["", "any"], ...tags.map((tag) => [tag, tag])])],
    status: () => ["Result", choice("status", [...RESULTS, ...results])],
    param: () => ["Parameter", text("param", "name=value", offeredParams(runs))],
    node: () => ["Node", text("node", "any")],
    host: () => ["Host", text("host", "any")],
    since: () => ["Since", time("since", "any time", SINCE)],
    before: () => ["Until", time("before", "now")],
  };
  return h("div", {className: "filters even"}, h(Fold, {values: names.map((name) => filter[name])}), names.map((name) => h("label", {key: name}, ...fields[name]())));
}

/** Offers the jobs whose names have what was typed. */
export function NoSuchJob({name, jobs, onChoose}) {
  const like = jobs.filter((job) => job.name.toLowerCase().includes(name.trim().toLowerCase())).slice(0, 8);
  return h("p", {className: "quiet"}, "No job has this name. ", like.length > 0 && "Choose one: ", joined(like.map((job) => h("button", {type: "button", onClick: () => onChoose(job.name)}, job.name))));
}
