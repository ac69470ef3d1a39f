import assert from "node:assert/strict";
import {test} from "node:test";
import {describe} from "../../core/node/web/page/audit-entries.js";
import {furtherOutput, leadOf, subjectOf} from "../../core/node/web/page/causes.js";
import {readSets} from "../../core/node/web/page/declarations.js";
import {brief, outcome} from "../../core/node/web/page/graph/steps.js";
import {fanOuts, nightOfItems, nightsOfSets, rowsOf} from "../../core/node/web/page/nights.js";
import {foldRuns, paramWords, sharedError} from "../../core/node/web/page/run-list.js";

test("a subject has the job, for whom it ran, and the due time", () => {
  const parts = (subject) => Object.values(subjectOf({subject, job_name: "load"}));
  const due = Date.parse("2035-03-05T02:00:00Z");
  assert.deepEqual(parts("load"), ["load", "", null]);
  assert.deepEqual(parts("load (due 2035-03-05 02:00:00 UTC)"), ["load", "", due]);
  assert.deepEqual(parts("load (due 2035-03-05 02:00:00 UTC, c=a (b)) on web-1"), ["load", "c=a (b) on web-1", due]);
  assert.deepEqual(parts("load (c=due 2035-03-05 02:00:00 UTC)"), ["load", "c=due 2035-03-05 02:00:00 UTC", null]);
});

test("a problem leads with its cause, and says no error twice", () => {
  const parts = (cause, line) => Object.values(leadOf({cause, last_error: line})).slice(0, 2);
  assert.deepEqual(parts("failed: exit code 1", "disk full"), ["disk full", "exit code 1"]);
  assert.deepEqual(parts("failed 2 times in a row: no table", "no table"), ["no table", "failed 2 times in a row"]);
  assert.deepEqual(parts("failed: no tab...", "no table"), ["no table", ""]);
  assert.deepEqual(parts("timed out after 20s", null), ["timed out after 20s", ""]);
  assert.deepEqual(parts("failed: exit code 1", "1"), ["1", "exit code 1"]);

  const output = 'ERROR:  no table "a"\nLINE 1: select\n     ^\n';
  const sql = {cause: 'failed: no table "a" (42P01)', last_error: 'no table "a" (42P01)', output};
  assert.equal(furtherOutput(sql).text, "LINE 1: select\n     ^");
});

test("failures of different customers keep their rows, and the customer comes first", () => {
  const time = "2035-03-05T02:00:00Z";
  const run = (customer, status) => ({job_name: "a", status, scheduled_time: time, params: {bucket: "b", customer}});
  const runs = ["failed", "success"].flatMap((status) => ["x", "y", "z"].map((name) => run(name, status)));
  const sizes = foldRuns(runs).map((row) => row.length);
  assert.deepEqual(sizes, [1, 1, 1, 3]);
  assert.equal(paramWords(runs)(runs[0]), "customer=x, bucket=b");
});

const night = (day) => `2035-03-0${day}T02:00:00.000Z`;
const round = (day, c, status = "success") => ({
  id: `${day}${c}`,
  status,
  scheduled_time: night(day),
  params: {c, d: day},
});
const picture = (nights) =>
  rowsOf(nights).rows.map(({label, cells}) => {
    const marks = cells.map((cell, i) => cell?.status[0] ?? (nights[i].isComplete ? "-" : "x"));
    return `${label} ${marks.join("")}`;
  });

test("failed sets come first, and a deleted round is not one that did not run", () => {
  const rounds = [round(3, "a"), round(3, "c", "failed"), round(2, "a"), round(2, "b"), round(2, "c")];
  rounds.push(round(2, "a", "failed"), round(1, "b", "failed"));
  const options = {sets: [{c: "a"}], most: 5, isCut: false, completeSince: "2035-03-01T02:00:00.001Z"};
  assert.deepEqual(picture(nightsOfSets(rounds, options)), ["c xsf", "b fs-", "a xss"]);
  assert.deepEqual(picture(nightsOfSets(rounds, {...options, isCut: true})), ["c sf", "a ss", "b s-"]);
  assert.deepEqual(picture(nightsOfSets(rounds, {...options, most: 1})), ["c f", "a s"]);
});

test("items are matched by their values, or by their names if those are hidden", () => {
  const item = (name, params) => ({id: name, name, params, status: "success"});
  const nights = [nightOfItems({id: 1}, [item("c=a", {c: "a"})], 2), nightOfItems({id: 2}, [item("item 2", {})], 1)];
  assert.deepEqual(picture(nights), ["a s-", "item 2 xs"]);

  const steps = [[], [0], [1], [2], [3]].map((parents, i) => ({job_name: `s${i}`, parents, per_item: i % 3 > 0}));
  assert.deepEqual(fanOuts(steps), [steps[1], steps[4]]);
});

test("a step with items says how many have succeeded", () => {
  const step = {status: "failed", items: {total: 12, counts: {success: 10, failed: 2}}};
  assert.deepEqual([brief(step, 0), outcome(step, 0)], ["10 of 12", "12 items: 2 failed, 10 succeeded"]);
  assert.equal(readSets([" ${output:customers.list}", ""]), "${output:customers.list}");
});

test("a row of runs has the cause that they share, and has it once", () => {
  const runs = (...lines) => lines.map((line) => ({last_error: line}));
  assert.equal(sharedError(runs("disk full", "disk full"), "2 runs failed"), "disk full");
  assert.equal(sharedError(runs("disk full", null), "2 runs failed"), "");
  assert.equal(sharedError(runs("no table"), "failed: no table"), "");
});

test("the audit log names the job of a problem", () => {
  const entry = describe({action: "problem.retry", target: {type: "problem", id: "prob_1", job_name: "load"}});
  assert.deepEqual(entry, {text: "retried a problem of", name: "load", href: "#/jobs/load"});
});
