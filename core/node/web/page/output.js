// Reads the output of an attempt: all that the cluster keeps, and then what is written.
import {useEffect, useState} from "./h.js";
import {send, useAccess} from "./api.js";
import {Log} from "./log.js";

const AGAIN_MS = 2000; // after a lost connection
const AWAY_MS = 10000; // after a 503: the node with the output is away
const SHOW_MS = 200; // between two looks at what has come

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

const NOTHING = {log: new Log(), expected: 0, isComplete: false, error: null};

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
 * @returns {{log: Log, expected: number, isComplete: boolean, error: any}} `log` grows in place. `expected`: the bytes that it had when reading began
 */
export function useOutput(path) {
  const [state, setState] = useState(NOTHING);
  const hasAccess = useAccess();
  useEffect(() => {
    if (!path || !hasAccess) return undefined;
    setState(NOTHING);
    const stop = new AbortController();
    const {signal} = stop;
    let known = null;
    let timer = 0;
    const show = (more = {}) => {
      clearTimeout(timer);
      timer = 0;
      if (!signal.aborted) setState({...NOTHING, ...known, ...more});
    };
    const showSoon = () => {
      if (!timer) timer = setTimeout(show, SHOW_MS);
    };
    const readAll = async () => {
      if (!known) {
        const expected = Number((await send("HEAD", `${path}&limit=1`, {signal})).headers.get("X-Chronos-Output-Total"));
        known = {log: new Log(expected), expected};
      }
      await read(path, known.log, signal, showSoon);
    };
    const fail = (error) => show({error});
    insist(readAll, signal, fail).then(() => show({isComplete: true}), fail);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [path, hasAccess]);
  return state;
}
