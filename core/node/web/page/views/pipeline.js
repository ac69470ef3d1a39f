// One pipeline with its problems, its graph and its rounds; and the list of all rounds.
import {Fragment, h, useEffect, useMemo, useState} from "../h.js";
import {useApi} from "../api.js";
import {coming, count, duration, exactly, number, when} from "../words.js";
import {fanOuts, hasSets} from "../nights.js";
import {customerOf} from "../run-list.js";
import {Graph, useBoxes} from "../graph/graph.js";
import {History} from "../graph/history.js";
import {ItemNights, SetNights, useFirstJob} from "../graph/nights.js";
import {StepList} from "../graph/list.js";
import {brief, changesFor, dueWords, elapsed, keyIn, nameOf, roundMark, roundName, roundResult, roundWords, stateOf} from "../graph/steps.js";
import {Approvals, awaitedParents, ParentWait} from "../graph/waits.js";
import {Backfills} from "../parts/backfills.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {Facts, JobLink, joined, Mark, Title, Waiting} from "../parts/parts.js";
import {PIPELINE_TOPICS, PipelineActions, pipelineMark, Recent, stateWords} from "../parts/pipeline.js";
import {ProblemRow, ProblemsTitle, solvable} from "../parts/problems.js";
import {Table} from "../parts/table.js";
import {Chosen} from "./round.js";

const PROBLEMS = 3;

const Shown = ({round, now}) =>
  h("p", {className: "shown"}, h(Mark, {of: roundMark(round)}), h("a", {href: `#/rounds/${round.id}`}, `The round of ${roundName(round, now)} ${roundWords(round)}`));

function facts(pipeline, firstJob, now) {
  const {recent, next_run: next, first_jobs: firsts} = pipeline;
  return [
    next && ["Next due", `${when(Date.parse(next), now)}, ${coming(Date.parse(next), now)}`],
    awaitedParents(firstJob) && ["Each due time waits for", awaitedParents(firstJob)],
    firsts.length > 1 && ["Begins with", joined(firsts.map((name) => h(JobLink, {name})))],
    recent.length > 0 && ["Last rounds", h(Fragment, null, h(Recent, {recent, now}), " ", dueWords(recent[0]))],
  ];
}

function Problems({pipeline: {problems, problem_count: total}, main, now}) {
  return problems.length > 0 && h("section", {className: "urgent"},
    h(ProblemsTitle, {problems}),
    h("ul", {className: "troubles"}, problems.slice(0, PROBLEMS).map((problem) => h(ProblemRow, {key: problem.id, problem, isMain: problem === main, now}))),
    total > PROBLEMS && h("p", {className: "further"}, h("a", {href: "#/"}, `The overview has ${number(total - PROBLEMS)} more`)),
  );
}

/** The jobs with their state in the round. The last result of a job would not show that it runs, or that it was skipped. */
function inRound(jobs, round) {
  const [ofStep, ofJob] = [round?.steps || [], jobs].map(keyIn);
  const steps = new Map(round?.steps.filter(ofStep).map((step) => [ofStep(step), step]));
  return jobs.map((job) => ({status: job.job_name ? job.last_status : "hidden", ...steps.get(ofJob(job)), conditions: undefined, ...job, ...(job.enabled === false && {status: "disabled"})}));
}

