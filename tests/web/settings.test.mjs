import assert from "node:assert/strict";
import {test} from "node:test";
import {describe} from "../../core/node/web/page/audit-entries.js";
import {differences, labelLines, parentLines, readParents, readPlacement, writePlacement} from "../../core/node/web/page/document.js";
import {notifierType, receiver, TYPES, typesWith} from "../../core/node/web/page/notifier-types.js";
import {chooseZone, editable, stamp} from "../../core/node/web/page/words.js";
import {lastDate, toLines} from "../../core/node/web/page/calendar.js";

chooseZone("UTC");

test("a calendar as lines, with periods in its own zone", () => {
  const calendar = {
    days: ["12-25", "2027-12-24/2028-01-02"],
    weekly: [{days: "SAT,SUN", from: "00:00", to: "24:00"}, {days: "MON-FRI", from: "22:00", to: "06:00"}, {from: "22:00", to: "06:00"}],
    periods: [{from: "2027-01-10T22:00:00.000Z", to: "2027-01-11T04:00:00.000Z"}],
  };
  assert.deepEqual(toLines(calendar), ["12-25", "2027-12-24/2028-01-02", "SAT,SUN", "MON-FRI 22:00-06:00", "22:00-06:00", "2027-01-10 22:00/2027-01-11 04:00"]);
  const period = (from, to, timezone) => toLines({periods: [{from, to}], timezone})[0];
  assert.equal(period("2027-01-10T13:00:00.000Z", "2027-01-10T19:00:07.000Z", "Asia/Tokyo"), "2027-01-10 22:00/2027-01-10T19:00:07.000Z");
  assert.equal(period("2027-10-31T00:30:00.000Z", "2027-10-31T01:30:00.000Z", "Europe/Berlin"), "2027-10-31 02:30/2027-10-31T01:30:00.000Z");
  assert.equal(period("2027-01-10T13:00:00.000Z", "2027-01-10T19:00:00.000Z", "Only/OnTheNode"), "2027-01-10T13:00:00.000Z/2027-01-10T19:00:00.000Z");
});

test("the last date of a calendar", () => {
  const calendar = {last_date: "2028-01-02"};
  assert.deepEqual(["2027-01-01", "2028-01-01", "2028-01-02", "2028-01-03"].map((day) => lastDate(calendar, Date.parse(`${day}T12:00Z`))),
    ["2028-01-02", "2028-01-02 (in 1 day)", "2028-01-02 (today)", "2028-01-02 (past)"]);
  assert.equal(lastDate({days: ["12-24/01-02"]}, 0), "");
  assert.equal(lastDate({...calendar, dismissed_end: "2028-01-02"}, Date.parse("2028-01-03")), "2028-01-02");
});

test("the audit log in words", () => {
  const say = (action, target) => Object.values(describe({action, target})).filter(Boolean).join(" ");
  assert.equal(say("job.update", {type: "job", id: "job_1", name: "report"}), "changed the job report #/jobs/report");
  assert.equal(say("job.delete", {type: "job", id: "job_1", name: "report"}), "deleted the job report");
  assert.equal(say("job.trigger", {type: "execution", id: "exec_1", job_id: "job_1", job_name: "report"}), "started report #/runs/exec_1");
  assert.equal(say("backfill.delete", {type: "backfill", id: "backfill_1", job_id: "job_1"}), "stopped a backfill of a job #/jobs/job_1");
  assert.equal(say("variable.create", {type: "variable", name: "HOST"}), "created the variable HOST #/settings/variables/HOST");
  assert.equal(say("token.delete", {type: "token", name: "ci"}), "deleted the token ci");
  assert.equal(say("session.create", {type: "session", name: "ana"}), "signed in");
  assert.equal(say("new.thing", null), "new.thing");
});

test("what differs between two documents", () => {
  assert.deepEqual(differences({a: 1, config: {url: "x", n: 1}}, {a: 1, config: {url: "y", n: 1}}), [{field: "/config/url", from: "x", to: "y"}]);
  assert.deepEqual(differences(null, {a: 1}), [{field: "/a", from: undefined, to: 1}]);
});

test("labels as lines", () => {
  assert.deepEqual(labelLines({team: "a=b"}), ["team=a=b"]);
});

test("where a job runs, and after which", () => {
  for (const placement of ["any", "all", "leader", {tags: {zone: "b"}}, {tags: {zone: "b"}, all: true}]) assert.deepEqual(writePlacement(readPlacement(placement)), placement);
  assert.equal(writePlacement(readPlacement()), "any");
  assert.deepEqual(parentLines(["a", {job: "b", on: "failed"}, {job: "c", on: "success"}]), ["a", "b failed", "c"]);
  assert.deepEqual(readParents(["a", "", " b  failed"]), ["a", {job: "b", on: "failed"}]);
});

test("plugins are types of notifiers, even with the name of a form", () => {
  const types = typesWith([{name: "shell"}, {name: "systemd"}, {name: "files"}, {name: "slack", summary: "Posts a card."}, {name: "own"}]);
  const added = Object.keys(types).filter((type) => !TYPES[type]);
  assert.deepEqual(added.map((type) => types[type].text), ["Posts a card (slack)", "own"]);
  for (const [type, notifier] of Object.entries(types)) assert.equal(notifierType(notifier), type);
  assert.equal(types.slack.executor, "http");
});

test("types of notifiers", () => {
  for (const [type, notifier] of Object.entries(TYPES)) assert.equal(notifierType(notifier), type);
  assert.equal(receiver({executor: "http", config: {url: "https://a:b@chat.example/hook?x"}}), "Web request to chat.example");
  assert.equal(receiver({executor: "http", config: {url: "${file:/a}"}}), "Web request");
  assert.equal(receiver({executor: "smtp", config: {to: ["a@b", "c@d"]}}), "E-mail to a@b, c@d");
  assert.equal(receiver({executor: "own"}), "own");
});

test("times for a field are read back", () => {
  const now = Date.parse("2026-12-24T10:30:00Z");
  assert.deepEqual(["2026-12-24T04:00Z", "2026-12-23T22:00Z", "2026-01-02T06:05Z"].map((time) => editable(Date.parse(time), now)), ["today 04:00", "yesterday 22:00", "2026-01-02 06:05"]);
  assert.equal(stamp(Date.parse("2026-01-02T06:05Z")), "2026-01-02 06:05");
});
