// Shows findings. The node decides what is in the list and writes each sentence; the page adds only links and buttons.
import {Fragment, h, useState} from "../h.js";
import {call, inPageWords, useApi} from "../api.js";
import {capital, number, plain, told, when} from "../words.js";
import {Accept, LinesOfWarning} from "./accept.js";
import {Approval} from "./approval.js";
import {Unalerted} from "./alerts.js";
import {act, Action, Button, Mark, Risky, say} from "./parts.js";

const FIRST = 5; // rows of one kind before "Show more"
const MARKS = {problem: "bad", warning: "unusual", note: "open"};

/** A sentence of the node, with what it has in backticks as code. */
const withCode = (text) => text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? h("code", {key: i}, part) : part));

function Sentence({finding, now}) {
  const {subject = "", job_name: job, execution_id: run, link, time, time_label: label, remark} = finding;
  const text = run ? plain(finding.text) : told(inPageWords(finding.text)); // the text of a run can quote its output
  const whole = job && text.startsWith(job) ? text : capital(text);
  const size = text.startsWith(subject) ? subject.length : 0;
  const head = whole.slice(0, size);
  return h(
    Fragment,
    null,
    head && h("strong", null, link ? h("a", {href: link}, head) : head),
    withCode(whole.slice(size).replace(/\.$/, "")),
    time && h("span", {className: "quiet"}, `, ${label ? `${label} ` : ""}${when(Date.parse(time), now)}`),
    ". ",
    remark && `${capital(inPageWords(remark))}. `,
    link && !head && h("a", {href: link, "aria-label": `Details: ${text}`}, "Details"),
  );
}

function Resume({finding: {kind, subject, details}}) {
  const resume = () =>
    act("DELETE", `pauses/${details.id}`, undefined, () => say(`The pause of ${subject} has ended.`));
  return h(Action, {everywhere: kind === "all_paused", onClick: resume, "aria-label": `Resume ${subject}`}, "Resume");
}

/** Ends the warning that a calendar runs out. */
function DismissEnd({calendar: name}) {
  const path = `calendars/${encodeURIComponent(name)}`;
  const onConfirm = async () => {
    const calendar = await call("GET", path);
    const saved = await call(
      "PUT",
      path,
      {...calendar, dismissed_end: calendar.last_date},
      {headers: {"If-Match": `"${calendar.version}"`}},
    );
    say(`${name} ends on ${saved.dismissed_end} without a warning.`);
  };
  const text = "The warning ends for all jobs with this calendar. It returns when the calendar has another last date.";
  return h(
    Risky,
    {needs: "editor", title: `Does ${name} have all its dates?`, text, action: "End the warning", onConfirm},
    "No date is missing",
  );
}

function Row({finding, now}) {
  const [isOpen, setOpen] = useState(false);
  const {kind, severity, details} = finding;
  const actions = {
    pause: () => h(Resume, {finding}),
    all_paused: () => h(Resume, {finding}),
    run_warning: () => h(Accept, {warning: details}),
    calendar_ends: () => h(DismissEnd, {calendar: details.calendar}),
    alerts_nobody: () => !isOpen && h(Button, {onClick: () => setOpen(true)}, "See which"),
  }[kind]?.();
  const sentence = h("p", null, h(Mark, {of: MARKS[severity]}), h(Sentence, {finding, now}));
  return h(
    Fragment,
    null,
    h(
      "div",
      {className: "notice title"},
      kind === "run_warning" ? h("div", null, sentence, h(LinesOfWarning, {warning: details})) : sentence,
      actions && h("div", {className: "actions"}, actions),
    ),
    isOpen && h(Unalerted, {version: finding.text}),
  );
}

/** The runs add who has started them, and the buttons for the decision. */
function ApprovalRows({findings, isMain, now}) {
  const runs = useApi(`approvals?limit=${findings.length}`, {topics: ["run"]}).data?.approvals ?? [];
  return findings.map((finding, i) => {
    const run = runs.find(({id}) => id === finding.execution_id);
    if (!run) return h(Row, {key: finding.execution_id, finding, now});
    const head = h(Sentence, {finding: {...finding, time: null}, now}); // the row has the due time
    return h(Approval, {key: run.id, run, head, isNamed: true, isMain: isMain && i === 0, now});
  });
}

function Kind({findings, isMain, now}) {
  const [isWhole, setWhole] = useState(false);
  const shown = isWhole ? findings : findings.slice(0, FIRST);
  const {more} = shown.at(-1);
  const hidden = findings.length - shown.length;
  return h(
    Fragment,
    null,
    findings[0].kind === "approval"
      ? h(ApprovalRows, {findings: shown, isMain, now})
      : shown.map((finding, i) => h(Row, {key: i, finding, now})),
    hidden > 0 &&
      h("p", {className: "further"}, h(Button, {onClick: () => setWhole(true)}, `Show ${number(hidden)} more`)),
    more && h("p", {className: "further"}, more.link ? h("a", {href: more.link}, more.text) : more.text),
  );
}

/** A box with these findings. `isMain`: "Approve" is the main action of the view. */
export function Findings({findings, title = "", isMain = false, now}) {
  const kinds = [...new Set(findings.map(({kind}) => kind))];
  const rowsOf = (kind) => h(Kind, {key: kind, findings: findings.filter((one) => one.kind === kind), isMain, now});
  return h(
    "section",
    {className: "findings"},
    title && h("h2", null, title),
    h("div", {className: "heads-up"}, kinds.map(rowsOf)),
  );
}
