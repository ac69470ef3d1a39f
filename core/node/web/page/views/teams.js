// Teams: limits, a system user and nodes for the jobs of a scope.
import {Fragment, h} from "../h.js";
import {may, useApi} from "../api.js";
import {count} from "../words.js";
import {labelLines, scopeText} from "../document.js";
import {Control} from "../parts/controls.js";
import {changed, DocumentForm, Field, Lines} from "../parts/form.js";
import {List, LISTED} from "../parts/lists.js";
import {readTags} from "../parts/typed.js";

const LIMITS = [
  ["max_jobs", "Job limit"],
  ["max_running", "Concurrency limit"],
  ["max_pauses", "Pause limit"],
];
const TEXTS = [
  ["min_interval", "Minimum interval", "Between the due times of a job, such as 5m. Empty: no limit."],
  ["user", "System user", "Each node must allow this user. Empty: the user of all jobs."],
  ["description", "Description", "For example whom to ask."],
  ["name_prefix", "Only for jobs whose names begin with", ""],
];

/** @param {any} team */
const limits = ({max_jobs: most, max_running: running, max_pauses: pauses, min_interval: interval}) =>
  [most && count(most, "job"), running && `${count(running, "run")} at once`, pauses && count(pauses, "pause"), interval && `${interval} apart`].filter(Boolean).join(", ");

/** @param {{now: number}} props */
export const Teams = ({now}) =>
  h(List, {
    list: "teams",
    noun: "team",
    mayAdd: may("administrator"),
    lead: "A team gives its jobs limits, a system user and nodes. When a node is full, teams share its slots in round-robin order.",
    answer: useApi(`teams?limit=${LISTED}`, {topics: []}),
    columns: ["Team", "Jobs", "Limits", "User", "Nodes", "Changed"],
    toRow: (team) => ({
      key: team.name,
      values: {Changed: team.updated_at},
      cells: [h("a", {href: `#/settings/teams/${encodeURIComponent(team.name)}`}, team.name), scopeText(team), limits(team) || "none", team.user || "default", labelLines(team.node_tags).join(", ") || "all", changed(team, now)],
    }),
  });

/** @param {any} draft */
const toBody = async (draft) => ({
  ...Object.fromEntries(LIMITS.map(([field]) => [field, draft[field] ?? null])),
  ...Object.fromEntries(TEXTS.map(([field]) => [field, draft[field] || null])),
  node_tags: await readTags(draft.nodes, "/node_tags"),
  shares: await readTags(draft.shareLines, "/shares"),
});

/** @param {{name?: string}} props */
export const Team = ({name}) =>
  h(DocumentForm, {
    list: "teams",
    noun: "team",
    name,
    needs: "administrator",
    fresh: {name: ""},
    toDraft: (team) => ({...team, nodes: labelLines(team.node_tags), shareLines: labelLines(team.shares)}),
    toBody,
    unlabelled: "Without tags and a name prefix: the jobs with the tag team=NAME.",
    losing: ["Its jobs stay, without its limits.", "They run as the user of all jobs, on any node."],
    unaffected: "It has no job.",
    children: ({draft, set, errorOf}) => {
      const bound = (field) => ({key: field, value: draft[field] ?? "", error: errorOf(field), onChange: (event) => set({[field]: event.target.value})});
      return h(Fragment, null,
        h("div", {className: "row"}, LIMITS.map(([field, label]) => h(Control, {...bound(field), of: {label, type: "integer", default: "no limit"}, value: draft[field], onChange: (limit) => set({[field]: limit})}))),
        h(Lines, {label: "Only on nodes with these tags, one per line", placeholder: "zone=a", value: draft.nodes, error: errorOf("node_tags"), onChange: (nodes) => set({nodes})}),
        h(Lines, {label: "Quotas, one per line", help: "Empty: the default quotas.", placeholder: "call_bytes=2GiB", value: draft.shareLines, error: errorOf("shares"), onChange: (shareLines) => set({shareLines})}),
        TEXTS.map(([field, label, help]) => h(Field, {...bound(field), label, help})),
      );
    },
  });
