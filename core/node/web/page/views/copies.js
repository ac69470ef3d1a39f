// Copies of autonomous jobs: those of a job, of a host and of all, and what to do with those that the cluster does not know.
import {Fragment, h, useState} from "../h.js";
import {call, may, useApi} from "../api.js";
import {source, stage} from "../cron.js";
import {count, number, when} from "../words.js";
import {JobYaml} from "../parts/job-file.js";
import {Groups, Release} from "../parts/cron.js";
import {Field} from "../parts/form.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {act, Action, Check, Confirm, explain, JobLink, Mark, say, Title, Waiting} from "../parts/parts.js";
import {Table} from "../parts/table.js";
import {BackToHosts} from "./host-tokens.js";

const NONE = {host: "", stage: "", lagging: ""};
const STAGES = ["stage", "Stage", [["", "any"], ["active", "active"], ["pending", "pending"], ["dropping", "dropping"], ["failed,stood_down", "failed or stood_down"], ["unknown,newer", "unknown or newer"]]];
const LAGGING = ["lagging", "Has the newest change", [["", "any"], ["true", "no"]]];
const ROWS = 10; // in the view of a job or a host

/** A host supplies the job, so a person reads it first. */
function Import({copy: {job_id: job, host}}) {
  const [asked, setAsked] = useState(null); // {job} or {problem}
  const [name, setName] = useState("");
  const request = {job, host, name: name || undefined};
  const preview = () => call("POST", "host-jobs/import?dry_run=true", request).then((job) => setAsked({job}));
  const look = () => preview().catch((problem) => setAsked({problem}));
  const store = () => act("POST", "host-jobs/import", request, (made) => say(`${made.name} is imported.`, {href: `#/jobs/${made.name}`, text: "See the job"}));
  return h(Fragment, null,
    h(Action, {needs: "administrator", onClick: look}, "Import"),
    asked?.job &&
      h(Confirm, {title: `Import ${asked.job.name}?`, action: "Import it", otherwise: "Not now", onConfirm: store, onClose: () => setAsked(null)},
        h("p", null, `This job comes from ${host}. Read it first: it will run on all hosts that it names.`),
        h(JobYaml, {job: asked.job}),
      ),
    asked?.problem &&
      h(Confirm, {title: "It cannot be imported", action: "Retry", otherwise: "Not now", onConfirm: preview, onClose: () => setAsked((old) => (old?.job ? old : null))},
        h("p", {className: "problem"}, explain(asked.problem)),
        h(Field, {label: "Another name, if its own is taken", value: name, onChange: ({target}) => setName(target.value)}),
      ),
  );
}

function Drop({copy}) {
  const {job_id: job, host} = copy;
  const [isAsking, setAsking] = useState(false);
  const [keeps, setKeeps] = useState(false);
  const drop = () => act("POST", "host-jobs/drop", {job, host, keep_cron_line: keeps}, () => say(`${host} has the order to drop its copy.`));
  return h(Fragment, null,
    h(Action, {needs: "administrator", onClick: () => setAsking(true)}, "Drop"),
    isAsking &&
      h(Confirm, {title: `Drop the copy on ${host}?`, action: "Drop it", onConfirm: drop, onClose: () => setAsking(false)},
        h("p", null, copy.stage === "newer" ? "The host gets the cluster's older job instead." : `The host stops running ${copy.job_name || job}, and erases it.${copy.adopted ? " Cron runs the original line again." : ""}`),
        copy.adopted && copy.stage !== "newer" && h(Check, {text: "Leave the line a comment, so that nothing runs", checked: keeps, onChange: setKeeps}),
      ),
  );
}

const isStray = (copy) => ["unknown", "newer"].includes(copy.stage);

function cellsOf(copy, now) {
  const [words, mark] = stage(copy);
  return {
    Job: copy.job_name && !["unknown", "dropping"].includes(copy.stage) ? h(JobLink, {name: copy.job_name}) : copy.job_name || copy.job_id,
    Host: h(Fragment, null, h("a", {href: `#/hosts/${copy.host}`}, copy.host), copy.host_status !== "up" && h("span", {className: "tag"}, copy.host_status)),
    Stage: h(Fragment, null, h(Mark, {of: mark}), words, copy.detail && h("div", {className: "quiet"}, copy.detail)),
    "Last report": copy.last_reported ? when(Date.parse(copy.last_reported), now) : "none",
    "": isStray(copy) && h("div", {className: "actions"}, h(Import, {copy}), h(Drop, {copy})),
  };
}

