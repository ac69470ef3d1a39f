// Times that people type, such as "yesterday 2:00". The node reads them, in the time zone of the page.
import {h, useMemo} from "../h.js";
import {call} from "../api.js";
import {refusal} from "../document.js";
import {zone} from "../words.js";
import {useQuestion} from "./question.js";

/** @param {string} text @param {Record<string, string>} more */
const pathOf = (text, more) => `times?${new URLSearchParams({text: text.trim(), timezone: zone(), ...more})}`;

/** @param {string} path @param {AbortSignal} [signal] @returns {Promise<string>} */
const ask = async (path, signal) => (await call("GET", path, undefined, {signal})).time;

/**
 * The time in RFC 3339, or undefined for an empty text. "2:00" means the next such time.
 * @param {string} text
 * @param {string} field the JSON pointer for the error, if the text is no time
 * @returns {Promise<string | undefined>}
 */
export async function readComingTime(text, field) {
  if (!text.trim()) return undefined;

  try {
    return await ask(pathOf(text, {future: "true"}));
  } catch (error) {
    throw error.status ? refusal(field, error.message) : error;
  }
}

/** As `readComingTime`, while a person types. @param {string} text */
export const useComingTime = (text) => useQuestion(text.trim() ? pathOf(text, {future: "true"}) : "", ask);

/**
 * `data` is the time in RFC 3339, or null if the text is empty or no time. "2:00" means the latest such time.
 * "1 hour ago" counts from the last change of `text` or `turn`, so that a list is not read again each second.
 * @param {string | undefined} text
 * @param {number} now
 * @param {number} [turn]
 */
export function usePastTime(text, now, turn) {
  const from = useMemo(() => new Date(now).toISOString(), [text, turn]);
  return useQuestion(text?.trim() ? pathOf(text, {from}) : "", ask);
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
