// All pipelines: how each goes, and when it is due.
import {Fragment, h} from "../h.js";
import {coming, count, exactly, number, when} from "../words.js";
import {dueWords, nameOf} from "../graph/steps.js";
import {Approvals} from "../graph/waits.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {Mark, Title, Waiting} from "../parts/parts.js";
import {PIPELINE_TOPICS, PipelineActions, pipelineMark, Recent, stateWords} from "../parts/pipeline.js";
import {Cause, Subject} from "../parts/problems.js";

const NAMED = 8; // steps in a row
const FIELDS = [
  ["q", "With a step", "part of its name"],
  ["problems", "State", [["", "any"], ["true", "has a problem"]]],
];

function stepWords({steps, step_count: all}) {
  const names = steps.filter((step) => step.job_name).slice(0, NAMED).map(nameOf);
  return `${count(all, "step")}: ${names.join(", ")}${names.length < all ? ` and ${number(all - names.length)} more` : ""}`;
}

/** The list has only the worst problem of each pipeline. */
function Worst({pipeline: {name, problems: [problem], problem_count: all}}) {
  const {round, job_id: job, link} = problem;
  const href = round ? `#/rounds/${round}?step=${job}` : link;
  return h("div", {className: "worst"},
    h("p", {className: "clamp"}, h(Subject, {problem, href}), " ", h(Cause, {problem})),
    all > 1 && h("p", null, h("a", {href: `#/pipelines/${name}`}, count(all - 1, "more problem"))),
  );
}

function Row({pipeline, now}) {
  const {name, recent, problems} = pipeline;
  const next = pipeline.next_run && Date.parse(pipeline.next_run);
  const [newest] = recent;
  return h("li", null,
    h("div", null,
      h("h2", null, h(Mark, {of: pipelineMark(pipeline)}), h("a", {href: `#/pipelines/${name}`}, name), " ", h("span", {className: problems.length > 0 ? "tag problem" : "tag"}, stateWords(pipeline))),
      h("p", {className: "quiet clamp"}, stepWords(pipeline)),
    ),
    h("div", null,
      newest && h(Recent, {recent, now}),
      h("p", {className: "quiet"}, newest ? h("a", {href: `#/rounds/${newest.round.id}`}, `${exactly(Date.parse(newest.round.scheduled_time), now)}: ${dueWords(newest)}`) : "No round yet"),
    ),
    h("div", null, next ? h(Fragment, null, h("p", null, `Next: ${when(next, now)}`), h("p", {className: "quiet soon"}, coming(next, now))) : h("p", {className: "quiet"}, "No next due time")),
    problems.length > 0 && h(Worst, {pipeline}),
    pipeline.approvals > 0 && h("div", {className: "approvals"}, h(Approvals, {ids: pipeline.to_approve, total: pipeline.approvals, isMain: false, shown: 1, now})),
    h("div", {className: "actions"}, h(PipelineActions, {pipeline})),
  );
}

export function Pipelines({query, now}) {
  const [filter, setFilter] = useFilter({q: "", problems: ""}, query, "pipelines");
  const {pages, error, older} = usePages("pipelines", filter, now, PIPELINE_TOPICS, {further: "Show more"});
  const pipelines = pages.flatMap((page) => page.pipelines);
  const none = filter.q || filter.problems ? "No pipeline matches." : "There is no pipeline yet. To make one, edit a job and fill in \"Runs after these jobs\".";
  return h(Fragment, null,
    h(Title, {actions: h("a", {className: "button", href: "#/rounds"}, "All rounds")}, "Pipelines"),
    h(Filters, {filter, setFilter, fields: FIELDS, now}),
    pages.length === 0 && h(Waiting, {what: "the pipelines", error}),
    pages.length > 0 && pipelines.length === 0 && !older && h("p", {className: "none"}, none),
    pipelines.length > 0 && h("ul", {className: "pipelines"}, pipelines.map((pipeline) => h(Row, {key: pipeline.name, pipeline, now}))),
    older,
  );
}
