// The kept output of an attempt, as bytes with an index of its lines. Nothing here needs a browser.
import {paint, strip} from "./ansi.js";

const NEWLINE = 10;
const STRIDE = 64; // lines for each entry of the index
const SLICE_BYTES = 1 << 20; // that one step of a search reads
export const ROWS_MAX = 600; // that are in the page at once,
const ROWS_BYTES = 256 << 10; // their bytes,
const PIECES_MAX = 200; // and the colours of each
const PAINTED_MAX = 100000; // characters of a line that is read with its colours
export const LINE_MAX = 10000; // characters that a row shows
export const RECENT_BYTES = 4 << 20; // of recent output that the page keeps
export const MATCHES_MAX = 100000;

const decoder = new TextDecoder("utf-8", {ignoreBOM: true});

/** Plain text in any letter case. */
export const patternOf = (text) => (text ? new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "gi") : null);

/** Lines count from 1. The last one need not have a line end. */
export class Log {
  constructor(expected = 0) {
    this.room = new Uint8Array(expected);
    this.size = 0;
    this.ends = 0; // of lines
    this.index = [0];
  }

  get bytes() {
    return this.room.subarray(0, this.size);
  }

  get count() {
    return this.ends + Number(this.size > 0 && this.room[this.size - 1] !== NEWLINE);
  }

  /** @param {Uint8Array} bytes */
  add(bytes) {
    if (this.size + bytes.length > this.room.length) {
      const old = this.bytes;
      this.room = new Uint8Array(Math.ceil((this.size + bytes.length) * 1.5));
      this.room.set(old);
    }
    this.room.set(bytes, this.size);
    for (let at = 0; at < bytes.length; at++) if (bytes[at] === NEWLINE && ++this.ends % STRIDE === 0) this.index.push(this.size + at + 1);
    this.size += bytes.length;
    return this;
  }

  /** The offset after the next line end from `offset` on, or the size. */
  after(offset) {
    return this.bytes.indexOf(NEWLINE, offset) + 1 || this.size;
  }

  offsetOf(line) {
    let offset = this.index[Math.floor((line - 1) / STRIDE)];
    for (let left = (line - 1) % STRIDE; left > 0; left--) offset = this.after(offset);
    return offset;
  }

  text(from, to) {
    return decoder.decode(this.room.subarray(from, to));
  }

  /** The lines on both sides of one, as many as the page holds. At an end of the output, the other side gets the rest. */
  around(line) {
    const middle = Math.max(1, Math.min(line, this.count));
    let [first, last, bytes] = [middle, Math.min(middle, this.count), 0];
    let [from, to] = [this.offsetOf(middle), this.after(this.offsetOf(middle))];
    while (last - first + 1 < ROWS_MAX && bytes < ROWS_BYTES && (first > 1 || last < this.count)) {
      const old = to - from;
      if (first > 1 && (last === this.count || middle - first <= last - middle)) [first, from] = [first - 1, from < 2 ? 0 : this.room.lastIndexOf(NEWLINE, from - 2) + 1];
      else [last, to] = [last + 1, this.after(to)];
      bytes += Math.min(to - from - old, LINE_MAX);
    }
    return {first, last};
  }

  /** Lines with their colours. A colour that began more than STRIDE lines before the first is lost. `isCut`: the row has a part of its line. */
  rows(first, last, wanted = null, most = LINE_MAX) {
    const rows = [];
    let style = {};
    for (let line = Math.max(1, first - STRIDE), offset = this.offsetOf(line); line <= last; line++) {
      const end = this.after(offset);
      if (line >= first || end - offset < LINE_MAX) {
        const text = this.text(offset, this.room[end - 1] === NEWLINE ? end - 1 : end);
        const painted = text.length > PAINTED_MAX ? paint(lastState(strip(text), wanted), {}) : paint(text, style, wanted);
        style = painted.style;
        if (line >= first) rows.push({line, offset, size: end - offset, ...shorten(painted.pieces, wanted, most)});
      }
      offset = end;
    }
    return rows;
  }
}

/** The log of a running attempt: the text that the server keeps, and after it the recent output that the page has seen. */
export class Recent {
  /** @param {Log} text grows in place. When it does, the recent output is dropped, because the text then has it */
  constructor(text) {
    this.text = text;
    this.joined = null;
    this.first = 0; // the size of the text in `joined`
    this.end = 0; // the position after `joined`, in all that the attempt has written
    this.stalled = 0; // responses in a row which say that the node gets no recent output
  }

  get log() {
    return this.joined && this.first === this.text.size ? this.joined : this.text;
  }

