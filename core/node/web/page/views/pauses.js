// Pauses: times in which schedules start no runs, such as a maintenance window.
import {Fragment, h, useState} from "../h.js";
import {call, may, useApi} from "../api.js";
import {pausedJobs, when, zoneName} from "../words.js";
import {readLabels} from "../document.js";
import {errorAt, Field, Lines} from "../parts/form.js";
import {Back, List, LISTED} from "../parts/lists.js";
import {Action, explain, sayPaused} from "../parts/parts.js";
import {resume} from "../parts/pauses.js";
import {readComingTime} from "../parts/times.js";

const which = (pause) => pausedJobs(pause, Infinity);
const ENDS = {active: ["Resume", "Resume"], planned: ["Cancel", "Cancel the pause of"]}; // text and label of the button

export const Pauses = ({now}) =>
  h(List, {
    list: "pauses",
    noun: "pause",
    mayAdd: may("operator"),
    lead: "During a pause, schedules start no run, and due times in the pause are not run later. You can still trigger jobs.",
    answer: useApi(`pauses?limit=${LISTED}`, {topics: ["cluster"]}),
    columns: ["Jobs", "From", "Until", "Comment", ""],
    toRow: (pause) => ({
      key: pause.id,
      values: {From: pause.from, Until: pause.until},
      cells: [
        h(Fragment, null, which(pause), pause.state !== "active" && h("span", {className: "quiet"}, pause.state)),
        `${when(Date.parse(pause.from), now)}${pause.updated_by ? `, by ${pause.updated_by}` : ""}`,
        pause.until ? when(Date.parse(pause.until), now) : "somebody resumes",
        pause.reason || "",
        ENDS[pause.state] && h(Action, {onClick: () => resume(pause), "aria-label": `${ENDS[pause.state][1]} ${which(pause)}`}, ENDS[pause.state][0]),
      ],
    }),
  });

export function NewPause() {
  const [draft, setDraft] = useState({jobs: [], labels: [], from: "", until: "", reason: ""});
  const [problem, setProblem] = useState(null);
  const set = (name) => (value) => setDraft({...draft, [name]: value});
  const typed = (name) => (event) => set(name)(event.target.value);
  const create = async (event) => {
    event.preventDefault();
    try {
      const jobs = draft.jobs.map((name) => name.trim()).filter(Boolean);
      const tags = readLabels(draft.labels);
      const some = {...(jobs.length > 0 && {jobs}), ...(Object.keys(tags).length > 0 && {tags})};
      const from = await readComingTime(draft.from, "/from");
      const until = await readComingTime(draft.until, "/until");
      const pause = await call("POST", "pauses", {...some, from, until, reason: draft.reason});
      location.hash = "#/settings/pauses";
      sayPaused(pause, `The pause of ${which(pause)} ${pause.state === "planned" ? "is planned" : "has begun"}.`);
    } catch (error) {
      setProblem(error);
    }
  };
  const isForAll = ![...draft.jobs, ...draft.labels].some((line) => line.trim());
  return h(Fragment, null,
    h(Back, {list: "pauses"}),
    h("h1", null, "New pause"),
    h("p", {className: "lead"}, "Without jobs and tags, all jobs are paused. Active runs finish."),
    h("form", {className: "form", onSubmit: create},
      h(Lines, {label: "Only these jobs, one per line", value: draft.jobs, error: errorAt(problem, "jobs"), onChange: set("jobs")}),
      h(Lines, {label: "Only jobs with these tags, one per line", placeholder: "team=backend", value: draft.labels, error: errorAt(problem, "tags"), onChange: set("labels")}),
      h(Field, {label: `Since, ${zoneName()}`, placeholder: "now", value: draft.from, error: errorAt(problem, "from"), onChange: typed("from")}),
      h(Field, {label: `Until, ${zoneName()}`, placeholder: "somebody resumes", help: "Such as in 1 hour, 18:00 or tomorrow 6:00.", value: draft.until, error: errorAt(problem, "until"), onChange: typed("until")}),
      h(Field, {label: "Comment", value: draft.reason, error: errorAt(problem, "reason"), onChange: typed("reason")}),
      problem && h("p", {className: "field problem", role: "alert"}, `Nothing is paused. ${explain(problem)}`),
      h("div", {className: "actions"}, h(Action, {primary: true, type: "submit"}, isForAll ? "Pause all jobs" : "Pause these jobs"), h("a", {className: "button", href: "#/settings/pauses"}, "Cancel")),
    ),
  );
}
