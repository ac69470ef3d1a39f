import assert from "node:assert/strict";
import {test} from "node:test";
import {bounds, daysOf, HOUR, lanesOf} from "../../core/node/web/page/forecast.js";
import {chooseZone} from "../../core/node/web/page/words.js";

const steps = (from, count) =>
  Array.from({length: count}, (_, i) => ({start: new Date(Date.parse(from) + i * HOUR).toISOString(), runs: 1, busy_ms: 0, skipped: 0, lock_waits: 0, missed_deadlines: 0}));

test("a day keeps its 24 places when the clock changes", () => {
  chooseZone("Europe/Berlin");
  const [spring, next] = daysOf(steps("2035-03-24T23:00:00Z", 47));
  assert.deepEqual([spring.runs, spring.hours[2], spring.hours[3].runs, next.runs], [23, null, 1, 24]);
  const autumn = daysOf(steps("2035-10-27T22:00:00Z", 25));
  assert.deepEqual([autumn.length, autumn[0].runs, autumn[0].hours[2].runs], [1, 25, 2]);
  assert.deepEqual(bounds(autumn, Date.parse("2035-10-28T01:30:00Z")), {from: Date.parse("2035-10-28T00:00:00Z"), until: Date.parse("2035-10-28T02:00:00Z")});
});

test("each job has one lane, and frequent jobs come last", () => {
  const lanes = lanesOf({runs: [{id: "calm"}, {id: "late"}, {id: "calm"}, {id: "late"}], frequent: [{id: "often"}]});
  assert.deepEqual(lanes.map((lane) => [lane.subject.id, lane.runs.length]), [["calm", 2], ["late", 2], ["often", 0]]);
});
