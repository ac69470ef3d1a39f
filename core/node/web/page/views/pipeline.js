// The pipeline of a job in the state of its newest round, and the list of rounds.
import {Fragment, h, useEffect, useMemo, useState} from "../h.js";
import {useApi} from "../api.js";
import {count, duration, exactly, number} from "../words.js";
import {Graph, useBoxes} from "../graph/graph.js";
import {History} from "../graph/history.js";
import {StepList} from "../graph/list.js";
import {brief, elapsed, keyIn, nameOf, roundMark, roundWords} from "../graph/steps.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {JobLink, Mark, Title, Waiting} from "../parts/parts.js";
import {Table} from "../parts/table.js";
import {Chosen} from "./round.js";

const MANY_JOBS = 1000; // with more, the pipeline is read when a round begins or ends, not after each run

const Newest = ({round, now}) =>
  h("p", {className: "evidence"}, h(Mark, {of: roundMark(round)}), h("a", {href: `#/rounds/${round.id}`}, `The round of ${exactly(Date.parse(round.scheduled_time), now)} ${roundWords(round)}`));

/** The jobs with their state in the round. The last result of a job would not show that it runs, or that it is blocked. */
function inRound(jobs, round) {
  const [ofStep, ofJob] = [round?.steps || [], jobs].map(keyIn);
  const steps = new Map(round?.steps.filter(ofStep).map((step) => [ofStep(step), step]));
  return jobs.map((job) => ({status: job.job_name ? job.last_status : "hidden", ...steps.get(ofJob(job)), conditions: undefined, ...job, ...(job.enabled === false && {status: "disabled"})}));
}

function Whole({name, pipeline, round, now}) {
  const steps = useMemo(() => inRound(pipeline.steps, round), [pipeline, round]);
  const states = !round ? "each with its last result" : round.steps.length < steps.length ? "as in the newest round; those outside it show their last result" : "as in the newest round";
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
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs"), " / ", h(JobLink, {name})),
    h(Title, {lead: `${count(steps.length, "job")}, ${states}.${pipeline.is_truncated ? " The pipeline has more, which are left out." : ""}`, below: round && h(Newest, {round, now})}, `Pipeline of ${name}`),
    h(Graph, {steps, boxes, chosen: box ? chosen : -1, here: boxes.findIndex((one) => one.members.some((i) => steps[i] === own)), onChoose: choose, now}),
    h(Chosen, {box}, box && h(Fragment, null, h("h2", null, box.label), h(StepList, {key: chosen, steps: members, words: brief, now}))),
    h(History, {job: own?.job_id || name, boxes, steps, now}),
  );
}

export function Pipeline({name, now}) {
  const [isLarge, setLarge] = useState(false);
  const changes = {topics: isLarge ? ["round"] : ["job", "run", "round"]};
  const {data, error} = useApi(`jobs/${name}/pipeline`, changes);
  const newest = useApi(`rounds?job=${name}&limit=1`, changes).data?.rounds[0];
  const {data: round} = useApi(newest ? `rounds/${newest.id}` : null, changes);
  useEffect(() => setLarge(data?.steps.length > MANY_JOBS), [data]);
  return data ? h(Whole, {name, pipeline: data, round, now}) : h(Waiting, {what: `job ${name}`, error});
}

const FIELDS = [
  ["job", "With a step of the job", "any"],
  ["status", "Result", [["", "any"], ["failed", "failed"], ["cancelled", "cancelled"], ["skipped", "skipped"], ["success", "succeeded"], ["running", "running"], ["pending", "waiting"]]],
];

function toRow(round, now) {
  const ms = elapsed(round, now);
  const counts = {...round.counts};
  const total = Object.values(counts).reduce((a, b) => a + b, 0);
  return {
    key: round.id,
    cells: [
      round.job_name ? h(JobLink, {name: round.job_name}) : nameOf(round),
      exactly(Date.parse(round.scheduled_time), now),
      h(Fragment, null, h(Mark, {of: roundMark(round)}), h("a", {href: `#/rounds/${round.id}`}, roundWords(round).replace(/^(is|was) /, ""))),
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
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs")),
    h(Title, {lead: "A round is one pass through a pipeline."}, "Rounds"),
    h(Filters, {filter, setFilter, fields: FIELDS, now}),
    error?.status === 404 ? h("p", {className: "quiet"}, "No job has this name.") : pages.length === 0 && h(Waiting, {what: "the rounds", error}),
    pages.length > 0 && rounds.length === 0 && !older && h("p", {className: "quiet"}, "There is no such round."),
    rounds.length > 0 && h(Table, {isPlain: true, columns: ["First job", "Due", "Result", "Steps", "Took"], rows: rounds.map((round) => toRow(round, now))}),
    older,
  );
}
