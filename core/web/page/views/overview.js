// Is anything wrong, what, and what can I do about it?
import {Fragment, h, useEffect, useState} from "../h.js";
import {isLost, may, useApi, useServer} from "../api.js";
import {about, capital, clock, coming, count, day, isAway, kind, placement, plain, result, trouble, when} from "../words.js";
import {Timeline} from "../parts/charts.js";
import {Action, Button, disable, enable, Mark, runNow, Waiting} from "../parts/parts.js";
import {isForAll, PauseNotices, usePauses} from "../parts/pauses.js";
import {reserve} from "./cluster.js";
import {FirstStart} from "./first.js";

const DAY = 24 * 3600000;
const FIRST = 10; // rows before "Show all"
const LISTED = 100; // jobs that one answer has at most
const MARKS = {failing: "bad", missed: "miss", slow: "slow", quarantined: "bad"};

const down = (nodes) => `${nodes.length === 1 ? nodes[0].id : `${nodes.length} nodes`} cannot be reached`;

function headline(n, gone, pauses, counts) {
  if (n === 0 && gone.length > 0) return down(gone);
  if (n === 0 && pauses.length > 0) return pauses.some(isForAll) ? "All jobs are paused" : "No job needs attention";
  if (n === 0) return counts.enabled > 0 ? "Everything runs as planned" : "All jobs are disabled";
  return n === 1 ? "1 job needs attention" : `${n.toLocaleString("en-GB")} jobs need attention`;
}

function summary(items, total, counts, gone, pauses) {
  const kinds = [
    ["failing", "failed", "failed"],
    ["missed", "was missed", "were missed"],
    ["slow", "runs far too long", "run far too long"],
    ["quarantined", "is quarantined", "are quarantined"],
  ]
    .map(([which, one, many]) => [items.filter((item) => item.kind === which).length, one, many])
    .filter(([n]) => n)
    .map(([n, one, many]) => `${n} ${n === 1 ? one : many}`);
  const stopped = items.filter((item) => item.kind === "quarantined").length;
  const rest = Math.max(0, counts.enabled + stopped - total);
  const disabled = counts.jobs - counts.enabled - stopped;
  const others = rest === 0 || pauses.length > 0 ? "" : items.length ? (rest === 1 ? " The other one runs as planned." : ` The other ${rest} run as planned.`) : `${count(rest, "job")} ${rest === 1 ? "runs" : "run"} on schedule.`;
  return h(Fragment, null,
    items.length > 0 && total === items.length && `${kinds.join(", ")}.`,
    items.length > 0 && gone.length > 0 && ` ${down(gone)}.`,
    others,
    disabled > 0 && " ",
    disabled > 0 && h("a", {href: "#/jobs?state=paused"}, `${disabled} ${disabled === 1 ? "is" : "are"} disabled`),
    disabled > 0 && ".",
  );
}

function Missed({item, now}) {
  if (item.detail !== "no_node") return h("p", {className: "more"}, "No leader decided about it in time.");
  return h("p", {className: "more"}, `It asks for ${placement(item.placement)}. No node had that ${when(Date.parse(item.since), now)}. `, h("a", {href: "#/cluster"}, "See the nodes"));
}

function Trouble({item, now}) {
  const {job_name: name, execution: run, changed_before: change} = item;
  const since = Date.parse(item.since);
  const next = item.next_run && Date.parse(item.next_run);
  return h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: MARKS[item.kind]}), h("a", {href: `#/jobs/${name}`}, name)),
      h("p", {className: "why"},
        trouble(item, now),
        item.running_again && item.kind !== "slow" && h(Fragment, null, ". ", h("a", {href: `#/runs/${item.running_again}`}, "It runs again now")),
      ),
      item.last_error && h("p", {className: "last"}, plain(item.last_error)),
      item.kind === "missed" && h(Missed, {item, now}),
      item.kind === "quarantined" && h("p", {className: "more"}, `${capital(item.quarantined.detail)}. Nothing starts the job until you enable it.`),
      change &&
        h("p", {className: "more"},
          `First failed ${when(since, now)}, ${about(since - Date.parse(change.updated_at))} after ${change.updated_by || "somebody"} changed it. `,
          h("a", {href: `#/jobs/${name}?versions`}, "See the change"),
        ),
      item.kind === "missed" && may("operator") && h("p", {className: "more"}, h("a", {href: `#/jobs/${name}/backfill?from=${item.since}`}, "Run the missed times")),
      next && h("p", {className: "more"}, `Next run ${when(next, now)}, ${coming(next, now)}`),
    ),
    h("div", {className: "actions"},
      !["slow", "quarantined"].includes(item.kind) && h(Action, {onClick: () => runNow(name), "aria-label": `Run now: ${name}`}, "Run now"),
      run?.started_at && h("a", {className: "button", href: `#/runs/${run.id}`, "aria-label": `See output of ${name}`}, "See output"),
      item.kind === "quarantined"
        ? h(Action, {onClick: () => enable(name), "aria-label": `Enable ${name}`}, "Enable")
        : h(Action, {onClick: () => disable(name), "aria-label": `Disable ${name}`}, "Disable"),
    ),
  );
}

