// Escape sequences in output. They set colours and bold, and all others are dropped. Pure functions: tests call them without a browser.

// A control sequence, a string such as a title or a link, or any other escape: also an unfinished one. Then control characters.
// None takes a line end. The masker skips the same (core/exec/attempt/shown_match.h), so dropping them joins no secret.
const ESCAPE = /(?:\x1b\[|\x9b)([ -?]*)([@-~]?)|\x1b[\]PX^_][^\x07\x1b\n]*\x07?|\x1b[ -/]*[0-~]?|[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f]/g;
const UNSAFE = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]|\r(?!\n)/g;
const HUES = ["grey", "red", "green", "yellow", "blue", "magenta", "cyan", ""]; // white is the colour of text, also on white paper

/** @typedef {{ink?: string, paper?: string, isBold?: boolean, isFaint?: boolean}} Style */

function spell(character) {
  const digits = character.charCodeAt(0).toString(16);
  return character === "\r" ? "\\r" : character < "\x80" ? `\\x${digits.padStart(2, "0")}` : `\\u{${digits.padStart(4, "0")}}`;
}

/** Writes control characters, and those that reorder text, as chronosctl does (core/lib/base/text/safe.h). Line ends and tabs stay. */
export const visible = (text) => text.replace(UNSAFE, spell);

/** A backspace takes the character before it, within its line. */
function erase(text) {
  const kept = [];
  for (const character of text) character === "\b" ? kept.pop() : kept.push(character);
  return kept.join("");
}

export function strip(text) {
  if (!text.includes("\b")) return text.replace(ESCAPE, "");
  return text.replace(ESCAPE, (found) => (found === "\b" ? found : "")).replace(/[^\r\n]+/g, erase);
}

/** The nearest of the page's colours, which are readable on each other. So no output can hide its text. */
function nearest(red = 0, green = 0, blue = 0) {
  const [low, high] = [Math.min(red, green, blue), Math.max(red, green, blue)];
  if (high - low < 40) return high > 200 ? "" : "grey";
  if (red === high && blue === low && green - low > (high - low) / 3) return "yellow"; // orange is no error
  const has = (part) => Number(part > (low + high) / 2);
  return HUES[has(red) + 2 * has(green) + 4 * has(blue)];
}

function indexed(index = 0) {
  if (index < 16) return HUES[index % 8];
  if (index > 231) return index > 250 ? "" : "grey";
  return nearest(...[36, 6, 1].map((size) => (Math.floor((index - 16) / size) % 6) * 51));
}

/** Takes the arguments of 38 or 48 from the beginning of `codes`. */
const extended = (codes) => (codes.shift() === 5 ? indexed(codes.shift()) : nearest(...codes.splice(0, 3)));

/** @param {Style} old @param {string} parameters such as "1;31" @returns {Style} */
function restyle(old, parameters) {
  let style = {...old};
  const flat = parameters.replace(/\b([345]8:2):\d*(:\d+:\d+:\d+)/g, "$1$2").replace(/(^|;)4:\d/g, "$14"); // a colour space, a kind of underline
  for (const codes = flat.split(/[;:]/).map(Number); codes.length > 0; ) {
    const code = codes.shift();
    const part = {3: "ink", 9: "ink", 4: "paper", 10: "paper"}[Math.floor(code / 10)];
    if (code === 0) style = {};
    else if (code === 1) style.isBold = true;
    else if (code === 2) style.isFaint = true;
    else if (code === 22) style.isBold = style.isFaint = false;
    else if (code === 58) extended(codes);
    else if (part) style[part] = code % 10 === 8 ? extended(codes) : HUES[code % 10] || "";
  }
  return style;
}

const classOf = ({ink = "", paper = "", isBold = false, isFaint = false}) =>
  [(ink || isFaint) && (paper ? "" : `in-${ink || "grey"}`), paper && `on-${paper}`, isBold && "bold"].filter(Boolean).join(" ");

/**
 * One line in pieces with their classes. Of the states of a progress bar it gives the last one, or the last that `wanted` matches.
 * @param {string} line @param {Style} first the style that the line before has left @param {RegExp | null} [wanted]
 * @returns {{pieces: {text: string, className: string}[], style: Style}}
 */
export function paint(line, first, wanted = null) {
  let style = first;
  let state = [];
  let shown = [];
  let isFound = false;
  const close = () => {
    const matches = Boolean(wanted) && state.map((piece) => piece.text).join("").search(wanted) >= 0;
    if (state.length > 0 && (matches || !isFound)) [shown, isFound] = [state, matches];
    state = [];
  };
  const add = (texts) =>
    texts.split("\r").forEach((text, i) => {
      if (i > 0) close();
      if (text) state.push({text, className: classOf(style)});
    });
  const back = () => {
    const last = state.pop();
    const text = last?.text.slice(0, last.text.codePointAt(last.text.length - 2) > 0xffff ? -2 : -1);
    if (text) state.push({...last, text});
  };
  let at = 0;
  for (const found of line.matchAll(ESCAPE)) {
    add(line.slice(at, found.index));
    at = found.index + found[0].length;
    if (found[0] === "\b") back();
    if (found[2] === "m" && /^[\d;:]*$/.test(found[1])) style = restyle(style, found[1]);
  }
  add(line.slice(at));
  close();
  return {pieces: shown, style};
}
