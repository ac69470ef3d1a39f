// What a round or a pipeline waits for: the approvals of its steps and items, and the parents of a job with "both".
import {Fragment, h} from "../h.js";
import {inPageWords, useApi} from "../api.js";
import {count, result, told} from "../words.js";
import {ApprovalOf} from "../parts/approval.js";
import {JobLink, joined, Mark} from "../parts/parts.js";
import {RunName} from "../parts/run-name.js";

const SHOWN = 3; // approvals; each takes a request

/** `ids`: the first of the `total` runs that wait. `isMain`: the first "Approve" is the main action of the view. */
export function Approvals({ids, total, isMain, shown = SHOWN, now}) {
  const first = ids.slice(0, shown);
  const more = total - first.length;
  return h(
    Fragment,
    null,
    first.map((id, i) => h(ApprovalOf, {key: id, id, isMain: isMain && i === 0, now})),
    first.length > 0 &&
      more > 0 &&
      h(
        "p",
        {className: "quiet more-approvals"},
        `${count(more, "more run waits", "more runs wait")} for approval. The next one appears here after a decision.`,
      ),
  );
}

/** The parents of a job with "both", as links; null for any other job. */
export function awaitedParents(job) {
  if (job?.start_when !== "both") return null;
  return joined(job.depends_on.map((parent) => h(JobLink, {name: parent.job ?? parent})));
}

/** The run with this id waits for the parents of `job`. */
export function ParentWait({id, job, now}) {
  const {data: run} = useApi(`executions/${id}?overview=true`, {topics: ["run"], id});
  if (run?.status !== "pending") return null;

  const parents = awaitedParents(job);
  return h(
    "p",
    {className: "notice going"},
    h(Mark, {of: "open"}),
    h("strong", null, h(RunName, {run})),
    ` ${told(inPageWords(result(run, now)))}.`,
    parents && h(Fragment, null, " See ", parents, "."),
  );
}
