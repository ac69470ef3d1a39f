// Is anything wrong, what, and what can I do about it?
import {Fragment, h, useEffect, useState} from "../h.js";
import {isLost, useApi, useServer} from "../api.js";
import {about, clock, coming, count, day, isAway, isOfJob, number, openRuns, reserve, result, told} from "../words.js";
import {byCause} from "../causes.js";
import {PROBLEMS} from "../job-list.js";
import {Timeline} from "../parts/charts.js";
import {Later} from "../parts/later.js";
import {Button, joined, Mark, Waiting} from "../parts/parts.js";
import {isForAll, PauseNotices, usePauses} from "../parts/pauses.js";
import {ManyActions, PROBLEM_TOPICS, ProblemGroup, ProblemRow, solvable, useProblems} from "../parts/problems.js";

const DAY = 24 * 3600000;
const FIRST = 10; // rows before "Show more"

const GROUPED = 100; // problems that are read at first, so that an outage is one row

const down = (nodes) => `${nodes.length === 1 ? nodes[0].node_id : `${nodes.length} nodes`} cannot be reached`;

const are = (n, state) => `${number(n)} ${n === 1 ? "is" : "are"} ${state}`;

/** Copies that need a person: stages, what they are, and what that means. */
const STRAYS = [
  ["unknown,newer", "unknown to the cluster, or newer than its job", "The hosts keep running them until you import or drop them."],
  ["failed,stood_down", "failed or stood_down", "The agents do not run them."],
];
const straysOf = (copies) => STRAYS.map(([stages, what, more]) => ({stages, what, more, n: stages.split(",").reduce((sum, stage) => sum + (copies?.stages[stage] || 0), 0)})).filter(({n}) => n > 0);

/** Jobs by health. Those that are ok and still need attention count as `cannotStart`, `ended`, `atRisk` or `behind`. */
function countsOf({health, attention, shown = {attention, cannot_start: 0}}) {
  const warned = shown.attention - attention;
  const {cannot_start: cannotStart, ended = 0, at_risk: atRisk = 0} = /** @type {any} */ (shown);
  return {...health, ok: Math.max(0, health.ok - warned), cannotStart, ended, atRisk, behind: warned - cannotStart - ended - atRisk};
}

/** `total`: of problems. `counts`: from countsOf. `hasNotes`: something is no problem, and still not as planned. */
function headline(total, counts, gone, strays, {approvals = [], run_warnings: warned = []}, hasNotes) {
  if (total > 0) return `${count(total, "problem needs", "problems need")} attention`;
  if (gone.length > 0) return down(gone);
  if (counts.cannotStart > 0) return `${count(counts.cannotStart, "job")} cannot start`;
  if (counts.ended > 0) return `${count(counts.ended, "job has", "jobs have")} no due time left`;
  if (counts.behind > 0) return `${count(counts.behind, "job is", "jobs are")} late`;
  if (counts.atRisk > 0) return `${count(counts.atRisk, "job")} may miss a deadline`;
  if (strays.length > 0) return "Copies on hosts need attention";
  if (approvals.length > 0) return approvals.length === 1 ? "A run waits for approval" : "Runs wait for approval";
  if (warned.length > 0) return count(warned.length, "job has a warning", "jobs have warnings");
  if (counts.ok) return hasNotes ? "No job needs attention" : "Everything runs as planned";
  return `All jobs are ${["paused", "disabled"].filter((state) => counts[state]).join(" or ")}`;
}

function summary(total, counts, gone, lost, {unusual = [], run_warnings: warned = [], approvals = []}, isLate) {
  const unhealthy = [
    ...PROBLEMS.filter((state) => counts[state]).map((state) => are(counts[state], state)),
    counts.cannotStart > 0 && `${number(counts.cannotStart)} cannot start`,
    counts.ended > 0 && `${count(counts.ended, "has", "have")} no due time left`,
    counts.behind > 0 && are(counts.behind, "late"),
    counts.atRisk > 0 && `${number(counts.atRisk)} may miss a deadline`,
  ].filter(Boolean).join(", ");
  const needy = [...PROBLEMS, "cannotStart", "ended", "behind", "atRisk"].reduce((sum, state) => sum + (counts[state] ?? 0), 0); // as in the list of jobs
  const {ok = 0} = counts;
  const resting = ["paused", "disabled"].filter((state) => counts[state]);
  const sentences = [
    unhealthy && h(Fragment, null, h("a", {href: "#/jobs?state=attention"}, `${count(needy, "job needs", "jobs need")} attention`), `: ${unhealthy}`),
    total > 0 && gone.length > 0 && down(gone),
    total > 0 && approvals.length > 0 && (approvals.length === 1 ? "A run waits for approval" : "Runs wait for approval"),
    lost > 0 && h("a", {href: "#/hosts?status=lost"}, `${count(lost, "host is", "hosts are")} lost`),
    unusual.length > 0 && (unusual.length === 1 ? `A run of ${unusual[0].job_name} was unusual` : "Some runs were unusual"),
    ok > 0 && warned.length === 0 && `${count(ok, unhealthy ? "other job" : "job")} ${total > 0 || isLate ? `${ok === 1 ? "is" : "are"} healthy` : `${ok === 1 ? "runs" : "run"} as planned`}`,
    ...resting.map((state) => h("a", {href: `#/jobs?state=${state}`}, are(counts[state], state))),
  ];
  return sentences.some(Boolean) && h(Fragment, null, joined(sentences.filter(Boolean), ". "), ".");
}

