// An adoption: its preview, the order, and how the hosts follow.
import {Fragment, h, useEffect, useState} from "../h.js";
import {call, useAccess} from "../api.js";
import {lines, TO_ADOPT} from "../cron.js";
import {count, number} from "../words.js";
import {Groups, onHosts, Schedule} from "../parts/cron.js";
import {Action, Button, Check, explain, JobLink, notDone, Title, Waiting} from "../parts/parts.js";

const ROWS = 50; // entries before "Show more"
const POLL_MS = 2000;
const NAMED_MAX = 1000; // entries in one request

const preview = (request) => call("POST", "cron/adopt?dry_run=true", request);
const hasWork = (entry) => lines([entry], TO_ADOPT) > 0;
const hasFailed = (entry) => lines([entry], ["failed", "stood_down"]) > 0 || Boolean(entry.job?.error);

function requestOf(query) {
  const {entries, host, search, user} = Object.fromEntries(query);
  return {...(entries ? {entries: entries.split(",")} : {all: true, search, user}), ...onHosts(host)};
}

function Entries({entries, words, now}) {
  const [shown, setShown] = useState(ROWS);
  return h(Fragment, null,
    h("ul", {className: "troubles"},
      entries.slice(0, shown).map((entry) =>
        h("li", {key: entry.id, className: "planned"},
          h("div", null,
            h("p", null, h("code", null, entry.command)),
            h(Schedule, {entry, now}),
            h("p", {className: "quiet"}, `as ${entry.user}`, entry.job && (entry.job.id ? h(Fragment, null, ", job ", h(JobLink, {name: entry.job.name})) : `, new job ${entry.job.name}`)),
            entry.job?.once && h("p", {className: "quiet"}, "The job runs once, on any of its hosts, and needs the cluster."),
            entry.job?.guarded && h("p", {className: "quiet"}, "Exit code 1 without output is no failure."),
            entry.job?.observe_guards && h("p", {className: "quiet"}, "Exit code 1 without output is no failure if a guard of the line causes it."),
            entry.job?.hides_errors && h("p", {className: "quiet"}, "Exit code 1 is a failure also if a test, flock -n or grep causes it, because the line redirects its errors."),
            entry.job?.error && h("p", {className: "problem"}, entry.job.error),
          ),
          h("div", null, h(Groups, {groups: entry.groups, words})),
        ),
      ),
    ),
    entries.length > shown && h("p", {className: "further"}, h(Button, {onClick: () => setShown(shown + ROWS)}, `Show more of the other ${number(entries.length - shown)}`)),
  );
}

/** `ordered`: the entries as the order has left them. It asks again while a host has not followed. */
function Progress({ordered, hosts, onNext, now}) {
  const [entries, setEntries] = useState(ordered);
  const [tries, setTries] = useState(0);
  const open = lines(entries, ["adopting"]);
  useEffect(() => {
    if (open === 0) return undefined;
    const ask = async () => {
      const ids = entries.filter((entry) => lines([entry], ["adopting"]) > 0).slice(0, NAMED_MAX).map((entry) => entry.id);
      const fresh = new Map((await preview({entries: ids, hosts}).catch(() => ({entries: []}))).entries.map((entry) => [entry.id, entry]));
      setEntries(entries.map((entry) => fresh.get(entry.id) || entry));
      setTries(tries + 1);
    };
    const timer = setTimeout(ask, POLL_MS);
    return () => clearTimeout(timer);
  }, [tries]);
  const done = lines(entries, ["adopted"]);
  const total = done + open + lines(entries, TO_ADOPT);
  const lead = open > 0 ? "Each host follows within a minute, or when it is back. You can leave this page." : done < total ? "The other lines are not adopted. The list says why." : entries.some((entry) => entry.job?.once) ? "The jobs run them." : "The agents run them, also without the cluster.";
  return h(Fragment, null,
    h(Title, {lead, actions: h(Fragment, null, onNext && h(Button, {onClick: onNext}, "Preview the rest"), h("a", {className: "button primary", href: "#/cron"}, "Back to the list"))},
      h("span", {role: "status"}, `${number(done)} of ${count(total, "line")} adopted`),
    ),
    open > 0 && h("progress", {className: "whole", max: total, value: done, "aria-label": "Adopted lines"}),
    h(Entries, {entries: [...entries.filter(hasFailed), ...entries.filter((entry) => !hasFailed(entry))], words: {}, now}),
  );
}

function Preview({plan, request, problem, onChange, onAdopt, now}) {
  const work = plan.entries.filter(hasWork);
  const others = plan.entries.filter((entry) => !hasWork(entry));
  const many = count(lines(work, TO_ADOPT), "line");
  const lead = work.length > 0 && `Nothing has changed yet. The result is ${count(work.length, "job")}. Each line becomes a comment in its crontab, and ${request.once ? "the job runs" : "the host's agent runs it"} at the same times. Stopping cron will not stop it. A release restores the line.`;
  const hasStopped = plan.entries.some((entry) => entry.groups.some((group) => group.reason === "cron_stopped"));
  const mayRunOnce = request.entries && work.length > 0 && work.every((entry) => entry.count > 1 && !entry.job?.id);
  return h(Fragment, null,
    h(Title, {lead, actions: work.length > 0 && h(Action, {primary: true, onClick: onAdopt}, `Adopt ${many}`)}, work.length > 0 ? `Adopt ${many}?` : "There is nothing to adopt"),
    problem && h("p", {className: "notice", role: "alert"}, notDone(problem)),
    plan.more && h("p", {className: "notice"}, "This is as much as one order takes. You can adopt the rest afterwards."),
    mayRunOnce && h(Check, {text: "Run it once, on any of these hosts; this needs the cluster", checked: Boolean(request.once), onChange: (once) => onChange({once})}),
    hasStopped && h(Check, {text: "Also adopt on hosts whose cron is not running", checked: Boolean(request.force), onChange: (force) => onChange({force})}),
    work.length > 0 && h(Entries, {entries: work, words: {adoptable: "will be adopted"}, now}),
    others.length > 0 && h("section", null, h("h2", null, `${count(others.length, "entry stays", "entries stay")} unchanged`), h(Entries, {entries: others, words: {}, now})),
  );
}

export function Adopt({query, now}) {
  const [request, setRequest] = useState(() => requestOf(query));
  const [state, setState] = useState(/** @type {{plan?: any, problem?: any, ordered?: any[]}} */ ({}));
  const {plan, problem, ordered} = state;
  const hasAccess = useAccess();
  const look = (problem = null) => preview(request).then((plan) => setState({plan, problem}), (problem) => setState({problem}));
  useEffect(() => {
    if (hasAccess && !ordered) look();
  }, [hasAccess]);
  const change = (more) => {
    const next = {...request, ...more};
    return preview(next).then((plan) => (setRequest(next), setState({plan})), (problem) => setState({plan, problem}));
  };
  const adopt = () => {
    const ids = new Set(plan.entries.filter(hasWork).map((entry) => entry.id));
    return call("POST", "cron/adopt", {...request, digest: plan.digest}).then((answer) => setState({plan, ordered: answer.entries.filter((entry) => ids.has(entry.id))}), look);
  };
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/cron"}, "Cron")),
    ordered
      ? h(Progress, {ordered, hosts: request.hosts, onNext: plan.more && (() => look()), now})
      : plan
        ? h(Preview, {plan, request, problem, onChange: change, onAdopt: adopt, now})
        : problem
          ? h(Title, {lead: explain(problem)}, "There is no preview")
          : h(Waiting, {what: "the preview", error: null}),
  );
}
