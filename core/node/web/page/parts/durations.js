// The chart of a job's last runs, and the parts that it shares with the trends.
import {h} from "../h.js";
import {now as clockNow} from "../clock.js";
import {ceiling, ticks} from "../scale.js";
import {about, count, duration, kind, result, when} from "../words.js";
import {moveFocus, STEP, useWidth} from "./charts.js";

export const GUTTER = 52; // CSS pixels at the left of a chart, for the labels of its axis

/** Lines across a chart, with their values. `y` gives the place of a value. */
export const Scale = ({marks, y, width}) =>
  marks.map(({value, label}) =>
    h(
      "g",
      {key: value},
      h("line", {
        className: value ? "rule" : "axis",
        x1: GUTTER,
        x2: width,
        y1: Math.round(y(value)) + 0.5,
        y2: Math.round(y(value)) + 0.5,
      }),
      h("text", {className: "tick", x: GUTTER - 8, y: y(value) + 4}, label),
    ),
  );

/** Says that a value is higher than the chart. */
export const Beyond = ({x, y, className}) => h("path", {className, d: `M${x - 5} ${y}h10l-5 -7z`});

/** A note on a run that succeeded. */
export const Diamond = ({x, y}) => h("path", {className: "unusual", d: `M${x} ${y - 5}l5 5l-5 5l-5 -5z`});

const BASE = 84; // the line of 0 in the chart of durations
const HIGHEST = 12;
const took = (run) =>
  run.duration_ms ?? (run.status === "running" && run.started_at ? clockNow() - Date.parse(run.started_at) : 0);

function RunBar({run, middle, width, y}) {
  const which = kind(run);
  const x = middle - width / 2;
  const top = Math.max(HIGHEST, Math.min(y(took(run)), which === "off" || which === "miss" ? BASE : BASE - 3));
  const isCut = y(took(run)) < HIGHEST - 0.5;
  return h(
    "g",
    null,
    top < BASE &&
      h("rect", {className: {good: "fill", bad: "fill-bad"}[which] || which, x, y: top, width, height: BASE - top}),
    isCut
      ? h(Beyond, {x: middle, y: top - 2, className: which})
      : ["good", "bad"].includes(which) && h("rect", {className: which, x, y: top, width, height: 3}),
    which === "bad" && h("rect", {className: "bad", x, y: BASE + 4, width, height: 12}),
    which === "miss" && h("rect", {className: "miss", x: x + 0.75, y: BASE + 4.75, width: width - 1.5, height: 10.5}),
    which === "off" && h("rect", {className: "off", x, y: BASE + 8, width, height: 3}),
    run.unusual && h(Diamond, {x: middle, y: BASE + 10}),
  );
}

function RunBars({runs, typical, width}) {
  const step = (width - GUTTER) / runs.length;
  const usual = Math.max(typical || 0, ...runs.filter((run) => run.status === "success" && !run.unusual).map(took));
  const marks = ticks(ceiling(usual, Math.max(...runs.map(took))), "ms", 3);
  const y = (ms) => BASE - (ms / marks.at(-1).value) * (BASE - HIGHEST);
  const label = (run) =>
    `${when(Date.parse(run.scheduled_time), clockNow())}: ${run.unusual || `${result(run, clockNow())}${run.duration_ms ? `, ${duration(run.duration_ms)}` : ""}`}`;
  const end = (run, x, textAnchor) =>
    h("text", {x, y: BASE + 32, textAnchor}, when(Date.parse(run.scheduled_time), clockNow()));
  return h(
    "div",
    {className: "chart", style: {width}},
    h(
      "svg",
      {width, height: BASE + 36, "aria-hidden": true},
      h(Scale, {marks, y, width}),
      runs.map((run, i) =>
        h(RunBar, {key: run.id, run, middle: GUTTER + (i + 0.5) * step, width: Math.min(step - 6, 56), y}),
      ),
      typical > 0 &&
        h("line", {
          className: "typical",
          x1: GUTTER,
          x2: width,
          y1: Math.round(y(typical)) + 0.5,
          y2: Math.round(y(typical)) + 0.5,
        }),
      end(runs[0], GUTTER, "start"),
      runs.length > 1 && end(runs.at(-1), width, "end"),
    ),
    h(
      "div",
      {
        className: "places",
        role: "group",
        "aria-label": "The last runs, the newest at the right. The arrow keys move through them.",
        onKeyDown: moveFocus,
        style: {paddingLeft: GUTTER},
      },
      runs.map((run, i) =>
        h("a", {
          key: run.id,
          style: {width: step},
          href: `#/runs/${run.id}`,
          tabIndex: i === runs.length - 1 ? 0 : -1,
          title: label(run),
          "aria-label": label(run),
        }),
      ),
    ),
  );
}

/** The runs of one job with their durations. Each is a link; trouble has a mark below the line. `runs`: the newest first. */
export function Durations({runs, typical}) {
  const [ref, width] = useWidth();
  const shown = runs.slice(0, Math.max(0, Math.min(40, Math.floor((width - GUTTER) / STEP)))).reverse();
  return h(
    "div",
    {className: "durations", ref},
    shown.length > 0 &&
      h(
        "p",
        {className: "quiet"},
        `How long the last ${count(shown.length, "run")} took. `,
        typical > 0 && `The dotted line is the time that the next run should take, ${about(typical)}. `,
      ),
    shown.length > 0 && h(RunBars, {runs: shown, typical, width}),
  );
}
