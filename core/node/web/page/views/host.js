// One host: what it is, what ran on it, and what an operator can do with it.
import {Fragment, h, useState} from "../h.js";
import {call, may, useApi} from "../api.js";
import {labelLines, mergePatch} from "../document.js";
import {count, duration, hostMark, kind, pairs, result, when} from "../words.js";
import {ConfirmChange} from "../parts/effects.js";
import {errorAt, Lines} from "../parts/form.js";
import {MuteDialog} from "../parts/mutes.js";
import {usePages} from "../parts/pages.js";
import {act, Action, JobLink, Mark, More, NotDone, noted, say, Title, Waiting} from "../parts/parts.js";
import {Form} from "../parts/save.js";
import {Table} from "../parts/table.js";
import {readTags} from "../parts/typed.js";
import {HostCopies} from "./copies.js";
import {BackToHosts, JoinLine, readScope, SCOPE} from "./host-tokens.js";

const pathOf = (name) => `hosts/${encodeURIComponent(name)}`;

function lead(host, now) {
  const since = when(Date.parse(host.since), now);
  return [
    host.status === "lost" ? `Lost since ${since}. On that machine, "chronos agent status" says why.` : host.node_id ? `Up since ${since}.` : "Away: its link has ended, so it gets no new runs. It is lost unless it is back within about 30 seconds.",
    host.draining && "Draining: it gets no new runs.",
    host.watched_lines > 0 && `Its agent runs ${count(host.watched_lines, "line")} in place of cron, also during a drain or pause.`,
    host.paused && "Paused on the machine, with \"chronos agent pause\".",
    host.awaits_replacement && "It waits for another machine to join with its name.",
    host.running > 0 && `${count(host.running, "open run")}.`,
  ].filter(Boolean).join(" ");
}

const facts = (host, now) =>
  [
    ["Tags", pairs(host.tags) || "none"],
    ["Scope", pairs(host.for) || "administrators only"],
    ["Users", host.users.join(", ")],
    ["Executors", host.executors.join(", ")],
    ["Units", (host.units || []).join(", ")],
    ["System", [host.system, host.architecture].filter(Boolean).join(", ")],
    ["Agent", host.version],
    ["Clock skew", host.clock_skew_ms ? `${Math.abs(host.clock_skew_ms) / 1000} s ${host.clock_skew_ms > 0 ? "ahead" : "behind"}` : "under 2 s"],
    ["Connected to", host.node_id],
    ["Joined", `${when(Date.parse(host.joined_at), now)}, ${host.token ? `with the token ${host.token}` : "locally"}`],
    ["Ephemeral", host.ephemeral && "deleted an hour after it is lost"],
    ["Cron", may("administrator") && h("a", {href: `#/cron?host=${host.name}`}, "Its lines and timers")],
    ["Key", h("code", null, host.key)],
  ].filter(([, value]) => value);

function Runs({name, now}) {
  const {pages, error, older} = usePages(`${pathOf(name)}/runs`, {}, now, ["run"], {everyMs: 5000}); // no event tells of a single host
  const rows = pages.flatMap((page) => page.runs).map((run) => ({
    key: run.execution,
    values: {Due: run.scheduled_time, Duration: run.duration_ms},
    cells: [
      h(JobLink, {name: run.job_name}),
      when(Date.parse(run.scheduled_time), now),
      h(Fragment, null, h(Mark, {of: kind(run)}), h("a", {href: `#/runs/${run.execution}?host=${name}`}, result(run, now))),
      run.duration_ms === null ? "" : duration(run.duration_ms),
    ],
  }));
  return h("section", null,
    h("div", {className: "title"}, h("h2", null, "Runs"), may("editor") && h("a", {href: `#/new?host=${name}`}, "New job on this host")),
    pages.length === 0 && h(Waiting, {what: "its runs", error}),
    rows.length > 0 ? h(Table, {isPartial: Boolean(older), isPlain: true, columns: ["Job", "Due", "Result", "Duration"], rows}) : pages.length > 0 && h("p", {className: "none"}, "There is no run on it."),
    older,
  );
}

