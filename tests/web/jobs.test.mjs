import assert from "node:assert/strict";
import {test} from "node:test";
import {cloned} from "../../core/node/web/page/document.js";
import {address, attentionFirst, childrenOf, countStates, deletion, grouped, readView, request, sorted} from "../../core/node/web/page/job-list.js";
import {returnsTo} from "../../core/node/web/page/versions.js";

const view = (text) => readView(new URLSearchParams(text));
const job = (name, state, more) => ({name, health: {state, shown: {state, needs_attention: state === "failing", activity: more?.running ? "running" : "waiting"}}, tags: {}, running: 0, next_run: null, last_run: null, typical_ms: null, ...more});
const JOBS = [
  job("c", "ok", {tags: {team: "web"}, next_run: "2026-12-24T04:00:00Z", last_run: "2026-12-23T04:00:00Z", typical_ms: 0, running: 1}),
  job("a", "disabled"),
  job("d", "failing", {tags: {team: "data"}, next_run: "2026-12-24T02:00:00Z", last_run: "2026-12-22T02:00:00Z", typical_ms: 9}),
  job("b", "ok", {tags: {team: "web"}}),
];
const names = (jobs) => jobs.map((one) => one.name).join("");

test("the address keeps the view", () => {
  for (const text of ["", "q=a+b&tag.team=x%3Dy&state=paused&sort=health&group=tag.team&rows=400", "tag.empty="]) assert.equal(address(view(text)), text);
  assert.equal(address(view("sort=constructor&rows=-1")), "");
  assert.equal(view("rows=5000").rows, 1000);
});

test("the server sorts where it has an index", () => {
  const asked = (text, areMany = false) => request(view(text), areMany).path.replace("jobs?overview=true&", "");
  assert.equal(asked(""), "limit=200&sort=attention");
  assert.equal(asked("sort=next_run"), "limit=200&sort=next_run");
  assert.equal(asked("sort=next_run&q=x"), "limit=1000&q=x&in_command=true");
  assert.equal(asked("sort=next_run&q=x", true), "limit=200&q=x&in_command=true&sort=next_run");
  assert.equal(asked("sort=-next_run"), "limit=1000");
  assert.equal(asked("sort=name&state=attention"), "limit=1000&state=shown_attention");
  assert.equal(asked("state=paused&group=health"), "limit=1000&health=paused");
  assert.equal(request(view("sort=duration"), false).isOrdered, false);
});

test("jobs without a value come last", () => {
  const table = {"": "cadb", name: "abcd", next_run: "dcab", last_run: "cdab", health: "dbca", duration: "dcab"};
  for (const [sort, order] of Object.entries(table)) assert.equal(names(sorted(JOBS, sort)), order, sort);
});

test("groups and counts", () => {
  const groups = (by) => grouped(JOBS, by).map((group) => `${group.name}: ${names(group.jobs)}`);
  assert.deepEqual(groups("tag.team"), ["team=data: d", "team=web: cb", "without team: a"]);
  assert.deepEqual(groups("health"), ["failing: d", "ok: cb", "disabled: a"]);
  assert.deepEqual(groups("tag.constructor"), ["without constructor: cadb"]);
  assert.deepEqual(countStates(JOBS), {all: 4, attention: 1, running: 1, paused: 0, disabled: 1});
});

test("a job is deleted after those that depend on it", () => {
  const steps = [{job_id: "1", job_name: "a"}, {job_id: "2", job_name: "b", parents: [0]}, {job_id: null, job_name: null, parents: [0, 1]}];
  assert.deepEqual(childrenOf(steps, "1"), ["b", null]);
  const {waves, kept} = deletion(JOBS, new Map([["a", ["b"]], ["c", ["d"]], ["d", [null]]]));
  assert.deepEqual([waves.map(names), names(kept)], [["b", "a"], "cd"]);
});

test("a version that has the settings of an earlier one", () => {
  const versions = (...all) => all.map((changes, i) => ({version: all.length - i, changes: changes && changes.map(([field, from, to]) => ({field, from, to}))}));
  assert.equal(returnsTo(versions([["/a", 2, 1], ["/b", 1, null]], [["/b", null, 1]], [["/a", 1, 2]], []), 0), 1);
  assert.equal(returnsTo(versions([["/a", 2, 3]], [["/a", 1, 2]], []), 0), 0);
  assert.equal(returnsTo(versions([["/enabled", false, true]], [["/enabled", true, false]], []), 0), 0);
  assert.equal(returnsTo(versions([["/key", "***", "***"]], [["/key", "***", "***"]], []), 0), 0);
  assert.equal(returnsTo(versions([["/a", 2, 1]], null), 0), 0);
});

test("a clone has the settings and nothing of the state", () => {
  const fields = [{pointer: "/ping", clone: true}, {pointer: "/cron_entry", clone: false}, {pointer: "/id", read_only: true}];
  assert.deepEqual(cloned({id: "job_1", name: "a", version: 3, ping: {grace: "5m"}, ping_url: "/ping/k", cron_entry: "x", health: {}}, fields), {name: "a-copy", ping: {grace: "5m"}});
  assert.equal(cloned({name: "n".repeat(128)}, fields).name.length, 128);
});

test("failures come first, and a pipeline is one entry with its worst step", () => {
  const step = (name, state, ...parents) => job(name, state, {pipeline: {name: "dump"}, depends_on: parents});
  const shown = (state) => {
    const groups = attentionFirst([job("a", "ok"), step("announce", "ok", {job: "load", on: "any"}), job("b", "ok"), step("dump", "ok"), job("e", "failing"), step("load", state, "dump", "hidden")]);
    return groups.map(({name, entries}) => `${name}: ${entries.map(({jobs, worst}) => `${jobs.map((one) => one.name)} (${worst.name})`).join(" ")}`);
  };
  assert.deepEqual(shown("ok"), ["Need attention: e (e)", "Pipelines: dump,load,announce (dump)", "Other jobs: a (a) b (b)"]);
  assert.equal(shown("disabled")[1], "Pipelines: dump,load,announce (load)");
  assert.deepEqual(shown("failing"), ["Need attention: dump,load,announce (load) e (e)", "Other jobs: a (a) b (b)"]);
});
