// Times that people type, such as "yesterday 2:00". The node reads them, by default in the time zone of the page.
import {h, useMemo} from "../h.js";
import {call} from "../api.js";
import {refusal} from "../document.js";
import {zone} from "../words.js";
import {useQuestion} from "./question.js";

/**
 * `from` is the time that counts as now, in RFC 3339: the end of a range counts from its start.
 * @typedef {{from?: string | null, timezone?: string | null}} Reading
 */

/** @param {string} text @param {Reading & {future?: string}} reading */
function pathOf(text, {timezone, ...more}) {
  const given = Object.entries({text: text.trim(), timezone: timezone || zone(), ...more}).filter(([, value]) => value);
  return `times?${new URLSearchParams(given)}`;
}

/** @param {string} path @param {AbortSignal} [signal] @returns {Promise<string>} */
const ask = async (path, signal) => (await call("GET", path, undefined, {signal})).time;

/**
 * The time in RFC 3339, or undefined for an empty text. "2:00" means the next such time.
 * @param {string} text
 * @param {string} field the JSON pointer for the error, if the text is no time
 * @param {Reading} [reading]
 * @returns {Promise<string | undefined>}
 */
export async function readComingTime(text, field, reading = {}) {
  if (!text.trim()) return undefined;

  try {
    return await ask(pathOf(text, {...reading, future: "true"}));
  } catch (error) {
    throw error.status ? refusal(field, error.message) : error;
  }
}

/** As `readComingTime`, while a person types. @param {string} text @param {Reading} [reading] */
export const useComingTime = (text, reading = {}) =>
  useQuestion(text.trim() ? pathOf(text, {...reading, future: "true"}) : "", ask);

/**
 * `data` is the time in RFC 3339, or null if the text is empty or no time. "2:00" means the latest such time.
 * "1 hour ago" counts from the last change of `text` or `turn`, so that a list is not read again each second.
 * @param {string | undefined} text
 * @param {number} now
 * @param {number} [turn]
 * @param {string} [timezone]
 */
export function usePastTime(text, now, turn, timezone) {
  const from = useMemo(() => new Date(now).toISOString(), [text, turn]);
  return useQuestion(text?.trim() ? pathOf(text, {from, timezone}) : "", ask);
}

/**
 * The times of a filter as the query parameters `since` and `until`. A list must not be read unless `isReady`, because it
 * would ignore a time that the node could not read. `error` then says which.
 * @param {{since?: string, before?: string}} filter
 * @param {number} now
 * @param {number} [turn] see usePastTime
 */
export function useTimeFilter({since: sinceText, before}, now, turn) {
  const since = usePastTime(sinceText, now, turn);
  const until = usePastTime(before, now, turn);
  const [label, wrong] = since.error ? ["Since", since.error] : ["Until", until.error];
  const error = wrong?.status === 400 ? refusal("", `${label}: ${wrong.message}`) : wrong;
  return {times: {since: since.data, until: until.data}, error, isReady: since.isCurrent && until.isCurrent && !error};
}

/**
 * The field of a filter. It shows whether the node can read its text.
 * @param {{now: number, value: string}} props and further attributes of the field
 */
export function TimeInput({now, ...attributes}) {
  const {error} = usePastTime(attributes.value, now);
  const title = error?.message || "3 days ago, yesterday 2:00 or 2026-12-15 02:00";
  return h("input", {...attributes, title, "aria-invalid": Boolean(error)});
}
