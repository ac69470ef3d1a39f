// YAML as chronosctl reads it, and what files of jobs hold.
import assert from "node:assert/strict";
import {test} from "node:test";
import {readItems, toJson} from "../../core/node/web/page/files.js";
import {readYaml} from "../../core/node/web/page/read-yaml.js";
import {yaml} from "../../core/node/web/page/yaml.js";

const items = (...texts) => readItems(texts.map((text, i) => ({name: `${i}.yaml`, text})));
const READ = [
  ["a: 1\nb: 'it''s'\nc: \"x\\ty \\u00fc\"\nd:\ne: ~\nf: true\ng: True\nh: 022\n", {a: 1, b: "it's", c: "x\ty ü", d: null, e: null, f: true, g: "True", h: "022"}],
  ["a: |\n  x\n\n    y\nb: |-\n  x\nc: |+\n  x\n\nd: >\n  one\n  two\n\n  three\n", {a: "x\n\n  y\n", b: "x", c: "x\n\n", d: "one two\nthree\n"}],
  ["- - a\n  - b\n-\n  c: d\n- e: f\n  g:\n  - h\n", [["a", "b"], {c: "d"}, {e: "f", g: ["h"]}]],
  ["{a: [1, 'x', {b: c d}], \"e\":\n  2, f: }", {a: [1, "x", {b: "c d"}], e: 2, f: null}],
  ["a: b # c\nurl: http://a:80/x#y\nlong: one\n  two\n\n  three\n", {a: "b", url: "http://a:80/x#y", long: "one two\nthree"}],
  ["a: \"one\n  two \\\n  three\"\n", {a: "one two three"}],
  ["__proto__: 1\n", JSON.parse('{"__proto__": 1}')],
];
const REFUSED = [
  ["a: 1\nschedule: */5 * * * *", /line 2: put the schedule in quotes: "\*\/5/],
  ["placement: {hosts: [*], all: true}", /put the value in quotes: "\*"/],
  ["a: @daily", /quotes: "@daily"/],
  ["a:\n\tb: 1", /line 2: a tab/],
  ["a: 1\na: 2", /line 2: the key "a" is repeated/],
  ["a: b: c", /in quotes/],
  ["a: &x 1", /cannot begin with "&"/],
  ["<<: {a: 1}", /merge keys/],
  ["a: [1", /line 1: a bracket is not closed/],
  ["a: 'x", /line 1: a quote is not closed/],
  ["a: 1\n  b: 2", /in quotes|indentation/],
  ["- a\nb: 1", /indentation/],
  ["a: \"\\q\"", /backslash/],
];

test("YAML", () => {
  for (const [text, value] of READ) assert.deepEqual(readYaml(text), [value], text);
  for (const [text, error] of REFUSED) assert.throws(() => readYaml(text), {message: error}, text);
  assert.deepEqual(readYaml("# nothing\n---\na: 1\n---\n---\n- 2\n...\n"), [{a: 1}, [2]]);
});

test("what the page writes, it reads", () => {
  const job = {name: "no", command: "set -e\necho \"${HOME}\" 'ü'\n", env: {PORT: "8080", on: "1.10", empty: ""}, schedule: ["0 2 * * *", "@daily"], text: " a: # b ", max: 3, list: [], none: {}};
  assert.deepEqual(readYaml(yaml(job)), [job]);
});

test("items of files", () => {
  const jobs = (text) => items(text).map(({list, json}) => [list, json.name]);
  assert.deepEqual(jobs("name: a\nlocks: [db]\n---\n- name: 2024\n- name: 1.10\n"), [["jobs", "a"], ["jobs", "2024"], ["jobs", "1.10"]]);
  assert.deepEqual(jobs("jobs: [{name: a}]\ncalendars: [{name: b}]\nlocks:\n"), [["calendars", "b"], ["jobs", "a"]]);
  assert.deepEqual(jobs("{\"name\":\"a\"}\n{\"name\":\"b\"}\n"), [["jobs", "a"], ["jobs", "b"]]);
  assert.throws(() => items("jobs: []\nother: 1"), /^Error: 0.yaml, "other" is not a known list/);
  assert.throws(() => items("name: a", "name: a"), /a appears twice/);
  assert.throws(() => items("schedule: x"), /have none/);
  assert.equal(toJson(items("name: a\nenv: {V: 1.10, W: 2}")[0].json), '{"name":"a","env":{"V":1.10,"W":2}}');
});
