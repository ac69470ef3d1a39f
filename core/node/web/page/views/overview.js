// Is anything wrong, what, and what can I do about it?
import {Fragment, h, useEffect, useState} from "../h.js";
import {isLost, may, useApi, useServer} from "../api.js";
import {about, capital, clock, coming, count, day, healthMark, healthWords, isAway, kind, number, openRuns, placement, plain, result, when} from "../words.js";
import {PROBLEMS, UNSUCCESSFUL} from "../job-list.js";
import {Approvals} from "../parts/approval.js";
import {Timeline} from "../parts/charts.js";
import {countProblems} from "../parts/health.js";
import {Deadline, Unusual} from "../parts/outlook.js";
import {Action, Button, disable, enable, JobLink, joined, Mark, runNow, Waiting} from "../parts/parts.js";
import {PauseNotices, usePauses} from "../parts/pauses.js";
import {reserve} from "./cluster.js";
import {FirstStart} from "./first.js";

const DAY = 24 * 3600000;
const FIRST = 10; // rows before "Show all"

const down = (nodes) => `${nodes.length === 1 ? nodes[0].id : `${nodes.length} nodes`} cannot be reached`;

const mute = (notifiers) => `${notifiers.length === 1 ? `The notifier ${notifiers[0].name}` : `${notifiers.length} notifiers`} cannot deliver`;
const are = (n, state) => `${number(n)} ${n === 1 ? "is" : "are"} ${state}`;
const areLost = (n) => `${count(n, "host")} ${n === 1 ? "is" : "are"} lost`;

function late(deadlines) {
  const missed = deadlines.filter(({state}) => state === "missed").length;
  return missed > 0 ? `${count(missed, "deadline was", "deadlines were")} missed` : `${count(deadlines.length, "deadline is", "deadlines are")} at risk`;
}

/** Copies that need a person: stages, what they are, and what that means. */
const STRAYS = [
  ["unknown,newer", "unknown to the cluster, or newer than its job", "The hosts keep running them until you import or drop them."],
  ["failed,stood_down", "failed or stood down", "The agents do not run them."],
];
const straysOf = (copies) => STRAYS.map(([stages, what, more]) => ({stages, what, more, n: stages.split(",").reduce((sum, stage) => sum + (copies?.stages[stage] || 0), 0)})).filter(({n}) => n > 0);

/** `counts`: jobs by health. `lost`: the number of lost hosts. */
function headline(counts, gone, notifiers, lost, strays, {approvals = [], deadlines = [], unusual = []}) {
  const n = countProblems(counts);
  if (n > 0) return `${count(n, "job")} ${n === 1 ? "needs" : "need"} attention`;
  if (gone.length > 0) return down(gone);
  if (deadlines.length > 0) return late(deadlines);
  if (lost > 0) return areLost(lost);
  if (notifiers.length > 0) return mute(notifiers);
  if (strays.length > 0) return "Copies on hosts need attention";
  if (approvals.length > 0) return approvals.length === 1 ? "A run waits for approval" : "Runs wait for approval";
  if (counts.ok) return counts.paused || unusual.length > 0 ? "No job needs attention" : "Everything runs as planned";
  return `All jobs are ${["paused", "disabled"].filter((state) => counts[state]).join(" or ")}`;
}

function summary(counts, gone, notifiers, lost, {deadlines = [], unusual = []}) {
  const problems = PROBLEMS.filter((state) => counts[state]).map((state) => are(counts[state], state)).join(", ");
  const {ok = 0} = counts;
  const resting = ["paused", "disabled"].filter((state) => counts[state]);
  const sentences = [
    problems,
    problems && gone.length > 0 && down(gone),
    (problems || gone.length > 0) && deadlines.length > 0 && late(deadlines),
    (problems || gone.length + deadlines.length > 0) && lost > 0 && areLost(lost),
    (problems || gone.length + deadlines.length + lost > 0) && notifiers.length > 0 && mute(notifiers),
    unusual.length > 0 && (unusual.length === 1 ? `A run of ${unusual[0].job_name} was unusual` : "Some runs were unusual"),
    ok > 0 && `${count(ok, problems ? "other job" : "job")} ${deadlines.length > 0 ? `${ok === 1 ? "is" : "are"} healthy` : `${ok === 1 ? "runs" : "run"} as planned`}`,
    ...resting.map((state) => h("a", {href: `#/jobs?state=${state}`}, are(counts[state], state))),
  ];
  return sentences.some(Boolean) && h(Fragment, null, joined(sentences.filter(Boolean), ". "), ".");
}

