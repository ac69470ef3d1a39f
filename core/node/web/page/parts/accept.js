// The warning of a successful run: the lines that have caused it, and the buttons that accept it as harmless.
import {Fragment, h, useState} from "../h.js";
import {call, may, useApi} from "../api.js";
import {capital, plain} from "../words.js";
import {Action, Confirm, notDone, noted, REFUSAL, say} from "./parts.js";
import {Tail} from "./problems.js";

const LINES = 5;

/** `isAboutAll`: the warning is that the run has any output. @param {{run: any, isAboutAll?: boolean}} props */
export function WarningLines({run, isAboutAll = false}) {
  const text = isAboutAll ? run.output : run.warning_lines?.join("\n");
  return text ? h(Tail, {text, lines: LINES, caption: isAboutAll ? undefined : "Lines with an error word"}) : null;
}

/** The same for the `details` of a finding. @param {{warning: any}} props */
export function LinesOfWarning({warning}) {
  const {data: run} = useApi(`executions/${warning.execution_id}?overview=true`, {topics: [], everyMs: 600000});
  return run && h(WarningLines, {run, isAboutAll: warning.warning_kind === "output"});
}

/** @param {string} job its id @param {(accepted: string[]) => string[]} edit */
async function editAccepted(job, edit) {
  const {accepted_warnings: accepted = [], version} = await call("GET", `jobs/${job}`);
  return call("PATCH", `jobs/${job}`, {accepted_warnings: edit(accepted)}, {headers: {"If-Match": `"${version}"`}});
}

/** @param {string} job its id @param {string} id of a warning, or a kind */
async function accept(job, id) {
  const without = (accepted) => accepted.filter((one) => one !== id);
  const undo = () =>
    editAccepted(job, without).then(
      ({name}) => say(`${name} warns again from its next such run.`),
      (error) => say(notDone(error), null, REFUSAL),
    );
  const saved = await editAccepted(job, (accepted) => [...without(accepted), id]);
  say(`${saved.name} accepts the warning as harmless.`, {text: "Undo", onClick: undo}, {...noted(saved), stays: true});
}

/** @param {{warning: any}} props the `details` of a finding */
export function Accept({warning: live}) {
  const [asked, setAsked] = useState(null); // with its own warning: a new run can change it below the dialog
  if (!may("editor")) return may("operator") && h("span", {className: "quiet"}, "An editor can accept it as harmless.");

  const button = (text, id) => h(Action, {needs: "editor", onClick: () => setAsked({id, warning: live})}, text);
  const dialog = ({id, warning}) =>
    h(
      Confirm,
      {
        title: `Accept this warning of ${warning.job_name}?`,
        action: "Accept it",
        onConfirm: () => accept(warning.job_id, id),
        onClose: () => setAsked(null),
      },
      h("p", null, `${capital(plain(warning.warning))}.`),
      h(LinesOfWarning, {warning}),
      h(
        "p",
        null,
        id === warning.warning_kind
          ? "No error word of this job causes a warning any more."
          : "Later runs with the same text get no warning, even if its numbers differ.",
      ),
    );
  return h(
    Fragment,
    null,
    button("Accept as harmless", live.warning_id),
    live.warning_kind === "error_word" && button("Accept all error words", live.warning_kind),
    asked && dialog(asked),
  );
}

/** For the view of a run. Only the job's present warning can be accepted. @param {{run: any}} props */
export function RunWarning({run}) {
  const findings = useApi(`jobs/${run.job_id}/attention`).data?.findings ?? [];
  const present = findings.find((one) => one.kind === "run_warning" && one.execution_id === run.id);
  return h(
    "div",
    {className: "notice title"},
    h("div", null, h("p", null, h("strong", null, "Warning: "), run.warning), h(WarningLines, {run})),
    present && h("div", {className: "actions"}, h(Accept, {warning: present.details})),
  );
}
