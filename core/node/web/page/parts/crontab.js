// The text of a crontab. Only the node reads its lines.
import {Fragment, h, useRef, useState} from "../h.js";
import {call, server} from "../api.js";
import {asSentence, workOf} from "../words.js";
import {keepDraft} from "./draft.js";
import {Button, useRested} from "./parts.js";
import {useQuestion} from "./question.js";

/** The address of the view for a whole crontab, and of its draft. */
export const PASTE = "import/crontab";

/**
 * @param {object | string} request `text`, and optionally `user_column`, `user` and `timezone`
 * @param {AbortSignal} [signal]
 * @returns {Promise<{user_column?: boolean, lines: any[]}>}
 */
export const convert = (request, signal) => call("POST", "crontabs:convert", request, {signal});

export const hasJobs = (converted) => Boolean(converted?.lines.some((line) => line.job));

/** Continues with this text in the view for a whole crontab. */
export function openCrontab(text) {
  keepDraft(PASTE, {text});
  location.hash = `#/${PASTE}`;
}

const entriesOf = (converted) => converted.lines.filter((line) => line.job || line.reason);

const isSchedule = (text) =>
  call("POST", "schedules/validate", {schedule: text.trim().split(/\r?\n/), count: 0}).then(
    () => true,
    () => false,
  );

/** The job of a form with the work of a line. Only a new job also gets the line's name and cron's settings. */
export function withLine(job, line, isNew) {
  const {schedule, timezone, day_match, observe_guards, config} = line;
  const kept = {...job.config, command: undefined, argv: undefined, stdin: undefined, strict: undefined};
  const work = {...kept, ...config, cwd: job.config?.cwd || config.cwd, env: {...config.env, ...job.config?.env}};
  const hasName = job.name && job.name !== server.caller?.name_prefix;
  const settings = isNew && {...line, name: hasName ? job.name : line.name, tags: {...job.tags, ...line.tags}};
  return {...job, ...settings, schedule, timezone, day_match, observe_guards, config: work};
}

/**
 * Notices a crontab in the field for a schedule. A pasted line fills in the form at once, unless it would replace a command, or may have a user column.
 * @param {{job: any, text: string, isInvalid: boolean, onText: (text: string) => void, onLine: (line: any) => void}} form
 */
export function useCrontabLine(form) {
  const newest = useRef(form); // The form changes while the node responds.
  const [taken, setTaken] = useState(null);
  newest.current = form;
  const requestOf = (text) => ({text, timezone: form.job.timezone || undefined});
  const wanted = form.job.executor === "shell" && form.isInvalid ? JSON.stringify(requestOf(form.text)) : "";
  const asked = useRested(wanted);
  const {data, isCurrent} = useQuestion(asked, convert);
  const offered = isCurrent && asked === wanted && hasJobs(data) ? data : null;

  const take = (converted) => {
    const [{job, reason}] = entriesOf(converted);
    const warnings = [reason, ...converted.lines.flatMap((line) => line.warnings)].filter(Boolean);
    setTaken({schedule: job?.schedule ?? newest.current.text, job, warnings});
    if (job) newest.current.onLine(job);
  };
  const paste = async (event) => {
    const text = event.clipboardData.getData("text");
    if (form.job.executor !== "shell" || (await isSchedule(text))) return;
    const converted = await convert(requestOf(text)).catch(() => null); // The field then has the error of its schedule.
    if (!hasJobs(converted)) return;
    const isClear = entriesOf(converted).length === 1 && converted.user_column !== undefined;
    if (isClear && !workOf(newest.current.job)) take(converted);
    else newest.current.onText(text.trim());
  };

  const choose = (hasColumn) => async () => take(await convert({...requestOf(form.text), user_column: hasColumn}));
  const isWhole = offered && entriesOf(offered).length > 1;
  const offer = (text, onClick) => h(Button, {key: text, onClick}, text);
  const offers = () => {
    if (isWhole) return offer("Bring in the whole crontab", () => openCrontab(form.text));
    if (offered.user_column !== undefined) return offer("Use its schedule and command", () => take(offered));
    return [
      offer("The word after the schedule is the program", choose(false)),
      offer("The word after the schedule is the user", choose(true)),
    ];
  };
  const note = taken?.schedule === form.text && [
    taken.job &&
      "The crontab line has filled in the schedule and the command. Strict is off, as under cron. Check the time zone, the user and the working directory.",
    taken.job?.config.user && `The line names the user ${taken.job.config.user}, so the job runs as that user.`,
    ...taken.warnings.map(asSentence),
  ];
  return {
    paste,
    error: offered && (isWhole ? "These are several lines of a crontab." : "This is a crontab line with a command."),
    shown: h(
      Fragment,
      null,
      offered && h("div", {className: "actions"}, offers()),
      note && h("p", {className: "notice", role: "status"}, note.filter(Boolean).join(" ")),
    ),
  };
}