  get position() {
    return this.log === this.text ? this.text.size : this.end;
  }

  /** Adds bytes that end at the position `end`. Beyond RECENT_BYTES, it keeps only the newer half of them. */
  add(bytes, end) {
    if (bytes.length === 0) return;
    const leftOut = end - bytes.length - this.position;
    if (this.log === this.text) this.restart();
    if (leftOut > 0) this.addGap(leftOut);
    this.joined.add(bytes);
    this.end = end;
    this.unbroken += bytes.length;
    if (this.joined.size - this.first <= RECENT_BYTES) return;

    const kept = this.joined.bytes.subarray(-Math.min(this.unbroken, RECENT_BYTES / 2));
    this.restart();
    this.addGap(end - kept.length - this.first);
    this.joined.add(kept);
    this.unbroken = kept.length;
  }

  restart() {
    this.joined = new Log().add(this.text.bytes);
    this.first = this.text.size;
    this.unbroken = 0; // the bytes since the last gap
  }

  addGap(size) {
    this.joined.add(new TextEncoder().encode(`\n... ${size} bytes left out ...\n`));
    this.unbroken = 0;
  }
}

/** What `paint` would choose, without its work for each state of a progress bar. */
function lastState(text, wanted) {
  const found = wanted ? text.search(wanted) : -1;
  const at = found >= 0 ? found : text.trimEnd().length - 1;
  const end = text.indexOf("\r", at);
  return text.slice(text.lastIndexOf("\r", at) + 1, end < 0 ? undefined : end);
}

function shorten(pieces, wanted, most) {
  const whole = pieces.map((piece) => piece.text).join("");
  if (whole.length <= most && pieces.length <= PIECES_MAX) return {pieces, text: whole, isCut: false};
  const found = wanted && whole.length > most ? whole.search(wanted) : 0;
  const from = found > most - 300 ? found - 300 : 0;
  const text = (from > 0 ? "…" : "") + whole.slice(from, from + most);
  return {pieces: [{text, className: ""}], text, isCut: whole.length > most};
}

/** The lines with a text. It searches in steps, so the page stays quick, and goes on when the log grows. */
export class Finder {
  /** @param {Log} log @param {RegExp} pattern of patternOf */
  constructor(log, pattern) {
    this.log = log;
    this.pattern = new RegExp(pattern);
    this.lines = [];
    this.seen = 0; // bytes
    this.offset = 0; // of the line at which the next step begins: an unfinished line is read again
    this.line = 1;
  }

  get isDone() {
    return this.seen === this.log.size || this.lines.length >= MATCHES_MAX;
  }

  step() {
    const {log, pattern, lines} = this;
    this.seen = log.after(this.offset + SLICE_BYTES);
    const text = strip(log.text(this.offset, this.seen));
    let end = text.indexOf("\n");
    const pass = (until) => {
      for (; end >= 0 && end < until; end = text.indexOf("\n", end + 1)) this.line++;
    };
    pattern.lastIndex = 0;
    for (let found; lines.length < MATCHES_MAX && (found = pattern.exec(text)); pattern.lastIndex = end < 0 ? text.length : end) {
      pass(found.index);
      if (lines.at(-1) !== this.line) lines.push(this.line);
    }
    pass(text.length);
    this.offset = log.room.lastIndexOf(NEWLINE, this.seen - 1) + 1;
  }
}

/** Splits pieces at the matches of a pattern, also across colours. */
export function highlight(pieces, pattern) {
  const edges = [];
  for (const found of pieces.map((piece) => piece.text).join("").matchAll(pattern))
    if (edges.push(found.index, found.index + found[0].length) >= PIECES_MAX) break;
  let [at, edge] = [0, 0];
  return pieces.flatMap(({text, className}) => {
    const parts = [];
    for (const begin = at; at < begin + text.length; ) {
      while (edges[edge] <= at) edge++;
      const end = Math.min(edges[edge] ?? Infinity, begin + text.length);
      parts.push({text: text.slice(at - begin, end - begin), className, isMatch: edge % 2 === 1});
      at = end;
    }
    return parts;
  });
}

/** The mark that covers a byte. `marks`: by offset. */
export function markAt(marks, offset) {
  let [low, high] = [0, marks.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (marks[middle].offset <= offset) low = middle + 1;
    else high = middle;
  }
  return low > 0 ? marks[low - 1] : undefined;
}

/** Whether a line reads like an error. "0 failed" and "failed=0" do not. */
export const isError = (text) => /\b(error|fatal|panic|failed|exception|traceback)\b/i.test(text.replace(/\b(0|no) (error|failed)|(error|failed)[=:] ?0\b/gi, ""));
