import assert from "node:assert/strict";
import {test} from "node:test";
import {paint, strip, visible} from "../../core/node/web/page/ansi.js";
import {Finder, highlight, isError, LINE_MAX, Log, markAt, MATCHES_MAX, patternOf, Recent, RECENT_BYTES, ROWS_MAX} from "../../core/node/web/page/log.js";
import {ceiling, ticks} from "../../core/node/web/page/scale.js";

const bytes = (text) => new TextEncoder().encode(text);
const logOf = (text) => new Log().add(bytes(text));
const texts = (log, ...more) => log.rows(1, log.count, ...more).map((row) => row.text);
const painted = (line) => paint(line, {}).pieces.map(({text, className}) => `${className}:${text}`);
function find(finder) {
  while (!finder.isDone) finder.step();
  return finder.lines;
}

test("escapes set colours", () => {
  assert.deepEqual(painted("a\x1b[1;31mb\x1b[22mc\x1b[md"), [":a", "in-red bold:b", "in-red:c", ":d"]);
  assert.deepEqual(painted("\x1b[38;5;46ma\x1b[38;2;0;0;255;1mb\x1b[0;38:2::255:0:255mc\x1b[39;4:3md"), ["in-green:a", "in-blue bold:b", "in-magenta:c", ":d"]);
  assert.deepEqual(painted("\x1b[31;41mred on red\x1b[0;8;5;7mhidden"), ["on-red:red on red", ":hidden"]);
  assert.deepEqual(logOf("\x1b[32ma\nb\n\x1b[0mc").rows(2, 3).map((row) => row.pieces[0].className), ["in-green", ""]);
});

test("no other escape shows or acts", () => {
  for (const escape of ["\x1b[2J", "\x1b[?25l", "\x1b]0;title\x07", "\x1b]8;;http://x/\x1b\\", "\x1bPq#0\x1b\\", "\x1b(B", "\x1b7", "\x9b1A", "\x07", "\0", "\x1b[ 1m", "\x1b[>4;1m"])
    assert.deepEqual(painted(`a${escape}b`), [":a", ":b"], JSON.stringify(escape));
  for (const unfinished of ["\x1b", "\x1b[", "\x1b[3", "\x1b]0;title"]) assert.equal(strip(`a${unfinished}\nb`), "a\nb");
});

test("control and direction characters become visible, and other scripts stay", () => {
  assert.equal(visible("a\u202e1\u2066\u200f\x9b\x1b\x7f\rb"), "a\\u{202e}1\\u{2066}\\u{200f}\\u{009b}\\x1b\\x7f\\rb");
  for (const text of ["a\tb\r\nc\n", "שלום עולם", "مرحبا", "می\u200cخواهم", "👩\u200d👩\u200d👧 ❤\ufe0f"]) assert.equal(visible(text), text);
  assert.equal(strip("a\u202eb"), "a\u202eb"); // so that the page shows it
});

test("a progress bar shows its last state, or the one that is looked for", () => {
  assert.deepEqual(texts(logOf("1%\r50%\r100%\r\nend")), ["100%", "end"]);
  assert.deepEqual(texts(logOf("1%\r50%\r100%"), patternOf("50")), ["50%"]);
  assert.deepEqual(texts(logOf(`${"1%\r".repeat(50000)}done\r`)), ["done"]);
});

test("lines do not depend on the pieces in which they come", () => {
  const lines = Array.from({length: 300}, (_, i) => (i % 7 ? `größe ${i}` : ""));
  const all = bytes(lines.join("\n"));
  const log = new Log();
  const finder = new Finder(log, patternOf("E 29"));
  for (let at = 0; at < all.length; at += 5) {
    log.add(all.subarray(at, at + 5));
    find(finder);
  }
  assert.deepEqual(texts(log), lines);
  assert.deepEqual(finder.lines, lines.flatMap((line, i) => (line.includes("e 29") ? [i + 1] : [])));
  assert.deepEqual([new Log().count, logOf("a\n").count, logOf("a\n\n").count], [0, 1, 2]);
  assert.deepEqual(new Log().around(Infinity), {first: 1, last: 0});
});

