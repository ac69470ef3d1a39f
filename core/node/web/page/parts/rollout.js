// A run on many hosts: the grid, the output of one host, equal outputs in groups, and the list of the hosts.
import {Fragment, h, useEffect, useRef, useState} from "../h.js";
import {useApi} from "../api.js";
import {STATES} from "../grid.js";
import {capital, clockSeconds, count, duration, kind, number, pattern, plain, result} from "../words.js";
import {Grid, Shape} from "./grid.js";
import {Output} from "./output-box.js";
import {usePages} from "./pages.js";
import {act, Action, Button, Confirm, joined, Mark, replaceAddress, say, sayStarted, Waiting} from "./parts.js";
import {Table} from "./table.js";

const NAMED = 12; // hosts of a group
const GROUPS = 5; // before "Show all"
const POLL_MS = 2000; // no event tells of a single host

const MISSED = ["host_absent", "host_paused", "host_lost", "rollout", "missed"]; // reasons of a run that hosts have missed

const isOpen = (run) => run.status === "running" || run.status === "pending";

/** How often the views of a run ask again. They also do when it ends, because this value changes then. */
export const polling = (run) => ({topics: [], everyMs: isOpen(run) ? POLL_MS : undefined});

const useJob = (run) => useApi(`jobs/${run.job_id}`, {topics: ["job", "cluster"]}).data;

/** Whether the hosts have decided this run by themselves. */
const isReported = (run, job) => Boolean(job?.autonomous) && run.trigger === "schedule";
const UNREPORTED = {p: "not reported yet", k: "skipped or not reported"};

/** Pause, resume, and the retry on the hosts that failed or missed the run. */
export function RolloutActions({run}) {
  const {id, hosts} = run;
  const [isAsking, setAsking] = useState(false);
  const job = useJob(run);
  const failed = hosts.failed + hosts.unknown;
  const isMissed = hosts.cancelled > 0 || (hosts.skipped > 0 && MISSED.includes(run.reason));
  const pause = () => act("POST", `executions/${id}/pause`, undefined, () => say("The run is paused. Hosts that have started will finish."));
  const resume = () => act("POST", `executions/${id}/resume`, undefined, () => say("The run continues."));
  const repeat = () => act("POST", `executions/${id}/replay`, {hosts: "failed"}, sayStarted);
  if (isOpen(run) && isReported(run, job)) return null;
  if (isOpen(run) && hosts.paused && job?.health.pause && !["manual", "replay"].includes(run.trigger)) return h("a", {className: "button", href: `#/jobs/${job.name}`}, "See the pause that holds it");
  if (isOpen(run)) return h(Action, {primary: hosts.paused, onClick: hosts.paused ? resume : pause}, hosts.paused ? "Resume" : "Pause");
  return (failed > 0 || isMissed) && h(Fragment, null,
    h(Action, {primary: true, onClick: () => setAsking(true)}, failed > 0 ? "Retry on failed hosts" : "Retry on hosts that missed it"),
    isAsking &&
      h(Confirm, {title: `Retry it on ${hosts.skipped + hosts.cancelled === 0 ? count(failed, "host") : failed > 0 ? "the hosts that failed or missed it" : "the hosts that missed it"}?`, action: "Retry it there", otherwise: "Not now", onConfirm: repeat, onClose: () => setAsking(false)},
        h("p", null, "It runs as it was, on each host where it failed or where its result is unknown. Hosts that missed it, were drained, cancelled or left out by a stop get it, too."),
      ),
  );
}

/** Ends the wait for a host that is away. */
export function GiveUp({id, host}) {
  const [isAsking, setAsking] = useState(false);
  const giveUp = () => act("POST", `executions/${id}/hosts/${encodeURIComponent(host)}/give-up`, undefined, () => say(`The run does not wait for ${host} any more.`));
  return h(Fragment, null,
    h(Action, {onClick: () => setAsking(true)}, "Give up"),
    isAsking &&
      h(Confirm, {title: `Give up ${host}?`, action: "Give it up", otherwise: "Keep waiting", onConfirm: giveUp, onClose: () => setAsking(false)},
        h("p", null, "The rollout stops waiting for it, and its locks become free. If the command has started on that host, it may still be running."),
      ),
  );
}

/** `visit` differs for each choice, which brings this part into view. */
function OneHost({run, host, visit, now}) {
  const job = useJob(run);
  const {data, error} = useApi(`executions/${run.id}/hosts?name=${encodeURIComponent(host)}`, polling(run));
  const ref = useRef(null);
  const one = data?.hosts.find((other) => other.host === host);
  const isFound = Boolean(one);
  useEffect(() => {
    ref.current?.scrollIntoView({block: "nearest"});
  }, [visit, isFound]);
  if (!one) return data ? h("p", {className: "quiet further"}, `Looking for ${host} in this run.`) : h(Waiting, {what: `host ${host}`, error});
  const attempts = Array.from({length: one.attempts ?? Number(one.status === "success")}, (_, i) => ({attempt: i + 1})); // old successes keep no details
  return h("section", {ref, className: "chosen"},
    h("div", {className: "title"},
      h("h2", null, h(Mark, {of: kind(one)}), h("a", {href: `#/hosts/${encodeURIComponent(host)}`}, host), ` ${result(one, now)}`),
      job && !job.watched && ((one.status === "unknown" && one.reason !== "restored") || one.reason === "rebooting" || (one.status === "pending" && one.reason?.startsWith("host_"))) && h(GiveUp, {id: run.id, host}),
    ),
    one.reason === "not_reported"
      ? h("p", {className: "quiet"}, "The host decides by itself, so it may have run the job. It reports the result when it is connected.")
      : h(Output, {run: {id: run.id, job_name: `${run.job_name}-${host}`, status: one.status, attempts}, host}),
  );
}

