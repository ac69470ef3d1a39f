// Pauses: times in which schedules start no runs, such as a maintenance window.
import {Fragment, h, useState} from "../h.js";
import {may, ownTags, useApi} from "../api.js";
import {labelLines, refusal} from "../document.js";
import {count, pausedJobs, some, when, zoneName} from "../words.js";
import {dryRun, Effects, groupOf} from "../parts/effects.js";
import {errorAt, Field, Lines} from "../parts/form.js";
import {Back, List, LISTED} from "../parts/lists.js";
import {act, Action, Confirm, NotDone, sayPaused} from "../parts/parts.js";
import {isForAll, NO_JOB_YET, pausesNothing, pauseTerms, resume} from "../parts/pauses.js";
import {Form} from "../parts/save.js";
import {readComingTime} from "../parts/times.js";
import {readTags} from "../parts/typed.js";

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

/** The body of the request. As in chronosctl, the end counts from the start. */
async function readDraft(draft) {
  const jobs = draft.jobs.map((name) => name.trim()).filter(Boolean);
  const tags = await readTags(draft.labels);
  const from = await readComingTime(draft.from, "/from");
  const until = await readComingTime(draft.until, "/until", {from});
  return {...(jobs.length > 0 && {jobs}), ...(Object.keys(tags).length > 0 && {tags}), from, until, reason: draft.reason};
}

/** Throws if the pause holds no job, or not each job that it names. */
function checkReach(preview) {
  const named = [...new Set(preview.jobs ?? [])];
  if (pausesNothing(preview, preview)) throw refusal("/tags", named.length > 0 ? "None of these jobs has these tags" : "No job has these tags");

  const paused = groupOf(preview, "paused");
  if (paused.count >= named.length) return;
  const missing = named.filter((name) => !paused.jobs.includes(name));
  const who = paused.count === paused.jobs.length ? some(missing) : count(named.length - paused.count, "named job");
  throw refusal("/tags", `${who} ${named.length - paused.count === 1 ? "lacks" : "lack"} these tags, and would not be paused`);
}

function ConfirmPause({body, preview, now, onClose}) {
  const jobs = groupOf(preview, "paused").count;
  const begin = () =>
    act("POST", "pauses", body, (pause) => {
      location.hash = "#/settings/pauses";
      sayPaused(pause, `The pause of ${which(pause)} ${pause.state === "planned" ? "is planned" : "has begun"}.`);
    });
  return h(Confirm, {title: `Pause ${pausedJobs(preview)}?`, action: jobs === 1 && !isForAll(preview) ? "Pause it" : "Pause them", onConfirm: begin, onClose},
    h("p", null, `From ${body.from ? when(Date.parse(body.from), now) : "now"} ${pauseTerms(preview, now)}.`),
    h(Effects, {preview, none: NO_JOB_YET}),
  );
}

export function NewPause({now}) {
  const [edits, setEdits] = useState({});
  const draft = {jobs: [], labels: labelLines(ownTags()), from: "", until: "", reason: "", ...edits};
  const [problem, setProblem] = useState(null);
  const [asked, setAsked] = useState(null); // {body, preview}
  const set = (name) => (value) => setEdits({...edits, [name]: value});
  const typed = (name) => (event) => set(name)(event.target.value);
  const ask = async () => {
    setProblem(null);
    try {
      const body = await readDraft(draft);
      const preview = await dryRun(["POST", "pauses", body]);
      checkReach(preview);
      setAsked({body, preview});
    } catch (error) {
      setProblem(error);
    }
  };
  return h(Fragment, null,
    h(Back, {list: "pauses"}),
    h("h1", null, "New pause"),
    h("p", {className: "lead"}, "Without jobs and tags, all jobs are paused. Active runs finish."),
    h(Form, {className: "form", onSubmit: ask, problem},
      h(Lines, {label: "Only these jobs, one per line", control: {autoFocus: true}, value: draft.jobs, error: errorAt(problem, "jobs"), onChange: set("jobs")}),
      h(Lines, {label: "Only jobs with these tags, one per line", placeholder: "team=backend", help: "A job needs all of them.", value: draft.labels, error: errorAt(problem, "tags"), onChange: set("labels")}),
      h(Field, {label: `From, ${zoneName()}`, placeholder: "now", value: draft.from, error: errorAt(problem, "from"), onChange: typed("from")}),
      h(Field, {label: `Until, ${zoneName()}`, placeholder: "somebody resumes", help: "Such as 6:00 or in 2 hours. It counts from the start of the pause.", value: draft.until, error: errorAt(problem, "until"), onChange: typed("until")}),
      h(Field, {label: "Comment", value: draft.reason, error: errorAt(problem, "reason"), onChange: typed("reason")}),
      problem && h(NotDone, {problem, head: "Nothing is paused."}),
      h("div", {className: "actions"}, h(Action, {primary: true, type: "submit"}, "Continue"), h("a", {className: "button", href: "#/settings/pauses"}, "Cancel")),
    ),
    asked && h(ConfirmPause, {...asked, now, onClose: () => setAsked(null)}),
  );
}