function CopyList({list = "host-jobs", filter, first, now}) {
  const {pages, error, older} = usePages(list, filter, now, ["job"], {everyMs: 5000, further: "Show more copies"}); // no event tells of a single copy
  const copies = pages.flatMap((page) => page.copies);
  const columns = [...first, "Stage", "Last report", ...(copies.some(isStray) ? [""] : [])];
  const rows = copies.map((copy) => [copy, cellsOf(copy, now)]).map(([copy, cells]) => ({key: copy.job_id + copy.host, values: {"Last report": copy.last_reported}, cells: columns.map((name) => cells[name])}));
  if (pages.length === 0) return error?.status ? h("p", {className: "problem", role: "alert"}, error.message) : h(Waiting, {what: "the copies", error});
  return h(Fragment, null, rows.length > 0 ? h(Table, {isPartial: Boolean(older), columns, rows}) : !older && h("p", {className: "none"}, Object.values(filter).some(Boolean) ? "There is no such copy." : "No host has an autonomous job yet."), older);
}

/** Where the line of an adopted job is. Only administrators read the inventory. */
function Line({job}) {
  const {data: entry} = useApi(may("administrator") ? `cron/entries/${job.cron_entry}` : null, {topics: []});
  const places = [...new Set(entry?.groups.map(source))];
  return h("p", {className: "quiet"}, "Adopted from cron", entry && h(Fragment, null, ": ", h("a", {href: `#/cron/${entry.id}`}, h("code", null, places[0] || entry.id)), places.length > 1 && ` and ${count(places.length - 1, "other line")}`), ". The line is a comment until you release it.");
}

/** The hosts of a watched job by their last results, and the jobs of its line before and after a change. */
function WatchedLine({job}) {
  const {data: entry} = useApi(may("administrator") && job.enabled ? `cron/entries/${job.cron_entry}` : null, {topics: [], everyMs: 10000});
  return h("section", null,
    h("h2", null, `A line of cron on ${count(job.copies?.all || 0, "host")}`),
    h("p", {className: "quiet"}, "The cluster only watches it. To change or stop it, edit the crontab on its hosts."),
    job.former_job && h("p", null, "Before a change, the line was ", h(JobLink, {name: job.former_job}), "."),
    job.next_job && h("p", null, "After a change, the line is ", h(JobLink, {name: job.next_job}), "."),
    entry && h(Groups, {groups: entry.groups.filter((group) => group.status === "watched")}),
  );
}

export function JobCopies({job, now}) {
  const [filter, setFilter] = useState({stage: "", lagging: ""});
  const {all = 0, lagging = 0} = job.copies || {};
  if (job.watched) return h(WatchedLine, {job});
  return h("section", null,
    h("div", {className: "title"},
      h("h2", null, `Copies on ${count(all, "host")}${lagging > 0 ? `, ${number(lagging)} ${lagging === 1 ? "lags" : "lag"}` : ""}`),
      job.cron_entry && h(Release, {which: {jobs: [job.id]}, onDone: () => void (location.hash = "#/cron")}, "Release to cron"),
    ),
    job.cron_entry && h(Line, {job}),
    all > ROWS && h(Filters, {filter, setFilter, fields: [STAGES, LAGGING], now}),
    all > 0 && h(CopyList, {list: `jobs/${job.id}/hosts`, filter: {...(all > ROWS && filter), limit: String(ROWS)}, first: ["Host"], now}),
  );
}

export const HostCopies = ({name, now}) =>
  h("section", null, h("div", {className: "title"}, h("h2", null, "Autonomous jobs"), h("a", {href: "#/host-jobs"}, "On all hosts")), h(CopyList, {filter: {host: name, limit: String(ROWS)}, first: ["Job"], now}));

export function Copies({query, now}) {
  const [filter, setFilter] = useFilter(NONE, query, "host-jobs");
  return h(Fragment, null,
    h(BackToHosts),
    h(Title, {lead: "Each host runs its copy of an autonomous job, also without the cluster. After a restore, a copy that the cluster does not know keeps running until you import or drop it."}, "Copies of autonomous jobs"),
    h(Filters, {filter, setFilter, fields: [["host", "Host", "exact name"], STAGES, LAGGING], now}),
    h(CopyList, {filter, first: ["Job", "Host"], now}),
  );
}
