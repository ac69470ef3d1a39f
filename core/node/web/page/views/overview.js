// Is anything wrong, what, and what can I do about it?
import {Fragment, h, useEffect, useState} from "../h.js";
import {useApi} from "../api.js";
import {about, clock, coming, count, day, isAway, isOfJob, isStopping, number, openRuns, result} from "../words.js";
import {byCause} from "../causes.js";
import {PROBLEMS} from "../job-list.js";
import {Timeline} from "../parts/charts.js";
import {Later} from "../parts/later.js";
import {Button, joined, Waiting} from "../parts/parts.js";
import {ManyActions, PROBLEM_TOPICS, ProblemGroup, ProblemRow, solvable, useLimit} from "../parts/problems.js";
import {RunName, runName} from "../parts/run-name.js";

const DAY = 24 * 3600000;
const FIRST = 10; // rows before "Show more"

const GROUPED = 100; // problems that are read at first, so that an outage is one row

const HINTED = 20; // jobs with the most failures, whose problems get hints

const are = (n, state) => `${number(n)} ${n === 1 ? "is" : "are"} ${state}`;

/** Jobs by health. Those that are ok and still need attention count as `cannotStart`, `ended`, `atRisk` or `behind`. */
function countsOf({health, attention, shown = {attention, cannot_start: 0}}) {
  const warned = shown.attention - attention;
  const {cannot_start: cannotStart, ended = 0, at_risk: atRisk = 0} = /** @type {any} */ (shown);
  return {...health, ok: Math.max(0, health.ok - warned), cannotStart, ended, atRisk, behind: warned - cannotStart - ended - atRisk};
}

/** The numbers of jobs. `counts`: from countsOf. `isCalm`: there are no problems and no warnings. */
function summary(counts, isCalm) {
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
    ok > 0 && `${count(ok, unhealthy ? "other job" : "job")} ${isCalm ? `${ok === 1 ? "runs" : "run"} as planned` : `${ok === 1 ? "is" : "are"} healthy`}`,
    ...resting.map((state) => h("a", {href: `#/jobs?state=${state}`}, are(counts[state], state))),
  ];
  return sentences.some(Boolean) && h(Fragment, null, joined(sentences.filter(Boolean), ". "), ".");
}

/** What the list of jobs knows about the worst problem of a job. */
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

function Troubles({problems, main, more, now}) {
  const jobs = useApi(`jobs?state=attention&overview=true&limit=${HINTED}`, {topics: PROBLEM_TOPICS}).data?.jobs || [];
  const [isWhole, setWhole] = useState(false);
  const groups = byCause(problems);
  const isCut = !isWhole && groups.length > FIRST;
  const lacksNotifier = problems.some(({alert}) => alert?.no_notifier_exists);
  const row = (group) => {
    const [problem] = group;
    if (group.length > 1) return h(ProblemGroup, {key: problem.id, problems: group, isMain: group.includes(main), now});
    const item = problem.execution && jobs.find(({attention}) => attention?.health.execution === problem.execution)?.attention;
    return h(ProblemRow, {key: problem.id, problem, isMain: problem === main, leftOut: problem.alert?.no_notifier_exists ? ["alert"] : [], now}, item && h(Hints, {item}));
  };
  return h("section", {className: "urgent"},
    h("div", {className: "title"},
      h("h2", null, "Problems"),
      lacksNotifier && h("p", {className: "quiet caption"}, "Nobody gets an alert, because there is no ", h("a", {href: "#/settings/notifiers"}, "notifier"), "."),
      groups.length > 1 && h(ManyActions, {problems, which: more ? `the first ${problems.length}` : "all"}),
    ),
    h("ul", {className: "troubles"}, groups.slice(0, isCut ? FIRST : undefined).map(row)),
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
            const waits = run.detached || run.waiting_for || isStopping(run);
            const usual = !waits && run.typical_ms;
            return h("li", {key: run.id},
              h(RunName, {run, among: runs}),
              usual && !isAway(run)
                ? h("progress", {
                    className: problems.some((one) => one.kind === "slow" && one.execution === run.id) ? "slow" : undefined,
                    max: usual,
                    value: Math.min(elapsed, usual),
                    "aria-label": `${runName(run, runs)}: part of its usual time`,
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

export function Overview({now}) {
  const {limit, more} = useLimit(GROUPED);
  const {data, error} = useApi(`attention?limit=${limit}`, {topics: PROBLEM_TOPICS});
  const [chosen, setChosen] = useState(null);
  const total = data?.counts.problems || 0;
  useEffect(() => {
    document.title = total > 0 ? `(${total}) Chronos` : "Chronos"; // for a tab in the background
    return () => (document.title = "Chronos");
  }, [total]);
  if (!data) return h(Waiting, {what: "the overview", error});

  const {verdict, findings, counts} = data;
  const problems = findings.filter(({kind}) => kind === "problem").map(({details}) => details);
  const main = solvable(problems);
  const box = (severity, title) => {
    const own = findings.filter((one) => one.severity === severity && one.kind !== "problem");
    return own.length > 0 && h(Later, {part: "Findings", findings: own, title, isMain: !main, now});
  };
  const isNew = counts.jobs === 0 && findings.every(({kind, severity}) => kind === "cluster" || severity === "note");
  if (isNew) return h(Fragment, null, h(Later, {part: "FirstStart"}), box("warning", "Warnings"), box("note", "Notes"));

  return h(Fragment, null,
    h("h1", null, verdict.headline),
    h("p", {className: "lead"}, summary(countsOf(counts), ["ok", "note"].includes(verdict.severity))),
    box("problem", ""),
    problems.length > 0 && h(Troubles, {problems, main, more: more(problems.length, total), now}),
    box("warning", "Warnings"),
    box("note", "Notes"),
    h(Timeline, {now, chosen: chosen?.start, onChoose: (start, step) => setChosen(start && {start, step})}),
    chosen && h(Later, {part: "Within", key: chosen.start, ...chosen, now}),
    h("div", {className: "two"}, h(Running, {problems, open: counts.open_runs, now}), h(Next, {now})),
  );
}
