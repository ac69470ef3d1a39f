// The graph of a pipeline without a browser: folding, words, and declarations in the editor.
import assert from "node:assert/strict";
import {test} from "node:test";
import {outputLines, readDeclarations, readOutputs, writeDeclarations} from "../../core/node/web/page/declarations.js";
import {BOXES_MAX, commonName, fold, SPANS_MAX} from "../../core/node/web/page/graph/fold.js";
import {stack} from "../../core/node/web/page/graph/stack.js";
import {brief, collectingJoins, dueWords, keyIn, outcome, outputsAbove, roundWords, tally, tallyWords} from "../../core/node/web/page/graph/steps.js";
import {customerOf} from "../../core/node/web/page/run-list.js";

const range = (n, from = 0) => Array.from({length: n}, (_, i) => from + i);
const stepsOf = (parents) => parents.map((one) => ({parents: one}));
const sizes = (parents) => fold(stepsOf(parents)).map((box) => box.members.length);

/** Each step has up to three parents among the `reach` steps before it. */
function random(n, reach, seed) {
  const next = (below) => (seed = (seed * 48271) % 2147483647) % below;
  return range(n).map((i) => (i === 0 ? [] : [...new Set(range(1 + next(3)).map(() => i - 1 - next(Math.min(i, reach))))]));
}

test("parallel steps and branches share boxes", () => {
  const fan = (n) => [[], ...range(n).map(() => [0]), range(n, 1)];
  assert.equal(sizes(fan(12)).length, 14);
  assert.deepEqual(sizes(fan(13)), [1, 13, 1]);
  assert.deepEqual(sizes(fan(10000)), [1, 10000, 1]);
  assert.deepEqual(sizes([[], ...range(50).map(() => [0]), ...range(50, 1).map((i) => [i]), range(50, 51)]), [1, 50, 50, 1]);
  assert.deepEqual(sizes([[], ...range(50).map(() => [0]), range(20, 1), range(30, 21)]), [1, 20, 30, 1, 1], "steps with different joins stay apart");
  const diamonds = range(200).flatMap((i) => [[0], [4 * i + 1], [4 * i + 1], [4 * i + 2, 4 * i + 3]]);
  assert.deepEqual(sizes([[], ...diamonds]), [1, 200, 400, 200]);
});

test("each graph folds to within the limits, and keeps its steps and edges", () => {
  const chain = (n) => range(n).map((i) => (i ? [i - 1] : []));
  assert.equal(sizes(chain(BOXES_MAX)).length, BOXES_MAX);
  for (const parents of [[[]], chain(BOXES_MAX + 1), chain(5000), [...chain(300), range(300)], random(300, 30, 1), random(2000, 1000, 2), random(1000, 8, 3)]) {
    const boxes = fold(stepsOf(parents));
    const boxOf = new Map(boxes.flatMap(({members}, box) => members.map((i) => [i, box])));
    assert.equal(boxes.flatMap((box) => box.members).length, parents.length);
    assert.equal(boxOf.size, parents.length);
    assert.ok(boxes.length <= BOXES_MAX && boxes.flatMap((box) => box.parents).length <= SPANS_MAX);
    assert.ok(boxes.every((box, i) => box.parents.every((parent) => parent < i)));
    assert.ok(parents.every((own, i) => own.every((parent) => boxOf.get(parent) === boxOf.get(i) || boxes[boxOf.get(i)].parents.includes(boxOf.get(parent)))));
  }
});

