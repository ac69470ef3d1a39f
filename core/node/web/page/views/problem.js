// One problem. Messages link here, so people often come after it has closed.
import {Fragment, h} from "../h.js";
import {inPageWords, useApi} from "../api.js";
import {hasSameParams} from "../run-list.js";
import {told} from "../words.js";
import {Mark, Title, Waiting} from "../parts/parts.js";
import {Cause, PROBLEM_TOPICS, ProblemActions, ProblemFacts, problemMark} from "../parts/problems.js";

const Closed = () =>
  h(Title, {lead: h(Fragment, null, "It was solved or dismissed, or its job belongs to another team. ", h("a", {href: "#/"}, "See the open problems"))}, "This problem is not open");

/** The open run that does the problem's work again, if there is one. Ids are in the order of creation. */
function useRunAgain(problem) {
  const isWork = ["work", "times"].includes(problem?.kind);
  const {data} = useApi(isWork ? `jobs/${problem.job_id}/executions?status=running,pending&limit=100` : null, {topics: ["run"]});
  const hasValues = (run) => hasSameParams({params: {...run.params, ...problem.params}}, run);
  const hasTime = (run) => problem.kind === "work" || run.scheduled_time <= problem.scheduled_time;
  return isWork ? data?.executions.find((run) => run.id > (problem.execution ?? "") && hasValues(run) && hasTime(run)) : undefined;
}

/** A line that begins with a blank is a command. */
function AdviceLine({line}) {
  const text = inPageWords(line.trim());
  return h("p", null, line.startsWith(" ") && text === line.trim() ? h("code", null, text) : text);
}

export function Problem({name, now}) {
  const {data: problem, error} = useApi(`problems/${name}`, {topics: PROBLEM_TOPICS});
  const again = useRunAgain(problem);
  if (error?.status === 404) return h(Closed);
  if (!problem) return h(Waiting, {what: "the problem", error});
  const lead = h(Fragment, null, h(Mark, {of: problemMark(problem)}), h(Cause, {problem}));
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/"}, "Overview")),
    h(Title, {lead, actions: h(ProblemActions, {problem: {...problem, can_retry: problem.can_retry && !(again && problem.retry_refusal)}})}, told(problem.subject)),
    again && h("p", {className: "notice going"}, h("strong", null, `The job ${again.status === "running" ? "runs again now" : "waits to run again"}. `), h("a", {href: `#/runs/${again.id}`}, "See that run")),
    h("div", {className: "card whole"},
      h(ProblemFacts, {problem, now, isWhole: true}),
      problem.changes && h("h2", null, "Changed since the last success"),
      problem.changes && h("ul", null, problem.changes.split("\n").map((line) => h("li", {key: line}, told(line)))),
      problem.retry_refusal && !again && h("p", null, `No retry: ${inPageWords(problem.retry_refusal)}.`),
      problem.advice?.split("\n").map((line) => h(AdviceLine, {key: line, line})),
      h("details", null, h("summary", null, "In a terminal"), h("code", null, problem.command)),
    ),
  );
}
