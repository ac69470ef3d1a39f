// Which run printed a text. The matches appear as the nodes find them.
import {Fragment, h, useEffect, useState} from "../h.js";
import {send, useAccess, useApi} from "../api.js";
import {capital, count, kind, size, told, when} from "../words.js";
import {parseExact} from "../document.js";
import {useFilter} from "../parts/pages.js";
import {Button, Check, explain, Mark, useRested} from "../parts/parts.js";
import {runName} from "../parts/run-name.js";
import {NoSuchJob, RunFilters, trimmed, useJobs} from "../parts/run-filters.js";
import {useTimeFilter} from "../parts/times.js";
import {stateWord} from "../graph/steps.js";

const LIMIT = "500"; // matches
const PER_OUTPUT = "5";
const FIELDS = ["job", "tag", "status", "param", "node", "host", "since", "before"];
const NONE = {q: "", job: "", tag: "", status: "", param: "", node: "", host: "", since: "", before: "", case: ""};
const NOTHING = {matches: [], progress: null, end: null, error: null, isOver: false};

/** Gives the items of the stream to `onItems`, as many at once as have come. */
async function readItems(path, signal, onItems) {
  const reader = (await send("GET", path, {signal})).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    const {value, done} = await reader.read();
    if (done) return;
    const lines = (rest + value).split("\n");
    rest = lines.pop();
    onItems(lines.filter((line) => line.startsWith("data: ")).map((line) => parseExact(line.slice(6))));
  }
}

const take = (state, item) => (item.type === "match" ? {...state, matches: [...state.matches, item]} : {...state, progress: item, end: item.type === "end" ? item : null});

/** The end of the connection cancels the search. Each `turn` searches again. */
function useSearch(path, turn) {
  const [state, setState] = useState({...NOTHING, stop: () => {}});
  const hasAccess = useAccess();
  useEffect(() => {
    if (!path || !hasAccess) return undefined;
    const control = new AbortController();
    const change = (how) => control.signal.aborted || setState(how);
    const finish = (error = null) => change((old) => ({...old, error, isOver: true}));
    const stop = () => {
      finish();
      control.abort();
    };
    setState({...NOTHING, stop});
    readItems(path, control.signal, (items) => change((old) => items.reduce(take, old))).then(() => finish(), finish);
    return () => control.abort();
  }, [path, turn, hasAccess]);
  return state;
}

/** The matches of each output together. */
function byOutput(matches) {
  const groups = new Map();
  for (const match of matches) {
    const key = [match.execution_id, match.host, match.attempt].join();
    groups.set(key, [...(groups.get(key) || []), match]);
  }
  return [...groups];
}

const link = ({execution_id: id, line, attempt, host, in_error: isError}, find) => `#/runs/${id}?${new URLSearchParams(Object.entries({line: !isError && line, attempt, host, find: !isError && find}).filter(([, value]) => value))}`;

function Line({match, text}) {
  const characters = [...match.text];
  const part = (from, to) => characters.slice(from, to).join("");
  const [from, to] = [match.match_start, match.match_start + match.match_length];
  return h("li", null, h("a", {href: link(match, text)}, h("code", {className: "quiet"}, match.in_error ? "error" : match.line), h("code", null, part(0, from), h("mark", null, part(from, to)), part(to))));
}

/** `among`: the first match of each output. */
function Found({matches, among, text, now}) {
  const [{status, time, host, node, attempt}] = matches;
  const facts = [when(Date.parse(time), now), status === "unknown" ? status : stateWord({status}), host || node, attempt > 1 && `attempt ${attempt}`];
  return h("li", null,
    h("p", null, h(Mark, {of: kind({status})}), h("a", {href: link(matches[0], text)}, runName(matches[0], among)), h("span", {className: "quiet"}, facts.filter(Boolean).join(", "))),
    h("ul", null, matches.map((match) => h(Line, {key: match.in_error ? "error" : match.line, match, text}))),
  );
}

