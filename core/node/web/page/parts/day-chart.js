// A chart with one place for each day (UTC), its two axes, and the edits of the job.
import {h} from "../h.js";
import {ceiling, ticks} from "../scale.js";
import {useWidth} from "./charts.js";
import {Beyond, Diamond, GUTTER, Scale} from "./durations.js";

export const DAY = 864e5;
const TOP = 22;
const LABEL = 76; // CSS pixels between the labels of days

const format = new Intl.DateTimeFormat("en-GB", {timeZone: "UTC", day: "numeric", month: "short"});
export const dayName = (t) => format.format(t).replace(" ", "\u00a0");

/** Labels at whole weeks or months, counted back from the last day. */
function DayAxis({days, x, step, base}) {
  const every = [1, 2, 7, 14, 28, 56, 91].find((n) => n * step >= LABEL) || 182;
  return days.map(({t}, i) =>
    (days.length - 1 - i) % every === 0 &&
    h("g", {key: t},
      h("line", {className: "axis", x1: x(i), x2: x(i), y1: base, y2: base + 4}),
      h("text", {x: x(i), y: base + 18, textAnchor: i === days.length - 1 && step < 40 ? "end" : "middle"}, dayName(t)),
    ),
  );
}

/** Of edits that are close together, only the last has a label. */
function Edits({edits, days, x, base}) {
  const place = ({at}) => x((Date.parse(at) - days[0].t) / DAY - 0.5);
  return edits.map((edit, i) =>
    h("g", {key: edit.version},
      h("line", {className: "edit", x1: place(edit), x2: place(edit), y1: TOP - 6, y2: base}),
      !(edits[i + 1] && place(edits[i + 1]) - place(edit) < 32) && h("text", {x: place(edit), y: TOP - 10, textAnchor: "middle"}, `v${edit.version}`),
    ),
  );
}

/** `value` of each day as a line, and from `low` to `high` as a bar behind it. */
function Curve({days, series: {value, low = value, high = value, hasNotes = false}, x, y, step}) {
  const points = days.flatMap(({row}, i) => (row && value(row) !== undefined ? [{row, at: x(i)}] : []));
  const within = (n) => Math.max(TOP, y(n));
  const width = Math.max(1, Math.min(10, step - 2));
  return h("g", null,
    points.map(({row, at}) => high(row) > low(row) && h("rect", {key: row.day, className: "range", x: at - width / 2, width, y: within(high(row)), height: within(low(row)) - within(high(row))})),
    h("polyline", {className: "median", points: points.map(({row, at}) => `${at},${within(value(row))}`).join(" ")}),
    points.map(({row, at}) =>
      h("g", {key: row.day},
        y(high(row)) < TOP - 0.5 && h(Beyond, {x: at, y: TOP - 1, className: "off"}),
        hasNotes && row.unusual > 0 ? h(Diamond, {x: at, y: within(value(row))}) : (step > 6 || points.length < 60) && h("circle", {className: "dot", cx: at, cy: within(value(row)), r: 2.2}),
      ),
    ),
  );
}

const wentWrong = ({results}) => Object.entries(results).reduce((sum, [name, n]) => sum + (["failed", "timeout", "lost"].includes(name) ? n : 0), 0);

/** Failures stand at the bottom, and are high enough to be seen among thousands of runs. */
function Stacks({days, x, y, step}) {
  const width = Math.max(1, Math.min(24, step - (step > 5 ? 2 : 0)));
  return days.map(({row}, i) => {
    if (!row) return null;
    const bad = wentWrong(row);
    const bar = (className, n, least = 0) => n > 0 && h("rect", {className, x: x(i) - width / 2, width, y: Math.min(y(n), y(0) - least), height: Math.max(y(0) - y(n), least)});
    return h("g", {key: row.day}, bar("range", row.runs), bar("fine", bad + (row.results.success || 0)), bar("bad", bad, 4));
  });
}

function top(days, {value, high = value, isWhole = false}) {
  const all = (of) => days.flatMap(({row}) => (row && of(row)) ?? []);
  return ceiling(isWhole ? 0 : Math.max(...all(value)), Math.max(...all(high)));
}

/**
 * `days`: each day with its time `t`, and its `row` if it had runs. `series` has the `unit` and the functions that give the values of a row.
 * With `isWhole` there, no value is cut off. `chosen`: the index of a day.
 */
export function DayChart({title, caption, days, edits, series, height, chosen, onChoose}) {
  const [ref, width] = useWidth();
  const base = height - 24;
  const marks = ticks(top(days, series), series.unit, height > 180 ? 5 : 3);
  const step = (width - GUTTER) / days.length;
  const x = (i) => GUTTER + (i + 0.5) * step;
  const y = (n) => base - (n / marks.at(-1).value) * (base - TOP);
  const choose = (i) => onChoose(Math.max(0, Math.min(days.length - 1, i)));
  const point = (event) => choose(Math.floor((event.clientX - event.currentTarget.getBoundingClientRect().left - GUTTER) / step));
  const onKeyDown = (event) => event.key in {ArrowLeft: 0, ArrowRight: 0} && choose(chosen + (event.key === "ArrowLeft" ? -1 : 1));
  return h("section", {className: "trend", ref},
    h("h2", null, title),
    h("p", {className: "quiet"}, caption),
    width > 0 &&
      h("svg", {width, height, role: "img", tabIndex: 0, "aria-label": `${title} of each day. The arrow keys choose a day.`, onPointerMove: point, onPointerDown: point, onKeyDown},
        h("rect", {className: "chosen", x: x(chosen - 0.5), y: TOP, width: Math.max(2, step), height: base - TOP}),
        h(Scale, {marks, y, width}),
        h(DayAxis, {days, x, step, base}),
        h(series.unit === "count" ? Stacks : Curve, {days, series, x, y, step}),
        h(Edits, {edits, days, x, base}),
      ),
  );
}