function Details({item, now}) {
  const {job_name: name, changed_before: change, running_again: again} = item;
  const since = Date.parse(item.since);
  const next = item.next_run && Date.parse(item.next_run);
  return h(Fragment, null,
    again && h("p", {className: "more"}, h("a", {href: `#/runs/${again}`}, "It runs again now")),
    (item.placement?.tags || item.placement?.hosts) &&
      h("p", {className: "more"}, `It asks for ${placement(item.placement)}. `, item.placement.hosts ? h("a", {href: "#/hosts"}, "See the hosts") : h("a", {href: "#/cluster"}, "See the nodes")),
    item.kind === "quarantined" && h("p", {className: "more"}, `${capital(item.quarantined.detail)}. Nothing starts the job until you enable it.`),
    change &&
      h("p", {className: "more"},
        `It first failed ${about(since - Date.parse(change.updated_at))} after ${change.updated_by || "somebody"} changed it. `,
        h("a", {href: `#/jobs/${name}?versions`}, "See the change"),
      ),
    next && h("p", {className: "more"}, `Next run ${when(next, now)}, ${coming(next, now)}`),
  );
}

const Since = ({time, now}) => time && h("p", {className: "more"}, `Since ${when(Date.parse(time), now)}`);

/** When the newest run failed, and since when runs fail if that is earlier. */
function Times({item: {health, execution: run, count: failures}, now}) {
  if (health.state !== "failing" || !run?.completed_at) return h(Since, {time: health.since, now});
  const since = failures > 1 && health.since ? `. Failing since ${when(Date.parse(health.since), now)}` : "";
  return h("p", {className: "more"}, `Failed ${when(Date.parse(run.completed_at), now)}${since}`);
}

/** `blocked`: the jobs below it that did not run. */
function Trouble({item, blocked, now}) {
  const {job_name: name, health} = item;
  const {state, execution} = health;
  const isQuarantined = item.kind === "quarantined";
  const isOfCalls = state === "failing" && item.execution?.trigger === "call"; // a trigger would not repeat them
  const isStep = state === "failing" && item.execution?.trigger === "dependency"; // nor repair its round
  return h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: healthMark(health)}), h(JobLink, {name})),
      h("p", {className: "why"}, healthWords(health)),
      item.last_error && h("p", {className: "last"}, plain(item.last_error)),
      h(Times, {item, now}),
      h(Details, {item, now}),
      state === "missed" && health.since && may("operator") && h("p", {className: "more"}, h("a", {href: `#/jobs/${name}/backfill?from=${health.since}`}, "Run the missed times")),
      blocked.length > 0 && h("p", {className: "blocked"}, h(Mark, {of: "miss"}), "It blocks ", joined(blocked.map((one) => h(JobLink, {name: one.job_name})))),
    ),
    h("div", {className: "actions"},
      ["failing", "missed", "silent"].includes(state) && !isQuarantined && !isOfCalls && !isStep && h(Action, {onClick: () => runNow(name, execution || ""), "aria-label": `Run now: ${name}`}, "Run now"),
      isOfCalls && h("a", {className: "button", href: `#/jobs/${name}/calls`, "aria-label": `See the calls of ${name}`}, "See the calls"),
      execution && h("a", {className: "button", href: `#/runs/${execution}`, "aria-label": `See the run of ${name}`}, "See the run"),
      execution && (isStep || blocked.length > 0) && h("a", {className: "button", href: `#/rounds/${execution}`, "aria-label": `See the round of ${name}`}, "See the round"),
      isQuarantined && h(Action, {onClick: () => enable(name), "aria-label": `Enable ${name}`}, "Enable"),
      !isQuarantined && h(Action, {onClick: () => disable(name), "aria-label": `Disable ${name}`}, "Disable"),
    ),
  );
}

