// A whole crontab as jobs. The node converts its lines, and a plan checks the jobs before one click stores them.
import {Fragment, h, useState} from "../h.js";
import {together} from "../api.js";
import {asSentence, capital, count, exactly, workOf, zone, zoneName} from "../words.js";
import {convert, PASTE} from "../parts/crontab.js";
import {forgetDraft, useDraft} from "../parts/draft.js";
import {Choice, errorAt, Field} from "../parts/form.js";
import {Action, explain, Mark, Title, useRested} from "../parts/parts.js";
import {askPlan, Remarks} from "../parts/plan.js";
import {useQuestion} from "../parts/question.js";
import {ignoring, ZONES} from "../parts/refusals.js";
import {Form} from "../parts/save.js";

const COLUMNS = [
  [false, "No, as crontab -l prints them"],
  [true, "Yes, as in /etc/crontab and /etc/cron.d"],
];

const isNew = (line) => line.job && !line.reason && !line.exists_as;

/** It never replaces a job, so a repeated request stores nothing twice. */
const planOf = (lines) => JSON.stringify({jobs: lines.map((line) => line.job), on_conflict: "fail"});

/** The variable's own line has the warning. The lines below it ran with this value under cron, so their jobs keep it. */
const isOfVariable = (error) => error.cause === "env_not_expanded";

async function askPlanOf(lines, signal) {
  if (lines.length === 0) return {refused: [], changes: []};

  const plan = await askPlan("plans", planOf(lines), signal);
  const kept = plan.refused.filter(({problem}) => problem.errors?.some(isOfVariable));
  for (const {index, problem} of kept)
    lines[index].job = ignoring(lines[index].job, problem.errors.filter(isOfVariable));
  return kept.length > 0 ? askPlan("plans", planOf(lines), signal) : plan;
}

/** A crontab has neither the field `config` nor `ignore_advice`. */
const reasonOf = (problem) => explain(problem).replaceAll(/^config\.|; or set ignore_advice: \[\w+\]/g, "");

/** Names the zone of the schedule if the page shows the next times in another zone. */
function scheduleOf({description, job}) {
  const own = zoneName(job.timezone);
  return capital(own === zoneName() ? description : `${description}, ${own}`);
}

/** The lines, each with what the plan says about its job. */
async function askLines(question, signal) {
  const {request} = JSON.parse(question);
  const converted = await convert(request, signal);
  const fresh = converted.lines.filter(isNew);
  const plan = await askPlanOf(fresh, signal);
  for (const {index, problem} of plan.refused) fresh[index].reason = reasonOf(problem);
  for (const {index, warnings = []} of plan.changes) fresh[index].warnings.push(...warnings);
  return {...converted, texts: request.text.split(/\r\n?|\n/)};
}

function Line({line, text, now}) {
  const {job, reason, exists_as: stored, warnings} = line;
  return h(
    "li",
    null,
    h("p", {className: "quiet"}, `Line ${line.line}: `, h("code", null, text)),
    reason &&
      !stored &&
      h("p", {className: "problem"}, h(Mark, {of: "bad"}), `This line does not convert. ${asSentence(reason)}`),
    stored &&
      h("p", null, "The job ", h("a", {href: `#/jobs/${encodeURIComponent(stored)}`}, stored), " does this work."),
    isNew(line) &&
      h(
        Fragment,
        null,
        h(
          "p",
          null,
          h("strong", null, job.name),
          " runs ",
          h("code", null, workOf(job)),
          job.config.user && ` as ${job.config.user}`,
          ".",
        ),
        h(
          "p",
          null,
          `${scheduleOf(line)}. Next ${line.next.map((time) => exactly(Date.parse(time), now)).join(", then ")}.`,
        ),
      ),
    !stored && h(Remarks, {entry: {warnings: [...new Set(warnings)]}}),
  );
}

/** Stores the jobs, and returns what to say about it. */
async function store(lines) {
  const remove = "Remove their lines from the crontab, or cron runs them too.";
  try {
    const {summary} = await together(() => askPlan("plans:apply", planOf(lines)));
    if (summary.done === lines.length)
      return {isDone: true, text: `${count(lines.length, "job is", "jobs are")} created. ${remove}`};
    return {text: "Nothing is stored, because the jobs of the cluster have changed. Check the lines again."};
  } catch (error) {
    return {text: `${explain(error)} The list shows which lines have a job now. ${remove}`};
  }
}