function Actions({host: {name, status, draining, running, autonomous_jobs: copies, watched_lines: lines}, onReplaced}) {
  const [asked, setAsked] = useState("");
  const path = pathOf(name);
  const onClose = () => setAsked("");
  const endDrain = () => act("PATCH", path, {draining: false}, () => say(`${name} gets runs again.`));
  const onDrained = () => say(`${name} gets no new runs. Those that have started will finish.${lines ? " Its lines of cron keep running." : ""}`);
  const onDeleted = (answer) => {
    location.hash = "#/hosts";
    say(`${name} is deleted.`, null, noted(answer ?? {}));
  };
  const ofRuns = running > 0 && `It has ${count(running, "open run")}. The cluster will get no result, and a command may go on.`;
  const ofCopies = copies > 0 && "When its agent next calls, it erases its autonomous jobs and gives adopted lines back to cron, unless their jobs are disabled, paused, edited or run once.";
  const lockedOut = h("strong", null, `The present machine is locked out at once${status === "lost" ? "" : ", although it works"}.`);
  const ask = (verb, request, onDone, ...texts) =>
    asked === verb &&
    h(ConfirmChange, {title: `${verb} ${name}?`, action: `${verb} ${name}`, request, none: "No job stops.", onDone, onClose},
      h("ul", null, texts.map((text, i) => text && h("li", {key: i}, text))),
    );
  return h(Fragment, null,
    h(Action, {primary: draining, everywhere: true, onClick: draining ? endDrain : () => setAsked("Drain")}, draining ? "Stop draining" : "Drain"),
    h(Action, {needs: "administrator", onClick: () => (location.hash = `#/hosts/${name}/edit`)}, "Edit"),
    h(More, {items: [
      ["Run a command", () => (location.hash = `#/host-command?host=${name}`), "editor"],
      ["Mute alerts", () => setAsked("Mute")],
      ...["Replace", "Delete"].map((verb) => [verb, () => setAsked(verb), "administrator"]),
    ]}),
    asked === "Mute" && h(MuteDialog, {targets: [{host: name}], onClose}),
    ask("Drain", ["PATCH", path, {draining: true}], onDrained, "The host gets no new runs until you stop draining it. Runs that have started will finish."),
    ask("Replace", ["POST", `${path}/replace`, {}], onReplaced,
      h(Fragment, null, lockedOut, " The host runs no job until another one has joined."),
      "You get a token with which one new or reinstalled machine joins under this name, within an hour.",
      "The host keeps its tags, its scope and its history.",
      ofCopies,
    ),
    ask("Delete", ["DELETE", path], onDeleted, ofRuns, ofCopies, "Its agent is refused from now on, and it gets no further run.", "To come back, the machine must join with a new token."),
  );
}

export function Host({name, now}) {
  const {data: host, error} = useApi(pathOf(name), {topics: ["host", "run"]});
  const [token, setToken] = useState(null);
  if (!host) return h(Waiting, {what: `host ${name}`, error, list: "hosts"});
  return h(Fragment, null,
    h(BackToHosts),
    h(Title, {lead: lead(host, now), actions: h(Actions, {host, onReplaced: setToken})}, h(Mark, {of: hostMark(host)}), name),
    token && h("section", null, h(JoinLine, {token, now})),
    h("div", {className: "sides"},
      h("div", null, host.autonomous_jobs > 0 && h(HostCopies, {name, now}), h(Runs, {name, now})),
      h("section", {className: "card"}, h("h2", null, "Details"), h("dl", null, facts(host, now).map(([term, value]) => h("div", {key: term}, h("dt", null, term), h("dd", null, value))))),
    ),
  );
}

/** Sends only what was changed, so it keeps what others change meanwhile. */
export function EditHost({name}) {
  const {data, error} = useApi(pathOf(name), {topics: []});
  const [edit, setEdit] = useState(null); // {base, tags, scope}: as in the editor
  const [problem, setProblem] = useState(null);
  if (!data) return h(Waiting, {what: `host ${name}`, error, list: "hosts"});
  const draft = edit || {base: data, tags: labelLines(data.tags), scope: labelLines(data.for)};
  const save = async () => {
    try {
      const tags = await readTags(draft.tags);
      const scope = await readScope(draft.scope);
      await call("PATCH", pathOf(name), {tags: mergePatch(draft.base.tags, tags), ...(pairs(scope) !== pairs(draft.base.for) && {for: scope})});
      location.hash = `#/hosts/${name}`;
      say(`${name} is saved.`);
    } catch (reason) {
      setProblem(reason);
    }
  };
  return h(Fragment, null,
    h(BackToHosts, {to: `hosts/${name}`, text: name}),
    h("h1", null, `Edit ${name}`),
    h(Form, {className: "form", onSubmit: save, problem},
      h(Lines, {label: "Tags, one per line", placeholder: "role=web", help: "Jobs choose their hosts by name and tags.", value: draft.tags, error: errorAt(problem, "tags"), onChange: (tags) => setEdit({...draft, tags})}),
      h(Lines, {...SCOPE, value: draft.scope, error: errorAt(problem, "for"), onChange: (scope) => setEdit({...draft, scope})}),
      problem && h(NotDone, {problem, head: "Not saved."}),
      h("div", {className: "actions"}, h(Action, {needs: "administrator", primary: true, type: "submit"}, "Save"), h("a", {className: "button", href: `#/hosts/${name}`}, "Cancel")),
    ),
  );
}
