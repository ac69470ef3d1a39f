// Pauses: which are in force, how one begins, and how its jobs resume. A disabled job is something else: see parts.js.
import {Fragment, h, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {now as clockNow} from "../clock.js";
import {arePaused, distance, pausedJobs, some, when} from "../words.js";
import {DryRun, groupOf, isRefused, useDryRun} from "./effects.js";
import {act, Action, Ask, Confirm, noted, say, sayPaused} from "./parts.js";
import {readComingTime, useComingTime} from "./times.js";

const HOUR = 3600000;
const CHOSEN = -1; // in place of a length
const NOTICES = 2; // more pauses share one notice
const LENGTHS = [
  [HOUR / 2, "30 min"],
  [HOUR, "1 h"],
  [2 * HOUR, "2 h"],
  [8 * HOUR, "8 h"],
  [24 * HOUR, "24 h"],
  [CHOSEN, "until a time"],
  [0, "until somebody resumes"],
];

/** @returns {any[]} also planned and ended ones */
export const useAllPauses = () => useApi("pauses?limit=1000", {topics: ["cluster", "job"]}).data?.pauses || [];

/** @returns {any[]} the pauses in force */
export const usePauses = () => useAllPauses().filter((pause) => pause.state === "active");

/** True if the pause leaves out this due time of the job. */
export const leavesOut = ({jobs, tags, owner, from, until}, job, time) =>
  Date.parse(time) >= Date.parse(from) && (!until || Date.parse(time) < Date.parse(until)) &&
  (!jobs || jobs.includes(job.name)) && (job.name || "").startsWith(owner?.name_prefix || "") &&
  [tags, owner?.tags].every((wanted) => Object.entries(wanted || {}).every(([key, value]) => job.tags?.[key] === value));

export const isForAll = ({jobs, tags}) => !jobs && Object.keys(tags || {}).length === 0;

export const resume = (pause) => act("DELETE", `pauses/${pause.id}`, undefined, () => say(`The pause of ${pausedJobs(pause)} has ended.`));

/** "until today 18:00: database upgrade" */
export const pauseTerms = ({until, reason}, now) => `${until ? `until ${when(Date.parse(until), now)}` : "until somebody resumes"}${reason ? `: ${reason}` : ""}`;

/** A calm page must not hide that nothing runs. */
export function PauseNotices({pauses, now}) {
  const notice = (pause) =>
    h("p", {key: pause.id, className: "notice pause"},
      h("span", null, h("strong", null, arePaused(pause)), ` ${pauseTerms(pause, now)}.`),
      h(Action, {everywhere: isForAll(pause), onClick: () => resume(pause), "aria-label": `Resume ${pausedJobs(pause)}`}, "Resume"),
    );
  const partial = pauses.filter((pause) => !isForAll(pause));
  if (partial.length <= NOTICES) return pauses.map(notice);
  return h(Fragment, null,
    pauses.filter(isForAll).map(notice),
    h("details", {className: "notice"}, h("summary", null, h("strong", null, `${partial.length} pauses: `), some(partial.map((pause) => pausedJobs(pause, 2)))), partial.map(notice)),
  );
}

const takeOut = (pause, name) => act("DELETE", `pauses/${pause.id}/jobs/${name}`, undefined, () => say(`${name} has left the pause. The other jobs stay paused.`));

/** The button of one job. A pause that names no jobs ends only as a whole, so the button asks first. */
export function Resume({pause, name, primary}) {
  const [isAsking, setAsking] = useState(false);
  const resumeAlone = () => (pause.jobs.length === 1 ? resume(pause) : takeOut(pause, name));
  return h(Fragment, null,
    h(Action, {primary, everywhere: isForAll(pause), onClick: () => (pause.jobs?.length > 0 ? resumeAlone() : setAsking(true))}, "Resume"),
    isAsking &&
      h(Confirm, {title: `Resume ${pausedJobs(pause)}?`, action: "Resume them", otherwise: "Keep the pause", onConfirm: () => resume(pause), onClose: () => setAsking(false)},
        h("p", null, `${name} shares its pause with other jobs. The pause ends for all of them.`),
      ),
  );
}

export const NO_JOB_YET = "There is no job yet. The pause will hold new ones.";

/** Whether the dry run of a pause for some jobs has found none. A pause of all jobs also holds those that are created later. */
export const pausesNothing = (which, preview) => !isForAll(which) && groupOf(preview, "paused").count === 0;

/** Begins a pause. `which` has `jobs` or `tags`; without them it is for all jobs. `label` names them in the title. `hasSteps`: they may be steps of a pipeline. */
export function PauseDialog({which, label = pausedJobs(which), hasSteps = true, onBegin = () => {}, onClose}) {
  const [ms, setMs] = useState(HOUR);
  const [reason, setReason] = useState("");
  const [typed, setTyped] = useState("");
  const end = useComingTime(typed);
  const asked = useDryRun(["POST", "pauses", {...which, ...(ms > 0 && {duration: `${ms / 1000}s`}), ...(ms === CHOSEN && end.data && {until: end.data})}]);
  const isEmpty = Boolean(asked.data) && pausesNothing(which, asked.data);
  const isKnown = Boolean(asked.data || asked.error);
  const isBlocked = isEmpty || (ms !== CHOSEN && isRefused(asked));
  const readEnd = () => (ms === CHOSEN ? readComingTime(typed, "/until") : new Date(clockNow() + Number(ms)).toISOString());
  const begin = async () => {
    const pause = await call("POST", "pauses", {...which, until: ms ? await readEnd() : undefined, reason});
    onBegin();
    sayPaused(pause, `${arePaused(pause)} ${pauseTerms(pause, clockNow())}.`, {text: "Undo", onClick: () => resume(pause)}, noted(pause));
  };
  const meaning = end.data && `The pause ends ${when(Date.parse(end.data), clockNow())}, ${distance(Date.parse(end.data), clockNow())}.`;
  return h(Ask, {title: `Pause ${label}?`, action: isKnown && !isBlocked && (which.jobs?.length === 1 ? "Pause it" : "Pause them"), onConfirm: begin, onClose},
    isEmpty
      ? h("p", {className: "notice", role: "alert"}, "No job matches, so there is nothing to pause.")
      : h(DryRun, {asked: {...asked, isCurrent: isKnown}, none: NO_JOB_YET}),
    h("p", null, "During a pause, schedules start no run, and due times in the pause are not run later. Active runs finish. You can still trigger jobs."),
    hasSteps && h("p", null, "In a round that has begun, a paused step waits for the end of the pause. In a later round it is skipped."),
    h("fieldset", {className: "field options"},
      h("legend", null, "For how long"),
      LENGTHS.map(([value, text]) =>
        h("label", {key: text}, h("input", {type: "radio", name: "long", checked: ms === value, onChange: () => setMs(value)}), text),
      ),
    ),
    ms === CHOSEN &&
      h("div", {className: "field"},
        h("label", {htmlFor: "pause-end"}, "End of the pause"),
        h("input", {id: "pause-end", autoComplete: "off", required: true, "aria-invalid": Boolean(end.error), "aria-describedby": "pause-meaning", value: typed, onChange: (event) => setTyped(event.target.value)}),
        h("p", {id: "pause-meaning", className: "quiet", role: "status"}, meaning || "Such as 18:00, monday 6am or in 3 days."),
      ),
    h("div", {className: "field"},
      h("label", {htmlFor: "reason"}, "Comment"),
      h("input", {id: "reason", autoComplete: "off", value: reason, onChange: (event) => setReason(event.target.value)}),
    ),
  );
}
