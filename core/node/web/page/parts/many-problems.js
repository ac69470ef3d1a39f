// Retries or dismisses several problems: one plan before, and the totals after.
import {h, useState} from "../h.js";
import {call, together} from "../api.js";
import {capital, count} from "../words.js";
import {Ask, Check, explain, REFUSAL, say} from "./parts.js";
import {Comment, toldNow, usePlan} from "./problem-dialogs.js";

const PLANNED = 25; // problems whose plans the dialog shows; each takes a request
const NAMED = 5; // refusals in the totals

/** All open problems of these jobs. */
export async function problemsOf(jobs) {
  const ids = new Set(jobs.map((job) => job.id));
  const problems = [];
  for (let cursor = ""; cursor !== null;) {
    const page = await call("GET", `problems?limit=1000${cursor && `&cursor=${encodeURIComponent(cursor)}`}`);
    problems.push(...page.problems.filter((one) => ids.has(one.job_id)));
    cursor = page.next_cursor;
  }
  return problems;
}

async function sendAll(problems, verb, body) {
  const refused = [];
  await together(async () => {
    for (const {id, subject} of problems)
      await call("POST", `problems/${id}/${verb}`, body).catch((error) =>
        refused.push(toldNow(`${subject}: ${explain(error)}`)),
      );
  });

  const totals = `${verb === "retry" ? "Retried" : "Dismissed"} ${problems.length - refused.length} of ${count(problems.length, "problem")}.`;
  say([totals, ...refused.slice(0, NAMED)].join("\n"), null, refused.length > 0 ? REFUSAL : {});
}

function Plan({id, subject}) {
  const {plan = [], warnings = [], refusal = ""} = usePlan(`problems/${id}/retry`, {}) ?? {};
  return h(
    "p",
    {className: refusal ? "problem" : "quiet"},
    toldNow(refusal || [...plan, ...warnings].join("; ").replace(`${subject} `, "")),
  );
}

export function ManyProblems({verb, problems, onDone = () => {}, onClose}) {
  const isRetry = verb === "retry";
  const [leftOut, setLeftOut] = useState([]);
  const [comment, setComment] = useState("");
  const offered = problems.filter((one) => !isRetry || one.can_retry);
  const chosen = offered.filter((one) => !leftOut.includes(one.id));

  const row = ({id, subject}, i) =>
    h(
      "div",
      {key: id},
      h(Check, {
        text: toldNow(subject),
        checked: !leftOut.includes(id),
        onChange: (isOn) => setLeftOut(isOn ? leftOut.filter((one) => one !== id) : [...leftOut, id]),
      }),
      isRetry && i < PLANNED && h(Plan, {id, subject}),
    );
  const isReady = chosen.length > 0;
  const onConfirm = () => sendAll(chosen, verb, isRetry ? {} : {comment}).then(onDone);
  return h(
    Ask,
    {
      title: `${capital(verb)} ${count(chosen.length, "problem")}?`,
      action: `${capital(verb)} them`,
      isReady,
      onConfirm,
      onClose,
    },
    h("div", {className: "chosen-problems"}, offered.map(row)),
    offered.length < problems.length &&
      h("p", {className: "quiet"}, `${count(problems.length - offered.length, "other problem")} cannot be retried.`),
    !isRetry &&
      h(Comment, {help: "The problems leave the list, and nothing runs again.", value: comment, onChange: setComment}),
  );
}
