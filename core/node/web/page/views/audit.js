// The audit log: who changed what, the newest first.
import {Fragment, h} from "../h.js";
import {exactly} from "../words.js";
import {describe, nameless} from "../audit-entries.js";
import {differences} from "../document.js";
import {createAgain} from "../parts/deletion.js";
import {Back} from "../parts/lists.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {Change} from "../parts/table.js";
import {Button, Waiting} from "../parts/parts.js";
import {Who} from "../parts/who.js";

const KINDS = [
  ["", "anything"],
  ["job", "jobs"],
  ["job.delete", "deleted jobs"],
  ["execution", "runs"],
  ["round", "rounds"],
  ["problem", "problems"],
  ["call", "calls"],
  ["pause", "pauses"],
  ["mute", "mutes"],
  ["notifier", "notifiers"],
  ["variable", "variables"],
  ["calendar", "calendars"],
  ["lock", "locks"],
  ["team", "teams"],
  ["token", "tokens"],
  ["session", "sign-ins"],
  ["node", "nodes"],
  ["host", "hosts"],
  ["host_token", "host tokens"],
  ["snapshot", "backups"],
];
const FIELDS = [
  ["job", "Job", "any"],
  ["principal", "Who", "anybody"],
  ["before", "Until", "now"],
  ["action", "What", KINDS],
];
const NONE = {job: "", principal: "", action: "", before: ""};

/** The log has only the size and the digest of a large value. */
const isComplete = (job) => Boolean(job?.name) && !Object.values(job).some((value) => value?.sha256 && value.bytes);

function Entry({entry, now}) {
  const {text, name, href} = describe(entry);
  const changes = differences(entry.before, entry.after).map((one) => h(Change, {key: one.field, ...one}));
  const from = entry.address === "unix" ? `on ${entry.node_id} itself` : entry.address && `from ${entry.address}`;
  const again = entry.action === "job.delete" && isComplete(entry.before) && createAgain(entry.target.id, entry.before);
  return h("li", null,
    h("span", {className: "at"}, exactly(Math.floor(Date.parse(entry.at) / 1000) * 1000, now)),
    h("p", null, h("strong", null, h(Who, {principal: entry.principal || nameless(entry)})), entry.grant && h("span", {className: "quiet"}, ` (${entry.grant})`), ` ${text} `, href ? h("a", {href}, name) : name, from && h("span", {className: "quiet"}, ` ${from}`)),
    changes.length > 0 && (entry.before && entry.after ? h("div", null, changes) : h("details", null, h("summary", null, entry.after ? "With these values" : "What it was"), changes)),
    again && h("div", {className: "actions"}, h(Button, {onClick: again.onClick}, again.text)),
  );
}

export function Audit({query, now}) {
  const [filter, setFilter] = useFilter(NONE, query, "settings/audit");
  const {pages, error, older} = usePages("audit", filter, now, ["job"]);
  const entries = pages.flatMap((page) => page.entries);
  return h(Fragment, null,
    h(Back),
    h("h1", null, "Audit log"),
    h(Filters, {filter, setFilter, fields: FIELDS, now}),
    pages.length === 0 && h(Waiting, {what: "the audit log", error}),
    pages.length > 0 && entries.length === 0 && !older && h("p", {className: "none"}, "No audit entry matches."),
    h("ol", {className: "audit"}, entries.map((entry) => h(Entry, {key: entry.id, entry, now}))),
    older,
  );
}
