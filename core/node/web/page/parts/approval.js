// A run that waits for approval: what is asked, and the decision.
import {Fragment, h, useState} from "../h.js";
import {may, server, useApi} from "../api.js";
import {runName} from "../run-list.js";
import {capital, distance, exactly, when} from "../words.js";
import {Later} from "./later.js";
import {Action, Mark} from "./parts.js";
import {Who} from "./who.js";

/** Why the caller cannot decide; empty if the caller can. */
function obstacle({role, others_only: isForOthers, requested_by: authors}) {
  if (!may(role)) return `It needs the role ${role}.`;
  return isForOthers && authors?.includes(server.caller?.name) ? "You started it or gave it a value, so another person must approve it." : "";
}

/** The request of a run, with the buttons for who may decide. `isNamed`: the view is not that of the run. `isMain`: "Approve" is its main action. `head` replaces the first sentence. */
export function Approval({run, head = null, isNamed = false, isMain = true, now}) {
  const [verb, setVerb] = useState("");
  const {approval, job_name: name} = run;
  if (approval?.state === "approved" && run.status === "pending" && run.attempts.length === 0) return h(Later, {part: "Paused", job: run.job_id, now});
  if (approval?.state !== "waiting") return null;
  const values = Object.entries(run.params || {}).map(([key, value]) => `${key}=${typeof value === "string" ? value : JSON.stringify(value)}`.slice(0, 80));
  const due = exactly(Date.parse(run.scheduled_time), now);
  const button = (one, more) => h(Action, {needs: approval.role, "aria-label": `${capital(one)} ${runName(run)}, due ${due}`, onClick: () => setVerb(one), ...more}, capital(one));
  return h("div", {className: "notice title"},
    h("p", null,
      h(Mark, {of: head ? "unusual" : "slow"}),
      head ?? h("strong", null, isNamed ? h("a", {href: `#/runs/${run.id}`}, name) : "This run", " waits for approval. "),
      isNamed && !head && values.length > 0 && `With ${values.join(", ")}. `,
      `Due ${due}. `,
      approval.triggered_by && h(Fragment, null, "Started by ", h(Who, {principal: approval.triggered_by}), ". "),
      approval.expires_at && `Without a decision it is refused ${distance(Date.parse(approval.expires_at), now)}. `,
      approval.inputs?.some((input) => input.kind === "config") && "Its trigger has replaced options of the job. ",
      obstacle(approval),
    ),
    h("div", {className: "actions"}, !obstacle(approval) && button("approve", {primary: isMain}), button("refuse")),
    verb && h(Later, {part: "Decide", run, verb, now, onClose: () => setVerb("")}),
  );
}

/** The same for the id of a run. */
export function ApprovalOf({id, isMain, now}) {
  const {data: run} = useApi(`executions/${id}`, {topics: ["run"], id});
  return run && h(Approval, {run, isNamed: true, isMain, now});
}

/** A decision as a fact of the run: its term and text. */
export function decision({approval}, now) {
  if (!approval || approval.state === "waiting") return null;
  if (approval.state === "withdrawn") return ["Approval", "the run ended without a decision"];
  const text = [approval.by && `by ${approval.by}`, approval.at && when(Date.parse(approval.at), now)].filter(Boolean).join(", ");
  return [{approved: "Approved", refused: "Refused"}[approval.state] || "Not approved in time", text + (approval.comment ? `: ${approval.comment}` : "")];
}