test("steps and rounds in words", () => {
  const now = Date.parse("2026-12-24T10:00:00Z");
  const steps = [
    [{status: "success", duration_ms: 41000}, "41 s"],
    [{status: "success", marked_done: true}, "marked as done"],
    [{status: "timeout", duration_ms: 60000}, "timed out, 1 min"],
    [{status: "failed", duration_ms: 7, error: "the output file is missing"}, "failed, 7 ms"],
    [{status: "running", started_at: "2026-12-24T09:59:30Z"}, "running, 30 s"],
    [{status: "pending", reason: "approval"}, "waits for approval"],
    [{status: "skipped", reason: "parent", error: "load failed"}, "skipped"],
    [{status: "waiting"}, "waiting"],
  ];
  for (const [step, words] of steps) assert.equal(brief(step, now), words);
  assert.equal(outcome({...steps[4][0], result_description: {text: "running"}}, now), "running for 30 s");
  assert.equal(outcome({status: "success"}, now), "succeeded");
  assert.equal(tallyWords(tally(steps.map(([step]) => step))), "1 failed, 1 timed out, 1 to approve, 1 running, 1 skipped, 1 waiting, 2 succeeded");
  assert.deepEqual([{status: "running", reason: "approval"}, {status: "cancelled"}].map(roundWords), ["waits for approval", "was cancelled"]);
  const paused = {status: "skipped", reason: "paused"};
  assert.deepEqual([[{status: "success"}, paused, paused], [paused]].map((steps) => roundWords({status: "skipped", steps})), ["was skipped in part: a pause covered 2 steps", "was skipped"]);
  assert.deepEqual([["load-010", "load-011"], ["a", "b"]].map(commonName), ["load-*", ""]);
  assert.deepEqual([{failed: 1}, {failed: 1, success: 999}].map((counts) => dueWords({counts, round: {status: "failed"}})), ["failed", "1 failed, 999 succeeded"]);
  assert.equal(customerOf({params: {a: "x\ny", b: 2, c: "z".repeat(99), d: true, e: 5}}), `a=x y, b=2, c=${"z".repeat(31)}…, d=true, …`);
});

test("only a join of several first jobs collects", () => {
  const steps = [[], [], [0], [0], [2, 3], [1, 4], [5]].map((parents, i) => ({job_name: `s${i}`, parents}));
  assert.deepEqual(collectingJoins(steps), ["s5"]);
});

test("a stacked graph fits into a phone", () => {
  const boxes = fold(stepsOf(random(40, 12, 7)));
  const {places, lines} = stack(boxes, 286);
  assert.ok(places.every(({left, width}) => width >= 150 && left + width <= 286));
  assert.equal(lines.length, boxes.flatMap((box) => box.parents).length);
  const track = ({path}) => /H([\d.]+)q/.exec(path)[1];
  for (const a of lines) for (const b of lines) assert.ok(a.from >= b.from || track(a) !== track(b) || a.to <= b.from, "two parents share a track");
});

test("the outputs above a step, and the keys of hidden steps", () => {
  const step = (name, parents, outputs) => ({job_id: name, job_name: name, parents, outputs});
  const steps = [step("a", [], {n: 1}), step("aside", [0], {n: 2}), step(null, [0]), step("b", [0, 2], {n: 3}), step("c", [3])];
  assert.deepEqual([outputsAbove(steps, "c"), outputsAbove(steps, "a"), outputsAbove(steps, "gone")], [[["b.n", 3], ["a.n", 1]], [], []]);
  assert.deepEqual(steps.map(keyIn(steps)), ["a", "aside", "hidden", "b", "c"]);
  assert.equal(keyIn([...steps, step(null, [])])(steps[2]), null);
});

test("declarations pass through the editor's fields unchanged", () => {
  const params = {
    region: {type: "text", choices: ["eu", "12"], pattern: "\\w+", default: "12", description: "Where"},
    note: {type: "text", default: ""},
    rows: {type: "number", choices: [0, 5], pattern: "\\d", min: 0, max: 9, default: 0},
    day: {type: "date", min: "2026-01-01"},
    dry: {type: "boolean", default: false},
    extra: {type: "json", default: {a: [1]}},
  };
  assert.deepEqual(writeDeclarations(readDeclarations(params)), params);
  assert.equal(writeDeclarations(readDeclarations({"": {}})), undefined);
  for (const outputs of [["file", "rows"], {id: "/data/a b", all: ""}, undefined]) assert.deepEqual(readOutputs(outputLines(outputs)), outputs);
});