function Mute({notifier: {name, health}, now}) {
  const href = `#/settings/notifiers/${encodeURIComponent(name)}`;
  return h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: "bad"}), h("a", {href}, `Notifier ${name}`)),
      h("p", null, healthWords(health)),
      h(Since, {time: health.since, now}),
    ),
    h("div", {className: "actions"}, h("a", {className: "button", href, "aria-label": `See the messages of ${name}`}, "See its messages")),
  );
}

/** Nodes that are away: jobs can go on, and one more failure can end that. */
const Gone = ({gone, nodes}) =>
  h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: "bad"}), h("a", {href: "#/cluster"}, gone.map((node) => node.id).join(", "))),
      h("p", null, "cannot be reached"),
      h("p", {className: "more"}, reserve(nodes) > 0 ? `Jobs keep running without ${gone.length === 1 ? "it" : "them"}.` : "Jobs keep running. If one more node fails, no job is started until it is back."),
    ),
    h("div", {className: "actions"}, h("a", {className: "button", href: "#/cluster"}, "See the nodes")),
  );

/** Hosts that were lost together. */
const LostHosts = ({entry: {since, count: n, hosts}, now}) =>
  h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: "bad"}), areLost(n)),
      h("p", null, joined(hosts.map((name) => h("a", {href: `#/hosts/${name}`}, name))), n > hosts.length && ` and ${number(n - hosts.length)} more`),
      h(Since, {time: since, now}),
    ),
    h("div", {className: "actions"}, h("a", {className: "button", href: "#/hosts?status=lost"}, "See the lost hosts")),
  );

const Strays = ({stages, what, more, n}) =>
  h("li", {className: "trouble"},
    h("div", null, h("h3", null, h(Mark, {of: "miss"}), `${count(n, "copy", "copies")} of autonomous jobs`), h("p", null, what), h("p", {className: "more"}, more)),
    h("div", {className: "actions"}, h("a", {className: "button", href: `#/host-jobs?stage=${stages}`}, "See the copies")),
  );

/** A blocked job stands under the parent that failed, if that has a row. */
function rowsOf(items) {
  const parents = new Set(items.filter(({health}) => !health.parent).map((item) => item.job_name));
  const below = (name) => (parents.has(name) ? items.filter(({health}) => health.parent === name) : []);
  return items.filter(({health}) => !parents.has(health.parent)).map((item) => ({key: item.job_id, item, blocked: below(item.job_name)}));
}

function Troubles({items, total, gone, nodes, notifiers, lostHosts, strays, deadlines, now}) {
  const [all, setAll] = useState(false);
  const rows = rowsOf(items);
  const isCut = rows.length > FIRST && !all;
  return h("section", null,
    h("h2", {className: "hidden"}, "Needs attention"),
    h("ul", {className: "troubles"},
      gone.length > 0 && h(Gone, {gone, nodes}),
      lostHosts.map((entry) => h(LostHosts, {key: entry.since, entry, now})),
      strays.map((one) => h(Strays, {key: one.stages, ...one})),
      notifiers.map((notifier) => h(Mute, {key: notifier.name, notifier, now})),
      rows.slice(0, all ? undefined : FIRST).map((row) => h(Trouble, {...row, now})),
      deadlines.map((deadline) => h(Deadline, {key: deadline.job_id, deadline, now})),
    ),
    isCut && h("p", {className: "further"}, h(Button, {onClick: () => setAll(true)}, `Show ${rows.length - FIRST} more`)),
    !isCut && total > items.length && h("p", {className: "further"}, h("a", {href: "#/jobs?state=attention"}, `All ${total} are in the list of jobs`)),
  );
}

