// The errors of the job form, each with its corrections.
import {Fragment, h, useRef} from "../h.js";
import {useApi} from "../api.js";
import {corrections, located, pathOf} from "../corrections.js";
import {corrected, valueAt} from "../edits.js";
import {isAt} from "./form.js";
import {Button, joined} from "./parts.js";

const RARELY = {topics: [], everyMs: 600000};

const browserZones = /** @type {any} */ (Intl).supportedValuesOf?.("timeZone") ?? [];
export const ZONES = [...new Set(["UTC", ...browserZones])];

/** The job that says of each refused mistake among these errors that it is meant. */
export function ignoring(job, errors) {
  const codes = errors.filter((one) => one.advice).map((one) => one.cause);
  return codes.length > 0 ? {...job, ignore_advice: [].concat(job.ignore_advice ?? [], codes)} : job;
}

const choicesOfMistake = (job, error) =>
  [
    {label: "Apply the fix", job: corrected(job, {...error, code: error.cause})},
    {label: "Ignore", job: ignoring(job, [error])},
  ].filter((one) => one.job);

function Corrections({error, job, setJob, described}) {
  const pointer = error.field;
  const jobs = useApi(isAt(pointer, "depends_on") ? "jobs?fields=name&limit=1000" : null, RARELY).data?.jobs ?? [];
  const executor = useApi(
    isAt(pointer, "config") ? `executors/${encodeURIComponent(job.executor)}` : null,
    RARELY,
  ).data;
  const options = (executor?.config.options ?? []).map(({name, type}) => ({
    type,
    pointer: `/config/${name.replaceAll(".", "/")}`,
  }));
  const known = {
    zones: ZONES,
    jobs: jobs.map(({name}) => name).filter((name) => name !== job.name),
    durations: [...described, ...options].filter(({type}) => type === "duration").map((one) => one.pointer),
  };

  const apply =
    (next) =>
    ({currentTarget}) => {
      currentTarget.closest(".field").querySelector("input, textarea")?.focus(); // the button is about to vanish
      setJob(next);
    };
  const choices = error.advice ? choicesOfMistake(job, error) : corrections(job, pointer, known);
  const buttons = choices.map((one) => h(Button, {key: one.label, onClick: apply(one.job)}, one.label));
  return buttons.length > 0 && h("span", {className: "actions corrections"}, buttons);
}

/**
 * The errors that a dry run shows before "Save". An empty field has none, and an edit removes that of its field at once.
 * `isCurrent` is false while `problem` belongs to an earlier text.
 */
export function useEarlyErrors(problem, job, isCurrent) {
  const checked = useRef({job, errors: []});
  if (isCurrent) checked.current = {job, errors: (problem?.errors ?? []).map((error) => located(error, job))};

  return checked.current.errors.filter(({field, advice, cause}) => {
    if (advice && [].concat(job.ignore_advice ?? []).includes(cause)) return false;

    const [now, then] = [job, checked.current.job].map((one) => valueAt(one, pathOf(field)) ?? "");
    const isUnfinished = now === "" || field === "/config";
    return !isUnfinished && JSON.stringify(now) === JSON.stringify(then);
  });
}

/** The errors at these paths, or undefined. `form` has the job, `setJob` and the described fields. */
export function refusalsAt(paths, errors, form) {
  const own = errors.filter(({field}) => paths.some((path) => isAt(field, path)));
  const shown = own.map((error) => h(Fragment, null, error.message, h(Corrections, {error, ...form})));
  return shown.length > 0 ? joined(shown, h("br")) : undefined;
}
