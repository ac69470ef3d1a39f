// Reads YAML as `chronosctl` does: mappings, lists and single values, in any number of documents. It refuses anchors, tags and merge keys.

const SEPARATOR = /^(?:---|\.\.\.)(?=\s|$)/;
const DASH = /^-(?=\s|$)/;
// A key and its colon. The third group is a plain one.
const KEY = /^(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*'|((?![-?:](?:\s|$)|[,[\]{}#&*!|>%@`"'])(?:(?!\s#).)*?))\s*:(?=\s|$)/;
const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?$/;
const BLOCK = /^([|>])(?:([-+]?)([1-9]?)|([1-9])([-+]))\s*(?:\s#.*)?$/;
const IN_BRACKETS = /^(?:[^,[\]{}:\s]|:(?![\s,[\]{}]|$)|\s+(?![\s#,[\]{}:]|$))+/;
const ESCAPES = {0: "\0", a: "\x07", b: "\b", t: "\t", n: "\n", v: "\v", f: "\f", r: "\r", e: "\x1b", N: "\x85", _: "\xa0", L: "\u2028", P: "\u2029"};
const HEX_DIGITS = {x: 2, u: 4, U: 8};

const isBlank = (line) => line !== undefined && line.trim() === "";
const indentation = (line) => /^ */.exec(line)[0].length;

/** Lines with the breaks between them, of which `>` and quotes make spaces. */
function fold(lines) {
  let text = "";
  let breaks = 0;
  let wasIndented = true;
  for (const line of lines) {
    if (line === "") {
      breaks++;
      continue;
    }
    const isIndented = /^\s/.test(line);
    text += text === "" ? "\n".repeat(breaks) : isIndented || wasIndented ? "\n".repeat(breaks + 1) : "\n".repeat(breaks) || " ";
    text += line;
    wasIndented = isIndented;
    breaks = 0;
  }
  return text;
}

class Reader {
  constructor(text, inexact) {
    this.lines = text.replace(/^\ufeff/, "").split(/\r?\n/);
    this.isCut = this.lines.at(-1) !== ""; // the last line has no end
    if (!this.isCut) this.lines.pop();
    this.inexact = inexact;
    this.row = 0;
    this.column = 0;
  }

  fail(message, row = this.row) {
    throw new Error(`line ${Math.min(row + 1, this.lines.length)}: ${message}`);
  }

  rest() {
    return this.lines[this.row].slice(this.column);
  }

  /** Goes to the next line of this document that has more than a comment, and gives its indentation; -1: there is none. */
  next() {
    for (; this.row < this.lines.length && !SEPARATOR.test(this.lines[this.row]); this.row++) {
      const line = this.lines[this.row];
      const indent = indentation(line);
      if (isBlank(line) || line[indent] === "#") continue;
      if (line[indent] === "\t") this.fail("a tab in the indentation; use spaces");
      return indent;
    }
    return -1;
  }

  documents() {
    const all = [];
    while (this.row < this.lines.length) {
      this.lines[this.row] = this.lines[this.row].replace(SEPARATOR, "   ");
      const one = this.node(-1);
      if (this.next() >= 0) this.fail("check the indentation; documents are separated by a line with \"---\"");
      if (one !== null) all.push(one);
    }
    return all;
  }

  /** The value on the next line, if that is indented more than `parent`. */
  node(parent) {
    const indent = this.next();
    if (indent <= parent) return null;
    this.column = indent;
    if (DASH.test(this.rest())) return this.list(indent);
    return KEY.test(this.rest()) ? this.mapping(indent) : this.value(parent);
  }

  list(indent) {
    const all = [];
    while (this.next() === indent && DASH.test(this.lines[this.row].slice(indent))) {
      this.lines[this.row] = " ".repeat(indent + 1) + this.lines[this.row].slice(indent + 1);
      all.push(this.node(indent));
    }
    if (this.next() > indent) this.fail("check the indentation; elements of one list stand in the same column");
    return all;
  }

  mapping(indent) {
    const all = new Map();
    while (this.next() === indent) {
      this.column = indent;
      this.member(all, this.key(), () => this.behind(indent));
    }
    if (this.next() > indent) this.fail("check the indentation; keys of one group stand in the same column");
    return Object.fromEntries(all);
  }

  member(all, key, read) {
    if (key === "<<") this.fail("merge keys (<<) are not supported; write the keys out");
    if (all.has(key)) this.fail(`the key "${key}" is repeated`);
    all.set(key, read());
  }

  /** A key and its colon. */
  key() {
    const match = KEY.exec(this.rest());
    if (!match) return this.fail("a key needs a colon and a space behind it");
    const end = this.column + match[0].length;
    const key = match[1] === undefined ? this.quoted() : match[1];
    this.column = end;
    return key;
  }

  /** What stands behind a key: on the same line, or below. */
  behind(indent) {
    if (!/^\s*(?:\s#|$)/.test(this.rest())) {
      this.column += /^\s*/.exec(this.rest())[0].length;
      return this.value(indent);
    }
    this.row++;
    const isList = this.next() === indent && DASH.test(this.lines[this.row].slice(indent));
    return isList ? this.list(indent) : this.node(indent);
  }

  /** A value that begins here. It goes on in lines that are indented more than `parent`. */
  value(parent) {
    const first = this.rest()[0];
    if (first === "|" || first === ">") return this.block(parent);
    if (!"\"'[{".includes(first)) return this.scalar(this.plain(parent));
    const one = this.inBrackets();
    if (!/^\s*(?:\s#|$)/.test(this.rest())) this.fail(`"${this.rest().trim()}" stands behind the value`);
    this.row++;
    return one;
  }

  scalar(text) {
    if (/^(?:~|null|Null|NULL)?$/.test(text)) return null;
    if (text === "true" || text === "false") return text === "true";
    if (!NUMBER.test(text)) return text;
    return String(Number(text)) === text ? Number(text) : this.inexact(text);
  }

  refuse(text) {
    const isSchedule = /^\*[ /]./.test(text) || /^[\s-]*schedule:/.test(this.lines[this.row]);
    if (/^[*@]/.test(text)) this.fail(`put the ${isSchedule ? "schedule" : "value"} in quotes: "${text}"`);
    if (/^[&!%`]|^[-?:,](?:\s|$)/.test(text)) this.fail(`a value cannot begin with "${text[0]}"; put it in quotes`);
  }

  plain(parent) {
    this.refuse(this.rest().trim());
    const parts = [];
    for (let line = this.rest(); ; line = this.lines[this.row]) {
      const text = line.replace(/(?:^|\s)#.*$/, "");
      if (/:(?:\s|$)/.test(text)) this.fail("put a value with \": \" in it in quotes, and check the indentation");
      parts.push(text.trim());
      this.row++;
      if (text !== line) break;
      while (isBlank(this.lines[this.row])) {
        parts.push("");
        this.row++;
      }
      const next = this.lines[this.row];
      if (next === undefined || SEPARATOR.test(next) || indentation(next) <= parent || /^\s*#/.test(next)) break;
    }
    return fold(parts);
  }

  /** Lines below `|` or `>`. */
  block(parent) {
    const match = BLOCK.exec(this.rest());
    if (!match) return this.fail(`a value cannot begin with "${this.rest()[0]}"; put it in quotes`);
    const [, style, sign, digit, otherDigit, otherSign] = match;
    const [given, end] = [digit || otherDigit, sign || otherSign];
    const first = this.lines.slice(this.row + 1).find((line) => !isBlank(line)) || "";
    const indent = given ? Math.max(parent, 0) + Number(given) : Math.max(parent + 1, indentation(first));
    const lines = [];
    for (this.row++; this.row < this.lines.length; this.row++) {
      const line = this.lines[this.row];
      if (!isBlank(line) && (indentation(line) < indent || SEPARATOR.test(line))) break;
      lines.push(line.slice(indent));
    }
    let last = lines.length;
    while (last > 0 && lines[last - 1] === "") last--;
    const isOpen = this.isCut && this.row === this.lines.length && last === lines.length;
    const breaks = lines.length - last + (last > 0 && !isOpen ? 1 : 0);
    const text = style === "|" ? lines.slice(0, last).join("\n") : fold(lines.slice(0, last));
    return text + "\n".repeat(end === "+" ? breaks : end === "-" || last === 0 ? 0 : Math.min(1, breaks));
  }

  /** Goes to the next line inside quotes, and gives what its break stands for. */
  broken() {
    const from = this.row;
    do this.row++;
    while (isBlank(this.lines[this.row]));
    this.column = /^\s*/.exec(this.lines[this.row] || "")[0].length;
    return "\n".repeat(this.row - from - 1) || " ";
  }

  quoted() {
    const begin = this.row;
    const quote = this.rest()[0];
    this.column++;
    for (let text = ""; ; ) {
      const line = this.lines[this.row];
      if (line === undefined) this.fail("a quote is not closed", begin);
      const char = line[this.column++];
      if (char === undefined) text = text.trimEnd() + this.broken();
      else if (char === "\\" && quote === "\"") text += this.escape();
      else if (char !== quote) text += char;
      else if (quote === "'" && line[this.column] === "'") text += line[this.column++];
      else return text;
    }
  }

  escape() {
    const char = this.lines[this.row][this.column++];
    if (char === undefined) return this.broken().replace(" ", "");
    if (HEX_DIGITS[char]) {
      const digits = this.rest().slice(0, HEX_DIGITS[char]);
      this.column += digits.length;
      return String.fromCodePoint(parseInt(digits, 16));
    }
    if (!(char in ESCAPES) && !" \t\"/\\".includes(char)) this.fail("in double quotes a backslash is written twice, in single quotes once");
    return ESCAPES[char] || char;
  }

  /** The next character that counts inside brackets. */
  skip() {
    for (; this.row < this.lines.length; this.row++, this.column = 0) {
      const space = /^\s*/.exec(this.rest())[0].length;
      const char = this.rest()[space];
      const isComment = char === "#" && (space > 0 || this.column === 0);
      this.column += space;
      if (char !== undefined && !isComment) return char;
    }
    return this.fail("a bracket is not closed");
  }

  inBrackets() {
    const first = this.skip();
    if (first === "[" || first === "{") return this.collection(first);
    return first === "\"" || first === "'" ? this.quoted() : this.scalar(this.word());
  }

  word() {
    const text = IN_BRACKETS.exec(this.rest())?.[0];
    if (!text) return this.fail("a bracket is not closed, or a comma is missing");
    this.refuse(text);
    this.column += text.length;
    return text;
  }

  collection(first) {
    const end = first === "[" ? "]" : "}";
    const list = [];
    const members = new Map();
    this.column++;
    while (this.skip() !== end) {
      if (first === "[") list.push(this.inBrackets());
      else this.member(members, /["']/.test(this.skip()) ? this.quoted() : this.word(), () => this.memberValue());
      const next = this.skip();
      if (next === ",") this.column++;
      else if (next !== end) this.fail("a bracket is not closed, or a comma is missing");
    }
    this.column++;
    return first === "[" ? list : Object.fromEntries(members);
  }

  memberValue() {
    if (this.skip() !== ":") return null;
    this.column++;
    return /[,}]/.test(this.skip()) ? null : this.inBrackets();
  }
}

/**
 * The documents of a text that are not empty. Throws an error with the line.
 * @param {string} text
 * @param {(text: string) => any} [inexact] what stands for a number that JavaScript would write in another way, such as 1.10
 */
export const readYaml = (text, inexact = (number) => number) => new Reader(text, inexact).documents();
