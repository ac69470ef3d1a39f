// Tags, sets and the entries of calendars as people type them. The node reads them with the parsers of chronosctl.
import {send} from "../api.js";
import {parseExact, refusal} from "../document.js";
import {useQuestion} from "./question.js";

/**
 * Returns the fields of a document that the lines mean.
 * @param {{kind: "tags" | "sets" | "calendar", lines: string[], timezone?: string}} typed
 * @param {string} field the JSON pointer for the error, if the node cannot read a line
 * @param {AbortSignal} [signal]
 */
async function readLines(typed, field, signal) {
  if (!typed.lines.some((line) => line.trim())) return {};

  try {
    const request = {headers: {"Content-Type": "application/json"}, body: JSON.stringify(typed), signal};
    const response = await send("POST", "lines:read", request);
    return parseExact(await response.text());
  } catch (error) {
    throw error.errors?.length > 0 ? refusal(field, error.errors[0].message) : error;
  }
}

/** @param {string[]} lines such as "team=backend" @returns {Promise<Record<string, string>>} */
export const readTags = async (lines, field = "/tags") => (await readLines({kind: "tags", lines}, field)).tags ?? {};

/**
 * Returns the value of a job's `each`: the sets, the reference to an output that has them, or undefined.
 * @param {string[]} lines such as "region=eu, tier=gold"
 */
export const readSets = async (lines, field = "/each") => (await readLines({kind: "sets", lines}, field)).each;

/** @param {string[]} lines @param {string} timezone of the periods */
export async function readCalendar(lines, timezone) {
  const {days = [], weekly = [], periods = []} = await readLines({kind: "calendar", lines, timezone}, "/days");
  return {days, weekly, periods};
}

/** @param {string} text @param {AbortSignal} signal */
const askTags = async (text, signal) => (await readLines({kind: "tags", lines: [text]}, "/tags", signal)).tags;

/** As `readTags`, for the one tag of a filter while a person types. @param {string} text */
export const useTags = (text) => useQuestion(text.trim(), askTags);

/** The query parameters that select these tags. @param {Record<string, string> | null} tags */
export const tagQuery = (tags) =>
  Object.fromEntries(Object.entries(tags ?? {}).map(([key, value]) => [`tag.${key}`, value]));
