import assert from "node:assert/strict";
import {existsSync, readdirSync, readFileSync} from "node:fs";
import {test} from "node:test";
import {byCause} from "../../core/node/web/page/causes.js";
import {corrected, withRoomForDelay, withValue, withVariablesInEnv} from "../../core/node/web/page/edits.js";
import {baseLoad} from "../../core/node/web/page/scale.js";
import {chooseZone, healthWords, told} from "../../core/node/web/page/words.js";

test("the node's sentences get the page's time zone, and repeat nothing", () => {
  chooseZone("Asia/Tokyo");
  assert.equal(told("a (due 2035-01-31 22:00:05 UTC)"), "a (due 2035-02-01 07:00:05)");
  assert.equal(told("it was due by 06:00 Europe/Berlin, and", "2035-07-01T00:00:00Z"), "it was due by 13:00, and");
  assert.equal(told("2035-99-99 22:00 UTC"), "2035-99-99 22:00 UTC");
  assert.equal(healthWords({state: "failing", reason: "timed out: timed out after 3s"}), "failing: timed out after 3s");
});

test("an example is no correction", () => {
  const job = {schedule: ["* 2 * * *", "@daily"], config: {command: "a | b"}};
  const field = "/config/command";
  assert.equal(corrected(job, {code: "background_command", field, fix: "COMMAND"}), null);
  assert.equal(corrected(job, {code: "every_minute", field: "/schedule", fix: "0 2 * * *"}), null);
  assert.equal(corrected(job, {code: "pipe_hides_failure", field, fix: "strict: true"}).config.strict, true);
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
  assert.deepEqual(withRoomForDelay(job, job), {retry_policy: {initial_interval: "1m30s"}});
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

test("a steady load is folded, and a nightly peak is not", () => {
  assert.equal(baseLoad([0, 50, 180, 180, 184, 180, 181, 180], 10), 180);
  assert.equal(baseLoad([0, 1, 40, 0, 2, 0, 1, 0], 10), 0);
});

test("each link into the manual leads to a built-in page", () => {
  const root = new URL("../../", import.meta.url);
  const folders = ["parts", "views"].map((name) => new URL(`core/node/web/page/${name}/`, root));
  const sources = folders.flatMap((folder) =>
    readdirSync(folder).map((name) => readFileSync(new URL(name, folder), "utf8")),
  );
  const pages = sources.join().match(/(?<=")(guides|operation)\/[\w-]+(?=")/g);
  assert.deepEqual(
    pages.filter((page) => !existsSync(new URL(`docs/${page}.md`, root))),
    [],
  );
});