/** Nodes that are away: jobs can go on, and one more failure can end that. */
const Gone = ({gone, nodes}) =>
  h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: "bad"}), h("a", {href: "#/cluster"}, gone.map((node) => node.id).join(", "))),
      h("p", null, "cannot be reached"),
      h("p", {className: "more"}, reserve(nodes) > 0 ? `Jobs go on without ${gone.length === 1 ? "it" : "them"}.` : "Jobs go on. If one more node fails, no job is started until it is back."),
    ),
    h("div", {className: "actions"}, h("a", {className: "button", href: "#/cluster"}, "See the nodes")),
  );

function Troubles({items, total, gone, nodes, now}) {
  const [all, setAll] = useState(false);
  return h("section", null,
    h("h2", {className: "hidden"}, "Needs attention"),
    h("ul", {className: "troubles"},
      gone.length > 0 && h(Gone, {gone, nodes}),
      items.slice(0, all ? undefined : FIRST).map((item) => h(Trouble, {key: item.job_name, item, now})),
    ),
    items.length > FIRST && !all && h("p", {className: "further"}, h(Button, {onClick: () => setAll(true)}, `Show all ${items.length}`)),
    all && total > items.length && h("p", {className: "further"}, h("a", {href: "#/jobs?state=attention"}, `All ${total} are in the list of jobs`)),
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

function Running({now}) {
  const runs = useApi("executions?status=running&overview=true&limit=20", {topics: ["run"]}).data?.executions || [];
  return h("section", null,
    h("div", {className: "title"}, h("h2", null, "Running now"), h("a", {href: "#/runs"}, "All runs")),
    runs.length === 0
      ? h("p", {className: "quiet"}, "Nothing runs at the moment.")
      : h("ul", {className: "lines running"},
          runs.map((run) => {
            const elapsed = Math.max(0, now - Date.parse(run.started_at || run.scheduled_time));
            const usual = run.typical_ms;
            return h("li", {key: run.id},
              h("a", {href: `#/runs/${run.id}`}, run.job_name),
              usual && !isAway(run)
                ? h("progress", {
                    className: elapsed > 3 * usual ? "slow" : undefined,
                    max: usual,
                    value: Math.min(elapsed, usual),
                    "aria-label": `${run.job_name}: part of its usual time`,
                  })
                : null,
              h("span", {className: "quiet"}, isAway(run) ? `${run.node_id} cannot be reached` : about(elapsed) + (usual ? `, usually ${about(usual)}` : "")),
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
  const {data, error} = useApi("attention");
  const {nodes = []} = useApi("cluster/status", {topics: ["cluster"]}).data || {};
  const pauses = usePauses();
  const [chosen, setChosen] = useState(null);
  const {node} = useServer();
  const {attention: items = [], counts = {}} = data || {};
  const total = items.length < LISTED ? items.length : counts.attention;
  useEffect(() => {
    document.title = total > 0 ? `(${total}) Chronos` : "Chronos"; // for a tab in the background
    return () => (document.title = "Chronos");
  }, [total]);
  if (!data) return h(Waiting, {what: "the overview", error});
  if (counts.jobs === 0) return h(FirstStart);
  const gone = isLost() ? [] : nodes.filter((one) => !one.reachable && !one.draining);
  return h(Fragment, null,
    h("h1", null, isLost() ? `${node} has lost the other nodes` : headline(total, gone, pauses, counts)),
    h("p", {className: "lead"},
      isLost()
        ? h(Fragment, null,
            "If the others reach each other, they go on: open this page on one of them. If not, no job starts until a majority is back. Times that pass until then are not lost. ",
            h("a", {href: "#/cluster"}, "See the nodes"),
          )
        : summary(items, total, counts, gone, pauses),
    ),
    h(PauseNotices, {pauses, now}),
    h(Timeline, {now, chosen: chosen?.start, onChoose: (start, step) => setChosen(start && {start, step})}),
    chosen && h(Within, {key: chosen.start, ...chosen, now}),
    items.length + gone.length > 0 && h(Troubles, {items, total, gone, nodes, now}),
    h("div", {className: "two"}, h(Running, {now}), h(Next, {now})),
  );
}
