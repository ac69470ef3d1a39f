import assert from "node:assert/strict";
import {test} from "node:test";
import {quoteValue, unquoteValue} from "../../core/node/web/page/document.js";
import {withEdit, withLineFeeds} from "../../core/node/web/page/line-ends.js";

const PIECES = ["a", " ", "\n", "\r", "\r\n", '"', "\\", "=", "\u2028", "\u{1F600}"];

function randomTexts(seed) {
  const below = (limit) => (seed = (seed * 48271) % 2147483647) % limit;
  return () => Array.from({length: below(8)}, () => PIECES[below(PIECES.length)]).join("");
}

test("an edit keeps the line ends around it", () => {
  const next = randomTexts(1);
  for (let i = 0; i < 1000; i++) {
    const [before, after] = [next(), next()];
    const edited = `${before}<${withLineFeeds(next())}>${after}`;
    assert.equal(withEdit(`${before}<old>${after}`, withLineFeeds(edited)), edited);
  }
});

test("a value at the end of a line can be read back", () => {
  const next = randomTexts(2);
  for (let i = 0; i < 1000; i++) {
    const value = next();
    assert.deepEqual(
      withLineFeeds(quoteValue(value))
        .split("\n")
        .map((line) => unquoteValue(line.trim())),
      [value],
    );
  }
});
