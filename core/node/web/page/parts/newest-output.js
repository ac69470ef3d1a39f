// The end of the output of a job's newest run, as it is written. The view of the run has all of it.
import {h, useEffect, useMemo, useState} from "../h.js";
import {useApi} from "../api.js";
import {Log} from "../log.js";
import {outputPath, useOutput} from "../output.js";
import {paramWords} from "../run-list.js";
import {capital, kind, result, when} from "../words.js";
import {nothing} from "./output-box.js";
import {Mark} from "./parts.js";

const LINES = 10;
const LOADED_BYTES = 1 << 20; // of a larger output, the end that the run's record has is enough

/** A browser has only six connections to a node, so a tab in the background must not follow an output. */
function useIsVisible() {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const update = () => setVisible(!document.hidden);
    document.addEventListener("visibilitychange", update);
    return () => document.removeEventListener("visibilitychange", update);
  }, []);
  return isVisible;
}

function LastLines({run}) {
  const isVisible = useIsVisible();
  const attempt = run.attempts.at(-1)?.attempt;
  const isLoaded = attempt > 0 && !(run.completed_at && run.output_bytes > LOADED_BYTES);
  const {log: loaded, isComplete, error} = useOutput(isLoaded && isVisible ? outputPath(run.id, attempt, "") : null);
  const recorded = useMemo(() => new Log().add(new TextEncoder().encode(run.output || "")), [run.output]);
  const log = isLoaded && loaded.size > 0 ? loaded : recorded;

  if (log.size === 0 && error) return h("p", {className: "quiet"}, `Could not load the output: ${error.message}`);
  if (log.size === 0)
    return h("p", {className: "quiet"}, nothing(run, isComplete || !isLoaded, true) || "Its output is not kept.");

  const lines = log.rows(Math.max(1, log.count - LINES + 1), log.count, null).map((row) => row.text);
  const text = (log.count > LINES ? ["…", ...lines] : lines).join("\n");
  return h("pre", {className: "code", role: "log", "aria-live": "off", "aria-label": "Output", tabIndex: 0}, text);
}

function OfRun({id}) {
  const {data: run, error} = useApi(`executions/${id}`, {topics: ["run"], id});
  return run
    ? h(LastLines, {run})
    : h("p", {className: "quiet", "aria-busy": !error}, error?.message ?? "Loading the output");
}

/** Whether one of these problems has the error and the output of this run. */
export const isShownAsProblem = (run, problems) =>
  kind(run) === "bad" && problems.some((one) => one.execution === run.id && one.health === "failing");

/** `runs`: the newest first. Runs that wait behind a running one have nothing to show. A problem shows its own run. */
export function NewestOutput({runs, problems, now}) {
  const isBusy = runs.some(({status}) => status === "running");
  const run = runs.find(({status}) => status !== "skipped" && !(isBusy && status === "pending"));
  if (!run || isShownAsProblem(run, problems)) return null;

  const params = paramWords(runs)(run);
  const link = h("a", {href: `#/runs/${run.id}`}, run.hosts ? "Output of each host" : "Whole output");
  return h(
    "section",
    {className: "card newest-output"},
    h("div", {className: "title"}, h("h2", null, "Newest run"), link),
    h(
      "p",
      null,
      h(Mark, {of: kind(run)}),
      capital(result(run, now)),
      h("span", {className: "quiet"}, `, ${when(Date.parse(run.started_at || run.scheduled_time), now)}`),
      params && h("span", {className: "params quiet"}, params),
    ),
    !run.hosts && h(OfRun, {key: run.id, id: run.id}),
  );
}
