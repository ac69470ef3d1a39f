// A job as people write it, and what changed between two of them.
import {READ_ONLY} from "./fields.js";

const SERVER_ONLY = new Set(READ_ONLY);

const EXACT_DIGITS = 15;
const VALUES = ["params", "outputs", "each"];
const MAY_CHANGE = /[\d.]{16}|[:,[]\s*-?\d+(\.\d*0|[\d.]*[eE][-+]?\d+)\s*[,}\]]/; // other texts take the quick way

const isEmpty = (value) =>
  value === undefined || value === null || value === "" || (typeof value === "object" && Object.keys(value).length === 0);

const isKeptNumber = (value) => /** @type {any} */ (JSON).isRawJSON?.(value);
const isMap = (value) => Boolean(value) && typeof value === "object" && !Array.isArray(value) && !isKeptNumber(value);

/** A number that JavaScript would write in another way becomes an object that JSON.stringify writes as it came. */
function keepSpelling(_name, value, context) {
  const wouldChange = typeof value === "number" && context && (context.source !== String(value) || isLarge(value));
  return wouldChange ? /** @type {any} */ (JSON).rawJSON(context.source) : value;
}

const isLarge = (number) => Math.abs(number) > Number.MAX_SAFE_INTEGER;

/** Makes numbers of the kept ones again, unless they are in the values of users or would lose digits. */
function withPlainNumbers(value, name = "") {
  if (VALUES.includes(name)) return value;
  if (Array.isArray(value)) return value.map((one) => withPlainNumbers(one));
  if (isMap(value)) return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, withPlainNumbers(one, key)]));
  if (!isKeptNumber(value)) return value;

  const number = Number(value.rawJSON);
  const fits = value.rawJSON.length <= EXACT_DIGITS || value.rawJSON === number.toPrecision(17); // as the node prints a fraction
  return (fits && !isLarge(number)) || name === "fencing_number" ? number : value;
}

/** As JSON.parse, but long numbers keep their digits, and parameters and outputs their spelling: a run gets 1.10, not 1.1. */
export const parseExact = (text) => (MAY_CHANGE.test(text) ? withPlainNumbers(JSON.parse(text, /** @type {any} */ (keepSpelling))) : JSON.parse(text));

/** A job without what the server adds. */
export const ownFields = (job) => Object.fromEntries(Object.entries(job).filter(([field]) => !SERVER_ONLY.has(field)));

/** A new job like a stored one. `fields`: the node's description of the job fields. */
export function cloned(job, fields) {
  const isCopied = (name) => fields.some((field) => field.pointer === `/${name}` && field.clone && !field.read_only);
  return {...Object.fromEntries(Object.entries(job).filter(([name]) => isCopied(name))), name: `${job.name.slice(0, 123)}-copy`};
}

/** A job that the node has read from a file, with what the server has added to the one before. */
export function fromFile(read, job) {
  const added = Object.entries(job).filter(([field]) => SERVER_ONLY.has(field));
  const set = Object.entries(read).filter(([, value]) => value !== null);
  return Object.fromEntries([...set, ...added]);
}

/** A JSON merge patch (RFC 7396) from one document to another: fields that the form does not show stay as they are. */
export function mergePatch(from, to) {
  const patch = {};
  for (const field of new Set([...Object.keys(from), ...Object.keys(to)])) {
    const [before, after] = [from[field], to[field]];
    if (JSON.stringify(before) === JSON.stringify(after)) continue;
    const objects = [before, after].every(isMap);
    patch[field] = after === undefined ? null : objects ? mergePatch(before, after) : after;
  }
  return patch;
}

/** Whether a field has gained a null as a value inside it. A merge patch would read that as a removal. */
export const gainsNull = (from, to) => differences(from, to).some((change) => change.to === null && change.field.lastIndexOf("/") > 0);

/** `current` with the changes between two documents. Unlike in a merge patch, null is a value. */
export function withChanges(current, from, to) {
  if (JSON.stringify(from) === JSON.stringify(to)) return current;
  if (!isMap(current) || !isMap(to)) return to;

  const all = Object.keys({...current, ...to}).map((name) => [name, withChanges(current[name], from?.[name], to[name])]);
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

/** Every value of a document with its JSON pointer. */
export const leaves = (document, at = "") =>
  Object.entries(document).flatMap(([name, one]) =>
    isMap(one) ? leaves(one, `${at}/${name}`) : [[`${at}/${name}`, one]],
  );

/** The values that differ between two documents, either of which may be null. */
export function differences(before, after) {
  const [from, to] = [before, after].map((side) => new Map(leaves(side || {})));
  return [...new Set([...from.keys(), ...to.keys()])]
    .filter((at) => JSON.stringify(from.get(at)) !== JSON.stringify(to.get(at)))
    .map((at) => ({field: at, from: from.get(at), to: to.get(at)}));
}

/** An error at a field, as the API reports them. */
export const refusal = (field, message) => Object.assign(new Error(message), {status: 422, errors: [{field, message}]});

/**
 * Where a job runs, as the form has it: on "any" or "all" of the nodes with these tags, on the "leader", or on one "host" or all "hosts" that match.
 * @param {any} [placement]
 */
export function readPlacement(placement = "any") {
  const tags = placement.tags || {};
  if (placement.hosts) return {where: placement.all ? "hosts" : "host", tags, hosts: placement.hosts, scope: placement.for};
  if (placement.node !== undefined) return {where: "node", tags, node: placement.node};
  if (placement.spread) return {where: "spread", tags};
  return {where: placement.all ? "all" : placement.tags ? "any" : placement, tags};
}
export function writePlacement({where, tags, hosts = [], scope = {}, node = ""}) {
  if (where === "node") return {node, ...(!isEmpty(tags) && {tags})};
  if (where.startsWith("host")) return {hosts, ...(!isEmpty(tags) && {tags}), ...(where === "hosts" && {all: true}), ...(!isEmpty(scope) && {for: scope})};
  if (where === "leader" || isEmpty(tags)) return where;
  return {tags, ...(where !== "any" && {[where]: true})};
}

/** A rollout with one option as it was typed: "10" is a number, "10%" and "5m" are texts, and "" is the default. */
export function withOption(rollout, name, text) {
  const next = Object.entries({...rollout, [name]: /^\d+$/.test(text) ? Number(text) : text}).filter(([, one]) => one !== "");
  return next.length > 0 ? Object.fromEntries(next) : undefined;
}

/** Jobs that a job waits for as lines: "report", or "report failed" for another end than success. */
export const parentLines = (parents) => (parents || []).map((one) => (typeof one === "string" ? one : one.on && one.on !== "success" ? `${one.job} ${one.on}` : one.job));
export const readParents = (lines) =>
  lines.map((line) => line.trim().split(/\s+/)).filter(([job]) => job).map(([job, on]) => (on ? {job, on} : job));

/** A value at the end of a line. It gets the quotes of JSON if the line would lose a part of it. */
export const quoteValue = (text) => (/^["\s]|\s$|[\r\n]/.test(text) ? JSON.stringify(text) : text);
export function unquoteValue(text) {
  try {
    return text.startsWith('"') ? JSON.parse(text) : text;
  } catch {
    return text;
  }
}

/** Tags as lines such as "team=backend". The node reads such lines: see parts/typed.js. */
export const labelLines = (tags) => Object.entries(tags || {}).map(([name, value]) => `${name}=${quoteValue(value)}`);
/** @param {{tags?: object, name_prefix?: string}} scope of a token or a team */
export const scopeText = ({tags, name_prefix: prefix}) => [...labelLines(tags), prefix && `${prefix}...`].filter(Boolean).join(", ");