/** What /attention knows about the worst problem of a job. */
function Hints({item: {job_name: name, since, changed_before: change, running_again: again}}) {
  return h(Fragment, null,
    again && h("p", {className: "more"}, h("a", {href: `#/runs/${again}`}, "The job runs again now")),
    change &&
      h("p", {className: "more"},
        `It first failed ${about(Date.parse(since) - Date.parse(change.updated_at))} after ${change.updated_by || "somebody"} changed it. `,
        h("a", {href: `#/jobs/${name}?versions`}, "See the change"),
      ),
  );
}

/** Nodes that are away: jobs can go on, and one more failure can end that. */
const Gone = ({gone, nodes}) =>
  h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: "bad"}), h("a", {href: "#/cluster"}, gone.map((node) => node.node_id).join(", "))),
      h("p", null, "cannot be reached"),
      h("p", {className: "more"}, reserve(nodes) > 0 ? `Jobs keep running without ${gone.length === 1 ? "it" : "them"}.` : "Jobs keep running. If one more node fails, no job is started until it is back."),
    ),
    h("div", {className: "actions"}, h("a", {className: "button", href: "#/cluster"}, "See the nodes")),
  );

const Strays = ({stages, what, more, n}) =>
  h("li", {className: "trouble"},
    h("div", null, h("h3", null, h(Mark, {of: "miss"}), `${count(n, "copy", "copies")} of autonomous jobs`), h("p", null, what), h("p", {className: "more"}, more)),
    h("div", {className: "actions"}, h("a", {className: "button", href: `#/host-jobs?stage=${stages}`}, "See the copies")),
  );

function Troubles({problems, main, more, items, gone, nodes, strays, now}) {
  const [isWhole, setWhole] = useState(false);
  const groups = byCause(problems);
  const isCut = !isWhole && groups.length > FIRST;
  const lacksNotifier = problems.some(({alert}) => alert?.no_notifier_exists);
  const row = (group) => {
    const [problem] = group;
    if (group.length > 1) return h(ProblemGroup, {key: problem.id, problems: group, isMain: group.includes(main), now});
    const item = problem.execution && items.find(({health}) => health.execution === problem.execution);
    return h(ProblemRow, {key: problem.id, problem, isMain: problem === main, leftOut: problem.alert?.no_notifier_exists ? ["alert"] : [], now}, item && h(Hints, {item}));
  };
  return h("section", {className: "urgent"},
    h("div", {className: "title"},
      h("h2", null, "Problems"),
      lacksNotifier && h("p", {className: "quiet caption"}, "Nobody gets an alert, because there is no ", h("a", {href: "#/settings/notifiers"}, "notifier"), "."),
      groups.length > 1 && h(ManyActions, {problems, which: more ? `the first ${problems.length}` : "all"}),
    ),
    h("ul", {className: "troubles"},
      gone.length > problems.filter((one) => one.kind === "node_down").length && h(Gone, {gone, nodes}),
      strays.map((one) => h(Strays, {key: one.stages, ...one})),
      groups.slice(0, isCut ? FIRST : undefined).map(row),
    ),
    isCut ? h("p", {className: "further"}, h(Button, {onClick: () => setWhole(true)}, `Show ${groups.length - FIRST} more`)) : more,
  );
}

