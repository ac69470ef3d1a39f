// Reads the output of an attempt: all that the cluster keeps, and then what is written.
import {useEffect, useState} from "./h.js";
import {send, useAccess} from "./api.js";
import {Log, Recent} from "./log.js";

const AGAIN_MS = 2000; // after a lost connection
const AWAY_MS = 10000; // after a 503: the node with the output is away
const SHOW_MS = 200; // between two looks at what has come
const RECENT_MS = 1000; // between two requests for recent output
const LONG_BYTES = 16 << 10; // a shorter output has rarely reached the end of its first part,
const RECENT_OF_SHORT_MS = 15000; // so it is asked less often
const STALLED_POLLS = 3;
const PIECE_BYTES = 256 << 10; // of a full response with recent output

export const outputPath = (run, attempt, host) => `executions/${run}/output?attempt=${attempt}${host && `&host=${encodeURIComponent(host)}`}`;

/** Reads from the end of `log` until the attempt has ended. */
async function read(path, log, signal, onChange) {
  const response = await send("GET", `${path}&follow=true&offset=${log.size}`, {signal});
  onChange(); // an error before this answer is over
  const reader = response.body.getReader();
  for (;;) {
    const {value, done} = await reader.read();
    if (done) return;
    log.add(value);
    onChange();
  }
}

/** Adds one response to `recent`. True: the server has more. */
async function readRecent(path, recent, signal) {
  const [size, from] = [recent.text.size, recent.position];
  const response = await send("GET", `${path}&format=recent&offset=${from}`, {signal});
  const bytes = new Uint8Array(await response.arrayBuffer());
  const end = Number(response.headers.get("X-Chronos-Output-Total"));
  if (size !== recent.text.size) return false;
  recent.stalled = end === 0 && response.headers.get("X-Chronos-Output-Complete") !== "true" ? recent.stalled + 1 : 0;
  recent.add(bytes, end);
  return bytes.length === PIECE_BYTES && end === from + PIECE_BYTES;
}

/** While an attempt runs, the stream of a long output ends with its first part. This asks for what comes after it. */
async function pollRecent(path, recent, signal, onChange) {
  for (let waited = 0, hasMore = false; !signal.aborted; ) {
    if (!hasMore) await new Promise((resolve) => setTimeout(resolve, RECENT_MS));
    waited += RECENT_MS;
    hasMore = false;
    const isDue = recent.text.size >= LONG_BYTES || recent.log !== recent.text || waited >= RECENT_OF_SHORT_MS;
    if (!isDue || recent.text.size === 0 || document.hidden || signal.aborted) continue;
    waited = 0;
    try {
      hasMore = await readRecent(path, recent, signal);
    } catch {
      // The stream reports the error.
    }
    onChange();
  }
}

const NOTHING = {log: new Log(), firstBytes: 0, isStalled: false, expected: 0, isComplete: false, error: null};

/** Repeats the work until it succeeds, or until it is refused for another reason than a node that is away. */
async function insist(work, signal, onAway) {
  while (!signal.aborted) {
    try {
      return await work();
    } catch (error) {
      if (error.status && error.status !== 503) throw error;
      if (error.status) onAway(error);
      do await new Promise((resolve) => setTimeout(resolve, error.status ? AWAY_MS : AGAIN_MS));
      while (document.hidden && !signal.aborted);
    }
  }
  return undefined;
}

/**
 * @param {string | null} path of outputPath; null: there is no attempt yet
 * @returns {{log: Log, firstBytes: number, isStalled: boolean, expected: number, isComplete: boolean, error: any}} `log` grows in place.
 *   Its bytes after `firstBytes` are recent output. `isStalled`: the node gets none. `expected`: the bytes that it had when reading began
 */
export function useOutput(path) {
  const [state, setState] = useState(NOTHING);
  const hasAccess = useAccess();
  useEffect(() => {
    if (!path || !hasAccess) return undefined;
    setState(NOTHING);
    const stop = new AbortController();
    const {signal} = stop;
    const polling = new AbortController();
    let known = null;
    let recent = null;
    let timer = 0;
    const show = (more = {}) => {
      clearTimeout(timer);
      timer = 0;
      const live = recent && {log: recent.log, firstBytes: recent.text.size, isStalled: recent.stalled >= STALLED_POLLS};
      if (!signal.aborted) setState({...NOTHING, ...known, ...live, ...more});
    };
    const showSoon = () => {
      if (!timer) timer = setTimeout(show, SHOW_MS);
    };
    const readAll = async () => {
      if (!known) {
        const expected = Number((await send("HEAD", `${path}&limit=1`, {signal})).headers.get("X-Chronos-Output-Total"));
        known = {log: new Log(expected), expected};
        recent = new Recent(known.log);
        pollRecent(path, recent, polling.signal, () => polling.signal.aborted || showSoon());
      }
      await read(path, known.log, signal, showSoon);
    };
    const fail = (error) => show({error});
    insist(readAll, signal, fail)
      .finally(() => polling.abort())
      .then(() => show({isComplete: true}), fail);
    return () => {
      clearTimeout(timer);
      stop.abort();
      polling.abort();
    };
  }, [path, hasAccess]);
  return state;
}
