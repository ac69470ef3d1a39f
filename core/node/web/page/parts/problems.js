// The list of problems. The daemon decides what is in it, and writes subject and cause; no view has a rule of its own.
import {Fragment, h, useState} from "../h.js";
import {may, useApi} from "../api.js";
import {canTrigger, capital, healthMark, number, plain, told, when} from "../words.js";
import {furtherOutput, leadOf, subjectOf} from "../causes.js";
import {Later} from "./later.js";
import {Action, Button, enable, JobLink, joined, Mark, runNow} from "./parts.js";

export const PROBLEM_TOPICS = ["job", "run", "cluster", "host"];
const DIFFERENCES = ["order", "clock", "clone", "cron_lines", "agent_settings", "cron_daemon"];
export const CLUSTER_KINDS = ["node_down", "node_behind", "node_disk", "node_clock", "node_drained", "node_clone", "node_flapping", "node_returned", "certificate", "secrets_key", "backup", "upgrade", "agent_failover", "plugin", "setting", "node_output"];
const FIRST = 10; // rows before "Show more"
const MOST = 1000; // of one request
const BLOCKS = 8; // names in a list

/** How many problems a view reads, and `more(shown, total)`, which makes the button for more of them. */
export function useLimit(first = FIRST) {
  const [limit, setLimit] = useState(first);
  const more = (shown, total) => total > shown && h("p", {className: "further"},
    limit < MOST
      ? h(Button, {onClick: () => setLimit(limit * 10)}, `Show more of the other ${number(total - shown)}`)
      : `${number(total - shown)} more appear as you solve these. The page of each job has its own.`,
  );
  return {limit, more};
}

/** The first page of the job's problems, and the button for a longer one. */
export function useProblems(job) {
  const {limit, more} = useLimit();
  const {data, error} = useApi(`problems?limit=${limit}&job=${job}`, {topics: PROBLEM_TOPICS});
  return {data, error, more: data && more(data.problems.length, data.total)};
}

export function problemMark({health, at_risk: isAtRisk = false}) {
  if (isAtRisk) return "slow";
  return health ? healthMark({state: health}) : "bad";
}

/** Where to look: the noun, and the address. */
function placesOf({kind, job_name: job, notifier, execution, round, blocks, hosts}) {
  return [
    job && ["job", `#/jobs/${job}`],
    execution && kind !== "notifier" && ["run", `#/runs/${execution}`],
    round && (round !== execution || blocks.length > 0 || kind === "deadline") && ["round", `#/rounds/${round}`],
    kind === "calls" && ["calls", `#/jobs/${job}/calls?status=failed`],
    CLUSTER_KINDS.includes(kind) && ["cluster", "#/cluster"],
    kind === "token" && ["tokens", "#/settings/tokens"],
    kind === "hosts_lost" && ["lost hosts", "#/hosts?status=lost"],
    DIFFERENCES.includes(kind) && ["host", `#/hosts/${hosts[0]}`],
    kind === "notifier" && ["messages", `#/settings/notifiers/${encodeURIComponent(notifier)}`],
  ].filter(Boolean);
}

/** The last lines of an output. `where`: "on web-1". */
export function Tail({text, lines, where = "", caption = "Last lines of output"}) {
  const shown = text.trimEnd().split("\n").slice(-lines).map(plain).join("\n");
  return shown && h("figure", {className: "tail"}, h("figcaption", null, `${caption} ${where}`.trim()), h("pre", null, shown));
}

/** What went wrong. */
export function Cause({problem}) {
  const {lead, isLine} = leadOf(problem);
  return h(isLine ? "code" : "span", {className: "cause"}, lead);
}

function FurtherOutput({problem}) {
  const {text, isPart} = furtherOutput(problem);
  return h(Tail, {text, lines: Infinity, caption: isPart ? "More of its output" : undefined});
}

function times(problem, now) {
  const {due} = subjectOf(problem);
  const [dueWords, sinceWords] = [due, problem.since && Date.parse(problem.since)].map((t) => t && when(t, now));
  if (!dueWords) return sinceWords && `Since ${sinceWords}. `;
  return sinceWords && problem.count > 1 && sinceWords !== dueWords ? `Since ${sinceWords}, last due ${dueWords}. ` : `Due ${dueWords}. `;
}

/** What follows the subject and the cause. `isWhole`: with the output, and nothing is cut. `leftOut`: the nouns that need no link, or "alert". */
export function ProblemFacts({problem, now, isWhole = false, leftOut = []}) {
  const {job_state: state, blocks, subject} = problem;
  const {rest} = leadOf(problem);
  const named = isWhole ? blocks : blocks.slice(0, BLOCKS);
  const places = placesOf(problem).filter(([noun]) => !leftOut.includes(noun));
  return h(Fragment, null,
    isWhole && problem.kind !== "deadline" && h(FurtherOutput, {problem}), // the first run of a late round has often succeeded
    h("p", {className: "more"},
      rest && `${capital(rest)}. `,
      times(problem, now),
      problem.muted_until && `Muted until ${when(Date.parse(problem.muted_until), now)}. `,
      state && `The job is ${state}. `,
      problem.alert && problem.alert.state !== "muted" && !leftOut.includes("alert") && `Alert: ${problem.alert.summary}. `,
      blocks.length > 0 && h(Fragment, null, "Skipped because of it: ", joined(named.map((name) => h(JobLink, {name}))), named.length < blocks.length && " and more", ". "),
      h("span", {className: "word links"}, joined(places.map(([noun, href]) => h("a", {href, "aria-label": `See the ${noun} of ${told(subject)}`}, capital(noun))), " · ")),
    ),
  );
}