function Groups({run, link}) {
  const {data} = useApi(`executions/${run.id}/outputs?hosts=${NAMED}`, polling(run));
  const [all, setAll] = useState(false);
  if (!data?.outputs.length) return null;
  const groups = [...data.outputs].sort((a, b) => Number(a.status === "success") - Number(b.status === "success"));
  return h("section", null,
    h("h2", null, "Equal outputs"),
    h("ul", {className: "versions"},
      groups.slice(0, all ? undefined : GROUPS).map((group) =>
        h("li", {key: group.group},
          h("p", null, h(Mark, {of: kind(group)}), h("strong", null, count(group.count, "host")), ` ${result(group, 0)}`),
          h("p", {className: "quiet"}, joined(group.hosts.map(link)), group.count > group.hosts.length && ` and ${number(group.count - group.hosts.length)} more`),
          group.output ? h("pre", {className: "code", tabIndex: 0}, group.output.split("\n").map(plain).join("\n")) : h("p", {className: "quiet"}, "No output."),
          group.output_truncated && h("p", {className: "quiet"}, "This is a part of the output. Choose a host to see more."),
        ),
      ),
    ),
    groups.length > GROUPS && !all && h("p", {className: "further"}, h(Button, {onClick: () => setAll(true)}, `Show all ${groups.length} outputs`)),
    data.ungrouped > 0 && h("p", {className: "quiet further"}, `The outputs of ${count(data.ungrouped, "other host")} are in no group. Choose a host to see its own.`),
  );
}

function HostList({run, link, now}) {
  const [status, setStatus] = useState(run.hosts.failed + run.hosts.unknown > 0 ? "failed,unknown" : "");
  const [name, setName] = useState("");
  const {pages, error, older} = usePages(`executions/${run.id}/hosts`, {status, name: pattern(name)}, now, [], {...polling(run), further: "Show more hosts"});
  const rows = pages.flatMap((page) => page.hosts).map((one) => ({
    key: one.host,
    values: {Started: one.started_at, Duration: one.duration_ms},
    cells: [link(one.host), h(Fragment, null, h(Mark, {of: kind(one)}), result(one, now)), one.started_at ? clockSeconds(Date.parse(one.started_at)) : "", one.duration_ms === null ? "" : duration(one.duration_ms)],
  }));
  const options = [["", "any"], ["failed,unknown", "failed or unknown"], ...Object.values(STATES).map((one) => [one.name, one.text])];
  return h("section", null,
    h("h2", null, "Each host"),
    h("div", {className: "filters even"},
      h("label", null, "Name", h("input", {value: name, placeholder: "any", onChange: ({target}) => setName(target.value)})),
      h("label", null, "Result", h("select", {value: status, onChange: ({target}) => setStatus(target.value)}, options.map(([value, text]) => h("option", {key: value, value}, text)))),
    ),
    error && h("p", {className: "problem", role: "alert"}, capital(error.message)),
    rows.length > 0 ? h(Table, {isPartial: Boolean(older), isPlain: true, columns: ["Host", "Result", "Started", "Duration"], rows}) : pages.length > 0 && !older && h("p", {className: "none"}, "No host matches."),
    older,
  );
}

/** The states of all hosts. Their names do not change, and are most of the answer, so they are read once. */
function useGrid(run) {
  const [names, setNames] = useState([]);
  const {data} = useApi(`executions/${run.id}/grid?names=${names.length !== run.hosts.total}`, polling(run));
  useEffect(() => {
    if (data?.names) setNames(data.names);
  }, [data]);
  return {states: data?.states.slice(0, names.length) || "", names};
}

/** `first`: the host that the address names. */
export function Rollout({run, first, now}) {
  const {states, names} = useGrid(run);
  const job = useJob(run);
  const words = (letter) => (isReported(run, job) && UNREPORTED[letter]) || STATES[letter].text;
  const [{host, visit}, setChosen] = useState({host: first, visit: 0});
  const href = (name) => `#/runs/${run.id}?host=${encodeURIComponent(name)}`;
  const choose = (name, event) => {
    event?.preventDefault(); // a new address would open the view anew, without the filter of its list
    replaceAddress(href(name));
    setChosen({host: name, visit: visit + 1});
  };
  const link = (name) => h("a", {href: href(name), onClick: (event) => choose(name, event)}, name);
  if (run.hosts.total === 0) return null;
  return h(Fragment, null,
    h("section", null,
      h("h2", null, count(run.hosts.total, "host")),
      h("ul", {className: "legend"},
        Object.entries(STATES).map(([letter, {name}]) => run.hosts[name] > 0 && h("li", {key: letter}, h(Shape, {letter}), `${number(run.hosts[name])} ${words(letter)}`)),
      ),
      h(Grid, {states, names, chosen: host, onChoose: choose, words}),
    ),
    host && h(OneHost, {key: host, run, host, visit, now}),
    h(Groups, {run, link}),
    h(HostList, {run, link, now}),
  );
}
