import assert from "node:assert/strict";
import {test} from "node:test";
import {difference, lines, named, stage, TO_ADOPT} from "../../core/node/web/page/cron.js";
import {readPlacement, withOption, writePlacement} from "../../core/node/web/page/document.js";
import {columnsOf, move, paths, STATES} from "../../core/node/web/page/grid.js";
import {hostResult, kind, pattern, place, placement, result, rollout, sentence} from "../../core/node/web/page/words.js";

test("a placement on hosts passes through the form unchanged", () => {
  for (const one of [{hosts: ["db-1"]}, {hosts: ["a-*", "b"], tags: {role: "web"}, all: true, for: {team: "web"}}]) assert.deepEqual(writePlacement(readPlacement(one)), one);
  assert.equal(writePlacement({...readPlacement({hosts: ["a"], for: {team: "web"}}), where: "any"}), "any");
  assert.deepEqual(writePlacement({...readPlacement("any"), where: "hosts"}), {hosts: [], all: true}); // never all hosts by default
});

test("options of a rollout, as they are typed", () => {
  assert.deepEqual(withOption(withOption(undefined, "at_once", "10%"), "first", "2"), {at_once: "10%", first: 2});
  assert.equal(withOption({first: 2}, "first", ""), undefined);
});

test("placement and rollout in words", () => {
  assert.equal(placement({hosts: ["db-1"]}), "the host db-1");
  assert.equal(placement({hosts: ["a-*", "b"]}), "the least loaded host named a-* or b");
  assert.equal(placement({hosts: ["*"], tags: {role: "web"}, all: true, for: {team: "x"}}), "each host with role=web, if it is for team=x");
  assert.equal(rollout({at_once: "10%", first: 1, stop_after: 2, spread: "5m"}), "1 first, 10% at once, stops after 2 failed, spread over 5m");
  assert.equal(rollout(undefined), "");
});

test("a run on many hosts in words", () => {
  const none = {total: 5000, pending: 0, running: 0, success: 0, failed: 0, unknown: 0, skipped: 0, cancelled: 0, paused: false};
  const run = (status, hosts) => ({job_name: "a", status, attempts: [], hosts: {...none, ...hosts}});
  assert.equal(result(run("success", {success: 5000}), 0), "succeeded on 5,000 hosts");
  assert.equal(result(run("success", {success: 4999, skipped: 1}), 0), "succeeded on 4,999 of 5,000 hosts");
  assert.equal(result(run("failed", {failed: 2, unknown: 1}), 0), "failed on 3 of 5,000 hosts");
  assert.equal(result({...run("failed", {total: 0}), error: "no host matches"}, 0), "failed: no host matches");
  assert.equal(sentence(run("running", {pending: 4990, success: 10, paused: true}), 0), "a is paused: 10 of 5,000 hosts done");
  assert.deepEqual([run("success"), {host: "db-1"}, {node_id: "n1"}, {}].map(place), ["5,000 hosts", "db-1", "n1", ""]);
  assert.equal(hostResult({status: "failed", exit_code: 3, hosts: ["a"]}, 0), "failed: exit code 3");
  assert.deepEqual(["pending", "skipped"].map((status) => hostResult({status, reason: "host_draining"}, 0)), ["waits: the host is draining", "skipped: the host is draining"]);
  assert.equal(kind({status: "unknown"}), "miss");
});

test("plain text is found anywhere in a name", () => {
  assert.deepEqual(["", " web ", "web-*", "a,b"].map(pattern), ["", "*web*", "web-*", "a,b"]);
});

test("the grid fits its width, and has a cell for each host", () => {
  for (const total of [1, 3, 500, 10000])
    for (const width of [288, 1104]) {
      const {cell, columns, rows} = columnsOf(total, width);
      assert.ok(cell >= 6 && cell * columns <= width && columns * rows >= total && columns * (rows - 1) < total, `${total} in ${width}`);
    }
  assert.deepEqual(paths("sfs", 2), {s: `M0 0${STATES.s.shape}M0 12${STATES.s.shape}`, f: `M12 0${STATES.f.shape}`});
});

test("keys move in the grid, and stop at its edges", () => {
  const from = (at, ...keys) => keys.map((key) => move(key, at, "sfs" + "ssu" + "s", 3));
  assert.deepEqual(from(-1, "ArrowRight", "ArrowDown", "ArrowUp", "PageDown", "PageUp", "Tab"), [0, 0, 0, 1, 0, null]);
  assert.deepEqual(from(4, "ArrowLeft", "ArrowUp", "ArrowDown", "PageDown", "PageUp", "Home", "End"), [3, 1, 4, 5, 1, 0, 6]);
  assert.deepEqual(from(5, "PageDown"), [5]);
});

test("entries and copies in words", () => {
  assert.equal(lines([{groups: [{status: "adoptable", count: 9000}, {status: "blocked", count: 5}]}, {groups: [{status: "failed", count: 1}]}], TO_ADOPT), 9001);
  assert.equal(named(["a", "b"], 2), "a, b");
  assert.equal(named(["a", "b", "c", "d"], 10000), "a, b, c and 9,997 more");
  assert.equal(difference({hosts: 40, in: ["schedule", "environment"]}), "Differs from 40 hosts in its schedule and variables");
  assert.deepEqual(stage({stage: "active", lags: true}), ["active, lacks the newest change", "slow"]);
  const unreported = {job_name: "a", status: "skipped", reason: "not_reported"};
  assert.equal(kind(unreported), "miss");
  assert.equal(sentence({...unreported, status: "pending"}, 0), "a is not reported yet");
});
