// What a person may have meant by a value that the node has refused. Pure functions.
// A correction follows from the field and its value, never from the message. The node checks the result like any other edit.
import {valueAt, withValue, withVariablesInEnv} from "./edits.js";

const CHOICES_MAX = 3;
const TEXT_MAX = 2000; // characters of a value that can be corrected
const MACROS = ["hourly", "daily", "midnight", "weekly", "monthly", "yearly", "manually"];
const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];

/** @type {[RegExp, number][]} */
const UNITS = [
  [/^(s|secs?|seconds?)$/, 1],
  [/^(m|mins?|minutes?)$/, 60],
  [/^(h|hrs?|hours?)$/, 3600],
  [/^(d|days?)$/, 86400],
  [/^(w|weeks?)$/, 604800],
];

/** Whether two words are equal, apart from case and one wrong, missing, extra or swapped letter. */
function isAlike(typed, known) {
  const [a, b] = [typed.toLowerCase(), known.toLowerCase()];
  if (b.length <= 3) return a === b; // PST is no typo of EST

  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;

  const isRestEqual = (skipA, skipB) => a.slice(at + skipA) === b.slice(at + skipB);
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at] && isRestEqual(2, 2);
  return isSwapped || isRestEqual(1, 1) || isRestEqual(1, 0) || isRestEqual(0, 1);
}

/** "1.5 hours" is "90m". A number without a unit has several meanings. */
function durations(text) {
  if (/^[1-9]\d*$/.test(text)) return ["s", "m", "h"].map((unit) => text + unit);

  const part = /(\d+(?:\.\d+)?) *([a-z]+) */g;
  const lower = text.toLowerCase();
  if (lower.replace(part, "") !== "") return [];

  let seconds = 0;
  for (const [, amount, word] of lower.matchAll(part))
    seconds += Number(amount) * UNITS.find(([names]) => names.test(word))?.[1];
  if (!Number.isSafeInteger(seconds) || seconds === 0) return [];

  const [unit, size] = Object.entries({d: 86400, h: 3600, m: 60, s: 1}).find(([, one]) => seconds % one === 0);
  return [`${seconds / size}${unit}`];
}

/** The hour and minute of "18:30" or "6pm"; null for any other text. */
function timeOfDay(text) {
  const [, hours, minutes, half] = /^(\d\d?)(?::([0-5]\d))? ?([ap]m)?$/.exec(text.toLowerCase()) ?? [];
  if (!minutes && !half) return null;
  if (Number(hours) > (half ? 12 : 23)) return null;

  const hour = half ? (Number(hours) % 12) + (half === "pm" ? 12 : 0) : Number(hours);
  return {hour, minute: Number(minutes ?? 0)};
}

function deadlines(text) {
  const time = timeOfDay(text);
  return time ? [[time.hour, time.minute].map((part) => String(part).padStart(2, "0")).join(":")] : durations(text);
}

/** "04:00", "every day at 4am" or "mondays 18:30" as a cron expression. */
function cronOfWords(text) {
  const [, days = "day", clock = ""] = /^(?:every )?(?:([a-z]{3,}?)s? )?(?:at )?(\d.*)$/.exec(text) ?? [];
  const time = timeOfDay(clock);
  const named = WEEKDAYS.find((name) => name.startsWith(days))
    ?.slice(0, 3)
    .toUpperCase();
  const isDaily = ["day", "daily", "night", "nightly"].includes(days);
  const weekdays = days === "weekday" ? "1-5" : named;
  return time && (isDaily || weekdays) ? [`${time.minute} ${time.hour} * * ${weekdays ?? "*"}`] : [];
}

function schedules(typed) {
  const text = typed.toLowerCase().replace(/\s+/g, " ");
  const period = /^@?every (.+)$/.exec(text)?.[1].replace(/^[a-z]+$/, "1 $&") ?? "";
  const step = /^\*\/(\d+)( \*){4}$/.exec(text)?.[1];
  const lacksLastField = /^([\d*,/-]+ ){3}\*$/.test(text);
  return [
    ...MACROS.filter((name) => isAlike(text.replace(/^@/, ""), name)).map((name) => `@${name}`),
    ...durations(step ? `${step}m` : period).map((one) => `@every ${one}`),
    ...cronOfWords(text),
    ...(lacksLastField ? [`${text} *`] : []),
  ];
}

