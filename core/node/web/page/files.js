// What files of jobs hold: jobs, and the calendars, locks, variables, notifiers and teams that they share.
import {readYaml} from "./read-yaml.js";

const LISTS = ["teams", "calendars", "locks", "variables", "notifiers", "jobs"]; // each can name those before it
const EXACT = "\0number:";

/** JSON with numbers as the file has them: a version such as 1.10 is no 1.1. */
export const toJson = (value) => JSON.stringify(value).replace(/"\\u0000number:([-+.\deE]+)"/g, "$1");

/** Lines of JSON, as the page downloads them. */
function readLines(text) {
  const lines = text.split("\n").filter((line) => line.trim());
  try {
    return lines.length > 1 && lines.every((line) => line.startsWith("{")) ? lines.map((line) => JSON.parse(line)) : null;
  } catch {
    return null;
  }
}

const isObject = (value) => value !== null && typeof value === "object" && !Array.isArray(value);

/** A job has `locks`, too, so its name decides. */
const isEnvelope = (document) => isObject(document) && ("jobs" in document || (!("name" in document) && LISTS.some((list) => isObject(document[list]?.[0]))));

function open(document) {
  if (!isEnvelope(document)) return [].concat(document).map((json) => ({list: "jobs", json}));
  const other = Object.keys(document).find((name) => !LISTS.includes(name) && name !== "next_cursor");
  if (other) throw new Error(`"${other}" is not a known list; use ${LISTS.join(", ")}`);
  return LISTS.flatMap((list) => (document[list] || []).map((json) => ({list, json})));
}

function readFile(text) {
  const documents = readLines(text) || readYaml(text, (number) => EXACT + number);
  return documents.flatMap(open).map(({list, json}) => {
    if (!isObject(json) || json.name === undefined) throw new Error(`each of the ${list} has a name, and these have none: ${toJson(json).slice(0, 80)}`);
    return {list, json: {...json, name: String(json.name).replace(EXACT, "")}};
  });
}

/**
 * The items of files. Throws an error that says what to change.
 * @param {{name: string, text: string}[]} files
 * @returns {{list: string, json: any}[]}
 */
export function readItems(files) {
  const items = files.flatMap(({name, text}) => {
    try {
      return readFile(text);
    } catch (error) {
      throw new Error(`${name}, ${error.message}`);
    }
  });
  const names = items.map(({list, json}) => `${list}/${json.name}`);
  const twice = names.find((name, i) => names.indexOf(name) < i);
  if (twice) throw new Error(`${twice.split("/")[1]} appears twice`);
  return items;
}
