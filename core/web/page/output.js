// The output of an attempt: its newest lines as they are written, and the whole of it as a file.
import {useEffect, useState} from "./h.js";
import {send, useAccess} from "./api.js";
import {plain} from "./words.js";

const KEPT_LINES = 5000;
const TAIL_BYTES = 1 << 20;
const PIECE_BYTES = 4 << 20; // the most that the API gives at once
const AGAIN_MS = 2000; // after a lost connection
const AWAY_MS = 10000; // after a 503: the node with the output is away
const NEWLINE = 10;

const address = (run, attempt, host) => `executions/${run}/output?attempt=${attempt}${host && `&host=${encodeURIComponent(host)}`}`;

/** The newest lines of an output. Each knows the offset of its first byte, so the first one tells how much is left out. */
class Lines {
  /** @param {number} offset where reading begins */
  constructor(offset) {
    this.list = [];
    this.rest = {offset, text: ""}; // after the last line end
    this.end = offset;
    this.decoder = new TextDecoder();
  }

  /** @param {Uint8Array} bytes */
  add(bytes) {
    const texts = (this.rest.text + this.decoder.decode(bytes, {stream: true})).split("\n");
    const offsets = [this.rest.offset];
    for (let at = bytes.indexOf(NEWLINE); at >= 0; at = bytes.indexOf(NEWLINE, at + 1)) offsets.push(this.end + at + 1);
    this.end += bytes.length;
    this.rest = {offset: offsets.pop(), text: texts.pop()};
    const kept = offsets.slice(-KEPT_LINES);
    this.list = [...this.list, ...texts.slice(-KEPT_LINES).map((text, i) => ({offset: kept[i], text: plain(text)}))].slice(-KEPT_LINES);
  }

  shown() {
    return this.rest.text ? [...this.list, {...this.rest, text: plain(this.rest.text)}] : this.list;
  }
}

/** Reads from the end of `lines` until the attempt has ended. */
async function read(path, lines, signal, onChange) {
  const response = await send("GET", `${path}&follow=true&offset=${lines.end}`, {signal});
  onChange(); // an error before this answer is over
  const reader = response.body.getReader();
  for (;;) {
    const {value, done} = await reader.read();
    if (done) return;
    lines.add(value);
    onChange();
  }
}

const NOTHING = {lines: [], total: 0, isComplete: false, error: null};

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
 * @param {string} run its id
 * @param {number} attempt 0: there is none yet
 * @param {string} host of a run on many hosts; else empty
 * @returns {{lines: {offset: number, text: string}[], total: number, isComplete: boolean, error: any}} `total`: the bytes that the cluster has
 */
export function useOutput(run, attempt, host) {
  const [state, setState] = useState(NOTHING);
  const hasAccess = useAccess();
  useEffect(() => {
    if (!attempt || !hasAccess) return undefined;
    setState(NOTHING);
    const stop = new AbortController();
    const {signal} = stop;
    let lines = null;
    let timer = 0;
    const show = (more = {}) => {
      clearTimeout(timer);
      timer = 0;
      if (!signal.aborted) setState({...NOTHING, ...(lines && {lines: lines.shown(), total: lines.end}), ...more});
    };
    const showSoon = () => {
      if (!timer) timer = setTimeout(show, 100);
    };
    const readAll = async () => {
      if (!lines) {
        const head = await send("HEAD", address(run, attempt, host), {signal});
        lines = new Lines(Math.max(0, Number(head.headers.get("X-Chronos-Output-Total")) - TAIL_BYTES));
      }
      await read(address(run, attempt, host), lines, signal, showSoon);
    };
    const fail = (error) => show({error});
    insist(readAll, signal, fail).then(() => show({isComplete: true}), fail);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [run, attempt, host, hasAccess]);
  return state;
}

/** All of an attempt's output that the cluster has. */
export async function wholeOutput(run, attempt, host) {
  const pieces = [];
  for (let offset = 0; ; ) {
    const response = await send("GET", `${address(run, attempt, host)}&offset=${offset}&limit=${PIECE_BYTES}`);
    const piece = await response.blob();
    pieces.push(piece);
    offset += piece.size;
    if (piece.size === 0 || offset >= Number(response.headers.get("X-Chronos-Output-Total"))) return new Blob(pieces);
  }
}