export function Crontab({now}) {
  const [draft, setDraft] = useDraft(PASTE);
  const [saved, setSaved] = useState({times: 0, text: "", isDone: false});
  const [isBusy, setBusy] = useState(false);
  const {text = "", user = "", timezone = zone(), hasColumn} = draft ?? {};
  const wanted =
    text.trim() && JSON.stringify({request: {text, user, timezone, user_column: hasColumn}, after: saved.times});
  const asked = useRested(wanted, 250);
  const {data, error, isCurrent} = useQuestion(asked, askLines);
  const column = hasColumn ?? data?.user_column;
  const lines = (column !== undefined && data?.lines) || [];
  const fresh = lines.filter(isNew);
  const left = lines.filter((line) => line.reason && !line.exists_as).length;
  const canStore = isCurrent && asked === wanted && !isBusy && fresh.length > 0;

  const set = (values) => {
    setDraft({...draft, ...values});
    setSaved({...saved, text: ""});
  };
  const save = async () => {
    if (!canStore) return;
    setBusy(true);
    const outcome = await store(fresh);
    if (outcome.isDone && left === 0) forgetDraft(PASTE);
    setSaved({isDone: false, ...outcome, times: saved.times + 1});
    setBusy(false);
  };
  return h(
    Fragment,
    null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs")),
    h(
      Title,
      {lead: "Each line becomes a job that behaves as it did under cron. You see the jobs before anything is stored."},
      "Jobs from a crontab",
    ),
    h(
      Form,
      {className: "form", onSubmit: save},
      h(Field, {
        label: "Crontab",
        rows: 8,
        value: text,
        error: errorAt(error, "text"),
        disabled: isBusy,
        onChange: ({target}) => set({text: target.value}),
      }),
      h(Choice, {
        legend: "Does a user follow the schedule in each line?",
        name: "column",
        options: COLUMNS,
        chosen: column,
        onChange: (next) => set({hasColumn: next}),
      }),
      data &&
        column === undefined &&
        h(
          "p",
          {className: "notice", role: "status"},
          "The word after each schedule can be a user or a program. Choose above to see the jobs.",
        ),
      !column &&
        h(Field, {
          label: "Run the jobs as this user",
          help: "Empty: the usual account of the node's jobs.",
          value: user,
          error: errorAt(error, "user"),
          onChange: ({target}) => set({user: target.value}),
        }),
      h(Field, {
        label: "Time zone of the crontab's machine",
        list: "zones",
        value: timezone,
        error: errorAt(error, "timezone"),
        onChange: ({target}) => set({timezone: target.value}),
      }),
      h(
        "datalist",
        {id: "zones"},
        ZONES.map((one) => h("option", {key: one, value: one})),
      ),
      error && !error.errors?.length && h("p", {className: "field problem", role: "alert"}, explain(error)),
      data?.lines.length === 0 && h("p", {className: "field quiet"}, "The text has no line with a schedule."),
      h(
        "ul",
        {className: "versions"},
        lines.map((line) => h(Line, {key: line.line, line, text: data.texts[line.line - 1], now})),
      ),
      left > 0 &&
        h(
          "p",
          {className: "field problem"},
          `${count(left, "line does", "lines do")} not convert. Correct the text, or keep ${left === 1 ? "that line" : "those lines"} in the crontab.`,
        ),
      saved.text && h("p", {className: saved.isDone ? "notice" : "field problem", role: "status"}, saved.text),
      h(
        "div",
        {className: "actions"},
        h(
          Action,
          {needs: "editor", primary: true, type: "submit", disabled: !canStore},
          fresh.length > 0 ? `Create ${count(fresh.length, "job")}` : "Create the jobs",
        ),
        h(
          "a",
          {className: "button", href: "#/jobs", onClick: () => forgetDraft(PASTE)},
          saved.times > 0 ? "To the jobs" : "Cancel",
        ),
      ),
    ),
  );
}
