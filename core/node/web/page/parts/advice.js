// Warnings in the job form, each with its correction.
import {h} from "../h.js";
import {corrected} from "../edits.js";
import {Button, Mark} from "./parts.js";

const withCode = (text) => text.split("`").map((part, i) => (i % 2 ? h("code", {key: i}, part) : part));

/** `isCurrent` is false while the warnings belong to an earlier text, which a correction would bring back. */
export function Advice({warnings, job, isCurrent, setJob}) {
  const button = (text, next) => h(Button, {disabled: !isCurrent, onClick: () => setJob(next)}, text);
  return warnings.map((warning) => {
    const {code, message, advice} = warning;
    const better = corrected(job, warning);
    return h(
      "div",
      {key: message, className: "advice", role: "status"},
      h("p", null, h(Mark, {of: "unusual"}), withCode(message.replace(` [${code}]`, ""))),
      h(
        "div",
        {className: "actions"},
        better && button("Apply the fix", better),
        advice && button("Ignore", {...job, ignore_advice: [].concat(job.ignore_advice ?? [], code)}),
      ),
    );
  });
}