function zones(text, known) {
  const city = (name) => name.split("/").at(-1).replaceAll(" ", "_");
  return known.filter((name) => isAlike(city(text), city(name)));
}

function urls(text) {
  const lacksScheme = /^[\w-]+(\.[\w-]+)+(:\d+)?([/?]|$)/.test(text);
  const url = lacksScheme ? `https://${text}` : text;
  return /^https?:\/\//.test(url) ? [url.replaceAll(" ", "%20")] : [];
}

const names = (text) => [
  text
    .normalize("NFD")
    .replace(/\p{M}/gu, "")
    .replace(/[^\w.]+/g, "-")
    .replace(/^[-.]+|-$/g, ""),
];

function betterTexts(pointer, text, known) {
  if (pointer === "/name") return names(text);
  if (pointer === "/timezone") return zones(text, known.zones);
  if (pointer === "/deadline") return deadlines(text);
  if (pointer === "/config/url") return urls(text);
  if (pointer === "/config/cwd") return [text.replace(/^\w/, "/$&")];
  if (pointer.startsWith("/schedule")) return schedules(text);
  if (pointer.startsWith("/depends_on/")) return known.jobs.filter((name) => isAlike(text, name));
  return known.durations.includes(pointer) ? durations(text) : [];
}

/** Corrections that change more than the refused text. */
function otherEdit(job, pointer) {
  const {method, headers} = job.config ?? {};
  const withOption = (name, value) => withValue(job, ["config", name], value);

  switch (`${job.executor} ${pointer}`) {
    case "shell /config/command":
      return {label: "Pass it in the environment", job: withVariablesInEnv(job)};
    case "http /config/body":
      return {label: "Use POST", job: ["GET", "HEAD"].includes(method) && withOption("method", "POST")};
    case "http /config/headers": {
      const name = Object.keys(headers ?? {}).find((one) => /^[\w-]+:$/.test(one) && !(one.slice(0, -1) in headers));
      const renamed = Object.entries(headers ?? {}).map(([key, value]) => [
        key === name ? key.slice(0, -1) : key,
        value,
      ]);
      return {label: "Remove the colon", job: name && withOption("headers", Object.fromEntries(renamed))};
    }
    default:
      return null;
  }
}

export const pathOf = (pointer) =>
  pointer
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));

/**
 * @param {any} job
 * @param {string} pointer of the refused field
 * @param {{zones: string[], jobs: string[], durations: string[]}} known `durations` has the pointers of such fields
 * @returns {{label: string, job: any}[]} the text of each button, and the job that it makes
 */
export function corrections(job, pointer, known) {
  const other = otherEdit(job, pointer);
  if (other?.job) return [other];

  const path = pathOf(pointer);
  const typed = valueAt(job, path);
  if (typeof typed !== "string" || typed.length > TEXT_MAX) return [];

  const texts = betterTexts(pointer, typed.trim(), known).filter((text) => text && text !== typed);
  return texts.slice(0, CHOICES_MAX).map((text) => ({label: `Use ${text}`, job: withValue(job, path, text)}));
}

/** A new job is sent in its short form, so the node may name an option without "/config". */
const longForm = (pointer) =>
  pointer
    .replace(/^\/webhook$/, "/config/url")
    .replace(/^\/webhook\//, "/config/")
    .replace(/^\/(command|argv|env|cwd|user|strict)\b/, "/config/$1");

/** An error with the pointer of its control. The plugin ABI has no place for a field, so plugins begin their message with the option's name. */
export function located(error, job) {
  if (!job.config) return error;

  const [, option = "", rest] = /^([\w.]+): (.+)$/s.exec(error.message) ?? [];
  const path = option.split(".");
  const isOfOption = error.field === "/config" && valueAt(job.config, path) !== undefined;
  return isOfOption ? {field: `/config/${path.join("/")}`, message: rest} : {...error, field: longForm(error.field)};
}

/** A refusal whose errors have the pointers of their controls. @param {any} problem @param {any} job or another document */
export const locatedIn = (problem, job) =>
  Object.assign(problem, {errors: (problem.errors ?? []).map((error) => located(error, job))});
