// Requests to the daemon that served this page, the hook that keeps their answers fresh, and the stream of what changes.
import {useEffect, useState} from "./h.js";
import {hear} from "./clock.js";
import {currentDecision, hold} from "./decision.js";
import {parseExact} from "./document.js";
import {inPageWords, reworded, withPageWords} from "./wording.js";

export {currentDecision, inPageWords};

const KEY = "chronos.token";
const LOST_MS = 5000; // without a word from a leader for so long, a node has lost it
const ROLES = ["viewer", "operator", "editor", "administrator"];

export class ApiError extends Error {
  /** @param {{status: number, code: string, detail?: string, errors?: {field: string, message: string}[], cause?: string, subject?: {kind: string, name: string}, plan?: any}} problem */
  constructor(problem) {
    super(inPageWords(problem.detail || problem.code));
    this.status = problem.status;
    this.code = problem.code;
    this.errors = (problem.errors || []).map(reworded);
    this.cause = problem.cause;
    this.subject = problem.subject;
    this.plan = problem.plan;
  }
}

/**
 * What the answers tell beside their bodies: who answered, how old its state may be, and who asks.
 * `signIn` has the ways to sign in after a request was refused for lack of it.
 * @type {{node: string, contact: number, reachable: boolean, signIn: string[] | null, caller: any}}
 */
export const server = {node: "", contact: 0, reachable: true, signIn: null, caller: null};

/** @type {Set<(topic: string, ids?: string[]) => void>} */
const listeners = new Set();
const tell = (topic, ids) => [...listeners].forEach((listener) => listener(topic, ids));
const later = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export const isLost = () => server.contact > LOST_MS;

const isLimited = ({tags, name_prefix: prefix}) => Object.keys(tags || {}).length > 0 || Boolean(prefix);

/** @param {string} role @param {boolean} [everywhere] a change of what all jobs share, which a role for some jobs does not allow */
export const may = (role, everywhere = false) =>
  !server.caller || (ROLES.indexOf(server.caller.role) >= ROLES.indexOf(role) && !(everywhere && isLimited(server.caller)));

/** The tags that the caller gives to a new variable, notifier, calendar or lock. */
export const ownTags = () => server.caller?.tags || {};

/** Whether the caller manages a variable, notifier, calendar or lock with these tags. */
export const manages = (tags = ownTags()) =>
  may("editor") && !server.caller?.name_prefix && Object.entries(ownTags()).every(([key, value]) => tags[key] === value);

export function useServer() {
  const [, again] = useState(0);
  useEffect(() => {
    const listener = (topic) => topic === "server" && again((n) => n + 1);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  }, []);
  return server;
}

/** False while the page asks who its user is: effects that send requests by themselves wait for the answer. */
export const useAccess = () => !useServer().signIn;

function note(next) {
  const shown = () => JSON.stringify([server.node, isLost(), server.reachable, server.signIn, server.caller]);
  const before = shown();
  Object.assign(server, next);
  if (shown() !== before) tell("server");
}

/** Returns the URL of a path of the node, such as "api/v1/jobs". index.html has found out where a proxy puts these paths. */
export const urlOf = (path) => document.querySelector("link").href.replace(/web\/icon\.svg$/, "") + path;

const token = () => sessionStorage.getItem(KEY) || localStorage.getItem(KEY);

