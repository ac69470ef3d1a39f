import assert from "node:assert/strict";
import {readdirSync, readFileSync} from "node:fs";
import {test} from "node:test";
import {fileURLToPath} from "node:url";
import {gainsNull, mergePatch, parseExact, withChanges} from "../../core/node/web/page/document.js";

test("a patch has only what differs", () => {
  assert.deepEqual(mergePatch({a: 1, b: {c: 2, d: [1]}, e: 3}, {a: 1, b: {c: 4, d: [1]}}), {b: {c: 4}, e: null});
});

test("text reaches the page as text only", () => {
  const folder = fileURLToPath(new URL("../../core/node/web/page/", import.meta.url));
  for (const name of readdirSync(folder, {recursive: true}).filter((one) => one.endsWith(".js"))) {
    assert.doesNotMatch(readFileSync(folder + name, "utf8"), /innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\b|new Function/, name);
  }
});

test("a new null is saved on top of the changes of others", () => {
  const [from, to] = [{a: 1, b: {c: 2}}, {a: 1, b: {d: null}}];
  assert.deepEqual([gainsNull(from, to), gainsNull(to, to), gainsNull(from, {a: null})], [true, false, false]);
  assert.deepEqual(withChanges({a: 5, b: {c: 2, e: 6}}, from, to), {a: 5, b: {d: null, e: 6}});
});

test("long numbers keep their digits, and values their spelling", () => {
  const exact = '{"params":{"price":1.10,"list":[1e3]},"config":{"id":9007199254740993,"share":0.12345678901234567891}}';
  assert.equal(JSON.stringify(parseExact(exact)), exact);
  assert.deepEqual(parseExact('{"factor":1.50,"third":0.33333333333333331,"fencing_number":9007199254740993}'), {factor: 1.5, third: 1 / 3, fencing_number: 2 ** 53});
});
