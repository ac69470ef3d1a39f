import assert from "node:assert/strict";
import {test} from "node:test";
import {describe} from "../../core/node/web/page/audit-entries.js";
import {furtherOutput, leadOf, subjectOf} from "../../core/node/web/page/causes.js";
import {approvalsOf, brief, outcome, stateOf} from "../../core/node/web/page/graph/steps.js";
import {failureWords, fanOuts, gapOf, hasSets, labelOf} from "../../core/node/web/page/nights.js";
import {foldRuns, paramWords, runName, sharedError} from "../../core/node/web/page/run-list.js";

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

test("an empty cell says why it has no round", () => {
  const columns = [{is_complete: false, missed: "missed"}, {missed: "catchup_limit"}, {missed: "paused"}, {round: {}}];
  const gaps = columns.map((column) => gapOf({is_complete: true, ...column}, true));
  assert.deepEqual(gaps, ["deleted", "missed", "paused", "idle"]);
  assert.equal(gapOf({is_complete: true, round: {items: {total: 1}}}, true), "old");
});

test("a row has the name of its values, or its place in the list if those are hidden", () => {
  const rows = [{params: {c: "a"}}, {params: {c: "a", d: 1}}, {name: "item 2"}];
  assert.deepEqual([labelOf(rows[0], "c"), labelOf(rows[1], null), labelOf(rows[2], "c")], ["a", "c=a, d=1", "item 2"]);
  assert.equal(failureWords({failed: 1, current: 10000}), "The newest round has failed for 1 of 10,000.");
});

test("the name of a run begins with the parameters that tell it from the others", () => {
  const runs = ["acme", "wonka"].map((customer) => ({job_name: "bill", params: {currency: "EUR", customer}}));
  assert.equal(runName(runs[1], runs), "bill for customer=wonka, currency=EUR");
  assert.equal(runName({job_name: "bill"}), "bill");
});

test("a step whose round is open has the state of its items", () => {
  const step = (counts, more) => ({status: "running", per_item: true, items: {total: 3, counts, ...more}});
  const counts = [{success: 3}, {success: 2, failed: 1}, {success: 1, pending: 2}, {pending: 3}, {waiting: 3}];
  const states = counts.map((one) => stateOf(step(one)));
  assert.deepEqual(states, ["success", "failed", "running", "pending", "waiting"]);

  const asking = step({success: 1, pending: 2}, {approvals: 2, to_approve: ["a", "b"]});
  assert.deepEqual([stateOf(asking), outcome(asking, 0)], ["approval", "3 items: 2 to approve, 1 succeeded"]);
  const once = {status: "pending", reason: "approval", execution_id: "c"};
  assert.deepEqual(approvalsOf([asking, once]), {ids: ["c", "a", "b"], total: 3});
});

test("sets belong to a first job, and items begin at the first step that runs for each", () => {
  assert.deepEqual([hasSets({each: [{}]}), hasSets({each: [{}], depends_on: ["a"]})], [true, false]);

  const steps = [[], [0], [1], [2], [3]].map((parents, i) => ({job_name: `s${i}`, parents, per_item: i % 3 > 0}));
  assert.deepEqual(fanOuts(steps), [steps[1], steps[4]]);
});

test("a step with items says how many have succeeded", () => {
  const step = {status: "failed", items: {total: 12, counts: {success: 10, failed: 2}}};
  assert.deepEqual([brief(step, 0), outcome(step, 0)], ["10 of 12", "12 items: 2 failed, 10 succeeded"]);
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