test("the page holds a limited part of a large output, and finds text in all of it", () => {
  const log = logOf(`${"some text\n".repeat(250000)}a.\x1b[1mb\n`);
  assert.deepEqual(log.around(1), {first: 1, last: ROWS_MAX});
  assert.deepEqual(log.around(1000), {first: 1000 - ROWS_MAX / 2, last: 999 + ROWS_MAX / 2});
  assert.deepEqual(log.around(Infinity), {first: 250002 - ROWS_MAX, last: 250001});
  assert.deepEqual(find(new Finder(log, patternOf("A.B"))), [250001]);
  assert.equal(find(new Finder(log, patternOf("t"))).length, MATCHES_MAX);
  const wide = logOf(`${"x".repeat(20000)}\n`.repeat(100));
  assert.ok(wide.around(1).last < 30);
});

test("a long line is cut around its match", () => {
  const log = logOf(`${"x".repeat(50000)}needle`);
  assert.deepEqual(log.rows(1, 1).map((row) => [row.text.length, row.isCut]), [[LINE_MAX, true]]);
  assert.match(texts(log, patternOf("needle"))[0], /^…x+needle$/);
});

test("a match is marked across colours", () => {
  const parts = highlight(paint("an \x1b[31merr\x1b[0mor, ERRORerror", {}).pieces, patternOf("error"));
  assert.deepEqual(parts.map(({text, isMatch}) => (isMatch ? `[${text}]` : text)).join(""), "an [err][or], [ERROR][error]");
});

test("times and errors of lines", () => {
  assert.deepEqual([0, 5, 9, 10].map((offset) => markAt([{offset: 5}, {offset: 10}], offset)?.offset), [undefined, 5, 5, 10]);
  assert.deepEqual(["ERROR: disk", "3 failed", "10 failed", "0 failed", "failed=0", "0 errors"].map(isError), [true, true, true, false, false, false]);
});

test("axes have round values", () => {
  const labels = (...all) => ticks(...all).map((tick) => tick.label).join();
  assert.equal(labels(4400, "ms", 3), "0,2 s,4 s,6 s");
  assert.equal(labels(50 * 60000, "ms", 5), "0,10 min,20 min,30 min,40 min,50 min");
  assert.equal(labels(41000, "bytes", 3), "0,20 kB,40 kB,60 kB");
  assert.equal(labels(0, "count", 3), "0,1");
  assert.deepEqual([ceiling(10, 25), ceiling(10, 500), ceiling(0, 7)], [25, 15, 7]);
});

test("orange is not red, and a backspace takes a character", () => {
  assert.deepEqual(painted("\x1b[38;5;208ma\x1b[38;5;196mb"), ["in-yellow:a", "in-red:b"]);
  assert.deepEqual(painted("\bab😀\b\bc"), [":a", ":c"]);
  assert.equal(strip("x\n\bab😀\b\x1b[1m\bc"), "x\nac");
});

test("recent output follows the text, until the text has it", () => {
  const recent = new Recent(logOf("a\nb"));
  recent.add(bytes(""), 0);
  assert.equal(recent.position, 3);
  recent.add(bytes("c\n"), 5);
  recent.add(bytes("z\n"), 100);
  assert.deepEqual([texts(recent.log), recent.position], [["a", "bc", "", "... 93 bytes left out ...", "z"], 100]);

  recent.text.add(bytes("c\nend\n"));
  assert.deepEqual(texts(recent.log), ["a", "bc", "end"]);
});

test("the page keeps a limited amount of recent output", () => {
  const recent = new Recent(logOf("a\n"));
  const piece = bytes(`${"x".repeat(1023)}\n`.repeat(256));
  while (recent.position < 2 * RECENT_BYTES) {
    recent.add(piece, recent.position + piece.length);
    assert.ok(recent.log.size <= RECENT_BYTES + 2);
  }
  const [gap, leftOut] = recent.log.text(0, 100).match(/\n\.\.\. (\d+) bytes left out \.\.\.\n/);
  assert.equal(recent.log.size - gap.length + Number(leftOut), recent.position);
});
