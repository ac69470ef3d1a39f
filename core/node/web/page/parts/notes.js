// What is known of a run or a round beside its result: its deadline, and when it will end.
import {h} from "../h.js";
import {capital, when} from "../words.js";
import {Mark} from "./parts.js";

export const deadlineMark = ({state}) => ({at_risk: "slow", missed: "bad", met: "good"})[state] || "run";

/** "at risk: expected today 06:20, deadline today 06:00" */
export function deadlineWords({at, state, expected_at: expected}, now) {
  const [due, end] = [at, expected].map((time) => time && when(Date.parse(time), now));
  if (state === "met") return `met the deadline of ${due}`;
  if (state === "missed") return `missed the deadline of ${due}${end ? `, expected ${end}` : ""}`;
  return `${state === "at_risk" ? "at risk" : "on time"}: ${end ? `expected ${end}, ` : ""}deadline ${due}`;
}

const isTrouble = (deadline) => deadline?.state === "at_risk" || deadline?.state === "missed";

/** A deadline that is at risk or missed. `of`: a run or a round. */
export const DeadlineNotice = ({of: {deadline}, now}) =>
  isTrouble(deadline) && h("p", {className: "notice"}, h(Mark, {of: deadlineMark(deadline)}), h("strong", null, `${capital(deadlineWords(deadline, now))}.`));

/** For Facts: what DeadlineNotice does not say. */
export function deadlineFacts({deadline, expected_at: expected}, now) {
  if (isTrouble(deadline)) return [];
  return [
    expected && ["Expected to end", when(Date.parse(expected), now)],
    deadline && ["Deadline", `${when(Date.parse(deadline.at), now)}, ${deadline.state === "met" ? "met" : "on time"}`],
  ];
}
