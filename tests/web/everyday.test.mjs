import assert from "node:assert/strict";
import {test} from "node:test";
import {byCause} from "../../core/node/web/page/causes.js";
import {corrections, located} from "../../core/node/web/page/corrections.js";
import {corrected, withRoomForDelay, withValue, withVariablesInEnv} from "../../core/node/web/page/edits.js";
import {foldRuns} from "../../core/node/web/page/run-list.js";
import {sortRows} from "../../core/node/web/page/sorting.js";
import {chooseZone, healthReason, told} from "../../core/node/web/page/words.js";

test("only the successes of frequent jobs share a row", () => {
  const run = (name, minutes, status = "success") => ({
    job_name: name,
    status,
    scheduled_time: new Date(-minutes * 60000).toISOString(),
  });
  const runs = [run("poll", 0), run("dump", 1), run("poll", 5, "failed"), run("poll", 10), run("poll", 15)];
  const rows = foldRuns([...runs, run("dump", 1441), run("dump", 2881)]);
  assert.deepEqual(
    rows.map((row) => `${row[0].job_name} ${row.length}`),
    ["poll 3", "dump 1", "poll 1", "dump 1", "dump 1"],
  );
});

test("the node's sentences get the page's time zone, and repeat nothing", () => {
  chooseZone("Asia/Tokyo");
  assert.equal(told("a (due 2035-01-31 22:00:05 UTC)"), "a (due 2035-02-01 07:00:05)");
  assert.equal(told("it was due by 06:00 Europe/Berlin, and", "2035-07-01T00:00:00Z"), "it was due by 13:00, and");
  assert.equal(
    told("a (due 2035-01-31 22:00:00 UTC)", null, Date.parse("2035-03-01T00:00:00Z")),
    "a (due Thu 1 Feb 07:00)",
  );
  assert.equal(told("2035-99-99 22:00 UTC"), "2035-99-99 22:00 UTC");
  assert.equal(healthReason({state: "failing", reason: "timed out: timed out after 3s"}), "timed out after 3s");
});

test("an example is no correction", () => {
  const job = {schedule: ["* 2 * * *", "@daily"], config: {command: "a | b"}};
  const field = "/config/command";
  assert.equal(corrected(job, {code: "background_command", field, fix: "COMMAND"}), null);
  assert.equal(corrected(job, {code: "every_minute", field: "/schedule", fix: "0 2 * * *"}), null);
  assert.equal(corrected(job, {code: "shell_hides_failure", field, fix: "strict: true"}).config.strict, true);
});

const KNOWN = {zones: ["EST", "America/New_York"], jobs: ["backup", "report"], durations: ["/timeout"]};
const offered = (name, text) => corrections({[name]: text}, `/${name}`, KNOWN).map(({job}) => job[name]);

test("a refused text gets corrections only if its meaning is clear", () => {
  const cases = {
    timeout: {"1.5 Hours": ["90m"], "1h 30 min": ["90m"], 10: ["10s", "10m", "10h"], "2 months": [], "-5m": []},
    deadline: {"12am": ["00:00"], "6:30 PM": ["18:30"], "13pm": []},
    timezone: {"new york": ["America/New_York"], PST: []},
    name: {"Tägliche Kopie!": ["Tagliche-Kopie"], "?": []},
    schedule: {
      dayly: ["@daily"],
      "every hour": ["@every 1h"],
      "weekdays at 9am": ["0 9 * * 1-5"],
      "at 04:30": ["30 4 * * *"],
      "*/90 * * * *": ["@every 90m"],
      "monthly at 4am": [],
      "0 24 * * *": [],
    },
  };
  for (const [name, texts] of Object.entries(cases))
    for (const [text, expected] of Object.entries(texts)) assert.deepEqual(offered(name, text), expected, text);

  const [{job}] = corrections({depends_on: ["report", "bakcup"]}, "/depends_on/1", KNOWN);
  assert.deepEqual(job.depends_on, ["report", "backup"]);
});