function summary({matches, progress, end, isOver}, outputs, now) {
  const found = matches.length > 0 ? `${count(matches.length, "line")} in ${count(outputs, "output")}.` : "";
  if (end) return `${found || "Nothing found."} Searched ${size(end.bytes)} of ${count(end.runs, "run")}.`;
  const back = progress?.time ? ` back to ${when(Date.parse(progress.time), now)}` : "";
  return isOver ? `${found} The search stopped before its end${back && `, having come${back}`}.` : `${found} Searching${back} ...`;
}

function Results({search, text, now}) {
  const groups = byOutput(search.matches);
  const among = groups.map(([, [first]]) => first);
  const gaps = search.end?.gaps || [];
  const isSerious = gaps.some(({reason}) => reason === "node_away" || reason === "error") || groups.length === 0;
  return h(Fragment, null,
    h("p", {role: "status"}, summary(search, groups.length, now), " ", !search.isOver && h("button", {type: "button", onClick: search.stop}, "Stop")),
    gaps.length > 0 && h("ul", {className: isSerious ? "gaps notice" : "gaps quiet"}, gaps.map(({reason, message}) => h("li", {key: message}, reason === "limit" ? `These are the newest ${LIMIT} lines. Narrow the search to see others.` : reason === "per_output" ? `Of each output, the first ${PER_OUTPUT} lines are here. Choose one to see all.` : capital(told(message))))),
    h("ul", {className: "found"}, groups.map(([key, matches]) => h(Found, {key, matches, among, text, now}))),
  );
}

/** With `name`, it is a tab of that job. */
export function Search({name: job, query, now}) {
  const [filter, setFilter] = useFilter(NONE, query, job ? `jobs/${job}/search` : "search");
  const [text, setText] = useState(filter.q);
  const [asked, setAsked] = useState(now); // times such as "1 hour ago" count from here
  const jobs = useJobs();
  const hasHosts = useApi("hosts?limit=1", {topics: []}).data?.counts.all > 0;
  const [wider] = useState(() => (query.get("round") ? "all rounds" : query.get("unusual") && "usual runs, too")); // filters that only the list of runs has
  const {case: hasCase, ...others} = trimmed(filter);
  const range = useTimeFilter(filter, now, asked);
  const parameters = {...others, before: "", ...range.times, ...(job && {job})};
  const all = Object.entries({...parameters, ignore_case: hasCase ? "" : "true", limit: LIMIT, per_output: PER_OUTPUT}).filter(([, value]) => value);
  const wanted = others.q && range.isReady ? `${asked} search?${new URLSearchParams(all)}` : "";
  const [turn, path] = useRested(wanted, 300).split(" ");
  const search = useSearch(path, turn);
  const submit = (event) => {
    event.preventDefault();
    setFilter({...filter, q: text});
    setAsked(now);
  };
  const refusal = search.error?.status;
  return h(Fragment, null,
    !job && h("p", {className: "back"}, h("a", {href: "#/runs"}, "Runs")),
    !job && h("h1", null, "Search in output"),
    h("form", {className: "query", role: "search", onSubmit: submit},
      h("input", {type: "search", value: text, "aria-label": "Text in the output", placeholder: "no space left on device", autoFocus: !filter.q, spellCheck: false, onChange: ({target}) => setText(target.value)}),
      h(Button, {primary: true, type: "submit"}, "Search"),
      h(Check, {text: "Match case", checked: Boolean(hasCase), onChange: (isOn) => setFilter({...filter, case: isOn ? "true" : ""})}),
    ),
    h(RunFilters, {names: FIELDS.slice(job ? 2 : 0).filter((name) => name !== "host" || hasHosts || filter.host), filter, setFilter, jobs, now}),
    wider && h("p", {className: "quiet"}, `The search covers ${wider}.`),
    !path && range.error && h("p", {className: "problem", role: "alert"}, `Not searched. ${explain(range.error)}`),
    !path && !range.error && h("p", {className: "quiet"}, "Finds plain text in the kept output and the errors of all runs, the newest first."),
    path && refusal === 404 && filter.job && search.error.subject?.kind === "job"
      ? h(NoSuchJob, {name: filter.job, jobs, onChoose: (job) => setFilter({...filter, job})})
      : path && (refusal ? h("p", {className: "problem", role: "alert"}, `Not searched: ${explain(search.error)}`) : h(Results, {search, text: others.q, now})),
  );
}
