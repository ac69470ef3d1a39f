import assert from "node:assert/strict";
import {readdirSync, readFileSync} from "node:fs";
import {test} from "node:test";
import {fileURLToPath} from "node:url";
import {asFile, mergePatch} from "../../core/node/web/page/document.js";
import {yaml} from "../../core/node/web/page/yaml.js";

test("a job for a file", () => {
  const job = {id: "job_1", name: "a", schedule: "@daily", timezone: "UTC", executor: "shell", config: {command: "make"}, tags: {}, enabled: true, version: 3, running: 1};
  assert.deepEqual(asFile(job), {name: "a", schedule: "@daily", timezone: "UTC", command: "make", enabled: true});
  assert.deepEqual(asFile({...job, config: {command: "make", cwd: "/srv"}}).command, {command: "make", cwd: "/srv"});
  assert.deepEqual(asFile({name: "b", executor: "http", config: {url: "http://a/"}}), {webhook: "http://a/", name: "b"});
  assert.deepEqual(asFile({name: "c", executor: "smtp", config: {to: ["a@b"]}}), {executor: "smtp", config: {to: ["a@b"]}, name: "c"});
});

test("a patch has only what differs", () => {
  assert.deepEqual(mergePatch({a: 1, b: {c: 2, d: [1]}, e: 3}, {a: 1, b: {c: 4, d: [1]}}), {b: {c: 4}, e: null});
});

test("YAML keeps text as text", () => {
  const table = {"a b": "a b", yes: '"yes"', "1.10": '"1.10"', "": '""', "a: b": '"a: b"', "# no comment": '"# no comment"', "x\ny\n": "|\n  x\n  y", "é": '"é"'};
  for (const [text, written] of Object.entries(table)) assert.equal(yaml({k: text}), `k: ${written}`);
  assert.equal(yaml({depends_on: [{job: "a", on: "failed"}]}), 'depends_on: [{"job":"a","on":"failed"}]');
});

test("text reaches the page as text only", () => {
  const folder = fileURLToPath(new URL("../../core/node/web/page/", import.meta.url));
  for (const name of readdirSync(folder, {recursive: true}).filter((one) => one.endsWith(".js"))) {
    assert.doesNotMatch(readFileSync(folder + name, "utf8"), /innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\b|new Function/, name);
  }
});
