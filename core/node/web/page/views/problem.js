// One problem. Messages link here, so people often come after it has closed.
import {Fragment, h} from "../h.js";
import {useApi} from "../api.js";
import {told} from "../words.js";
import {Mark, Title, Waiting} from "../parts/parts.js";
import {Cause, PROBLEM_TOPICS, ProblemActions, ProblemFacts, problemMark} from "../parts/problems.js";

const Closed = () =>
  h(Title, {lead: h(Fragment, null, "It was solved or dismissed, or your token does not cover its job. ", h("a", {href: "#/"}, "See the open problems"))}, "This problem is not open");

export function Problem({name, now}) {
  const {data: problem, error} = useApi(`problems/${name}`, {topics: PROBLEM_TOPICS});
  if (error?.status === 404) return h(Closed);
  if (!problem) return h(Waiting, {what: "the problem", error});
  const lead = h(Fragment, null, h(Mark, {of: problemMark(problem)}), h(Cause, {problem}));
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/"}, "Overview")),
    h(Title, {lead, actions: h(ProblemActions, {problem})}, told(problem.subject)),
    h("div", {className: "card whole"},
      h(ProblemFacts, {problem, now, isWhole: true}),
      problem.changes && h("h2", null, "Changed since the last success"),
      problem.changes && h("ul", null, problem.changes.split("\n").map((line) => h("li", {key: line}, told(line)))),
      problem.retry_refusal && h("p", null, `No retry: ${problem.retry_refusal}.`),
      h("p", null, "In a terminal: ", h("code", null, problem.command)),
      problem.advice?.split("\n").map((line) => h("p", {key: line}, line.startsWith(" ") ? h("code", null, line.trim()) : line)),
    ),
  );
}