test("corrections of random texts are complete, and need no second correction", () => {
  const words = ["every ", "at ", "mon", "day ", "1", "0", "30", ".", ":", " ", "pm", "h", "min", "*", "/", "@", "é"];
  let seed = 1;
  const random = (limit) => (seed = (seed * 48271) % 2147483647) % limit;
  for (let i = 0; i < 3000; i++) {
    const text = Array.from({length: random(6)}, () => words[random(words.length)]).join("");
    for (const name of ["timeout", "deadline", "schedule"])
      for (const better of offered(name, text)) assert.doesNotMatch(better, /undefined|NaN|\./, text);
    for (const better of offered("name", text)) assert.deepEqual(offered("name", better), [], text);
  }
});

test("a plugin's error goes to its option, and gets a correction", () => {
  const job = {executor: "http", config: {method: "GET", body: "x", headers: {"X-A:": "1"}}};
  const config = (message) => corrections(job, located({field: "/config", message}, job).field, KNOWN)[0]?.job.config;
  assert.equal(config("body: no").method, "POST");
  assert.deepEqual(config("headers: no").headers, {"X-A": "1"});
  assert.equal(config("other: no"), undefined);
});

test("rows are sorted by the value behind a cell, and those without one come last", () => {
  const rows = [
    ["2 min", 120000],
    ["", null],
    ["9 s", 9000],
    ["0 ms", 0],
  ].map(([text, ms]) => ({cells: [text], values: {Duration: ms}}));
  const texts = (order) => sortRows(rows, ["Duration"], order).map(({cells}) => cells[0]);
  assert.deepEqual(texts("duration"), ["0 ms", "9 s", "2 min", ""]);
  assert.deepEqual(texts("-duration"), ["2 min", "9 s", "0 ms", ""]);
  assert.deepEqual(texts("other"), ["2 min", "", "9 s", "0 ms"]);
});

test("a variable moves into the environment only if the command keeps its meaning", () => {
  const moved = (command, env) => withVariablesInEnv({config: {command, env}})?.config;
  assert.deepEqual(moved('a "x${var:K}y" $${var:L}'), {command: 'a "x${K}y" $${var:L}', env: {K: "${var:K}"}});
  assert.equal(moved("a '${var:K}'"), undefined);
  assert.equal(moved("a ${var:K}", {K: "other"}), undefined);
});

test("edits remove empty groups, and keep a longest delay that the person wrote", () => {
  assert.deepEqual(withValue({a: {b: 1}, c: false}, ["a", "b"], undefined), {c: false});
  const job = {retry_policy: {initial_interval: "1m30s", max_interval: "1m"}};
  assert.deepEqual(withRoomForDelay(job, job), {retry_policy: {initial_interval: "1m30s", max_interval: "1m30s"}});
  assert.equal(withRoomForDelay(job, {}), job);
});

test("problems are grouped by error and last line", () => {
  const rows = [
    ["failed: 1", "db-1 down"],
    ["failed 2 times in a row: 1", "x\ndb-1 down\n"],
    ["failed: 1", "db-2 down"],
    ["failed: 1", ""],
    ["failed: 1", ""],
  ];
  const groups = byCause(rows.map(([cause, output], id) => ({id, job_name: `job-${id}`, cause, output})));
  assert.deepEqual(
    groups.map((group) => group.map(({id}) => id)),
    [[0, 1], [2], [3], [4]],
  );
});

test("the error line counts instead of the last line", () => {
  const problems = ["disk full", "no access", "disk full"].map((line, id) => ({
    id,
    job_name: `job-${id}`,
    cause: "failed: 1",
    output: `${line}\ncleaning up`,
    last_error: line,
  }));
  assert.deepEqual(
    byCause(problems).map((group) => group.map(({id}) => id)),
    [[0, 2], [1]],
  );
});

test("only equal failures share a row", () => {
  const runs = ["a", "a", "b", "a"].map((error, i) => ({
    job_name: "poll",
    status: "failed",
    error,
    scheduled_time: new Date(-i * 60000).toISOString(),
  }));
  assert.deepEqual(
    foldRuns(runs).map((row) => row.length),
    [3, 1],
  );
});
