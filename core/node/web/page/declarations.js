// Declarations of parameters and outputs as the editor's fields hold them, and back. Pure functions.
import {parseExact, quoteValue, unquoteValue} from "./document.js";

const text = (one) => (one === undefined ? "" : typeof one === "string" ? one : JSON.stringify(one));

/** The value of a text, if JSON writes it back the same way. Any other text goes to the node, which reads it by its type. */
function typed(type, written) {
  if (type === "text" || type === "date") return written;
  try {
    const value = JSON.parse(written);
    if (type === "json") return parseExact(`{"params": ${written}}`).params; // its numbers keep their spelling
    return JSON.stringify(value) === written ? value : written;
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
