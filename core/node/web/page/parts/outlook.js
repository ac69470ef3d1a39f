// What the overview shows beside failures: deadlines that are at risk or missed, and unusual runs.
import {h} from "../h.js";
import {about, when} from "../words.js";
import {deadlineMark, deadlineWords} from "./notes.js";
import {JobLink, Mark} from "./parts.js";

/** A row among the troubles. */
export function Deadline({deadline, now}) {
  const {job_name: name, completed_at: done} = deadline;
  return h("li", {className: "trouble"},
    h("div", null,
      h("h3", null, h(Mark, {of: deadlineMark(deadline)}), h(JobLink, {name})),
      h("p", null, deadlineWords(done ? {...deadline, expected_at: null} : deadline, now)),
      h("p", {className: "more"}, `Round of ${when(Date.parse(deadline.scheduled_time), now)}`, done && `, done ${about(Date.parse(done) - Date.parse(deadline.at))} late`, deadline.cause && `: ${deadline.cause}`),
    ),
    h("div", {className: "actions"}, h("a", {className: "button", href: `#/rounds/${deadline.round}`, "aria-label": `See the late round of ${name}`}, "See the round")),
  );
}

const SHOWN = 5; // unusual runs

export const Unusual = ({runs, now}) =>
  h("section", {className: "within"},
    h("div", {className: "title"}, h("h2", null, "Unusual runs"), h("a", {href: "#/runs?unusual=true"}, runs.length > SHOWN ? "More unusual runs" : "All unusual runs")),
    h("ul", {className: "lines"},
      runs.slice(0, SHOWN).map((run) =>
        h("li", {key: run.execution_id},
          h(Mark, {of: "unusual"}),
          h("a", {href: `#/runs/${run.execution_id}`}, run.job_name),
          h("span", null, run.unusual, h("span", {className: "quiet"}, `, ${when(Date.parse(run.completed_at), now)}`)),
        ),
      ),
    ),
  );
