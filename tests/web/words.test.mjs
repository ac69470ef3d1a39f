import assert from "node:assert/strict";
import {test} from "node:test";
import {after, arePaused, asSentence, chooseZone, dayStart, distance, duration, elsewhere, exactly, field, furtherError, healthMark, healthReason, plain, result, sentence, setAway, when} from "../../core/node/web/page/words.js";

const NOW = Date.parse("2026-12-24T10:30:00Z");
const at = (text) => Date.parse(text);
chooseZone("UTC");

test("durations have two units at most", () => {
  const table = {50: "50 ms", 1500: "1.5 s", 41000: "41 s", 60000: "1 min", 97000: "1 min 37 s", 720000: "12 min", 14520000: "4 h 2 min", 259200000: "3 days"};
  for (const [ms, text] of Object.entries(table)) assert.equal(duration(Number(ms)), text);
});

test("no full stop follows a command", () => {
  assert.equal(asSentence("run on db: sudo chronosctl job update a --user ann"), "Run on db: sudo chronosctl job update a --user ann");
  assert.equal(asSentence("failing: exit code 1"), "Failing: exit code 1.");
});

test("times name the day", () => {
  const table = {"2026-12-24T04:00Z": "today 04:00", "2026-12-23T22:00Z": "yesterday 22:00", "2026-12-25T00:00Z": "tomorrow 00:00", "2026-12-18T06:00Z": "Fri 18 Dec 06:00", "2025-01-02T06:00Z": "Thu 2 Jan 2025 06:00"};
  for (const [time, text] of Object.entries(table)) assert.equal(when(at(time), NOW), text);
  assert.equal(exactly(at("2026-12-24T04:00:07Z"), NOW), "today 04:00:07");
  assert.equal(when(at("2026-12-24T04:00Z"), NOW, "Asia/Tokyo"), "today 13:00");
  assert.equal(elsewhere(at("2026-12-24T04:00Z"), "Asia/Tokyo"), "13:00 Tokyo time");
  for (const zone of ["UTC", "Asia/Toky"]) assert.equal(elsewhere(NOW, zone), "");
  assert.equal(distance(NOW + 48 * 60000, NOW), "in 48 min");
  assert.equal(distance(NOW - 3600000, NOW), "1 h ago");
  assert.equal(distance(NOW - 40 * 3600000, NOW), "40 h ago");
  assert.equal(distance(at("2026-12-21T23:00Z"), NOW), "3 days ago");
  assert.equal(distance(at("2026-12-26T23:59Z"), NOW), "in 2 days");
});

test("days are those of the calendar, also when the clocks change", () => {
  assert.equal(when(at("2026-10-26T05:00Z"), at("2026-10-24T22:30Z"), "Europe/Berlin"), "tomorrow 06:00");
  assert.equal(when(at("2026-03-30T04:00Z"), at("2026-03-28T22:30Z"), "Europe/Berlin"), "Mon 30 Mar 06:00");
  assert.equal(dayStart(NOW, 30), at("2027-01-23T00:00Z"));
});

test("the page adds durations to the words of the node", () => {
  const run = {status: "timeout", duration_ms: 600000};
  assert.equal(result({...run, result_description: {text: "timed out", detail: ""}}, NOW), "timed out after 10 min");
  assert.equal(result({...run, result_description: {text: "timed out: why", detail: "why"}}, NOW), "timed out: why");
  assert.equal(result({status: "failed"}, NOW), "failed");
});

test("health in words", () => {
  assert.equal(healthReason({state: "ok", reason: ""}), "");
  assert.equal(healthReason({state: "failing", reason: "failed: no disk"}), "no disk");
  assert.equal(healthReason({state: "failing", reason: "timed out on n3"}), "timed out on n3");
  assert.equal(healthMark({state: "of a later version"}), "miss");
});

test("parents and pauses in words", () => {
  assert.equal(after({}), "");
  assert.equal(after({depends_on: ["a", {job: "b", on: "success"}]}), "after a and b");
  assert.equal(after({depends_on: ["a", {job: "b", on: "failed"}], depends_match: "any"}), "after a or b has failed");
  assert.equal(after({depends_on: ["a", "b", "c", "d"]}), "after a, b and 2 more");
  assert.equal(arePaused({jobs: null, tags: {}}), "All jobs are paused");
  assert.equal(arePaused({jobs: ["a"]}), "a is paused");
  assert.equal(arePaused({jobs: ["a", "b"], tags: {team: "x"}}), "a, b (only with team=x) are paused");
});

test("a run whose node cannot be reached", () => {
  const run = {job_name: "a", status: "running", node_id: "n2", started_at: "2026-12-24T10:29:00Z"};
  assert.equal(sentence(run, NOW), "a has run for 1 min");
  setAway(["n2"]);
  assert.equal(sentence(run, NOW), "a runs on n2, which cannot be reached");
  assert.equal(result({...run, node_id: "n1"}, NOW), "running for 1 min");
  assert.equal(result({...run, status: "success", result_description: {text: "succeeded"}}, NOW), "succeeded");
  setAway([]);
});

test("output as a terminal leaves it", () => {
  assert.equal(plain("\u001b[1;31mred\u001b[0m"), "red");
  assert.equal(plain("10 %\r50 %\r100 %\r"), "100 %");
  assert.equal(plain("\u001b]0;title\u0007text"), "text");
  assert.equal(plain("<b>&amp;</b>"), "<b>&amp;</b>");
  assert.equal(field("/config/env/A~1B"), "config.env.A/B");
});

test("an error appears once", () => {
  const run = {status: "failed", error: "no host matches"};
  assert.equal(furtherError({...run, result_description: {text: "failed: exit code 2"}}), "no host matches");
  assert.equal(furtherError({...run, result_description: {text: "failed: no host matches"}}), "");
});
