// The node's messages in the page's words, and the place of a message beside its button.
import assert from "node:assert/strict";
import {readdirSync, readFileSync} from "node:fs";
import test from "node:test";
import {beside} from "../../core/node/web/page/beside.js";
import {inPageWords, withPageWords} from "../../core/node/web/page/wording.js";

const EXAMPLES = {
  'there is no job "nosuch"; GET /api/v1/jobs lists them': 'there is no job "nosuch"',
  'the job "a" is disabled; to start it: POST /api/v1/jobs/a/enable':
    'the job "a" is disabled; to start it: "Enable" on the page of a',
  "wait for its end, or retry with force (--force)": 'wait for its end, or retry with "Run it anyway"',
  "if they may, run `chronosctl job update a.b --concurrency allow`":
    'if they may, use "Edit" on the page of a.b (concurrency: allow)',
  "to repeat all items: chronosctl round retry exec_1 --from load --all.":
    'to repeat all items: "Retry from here" at the step load, with the items that have succeeded.',
  "the job runs nowhere until chronosctl cron adopt gives it hosts":
    'the job runs nowhere until "Adopt" on the page Cron gives it hosts',
  "of your token: tags a=b, c=d; --tag a=b --tag c=d pauses all of your jobs":
    "of your token: tags a=b, c=d; enter these tags to pause all of your jobs",
  "give it these tags: under `tags` in a job file, or as flags of job create and migrate (--tag a=b)":
    "give it these tags",
  "run: sudo chronosctl job update a --cwd /": "run: sudo chronosctl job update a --cwd /",
  'there is no program "tar --force"; add `curl --fail`': 'there is no program "tar --force"; add `curl --fail`',
};

test("commands, flags and routes become buttons and views", () => {
  for (const [message, words] of Object.entries(EXAMPLES)) assert.equal(inPageWords(message), words);
});

test("advice keeps the command that it quotes", () => {
  const message = "`chronosctl job trigger b` hides a failure";
  const response = withPageWords({warnings: [message, message], warning_details: [{message, advice: true}, {message}]});
  assert.deepEqual(response.warnings, [message, '"Run now" on the page of b hides a failure']);
  assert.deepEqual(
    response.warning_details.map((one) => one.message),
    response.warnings,
  );
});

/** The texts of C files, with "x" for each value. */
function* textsIn(directory) {
  const root = new URL(`../../core/${directory}/`, import.meta.url);
  for (const name of readdirSync(root, {recursive: true}).filter((one) => one.endsWith(".c"))) {
    const source = readFileSync(new URL(name, root), "utf8").replace(/\/\*.*?\*\//gs, "");
    for (const [text] of source.matchAll(/"(?:[^"\\\n]|\\.|"\s*")*"/g))
      yield text
        .replace(/(?<!\\)"\s*"/g, "")
        .slice(1, -1)
        .replaceAll('\\"', '"')
        .replace(/%[.*\d]*[a-z]/g, "x");
  }
}

const ONLY_TERMINAL =
  /^(does the|job renew-x-url|cluster join|executor release|job (allow-sandbox|apply|export|import)|migrate|node join|plugin list|token (create|generate))/;

test("the page has words for each command that a message of the node names", () => {
  const texts = ["node/api", "node/job", "node/views"].flatMap((directory) => [...textsIn(directory)]);
  const commands = (text) =>
    [...text.matchAll(/(?<!sudo )chronosctl ([a-z]+ [a-z-]{3,}(?![\w-]))/g)].map((match) => match[1]);
  assert.ok(texts.flatMap(commands).length > 100);

  const left = texts.flatMap((text) => commands(inPageWords(text))).filter((command) => !ONLY_TERMINAL.test(command));
  assert.deepEqual(left, []);
});

// Only a terminal can do what these say, or only chronosctl gets them.
const FOR_TERMINAL = /chronosctl (token|job update)|chronos (agent|--jobs)|mktemp|sha256sum|--allow-removed/;

test("the page has words for each flag that a sentence of the node names", () => {
  const texts = ["node/api", "node/job", "node/views"].flatMap((directory) => [...textsIn(directory)]);
  const isCommandPart = (text) => /^( ?--|(problem|host|run) (dismiss|list|drain) )/.test(text);
  const sentences = texts.filter((text) => !isCommandPart(text)).map(inPageWords);
  const left = sentences.filter((text) => /(?<![\w-])--[a-z]/.test(text) && !FOR_TERMINAL.test(text));
  assert.deepEqual(left, []);
});

test("a message stands to the right or left of its buttons, where nothing else is", () => {
  const room = {left: 0, right: 1000, top: 0, bottom: 800};
  const place = (left, top, isFree = (_area) => true) =>
    beside({left, right: left + 100, top, bottom: top + 40}, {width: 300, height: 40}, room, isFree);
  assert.deepEqual(place(100, 400), {left: 208, top: 400});
  assert.deepEqual(place(850, 400), {left: 542, top: 400});
  assert.equal(
    place(850, 400, (area) => area.left > 600),
    null,
  );
  assert.equal(place(100, -500), null);
});