function Running({problems, open, now}) {
  const runs = useApi("executions?status=running&overview=true&limit=20", {topics: ["run"]}).data?.executions.filter(isOfJob) || [];
  return h("section", null,
    h("div", {className: "title"}, h("h2", null, "Running now"), h("a", {href: "#/runs"}, "All runs")),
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
                    className: problems.some((one) => one.kind === "slow" && one.execution === run.id) ? "slow" : undefined,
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

function AlertsNobody({total}) {
  const [isOpen, setOpen] = useState(false);
  if (isOpen) return h(Later, {part: "Unalerted", total});
  return h("p", {className: "further quiet"}, `${count(total, "job alerts", "jobs alert")} nobody. `, h(Button, {onClick: () => setOpen(true)}, "See which"));
}

export function Overview({now}) {
  const {data, error} = useApi("attention", {topics: PROBLEM_TOPICS});
  const list = useProblems("", GROUPED);
  const {nodes = [], warning_details: warnings = []} = useApi("cluster/status", {topics: ["cluster"]}).data || {};
  const pauses = usePauses();
  const drift = useApi("drift", {topics: ["job"]}).data;
  const [chosen, setChosen] = useState(null);
  const {node} = useServer();
  const total = list.data?.total || 0;
  useEffect(() => {
    document.title = total > 0 ? `(${total}) Chronos` : "Chronos"; // for a tab in the background
    return () => (document.title = "Chronos");
  }, [total]);
  if (!data || !list.data) return h(Waiting, {what: "the overview", error: error || list.error});
  const {copies} = data.counts;
  const strays = straysOf(copies);
  const disks = warnings.filter(({code}) => /^node_(disk_|data_missing)/.test(code));
  if (data.counts.jobs + strays.length + total + disks.length === 0) return h(Later, {part: "FirstStart"});
  const {attention: items, paused_rollouts: rollouts = [], approvals = [], deadlines = [], unusual = []} = data;
  const health = countsOf(data.counts);
  const {problems} = list.data;
  const lost = data.counts.hosts?.lost || 0; // also those that are no problem, such as one that has never connected
  const late = deadlines.filter((deadline) => deadline.completed_at);
  const refused = data.notifiers.filter(({health: one}) => one.state === "failing" && !one.execution);
  const gone = isLost() ? [] : nodes.filter((one) => !one.reachable && !one.draining);
  return h(Fragment, null,
    h("h1", null, isLost() ? `${node} has lost the other nodes` : disks.length > 0 ? "A disk needs attention" : headline(total, health, gone, strays, data, health.paused + (data.early_warnings?.length ?? 0) + (data.left_out?.length ?? 0) + unusual.length + late.length + refused.length + lost > 0)),
    h("p", {className: "lead"},
      isLost()
        ? h(Fragment, null,
            "If the others reach each other, they keep running: open this page on one of them. If not, no job starts until a majority is back. Due times until then are not lost. ",
            h("a", {href: "#/cluster"}, "See the nodes"),
          )
        : summary(total, health, gone, lost, data, late.length > 0),
    ),
    disks.map(({message}) => h("p", {key: message, className: "notice"}, told(message))),
    h(PauseNotices, {pauses: pauses.filter(isForAll), now}),
    total + gone.length + strays.length > 0 && h(Troubles, {problems, main: solvable(problems), more: list.more, items, gone, nodes, strays, now}),
    h("div", {className: "heads-up"},
      approvals.length > 0 && h(Later, {part: "Approvals", isMain: !solvable(problems), now}),
      deadlines.length > late.length && h(Later, {part: "Risks", deadlines, problems, now}),
      refused.length > 0 && h(Later, {part: "RefusedNotifiers", notifiers: refused}),
      rollouts.length > 0 && h(Later, {part: "PausedRollouts", rollouts}),
      copies?.lagging > 0 && h(Later, {part: "LaggingCopies", copies}),
      drift?.count > 0 && h(Later, {part: "Drift", ...drift, now}),
      h(PauseNotices, {pauses: pauses.filter((pause) => !isForAll(pause)), now}),
    ),
    late.length > 0 && h(Later, {part: "LateWork", deadlines: late, now}),
    data.early_warnings && h(Later, {part: "EarlyWarnings", warnings: data.early_warnings, now}),
    data.run_warnings && h(Later, {part: "RunWarnings", warnings: data.run_warnings, now}),
    data.left_out && h(Later, {part: "LeftOut", jobs: data.left_out, now}),
    data.notices && h(Later, {part: "Notices", notices: data.notices, now}),
    data.overlaps && h(Later, {part: "Overlaps", overlaps: data.overlaps, now}),
    unusual.length > 0 && h(Later, {part: "Unusual", runs: unusual, now}),
    h(Timeline, {now, chosen: chosen?.start, onChoose: (start, step) => setChosen(start && {start, step})}),
    chosen && h(Later, {part: "Within", key: chosen.start, ...chosen, now}),
    h("div", {className: "two"}, h(Running, {problems, open: data.counts.open_runs, now}), h(Next, {now})),
    data.counts.alerts_nobody > 0 && h(AlertsNobody, {total: data.counts.alerts_nobody}),
  );
}