function Whole({name, pipeline, round, now}) {
  const steps = useMemo(() => inRound(pipeline.steps, round), [pipeline, round]);
  const boxes = useBoxes(steps);
  const [chosen, setChosen] = useState(-1);
  const box = boxes[chosen];
  const members = useMemo(() => box?.members.map((i) => steps[i]), [box, steps]);
  const choose = (i) => {
    const job = boxes[i]?.members.length === 1 && steps[boxes[i].members[0]].job_name;
    if (job) location.hash = `#/jobs/${job}`;
    else setChosen(i);
  };
  const own = steps.find((step) => step.job_name === name || step.job_id === name);
  const {approvals = 0, to_approve: toApprove = []} = pipeline;
  const held = round?.steps.find((step) => step.execution_id && stateOf(step) === "parents");
  const main = solvable(pipeline.problems.slice(0, PROBLEMS));
  const isChosenFirst = pipeline.first_jobs.includes(name);
  const first = isChosenFirst ? name : pipeline.first_jobs.find((one) => one === round?.job_name) ?? pipeline.first_jobs[0];
  const firstJob = useFirstJob(first);
  const isOfSets = Boolean(firstJob) && hasSets(firstJob);
  const lists = fanOuts(pipeline.steps);
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/pipelines"}, "Pipelines")),
    h(Title, {lead: `A pipeline of ${count(pipeline.step_count, "step")}: ${stateWords(pipeline)}.`, actions: h(PipelineActions, {pipeline, isMain: approvals === 0 && !main})}, h(Mark, {of: pipelineMark(pipeline)}), pipeline.name),
    h(Facts, {of: facts(pipeline, firstJob, now)}),
    first && h(Backfills, {name: first, now}),
    h(Approvals, {ids: toApprove, total: approvals, isMain: !main, now}),
    held && h(ParentWait, {id: held.execution_id, job: firstJob, now}),
    h(Problems, {pipeline, main, now}),
    isOfSets && h(SetNights, {key: first, job: first, now}),
    lists.map(({job_name: job}) => h(ItemNights, {key: job, job, now})),
    h("section", null,
      h("h2", null, "Steps"),
      round && h(Shown, {round, now}),
      round?.steps.length < steps.length && h("p", {className: "quiet"}, "Steps outside this round show their last result."),
      pipeline.is_truncated && h("p", {className: "notice"}, "This pipeline is too large to show in full."),
      h(Graph, {steps, boxes, chosen: box ? chosen : -1, here: name === pipeline.name ? -1 : boxes.findIndex((one) => one.members.some((i) => steps[i] === own)), onChoose: choose, now}),
    ),
    h(Chosen, {box}, box && h(Fragment, null, h("h2", null, box.label), h(StepList, {key: chosen, steps: members, words: brief, now}))),
    firstJob !== undefined && !isOfSets && lists.length === 0 && h(History, {job: (!isChosenFirst && round?.job_id) || own?.job_id || name, boxes, steps, now}),
  );
}

export function Pipeline({name, now}) {
  const [size, setSize] = useState(0);
  const changes = changesFor(size, PIPELINE_TOPICS);
  const {data, error} = useApi(`pipelines/${name}`, changes);
  const shown = data?.recent[0]?.round; // the worst one of the newest due time
  const {data: round} = useApi(shown ? `rounds/${shown.id}` : null, changes);
  useEffect(() => setSize(Math.max(data?.steps.length ?? 0, shown?.items?.total ?? 0)), [data]);
  return data ? h(Whole, {name, pipeline: data, round, now}) : h(Waiting, {what: `pipeline with the job ${name}`, error, list: "pipelines"});
}

const FIELDS = [
  ["job", "With a step of the job", "any"],
  ["status", "Result", [["", "any"], ["failed", "failed"], ["cancelled", "cancelled"], ["skipped", "skipped"], ["success", "success"], ["running", "running"], ["pending", "pending"]]],
];

function toRow(round, now) {
  const ms = elapsed(round, now);
  const counts = {...round.counts};
  const total = Object.values(counts).reduce((a, b) => a + b, 0);
  return {
    key: round.id,
    values: {Due: round.scheduled_time, Duration: ms},
    cells: [
      round.job_name ? h(JobLink, {name: round.job_name}) : nameOf(round),
      [exactly(Date.parse(round.scheduled_time), now), customerOf(round)].filter(Boolean).join(", "),
      h(Fragment, null, h(Mark, {of: roundMark(round)}), h("a", {href: `#/rounds/${round.id}`}, roundResult(round))),
      `${number(counts.success || 0)} of ${count(total, "step")} succeeded`,
      ms === null ? "" : duration(ms),
    ],
  };
}

export function Rounds({query, now}) {
  const [filter, setFilter] = useFilter({job: "", status: ""}, query, "rounds");
  const {pages, error, older} = usePages("rounds", filter, now, ["run", "round"]);
  const rounds = pages.flatMap((page) => page.rounds);
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/pipelines"}, "Pipelines")),
    h(Title, {lead: "A round is one pass through a pipeline. The round that began last comes first."}, "Rounds"),
    h(Filters, {filter, setFilter, fields: FIELDS, now}),
    error?.status === 404 ? h("p", {className: "quiet"}, "No job has this name.") : pages.length === 0 && h(Waiting, {what: "the rounds", error}),
    pages.length > 0 && rounds.length === 0 && !older && h("p", {className: "none"}, filter.job || filter.status ? "There is no such round." : "No pipeline has run yet."),
    rounds.length > 0 && h(Table, {isPartial: Boolean(older), isPlain: true, columns: ["First job", "Due", "Result", "Steps", "Duration"], rows: rounds.map((round) => toRow(round, now))}),
    older,
  );
}