const SELECTIONS = ["status=failed", "status=timeout", "status=lost", "status=skipped", "status=running", "status=pending", "status=success"];
const ORDER = ["bad", "miss", "run", "off", "good"];

/** The runs behind a bar of the timeline: failed ones are asked for by themselves, because others can be thousands. */
function Within({start, step, now}) {
  const from = Date.parse(start);
  const [limit, setLimit] = useState(FIRST);
  const range = `since=${start}&until=${new Date(from + step).toISOString()}&limit=${limit}`;
  const answers = SELECTIONS.map((selection) => useApi(`executions?${selection}&${range}`).data?.executions);
  if (!answers.every(Boolean)) return null;
  const runs = answers.flat().sort((a, b) => ORDER.indexOf(kind(a)) - ORDER.indexOf(kind(b)));
  return h("section", {className: "within"},
    h("h2", null, `${day(from)} ${clock(from)} to ${clock(from + step)}`),
    runs.length === 0 && h("p", {className: "quiet"}, from > now ? "Nothing has run yet." : "Nothing ran."),
    h("ul", {className: "lines"},
      runs.slice(0, limit).map((run) =>
        h("li", {key: run.id},
          h(Mark, {of: kind(run)}),
          h("a", {href: `#/runs/${run.id}`}, run.job_name),
          h("span", {className: "quiet"}, `${clock(Date.parse(run.scheduled_time))} ${result(run, now)}`),
        ),
      ),
    ),
    runs.length > limit && limit < 1000 && h("p", {className: "further"}, h(Button, {onClick: () => setLimit(Math.min(1000, limit * 5))}, "Show more")),
  );
}

function Running({items, open, now}) {
  const runs = useApi("executions?status=running&overview=true&limit=20", {topics: ["run"]}).data?.executions || [];
  return h("section", null,
    h("div", {className: "title"}, h("h2", null, "Running now"), h("span", null, h("a", {href: "#/runs"}, "All runs"), ", ", h("a", {href: "#/rounds"}, "rounds"))),
    open?.waiting > 0 && h("p", null, h("a", {href: "#/runs?status=pending"}, openRuns(open))),
    runs.length === 0
      ? h("p", {className: "quiet"}, "Nothing runs at the moment.")
      : h("ul", {className: "lines running"},
          runs.map((run) => {
            const elapsed = Math.max(0, now - Date.parse(run.started_at || run.scheduled_time));
            const waits = run.detached || run.waiting_for;
            const usual = !waits && run.typical_ms;
            return h("li", {key: run.id},
              h("a", {href: `#/runs/${run.id}`}, run.job_name),
              usual && !isAway(run)
                ? h("progress", {
                    className: items.some(({health}) => health.state === "slow" && health.execution === run.id) ? "slow" : undefined,
                    max: usual,
                    value: Math.min(elapsed, usual),
                    "aria-label": `${run.job_name}: part of its usual time`,
                  })
                : null,
              h("span", {className: "quiet"}, isAway(run) ? `${run.node_id} cannot be reached` : waits ? result(run, now) : about(elapsed) + (usual ? `, usually ${about(usual)}` : "")),
            );
          }),
        ),
  );
}

function Next({now}) {
  const jobs = useApi("jobs?sort=next_run&limit=6&fields=name,next_run").data?.jobs || [];
  const due = jobs.filter((job) => job.next_run);
  return h("section", null,
    h("h2", null, "Next"),
    due.length === 0 && h("p", {className: "quiet"}, "No run is scheduled."),
    h("ul", {className: "lines"},
      due.map((job) => {
        const t = Date.parse(job.next_run);
        return h("li", {key: job.name},
          h("span", {className: "at"}, clock(t)),
          h("a", {href: `#/jobs/${job.name}`}, job.name),
          h("span", {className: "quiet"}, t - now > DAY ? day(t) : coming(t, now)),
        );
      }),
    ),
  );
}