// crypto.randomUUID is missing where the page comes over plain http from another machine.
const newKey = () =>
  [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");

/** A proxy can answer, too, and then nothing is known of the node. */
function hearNode(headers) {
  const node = headers.get("X-Chronos-Node");
  const contact = headers.get("X-Chronos-Leader-Contact-Ms");
  if (!node) return note({reachable: false});
  hear(headers.get("Date"));
  return note({reachable: true, node, contact: contact === null ? Infinity : Number(contact)});
}

/**
 * One request, whose answer is not read yet. Throws ApiError, or what fetch throws.
 * @param {string} method
 * @param {string} path what follows /api/v1/
 * @param {{body?: string, headers?: Record<string, string>, signal?: AbortSignal}} [options]
 */
export async function send(method, path, options = {}) {
  const {body, headers, signal} = options;
  const own = token();
  const all = {...(own && {Authorization: `Bearer ${own}`}), ...headers};
  let response;
  try {
    // Runs do not change the ETag of a job, so the browser's cache would show an old state of it.
    response = await fetch(urlOf(`api/v1/${path}`), {method, body, headers: all, signal, cache: "no-store"});
  } catch (error) {
    if (!signal?.aborted) note({reachable: false});
    throw error;
  }
  hearNode(response.headers);
  if (response.ok) return response;
  const problem = await response.json().catch(() => ({detail: `the server answered ${response.status}`}));
  const isOutdated = token() !== own; // somebody has signed in meanwhile
  if (response.status === 401 && !isOutdated) note({signIn: problem.sign_in || ["token"], caller: method === "GET" ? null : server.caller});
  throw new ApiError({status: response.status, code: "", ...problem});
}

const QUESTIONS = ["schedules/validate", "jobs:format", "jobs:check", "files:read", "lines:read", "crontabs:convert", "plans"]; // POSTs that change nothing

const isChange = (method, path) => method !== "GET" && !QUESTIONS.includes(path.split("?")[0]) && !/[?&]dry_run=true/.test(path);

/** Whether the server may have made the change, although the request has failed. */
const isInDoubt = ({status}) => !status || [502, 503, 504].includes(status);

/** Sends a request again while its result is not known: the Idempotency-Key lets it take effect once. */
async function sendSurely(method, path, options) {
  const canRepeat = method === "POST" || (method !== "GET" && !path.startsWith("cluster/")); // these routes take no key
  for (let left = canRepeat ? 2 : 0; ; left--) {
    try {
      return await send(method, path, options);
    } catch (error) {
      if (left === 0 || options.signal?.aborted || !isInDoubt(error)) throw error;
    }
    await later(1000);
  }
}

const DOUBT_MS = 10 * 60000; // later, the same request is a new decision

/** The keys of changes without a known result, by request. A second press of the button reuses the key. */
const keysInDoubt = new Map();

async function sendChange(method, path, options) {
  const decision = currentDecision() ?? {hasChanged: false, wasRepeated: false};
  decision.hasChanged = true;

  const request = JSON.stringify([method, path, options.body, options.headers]);
  const earlier = keysInDoubt.get(request);
  const key = earlier ?? newKey();
  keysInDoubt.delete(request);
  try {
    const response = await sendSurely(method, path, {...options, headers: {...options.headers, "Idempotency-Key": key}});
    if (earlier && response.headers.has("Idempotency-Replayed")) decision.wasRepeated = true;
    return response;
  } catch (error) {
    error.isInDoubt = isInDoubt(error) && error.status !== 503; // a node that responds with 503 has changed nothing
    if (isInDoubt(error)) {
      tell("all"); // the views may show that it was done
      keysInDoubt.set(request, key);
      later(DOUBT_MS).then(() => keysInDoubt.get(request) === key && keysInDoubt.delete(request));
    }
    throw error;
  }
}

const MAKES_SECRET = /^(tokens|node-tokens|host-tokens|hosts\/[^/]+\/replace)$/;

const WITH_VALUES = /^(executions|rounds|approvals|jobs|notifiers|plans)/;

/** In a file, the spelling of a number can count: the version 1.10 is no 1.1. */
function keepSpelling(_name, value, context) {
  const wouldChange = typeof value === "number" && context && context.source !== String(value);
  return wouldChange ? /** @type {any} */ (JSON).rawJSON(context.source) : value;
}

function parse(text, path) {
  if (path === "files:read" || path === "jobs:format" || /^jobs\/[^/]+\/params$/.test(path)) return JSON.parse(text, /** @type {any} */ (keepSpelling));
  return WITH_VALUES.test(path) ? parseExact(text) : JSON.parse(text);
}

let batches = 0;

/** Does many requests, after which the page asks for its data once instead of after each. @template T @param {() => Promise<T>} work */
export async function together(work) {
  batches++;
  try {
    return await hold(work());
  } finally {
    batches--;
    tell("all");
  }
}

/**
 * One request with JSON. The button that has caused it is disabled until the response has come, unless the request has a `signal`.
 * @param {string} method
 * @param {string} path
 * @param {object | string} [body] a text is JSON already
 * @param {{headers?: Record<string, string>, signal?: AbortSignal}} [options]
 */
export function call(method, path, body, options = {}) {
  const answer = exchange(method, path, body, options);
  return options.signal ? answer : hold(answer);
}

async function exchange(method, path, body, {headers = {}, signal = undefined}) {
  const all = /** @type {Record<string, string>} */ ({...headers});
  if (body) all["Content-Type"] = "application/json";
  if (method === "DELETE") all.Prefer = "return=representation";
  const options = {body: typeof body === "string" ? body : body && JSON.stringify(body), headers: all, signal};
  const response = await (isChange(method, path) ? sendChange : sendSurely)(method, path, options);
  const answer = response.status === 204 ? null : withPageWords(parse(await response.text(), path));
  if (isChange(method, path) && batches === 0) tell("all");
  if (MAKES_SECRET.test(path) && response.headers.has("Idempotency-Replayed"))
    throw new ApiError({status: 409, code: "CONFLICT", detail: `The token ${answer.name ?? answer.id} was created, but the answer with its secret was lost. Revoke it, and create another one.`});
  return answer;
}

const FURTHER_PAGES = 20;

/** A node ends a page early when it has looked at many rows. With the name of its `list`, this reads on until the page is full. */
async function readFull(path, list, signal) {
  let whole = await call("GET", path, undefined, {signal});
  const query = new URLSearchParams(path.split("?")[1]);
  const limit = Number(query.get("limit"));
  for (let left = list ? FURTHER_PAGES : 0; left > 0 && whole.next_cursor && whole[list].length < limit; left--) {
    query.set("cursor", whole.next_cursor);
    query.set("limit", String(limit - whole[list].length));
    const page = await call("GET", `${path.split("?")[0]}?${query}`, undefined, {signal});
    whole = {...whole, [list]: [...whole[list], ...page[list]], next_cursor: page.next_cursor};
  }
  return whole;
}

/**
 * The newest answer to a GET, and what went wrong with the last try. An old answer stays while a new one is on its way.
 * @param {string | null} path null asks nothing
 * @param {{topics?: string[], id?: string, everyMs?: number, list?: string}} [changes] the events after which it asks again; `id`: only those of this run; `everyMs`: and without any; `list`: see readFull
 */
export function useApi(path, changes = {}) {
  const {topics = ["job", "run"], id, everyMs = 30000, list} = changes;
  const [state, setState] = useState({path: null, data: null, error: null});
  const wanted = topics.join();
  useEffect(() => {
    if (!path) return undefined;
    const stop = new AbortController();
    let isBusy = false;
    let isOld = false;
    const load = async () => {
      isOld = true;
      if (isBusy || document.hidden || server.signIn) return;
      isBusy = true;
      while (isOld && !stop.signal.aborted) {
        isOld = false;
        await readFull(path, list, stop.signal).then(
          (data) => setState({path, data, error: null}),
          (error) =>
            stop.signal.aborted ||
            setState((old) => ({path, data: old.path === path && ![403, 404].includes(error.status) ? old.data : null, error})),
        );
      }
      isBusy = false;
    };
    const listener = (topic, ids) => {
      if (topic === "all" || (wanted.split(",").includes(topic) && (!id || !ids || ids.includes(id)))) load();
    };
    load();
    listeners.add(listener);
    const timer = setInterval(load, everyMs);
    document.addEventListener("visibilitychange", load);
    return () => {
      stop.abort();
      listeners.delete(listener);
      clearInterval(timer);
      document.removeEventListener("visibilitychange", load);
    };
  }, [path, wanted, id, everyMs]);
  if (state.path === path) return state;
  const isSameList = state.path?.split("?")[0] === path?.split("?")[0];
  return {path, data: isSameList ? state.data : null, error: null};
}

// --- the stream of changes ---

const askNode = () => send("GET", "session").catch(() => {}); // for the headers of its answer
const SILENCE_MS = 40000; // the daemon writes a comment every 15 s

async function listen(signal) {
  const stop = new AbortController();
  const end = () => stop.abort();
  signal.addEventListener("abort", end);
  let timer = 0;
  try {
    const response = await send("GET", "events?topic=job,run,round,cluster,host&every=1s", {signal: stop.signal});
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    tell("all"); // what happened before is not told
    for (let text = ""; ; ) {
      clearTimeout(timer);
      timer = setTimeout(end, SILENCE_MS);
      const {value, done} = await reader.read();
      if (done) return;
      const events = (text + value).split("\n\n");
      text = events.pop() || "";
      for (const event of events) {
        const line = /^data: (.*)$/m.exec(event);
        const change = line && JSON.parse(line[1]);
        if (change) tell(change.topic === "reset" ? "all" : change.topic, change.ids);
        if (change?.topic === "cluster") later(change.leader_id ? 0 : LOST_MS).then(askNode); // no event tells when a silent leader counts as lost
      }
    }
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", end);
    end();
  }
}

/** Listens while the tab is visible, because a browser has few connections for all tabs. Returns the function that ends it. */
export function follow() {
  shareSignIn();
  let stop = new AbortController();
  const run = async ({signal}) => {
    while (!signal.aborted) {
      if (!server.signIn) await listen(signal).catch(() => {}); // `server` tells the page what is wrong
      await later(2000);
    }
  };
  const turn = () => {
    stop.abort();
    stop = new AbortController();
    if (!document.hidden) run(stop);
  };
  document.addEventListener("visibilitychange", turn);
  turn();
  return () => {
    document.removeEventListener("visibilitychange", turn);
    stop.abort();
  };
}

// --- who asks ---

/** Learns the caller's name and role. The daemon refuses what a role does not allow; the page only leaves it out. */
export async function learnCaller() {
  const own = token();
  const caller = await call("GET", "session").catch(() => null);
  if (token() === own) note({caller}); // otherwise somebody has signed in meanwhile
}

export const signedIn = () => Boolean(token());

/** @param {string} value a token @param {boolean} stays also after the browser was closed */
export async function signIn(value, stays) {
  sessionStorage.removeItem(KEY);
  localStorage.removeItem(KEY);
  (stays ? localStorage : sessionStorage).setItem(KEY, value);
  note({signIn: null});
  await learnCaller();
  tell("all");
}

let tabs = null;

/** A new tab gets the token from one that is open, and all of them sign out together. */
function shareSignIn() {
  tabs = new BroadcastChannel(`${KEY}:${location.pathname}`);
  tabs.onmessage = ({data}) => {
    if (data.asks && token() && !server.signIn) tabs.postMessage({token: token()});
    if (data.token && !token()) signIn(data.token, false);
    if (data.ended) forget();
  };
  if (!token()) tabs.postMessage({asks: true});
}

export async function signOut() {
  if (server.caller?.is_session) await call("DELETE", "session").catch(() => null); // its token ends by itself, too
  tabs.postMessage({ended: true});
  forget();
}

function forget() {
  sessionStorage.removeItem(KEY);
  localStorage.removeItem(KEY);
  location.reload(); // the next person gets nothing of what this one has read
}

/** For readers without a token, who want to do more. */
export const askToSignIn = () => note({signIn: server.caller.sign_in});
export const goOnReading = () => note({signIn: null});