/** The job, and for whom it ran. */
export function Subject({problem, href = problem.link}) {
  const {name, about} = subjectOf(problem);
  return h("a", {href}, name, about && h(Fragment, null, " ", h("span", {className: "whom"}, about)));
}

/** The first line of a row. The view of the problem has all of a long cause. */
const FirstLine = ({problem, isWhole = false, children}) =>
  h("div", {className: isWhole ? "first-line" : "first-line clamp"}, h("h3", null, h(Mark, {of: problemMark(problem)}), children), " ", h(Cause, {problem}));

/** The first problem that a button can solve. That button is the main action of its view. */
export const solvable = (problems) => problems.find(({can_retry: canRetry, kind}) => canRetry || kind === "stopped" || kind === "silent");

/** Not for a job that Chronos cannot start. */
function RunNow({name, ...rest}) {
  const {data: job} = useApi(`jobs/${name}`, {topics: ["job"]});
  return job && canTrigger(job) ? h(Action, {...rest, onClick: () => runNow(name)}, "Run now") : null;
}

export const RETRY_OR_RUN = "Retry does the work that is missing. Run now starts a new run.";

/** The heading of the problems in a view that has the button "Run now" too. */
export const ProblemsTitle = ({problems}) =>
  h("div", {className: "title"}, h("h2", null, "Problems"), may("operator") && problems.some((one) => one.can_retry) && h("p", {className: "quiet caption"}, RETRY_OR_RUN));

/** A viewer sees none of them. */
export function ProblemActions({problem, isMain = true}) {
  const {kind, job_name: job, subject} = problem;
  const [dialog, setDialog] = useState("");
  const action = (text, onClick, primary = isMain) => h(Action, {primary, onClick, "aria-label": `${text}: ${told(subject)}`}, text);
  return h(Fragment, null,
    problem.can_retry && action("Retry", () => setDialog("Retry")),
    kind === "silent" && h(RunNow, {name: job, primary: isMain && !problem.can_retry, "aria-label": `Run now: ${told(subject)}`}),
    kind === "stopped" && action("Enable", () => enable(job), isMain && !problem.can_retry),
    problem.can_skip && action("Skip the item", () => setDialog("Skip"), false),
    action("Dismiss", () => setDialog("Dismiss"), false),
    job && !problem.mute && action("Mute", () => setDialog("MuteDialog"), false),
    dialog && h(Later, {part: dialog, problem, targets: [{job}], onClose: () => setDialog("")}),
  );
}

/** A row of a list with the class "troubles". */
export const ProblemRow = ({problem, now, isMain, isWhole = false, leftOut = [], children = null}) =>
  h("li", {className: "trouble"},
    h("div", null,
      h(FirstLine, {problem, isWhole}, h(Subject, {problem})),
      h(ProblemFacts, {problem, now, isWhole, leftOut}),
      children,
    ),
    h("div", {className: "actions"}, h(ProblemActions, {problem, isMain})),
  );

/** Retry, dismiss and mute for several problems. `which` ends the text of each button. */
export function ManyActions({problems, which, isMain = false}) {
  const [asked, setAsked] = useState(null); // with its own problems: the list can change below a dialog
  const targets = [...new Set(problems.map((one) => one.job_name).filter(Boolean))].map((job) => ({job}));
  const action = (text, dialog, primary = false) => h(Action, {primary, onClick: () => setAsked(dialog)}, `${text} ${which}`);
  return h("div", {className: "actions"},
    problems.some((one) => one.can_retry) && action("Retry", {part: "ManyProblems", verb: "retry", problems}, isMain),
    action("Dismiss", {part: "ManyProblems", verb: "dismiss", problems}),
    targets.length > 0 && action("Mute", {part: "MuteDialog", targets}),
    asked && h(Later, {...asked, onClose: () => setAsked(null)}),
  );
}

/** One row for problems with the same cause. */
export function ProblemGroup({problems, isMain, now}) {
  const [isOpen, setOpen] = useState(false);
  return h("li", {className: "trouble"},
    h("div", null,
      h(FirstLine, {problem: problems[0]}, `${number(problems.length)} problems with the same error`),
      h("p", {className: "more"}, joined(problems.slice(0, BLOCKS).map((problem) => h(Subject, {problem}))), problems.length > BLOCKS && ` and ${problems.length - BLOCKS} more`, " · ",
        h("button", {type: "button", "aria-expanded": isOpen, onClick: () => setOpen(!isOpen)}, isOpen ? "Hide them" : "Show each")),
    ),
    h(ManyActions, {problems, which: `these ${problems.length}`, isMain}),
    isOpen && h("ul", {className: "troubles"}, problems.map((problem) => h(ProblemRow, {key: problem.id, problem, isMain: false, now}))),
  );
}
