// The settings of a job in words: what a person has set, and the defaults on request.
import {Fragment, h, useState} from "../h.js";
import {useApi} from "../api.js";
import {capital, parentsOf, rollout, zoneName} from "../words.js";
import {useJobFields} from "./job-file.js";
import {explain, JobLink, joined} from "./parts.js";
import {setLine, valueText} from "./values.js";

const OVERLAP = {
  forbid: "The new run is skipped",
  allow: "Both run",
  replace: "The old run is cancelled",
  queue: "One new run waits, further ones are skipped",
  queue_all: "New runs wait",
};

export const Parents = ({job}) =>
  joined(parentsOf(job).map(({name, end}) => h(Fragment, null, h(JobLink, {name}), end)), job.depends_match === "any" ? " or " : " and ");

/** What jobs share, by the field that names it: its list in the settings. */
const SHARED = {locks: "locks", exclude: "calendars", only: "calendars", notify: "notifiers"};
const links = (list, all) => joined(all.map((one) => h("a", {href: `#/settings/${list}/${encodeURIComponent(one)}`}, one)));

const SETS_SHOWN = 20;

function pipelineSettings({params, each, only_new: onlyNew, gather, outputs, skip_exit_codes: codes, approval, calls}) {
  const param = ([name, one]) => h("div", {key: name}, h("code", null, name + (one.default === undefined ? "" : `=${valueText(one.default)}`)), h("span", {className: "quiet"}, ` ${one.description || one.type}`));
  const list = (...parts) => parts.filter(Boolean).join(", ");
  return [
    params && ["/params", Object.entries(params).map(param)],
    Array.isArray(each) && ["/each", [...each.slice(0, SETS_SHOWN).map((set, i) => h("div", {key: i}, h("code", null, setLine(set)))), each.length > SETS_SHOWN && `and ${each.length - SETS_SHOWN} more`]],
    typeof each === "string" && ["/each", code(each)],
    onlyNew && ["/only_new", onlyNew.settle ? `Yes, once unchanged for ${onlyNew.settle}` : "Yes"],
    gather && ["/gather", "Yes"],
    outputs && ["/outputs", list(...(Array.isArray(outputs) ? outputs : Object.keys(outputs)))],
    codes && ["/skip_exit_codes", list(...codes)],
    approval && ["/approval", list(`By the role ${approval.role}`, approval.others_only && "not by who started it", approval.timeout && `refused after ${approval.timeout}`)],
    calls?.group_rate && ["/calls/group_rate", calls.group_rate],
    calls?.group_max_concurrent && ["/calls/group_max_concurrent", calls.group_max_concurrent],
    calls?.dependents && ["/calls/dependents", "Yes"],
  ];
}

export const code = (text) => h("code", null, text);

export const Terms = ({of}) => of.length > 0 && h("dl", null, of.map(([name, text]) => h("div", {key: name}, h("dt", null, capital(name)), h("dd", null, text))));

function expectations({min_duration: least = "", output_contains: wanted = [], output_lacks: unwanted = []} = {}) {
  const texts = (all) => joined([].concat(all).map(code));
  return [least && ["/expect/min_duration", least], wanted.length > 0 && ["/expect/output_contains", texts(wanted)], unwanted.length > 0 && ["/expect/output_lacks", texts(unwanted)]];
}

const TagLink = ([key, text]) => h("a", {href: `#/jobs?${new URLSearchParams({[`tag.${key}`]: text})}`}, `${key}=${text}`);

/** `settings` or another part of the job's view has its own words for these. */
const WORDED = ["name", "description", "schedule", "timezone", "own_timezone", "enabled", "executor", "cron_entry", "watched", "deadline", "autonomous", "depends_match", "placement", "timeout", "concurrency", "each", "gather"];

/** The fields that a person looks for, then all others that have a single value, each with its JSON pointer. */
function settings(job, {timezone, round_timezone: roundZone, home, placement_description: place}) {
  const {retry_policy: retry} = job;
  return [
    job.ping && ["/ping/grace", job.ping.grace],
    job.deadline && ["/deadline", job.deadline.includes(":") ? `${job.deadline} ${zoneName(roundZone ?? timezone)}` : `${job.deadline} after the due time`],
    ...expectations(job.expect),
    (job.placement || home) && ["/placement", place],
    job.autonomous && ["/autonomous", "The host runs it, also without the cluster"],
    rollout(job.rollout) && ["/rollout", rollout(job.rollout)],
    job.timeout && ["/timeout", job.timeout],
    retry && ["/retry_policy/max_attempts", retry.max_attempts === 1 ? "1, no further try" : `${retry.max_attempts}, the second ${retry.initial_interval} after the first`],
    job.concurrency && ["/concurrency", OVERLAP[job.concurrency]],
    Object.keys(job.tags || {}).length > 0 && ["/tags", joined(Object.entries(job.tags).map(TagLink))],
    job.depends_on?.length > 0 && ["/depends_on", h(Parents, {job})],
    ...pipelineSettings(job),
    ...Object.entries(SHARED).map(([name, list]) => job[name]?.length > 0 && [`/${name}`, links(list, job[name])]),
    ...Object.entries(job).map(([name, one]) => !WORDED.includes(name) && typeof one !== "object" && [`/${name}`, String(one)]),
  ].filter(Boolean);
}

/** A setting with the node's labels for its field and its choice. */
function labelled(setting, fields) {
  const [pointer, shown] = setting;
  const field = fields.find((one) => one.pointer === pointer);
  return [field?.label ?? pointer, field?.choice_labels?.[field.choices.indexOf(shown)] ?? shown];
}

export function JobSettings({job}) {
  const [hasDefaults, setDefaults] = useState(false);
  const file = useApi(`jobs/${job.id}/file`, {topics: ["job"]});
  const described = useJobFields();
  const error = file.error || described.error;
  if (!file.data || !described.data) return error && h("p", {className: "problem"}, `The settings could not be loaded. ${explain(error)}`);

  const shown = hasDefaults ? described.data.fields.filter((field) => !field.read_only).map((field) => field.pointer) : file.data.non_default;
  const terms = settings(Object.fromEntries(Object.entries(job).filter(([name]) => shown.includes(`/${name}`))), job);
  return h("section", null,
    h("div", {className: "title"}, h("h2", null, "Settings"), h("button", {type: "button", onClick: () => setDefaults(!hasDefaults)}, hasDefaults ? "Hide the defaults" : "Show the defaults")),
    terms.length > 0 ? h(Terms, {of: terms.map((term) => labelled(term, described.data.fields))}) : h("p", {className: "quiet"}, "All settings have their defaults."),
  );
}
