// The calls of a job: those that wait, run or have failed; create, retry and delete them.
import {Fragment, h, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {count, exactly, number, plain, zoneName} from "../words.js";
import {errorAt, Field} from "../parts/form.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {useValues} from "../parts/params.js";
import {act, Action, Ask, Confirm, JobLink, Mark, noted, say, Title, useRested, Waiting} from "../parts/parts.js";
import {Table} from "../parts/table.js";
import {valueText} from "../parts/values.js";
import {readComingTime} from "../parts/times.js";

const MARKS = {waiting: "open", running: "run", failed: "bad"};
const FIELDS = [
  ["status", "State", Object.keys(MARKS).map((one) => [one, one])],
  ["group", "Group", "any"],
  ["key", "Key", "any"],
];
const LINES = 200; // the newest failed calls show the error line of their output
const EVERY_MS = 5000; // no event tells of a new call

function Add({job, onClose}) {
  const [draft, setDraft] = useState({key: "", when: "", group: ""});
  const [problem, setProblem] = useState(null);
  const values = useValues(job.id, problem, {isWhole: false, hasSets: false});
  const field = (name, label, help) => h(Field, {label, help, value: draft[name], error: errorAt(problem, name), onChange: (event) => setDraft({...draft, [name]: event.target.value})});
  const send = async () => {
    const at = await readComingTime(draft.when, "/when");
    const time = at ? {at} : {delay: "0s"};
    const old = draft.key && !draft.group ? await call("GET", `jobs/${job.id}/calls/${encodeURIComponent(draft.key)}`).catch(() => null) : null; // the POST says what is wrong
    const group = draft.group || (old?.status === "waiting" && old.group);
    const answer = await call("POST", `jobs/${job.id}/calls`, {...(draft.key && {key: draft.key}), ...time, ...(group && {group}), ...values.body});
    say(`The call ${answer.keys[0]} is saved${group ? ` in the group ${group}` : ""}${answer.replaced ? ", and replaces the one with this key" : ""}.`, null, noted(answer));
  };
  const onConfirm = () =>
    send().catch((error) => {
      setProblem(error);
      throw error;
    });
  return h(Ask, {title: `Call ${job.name}`, action: "Create the call", isReady: values.isReady, onConfirm, onClose},
    field("key", "Its key", "The key of a waiting call changes that call. Empty: it gets a new one."),
    field("when", "When", `A delay such as 72h, or a time such as tomorrow 9:00 (${zoneName()}). Empty: now.`),
    field("group", "Its group", "Groups start their calls in round-robin order. Empty: a waiting call with this key keeps its group."),
    values.fields,
  );
}

/** `line`: the error line of the output of its run. */
function toRow(one, line, {onRepeat, onRemove}, now) {
  const words = one.error ? `${one.status}: ${one.error}` : one.status;
  const params = Object.entries(one.params || {}).map(([name, value]) => `${name}=${valueText(value)}`).join(", ");
  const button = (text, onClick) => h(Action, {"aria-label": `${text} ${one.key}`, onClick: () => onClick(one)}, text);
  return {
    key: `${one.status} ${one.key} ${one.execution_id}`,
    values: {Due: one.at},
    cells: [
      h(Fragment, null, one.key, one.group && h("span", {className: "quiet"}, one.group)),
      exactly(Date.parse(one.at), now),
      h(Fragment, null, h(Mark, {of: MARKS[one.status]}), one.execution_id ? h("a", {href: `#/runs/${one.execution_id}`}, words) : words, line && !words.includes(line) && h("code", {className: "clamp"}, line)),
      params && h("code", {className: "clamp"}, params),
      h("div", {className: "actions"}, one.status === "failed" && button("Retry", onRepeat), one.status !== "running" && button("Delete", onRemove)),
    ],
  };
}

/** The calls that the filter asks for. A key names one call, whatever its state. */
function useCalls(path, {key, ...filter}, now) {
  const asked = useRested(key, 300);
  const one = useApi(asked ? `${path}/${encodeURIComponent(asked)}` : null, {topics: ["run"], everyMs: EVERY_MS});
  const {pages, error, older} = usePages(path, filter, now, ["run"], {everyMs: EVERY_MS, further: "Show more"});
  if (asked) return {calls: one.data ? [one.data] : one.error?.status === 404 ? [] : null, error: one.error, older: null};
  return {calls: pages.length > 0 ? pages.flatMap((page) => page.calls) : null, error, older};
}

function List({job, query, now}) {
  const {waiting = 0, running = 0, failed = 0} = job.call_counts || {};
  const [filter, setFilter] = useFilter({status: failed > 0 ? "failed" : "waiting", group: "", key: ""}, query, `jobs/${job.name}/calls`);
  const [asked, setAsked] = useState(null); // {isAdding}, or {title, text, action, work} of a confirmation
  const path = `jobs/${job.id}/calls`;
  const {calls, error, older} = useCalls(path, filter, now);
  const change = (verb, which, done) => () => act("POST", `${path}/${verb}`, which, (answer) => say(answer.count > 0 ? `${count(answer.count, "call")} ${done}.` : "Nothing was changed: no such call is failed any more.", null, noted(answer)));
  const failures = useApi(failed > 0 ? `jobs/${job.id}/executions?status=failed&overview=true&limit=${LINES}` : null, {topics: ["run"]}).data?.executions ?? [];
  const lineOf = (one) => plain(failures.find((run) => run.id === one.execution_id)?.last_error ?? "").trim();
  const all = filter.group ? {group: filter.group} : {};
  const allWords = filter.group ? `all failed calls of ${filter.group}` : count(failed, "failed call");
  const onRepeat = ({key}) => change("repeat", {keys: [key]}, "will run again")();
  const onRemove = ({key, status}) =>
    setAsked({title: `Delete the call ${key}?`, action: "Delete it", text: "It will not run.",
      work: status === "failed" ? change("drop", {keys: [key]}, "deleted") : () => act("DELETE", `${path}/${encodeURIComponent(key)}`, undefined, () => say(`The call ${key} is deleted.`))});
  const hasMany = failed > 0 && !filter.key; // a key shows one call, which has its own buttons
  const actions = h(Fragment, null,
    hasMany && h(Action, {primary: true, onClick: () => setAsked({title: `Retry ${allWords}?`, action: "Retry them", text: "Each runs again, with its idempotency key.", work: change("repeat", all, "will run again")})}, "Retry the failed"),
    hasMany && h(Action, {onClick: () => setAsked({title: `Delete ${allWords}?`, action: "Delete them", text: "They will not run, and cannot be brought back.", work: change("drop", all, "deleted")})}, "Delete the failed"),
    h(Action, {primary: !hasMany, onClick: () => setAsked({isAdding: true})}, "New call"),
  );
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs"), " / ", h(JobLink, {name: job.name})),
    h(Title, {actions, lead: `${number(waiting)} waiting, ${number(running)} running, ${number(failed)} failed. A call starts the job at a time of its own.`}, `Calls of ${job.name}`),
    h(Filters, {filter, setFilter, fields: FIELDS, now}),
    !calls ? h(Waiting, {what: "the calls", error})
      : calls.length > 0 ? h(Table, {isPartial: Boolean(older), isPlain: true, columns: ["Key and group", "Due", "State", "Parameters", ""], rows: calls.map((one) => toRow(one, lineOf(one), {onRepeat, onRemove}, now))})
      : !older && h("p", {className: "none"}, "There is no such call. A call that has succeeded is among the runs."),
    older,
    asked?.isAdding && h(Add, {job, onClose: () => setAsked(null)}),
    asked?.work && h(Confirm, {title: asked.title, action: asked.action, otherwise: "Not now", onConfirm: asked.work, onClose: () => setAsked(null)}, h("p", null, asked.text)),
  );
}

export function Calls({name, query, now}) {
  const {data: job, error} = useApi(`jobs/${name}`, {everyMs: EVERY_MS});
  return job ? h(List, {job, query, now}) : h(Waiting, {what: `job ${name}`, error});
}