const COUNTED = 100; // paused jobs whose last run failed

/** A pause takes the place of a job's health, and people pause during an incident. */
function PausedFailures() {
  const {data} = useApi(`jobs?health=paused&last_status=${UNSUCCESSFUL}&fields=name&limit=${COUNTED}`, {topics: ["job", "run", "cluster"]});
  return data?.jobs.length > 0 && h("p", {className: "notice"},
    h(Mark, {of: "bad"}),
    h("strong", null, `The last run of ${data.next_cursor ? "at least " : ""}${count(data.jobs.length, "paused job")} failed. `),
    h("a", {href: `#/jobs?state=paused&last_status=${UNSUCCESSFUL}`}, "See which"),
  );
}

export function Overview({now}) {
  const {data, error} = useApi("attention", {topics: ["job", "run", "cluster", "host"]});
  const {nodes = []} = useApi("cluster/status", {topics: ["cluster"]}).data || {};
  const pauses = usePauses();
  const [chosen, setChosen] = useState(null);
  const {node} = useServer();
  const total = data ? data.counts.attention : 0;
  useEffect(() => {
    document.title = total > 0 ? `(${total}) Chronos` : "Chronos"; // for a tab in the background
    return () => (document.title = "Chronos");
  }, [total]);
  if (!data) return h(Waiting, {what: "the overview", error});
  const {copies} = data.counts;
  const strays = straysOf(copies);
  if (data.counts.jobs === 0 && strays.length === 0) return h(FirstStart);
  const {attention: items, counts: {health}, notifiers = [], lost_hosts: lostHosts = [], paused_rollouts: rollouts = [], approvals = [], deadlines = [], unusual = []} = data;
  const lost = lostHosts.reduce((sum, entry) => sum + entry.count, 0);
  const gone = isLost() ? [] : nodes.filter((one) => !one.reachable && !one.draining);
  return h(Fragment, null,
    h("h1", null, isLost() ? `${node} has lost the other nodes` : headline(health, gone, notifiers, lost, strays, data)),
    h("p", {className: "lead"},
      isLost()
        ? h(Fragment, null,
            "If the others reach each other, they keep running: open this page on one of them. If not, no job starts until a majority is back. Due times until then are not lost. ",
            h("a", {href: "#/cluster"}, "See the nodes"),
          )
        : summary(health, gone, notifiers, lost, data),
    ),
    h(PauseNotices, {pauses, now}),
    health.paused > 0 && h(PausedFailures),
    approvals.length > 0 && h(Approvals, {now}),
    rollouts.map((one) =>
      h("p", {key: one.execution, className: "notice"},
        h("strong", null, `A rollout of ${one.job_name} is paused,`),
        ` and ${count(one.pending, "host waits", "hosts wait")}. `,
        h("a", {href: `#/runs/${one.execution}`}, "See the rollout"),
      ),
    ),
    copies?.lagging > 0 &&
      h("p", {className: "notice"},
        h("strong", null, `${count(copies.lagging, "copy of an autonomous job lacks", "copies of autonomous jobs lack")} the newest change. `),
        copies.handovers > 0 && `${count(copies.handovers, "job waits", "jobs wait")} for a handover. `,
        h("a", {href: "#/host-jobs?lagging=true"}, "See which"),
      ),
    h(Timeline, {now, chosen: chosen?.start, onChoose: (start, step) => setChosen(start && {start, step})}),
    chosen && h(Within, {key: chosen.start, ...chosen, now}),
    items.length + gone.length + notifiers.length + lost + strays.length + deadlines.length > 0 && h(Troubles, {items, total, gone, nodes, notifiers, lostHosts, strays, deadlines, now}),
    unusual.length > 0 && h(Unusual, {runs: unusual, now}),
    h("div", {className: "two"}, h(Running, {items, open: data.counts.open_runs, now}), h(Next, {now})),
  );
}
