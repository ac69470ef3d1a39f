// Declarations of parameters and outputs as the editor's fields hold them, and back. Pure functions.
import {parseExact, quoteValue, unquoteValue} from "./document.js";

const text = (one) => (one === undefined ? "" : typeof one === "string" ? one : JSON.stringify(one));

/** A text as a value of this type. What is not one stays text, and the daemon says why. */
function typed(type, written) {
  if (type === "text" || type === "date" || (type !== "json" && /\d{16}/.test(written))) return written; // JavaScript would round such a number
  try {
    return parseExact(written);
  } catch {
    return written;
  }
}

/** A row of texts for each parameter. `isEmptyDefault`: its default is the empty text, which a field cannot tell from none. */
export const readDeclarations = (params) =>
  Object.entries(params || {}).map(([name, one]) => ({
    name,
    type: one?.type || "text",
    choices: [].concat(one?.choices || []).map(text),
    isEmptyDefault: one?.default === "",
    ...Object.fromEntries(["default", "pattern", "min", "max", "description"].map((member) => [member, text(one?.[member])])),
    ...(one?.type === "json" && one.default !== undefined && {default: JSON.stringify(one.default)}), // "12" is not 12
  }));

function writeDeclaration(row) {
  const {type} = row;
  const choices = type === "boolean" || type === "json" ? [] : row.choices.map((one) => typed(type, one));
  const bound = (member) => (type === "number" || type === "date") && row[member] && {[member]: typed(type, row[member])};
  return {
    type,
    ...(choices.length > 0 && {choices}),
    ...(type !== "boolean" && type !== "json" && row.pattern && {pattern: row.pattern}),
    ...bound("min"),
    ...bound("max"),
    ...((row.default || (row.isEmptyDefault && type === "text")) && {default: typed(type, row.default)}),
    ...(row.description && {description: row.description}),
  };
}

/** Of rows with the same name, the first counts. */
export function writeDeclarations(rows) {
  const named = rows.filter((row, i) => row.name && rows.findIndex((one) => one.name === row.name) === i);
  return named.length > 0 ? Object.fromEntries(named.map((row) => [row.name, writeDeclaration(row)])) : undefined;
}

/** "file", or "id /data/id" for an output with a JSON pointer. */
export const outputLines = (outputs) => (Array.isArray(outputs) ? outputs.map(String) : Object.entries(outputs || {}).map(([name, pointer]) => `${name} ${quoteValue(pointer)}`.trim()));

export function readOutputs(lines) {
  const pairs = lines.map((line) => /^\s*([^\s:]+):?\s*(.*?)\s*$/s.exec(line)).filter(Boolean).map(([, name, pointer]) => [name, unquoteValue(pointer)]);
  if (pairs.length === 0) return undefined;
  return pairs.some(([, pointer]) => pointer) ? Object.fromEntries(pairs) : pairs.map(([name]) => name);
}

function readSet(line) {
  if (line.startsWith("{")) return parseExact(line);
  const pairs = line.split(/\s*,\s*(?=\w+=)/).map((pair) => /^(\w+)=(.*)$/s.exec(pair));
  if (pairs.includes(null)) throw new Error("Write each set as name=value, name=value");
  return Object.fromEntries(pairs.map(([, name, value]) => [name, value]));
}

/** The sets, or the reference to an output that has them. */
export function readSets(lines) {
  const texts = lines.map((line) => line.trim()).filter(Boolean);
  if (texts.length === 1 && texts[0].startsWith("${")) return texts[0];
  return texts.length > 0 ? texts.map(readSet) : undefined;
}
