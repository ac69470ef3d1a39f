// What files would change in the cluster, and storing that.
import {call, send} from "./api.js";
import {toJson, without} from "./files.js";

const PIECE_BYTES = 900000; // the API takes 1 MiB at once, if the configuration says nothing else

const address = ({list, json}) => `${list}/${encodeURIComponent(json.name)}`;

/** As the API's import sends a job: its times may be over, and `enabled: true` must not start a job that has stopped by itself. */
async function put(item, query = {}, condition = {}) {
  const isJob = item.list === "jobs";
  const json = isJob && item.json.enabled === true ? {...item.json, enabled: undefined} : item.json;
  const asked = new URLSearchParams({...query, ...(isJob && {allow_past: "true"})}).toString();
  const response = await send("PUT", address(item) + (asked && `?${asked}`), {headers: {"Content-Type": "application/json", ...condition}, body: toJson(json)});
  return {after: await response.json(), isSame: response.headers.has("ETag")}; // a trial has an ETag if it changes nothing
}

/** An item as the file would make it. */
export const tryItem = (item) => put(item, {dry_run: "true"});

/** An item as the cluster has it; null if there is none. */
const read = (item) =>
  call("GET", address(item)).catch((error) => {
    if (error.status !== 404) throw error;
    return null;
  });

/** Lines together, as many as one request takes. */
function pieces(lines) {
  const all = [[]];
  let size = 0;
  for (const line of lines) {
    const bytes = new Blob([line]).size + 1;
    if (size > 0 && size + bytes > PIECE_BYTES) {
      all.push([]);
      size = 0;
    }
    all.at(-1).push(line);
    size += bytes;
  }
  return all;
}

async function importJobs(jobs, query) {
  const results = [];
  for (const piece of pieces(jobs.map(toJson))) {
    const response = await send("POST", `jobs:import?${query}`, {headers: {"Content-Type": "application/x-ndjson"}, body: piece.join("\n")});
    const answer = await response.text();
    results.push(...answer.split("\n").filter(Boolean).map((line) => JSON.parse(line)));
  }
  return new Map(results.map((one) => [one.name, one]));
}

async function planShared(item) {
  try {
    const before = await read(item);
    const {isSame} = await tryItem(item);
    return {...item, before, result: before === null ? "created" : isSame ? "unchanged" : "replaced"};
  } catch (problem) {
    return {...item, result: "failed", problem};
  }
}

/** A job that changes gets `before`: only this version is replaced later. */
async function addBefore(item) {
  if (item.result !== "replaced") return item;
  const before = await read(item);
  return {...item, before, result: before ? "replaced" : "created"};
}

/** What storing the items would do. Jobs that wait for others of the file are tried again without these. */
export async function plan(items) {
  const shared = await Promise.all(items.filter(({list}) => list !== "jobs").map(planShared));
  const fresh = new Set(shared.filter(({result}) => result === "created").map(({json}) => json.name));
  const jobs = items.filter(({list}) => list === "jobs").map(({json}) => json);
  const tried = new Map(jobs.map((job) => [job.name, without(job, fresh)]));
  if (jobs.length === 0) return shared;
  const results = await importJobs([...tried.values()], "on_conflict=replace&dry_run=true");
  const isOpen = ({name}) => ["created", "failed"].includes(results.get(name)?.result);
  const names = new Set(jobs.filter(isOpen).map(({name}) => name));
  const again = [...tried.values()].filter((job) => results.get(job.name)?.result === "failed" && job.depends_on).map((job) => without(job, names));
  if (again.length > 0) {
    again.forEach((job) => tried.set(job.name, job));
    (await importJobs(again, "on_conflict=replace&dry_run=true")).forEach((one, name) => results.set(name, one));
  }
  // The import knows the new jobs of the file; the trial of a single job does not.
  const created = new Set(jobs.map(({name}) => name).filter((name) => results.get(name)?.result === "created"));
  tried.forEach((job, name) => tried.set(name, without(job, created)));
  const planned = jobs.map((json) => ({list: "jobs", json, tried: tried.get(json.name), ...results.get(json.name)}));
  return [...shared, ...(await Promise.all(planned.map(addBefore)))];
}

/** Stores an item if the cluster still has what the plan saw. */
const replace = (item) =>
  put(item, {}, item.before ? {"If-Match": `"${item.before.version}"`} : {"If-None-Match": "*"}).then(() => item, (problem) => ({...item, result: "failed", problem}));

/** A job can depend on another one only after that has changed, so refused ones are tried again while others succeed. */
async function replaceJobs(items) {
  const done = await Promise.all(items.map(replace));
  const refused = items.filter((_, i) => done[i].problem?.status === 422);
  if (refused.length === 0 || refused.length === items.length) return done;
  return [...done.filter(({problem}) => problem?.status !== 422), ...(await replaceJobs(refused))];
}

/** Stores what differs, and gives what became of each item. */
export async function store(items) {
  const done = [];
  for (const item of items.filter(({list}) => list !== "jobs")) done.push(await replace(item));
  const jobs = items.filter(({list}) => list === "jobs");
  const fresh = jobs.filter(({result}) => result === "created");
  const results = fresh.length > 0 ? await importJobs(fresh.map(({json}) => json), "on_conflict=fail") : new Map();
  return [...done, ...fresh.map((item) => ({...item, ...results.get(item.json.name)})), ...(await replaceJobs(jobs.filter(({result}) => result === "replaced")))];
}

/** Whether an item was refused because the cluster has another version than the plan saw. */
export const isRaced = ({problem}) => ["VERSION_MISMATCH", "NAME_TAKEN"].includes(problem?.code);
