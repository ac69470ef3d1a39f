// Rounds: all runs that one due time or trigger causes, and what a join has of them.
import {Fragment, h} from "../h.js";
import {useApi} from "../api.js";
import {exactly, kind, place, result} from "../words.js";
import {nameOf, outcome, stateWord, stepMark} from "../graph/steps.js";
import {JobLink, joined, Mark} from "./parts.js";

const SHOWN = 50; // runs of a round

/** The oldest first, but each run after its parents: runs that one end causes are made at the same time. */
function inOrder(runs) {
  const left = new Map([...runs].sort((a, b) => (a.id < b.id ? -1 : 1)).map((run) => [run.id, run]));
  const take = (id) => {
    const run = left.get(id);
    return left.delete(id) ? [...(run.parents || []).flatMap(take), run] : [];
  };
  return [...left.keys()].flatMap(take);
}

const ofRun = (run, now) => ({id: run.id, name: run.job_name, mark: run.unusual || run.warning ? "unusual" : kind(run), words: [run.unusual || result(run, now), !run.hosts && place(run)].filter(Boolean).join(", ")});
const ofStep = (step, now) => ({id: step.execution_id, name: nameOf(step), mark: stepMark(step), words: outcome(step, now)});

/** The runs of a round; after a resume, its steps as they are now. A run that causes nothing else has no such list. */
export function Round({run, now}) {
  const {data} = useApi(run.round ? `executions?round=${run.round}&overview=true&limit=${SHOWN}` : null, {topics: ["run"]});
  const isFirst = data?.executions.length === 1 && !run.completed_at && !run.call; // steps may follow
  const planned = useApi(isFirst ? `rounds/${run.round}` : null, {topics: [], everyMs: 600000}).data?.steps.length;
  const isResumed = data && new Set(data.executions.map((one) => one.job_id)).size < data.executions.length;
  const steps = useApi(isResumed ? `rounds/${run.round}` : null, {topics: ["run", "round"]}).data?.steps;
  if (!data || (data.executions.length < 2 && !(planned > 1))) return null;
  const rows = steps ? steps.slice(0, SHOWN).map((step) => ofStep(step, now)) : inOrder(data.executions).map((one) => ofRun(one, now));
  return h("section", {className: "within"},
    h("div", {className: "title"}, h("h2", null, "Its round"), h("a", {href: `#/rounds/${run.round}?step=${run.job_id}`}, "See the graph")),
    steps && h("p", {className: "quiet"}, "The round was retried. These are its steps as they are now."),
    h("ul", {className: "lines"},
      rows.map(({id, name, mark, words}, i) =>
        h("li", {key: id || i},
          h(Mark, {of: mark}),
          id === run.id ? h("strong", null, name) : id ? h("a", {href: `#/runs/${id}`}, name) : h("span", null, name),
          h("span", {className: "quiet"}, words),
        ),
      ),
    ),
    (data.next_cursor || steps) && h("p", {className: "further"}, h("a", {href: `#/runs?round=${run.round}`}, "All runs of this round")),
  );
}

const End = ({end, now}) => {
  const text = end.scheduled_time ? `${end.job} of ${exactly(Date.parse(end.scheduled_time), now)}` : end.job;
  return h(Fragment, null, end.execution ? h("a", {href: `#/runs/${end.execution}`}, text) : text, ` (${stateWord({status: end.status})})`);
};

/** What a job with several parents has of them, and what it waits for. */
export const Join = ({join = [], now}) =>
  join.map(({round, has, waits_for: missing, params}) =>
    h("p", {key: round || JSON.stringify(params ?? ""), className: "notice going"},
      h("strong", null, "Waits for ", missing.length > 0 ? joined(missing.map((name) => h(JobLink, {name}))) : "its parents",
        params && ` with ${Object.entries(params).map(([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`).join(", ")}`, "."),
      has.length > 0 && h(Fragment, null, " It has ", joined(has.map((end) => h(End, {end, now}))), "."),
    ),
  );
