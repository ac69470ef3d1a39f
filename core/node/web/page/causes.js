// What a problem leads with, and which problems have the same cause. The groups only arrange the list.
// Pure functions.
import {inPageWords} from "./wording.js";
import {plain, told} from "./words.js";

const lastLine = (output) => plain(output.trimEnd().split("\n").at(-1)).trim();

const QUOTING = ["work", "times", "rest", "calls"]; // kinds of problems whose cause can have a text of the job
const DISTINCT = 16; // characters; a shorter line can be within an error by chance
const DUE = /due (\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC(?:, )?/;

/** The parts of a problem's subject: its job, for whom it ran ("customer=acme on web-1"), and its due time. */
export function subjectOf({subject, job_name: job}) {
  if (!job || !subject.startsWith(job)) return {name: told(subject), about: "", due: null};

  const [, inside = "", hosts = ""] = /^(?: \((.*)\))?(.*)$/s.exec(subject.slice(job.length));
  const [due = "", date, time] = (inside.startsWith("due ") && DUE.exec(inside)) || [];
  return {
    name: job,
    about: (inside.slice(due.length) + hosts).trim(),
    due: due ? Date.parse(`${date}T${time}Z`) : null,
  };
}

/** `lead` says best what went wrong, and `rest` is what the cause adds. `isLine`: the lead is the run's `last_error`. */
export function leadOf({kind = "work", cause, since = null, last_error: lastError = null}) {
  const sentence = told(QUOTING.includes(kind) ? cause : inPageWords(cause), since);
  const line = plain(lastError ?? "").trim();
  if (!line) return {lead: sentence.replace(/^failed: /, ""), rest: "", isLine: false};

  const [, how = sentence, error = ""] = /^(.*?): (.*)$/s.exec(sentence) ?? [];
  const isInError = error === line || error.endsWith(`: ${line}`) || (line.length >= DISTINCT && error.includes(line));
  const isRepeated = error !== "" && (isInError || line.includes(error.replace(/\.\.\.$/, "")));
  if (!isRepeated) return {lead: line, rest: sentence.replace(/^failed: /, ""), isLine: true};
  return {lead: isInError ? error : line, rest: how === "failed" ? "" : how, isLine: true};
}

/** The lines of the output, without the one that the problem leads with. */
export function furtherOutput(problem) {
  const {lead, isLine} = leadOf(problem);
  const lines = problem.output.trimEnd().split("\n");
  const isLead = (text) => text !== "" && (lead.includes(text.replace(/^[A-Z]+: +(?=.)/, "")) || text.startsWith(lead));
  const at = isLine ? lines.map((line) => isLead(plain(line).trim())).lastIndexOf(true) : -1;
  return {text: lines.filter((_, i) => i !== at).join("\n"), isPart: at >= 0};
}

/** The error and the error line of the output, without what differs between two runs of one outage. A timeout or a response has no such line, so its last one counts. */
function causeOf({id, job_name: job, cause, output, last_error: lastError = null}) {
  if (!job) return id;
  const line = lastLine(lastError ?? output).replace(/(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d[\d.,]*|\[\d+\]/g, "");
  return `${cause.replace(/ \d+ times in a row| after \d+ ms/g, "")}\n${line}`;
}

/** Lists of problems, in the order of their first ones. Two equal errors without output can be chance, so these need three. */
export function byCause(problems) {
  const groups = new Map();
  for (const problem of problems) {
    const cause = causeOf(problem);
    if (!groups.has(cause)) groups.set(cause, []);
    groups.get(cause).push(problem);
  }
  return [...groups.values()].flatMap((group) =>
    group.length > 2 || group[0].output ? [group] : group.map((one) => [one]),
  );
}
