// The charts of the overview and of the list of jobs. Colour is never alone: trouble is also tall, or stands below the line.
import {h, useLayoutEffect, useRef, useState} from "../h.js";
import {useApi} from "../api.js";
import {ticks} from "../scale.js";
import {Waiting} from "./parts.js";
import {clock, count, day, kind} from "../words.js";

/** The width of an element, kept up to date. */
export function useWidth() {
  const ref = useRef(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const measure = () => setWidth((old) => Math.floor(ref.current.clientWidth) || old); // 0 while the page is not drawn
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return [ref, width];
}

/** The last runs of a job in a list, the newest at the right: success is low, failure is tall, a missed run is a tall outline. */
export function Strip({runs, places = 20}) {
  const marks = runs.slice(0, places).reverse();
  const bad = marks.filter((run) => ["bad", "miss"].includes(kind(run))).length;
  const label = marks.length
    ? `Last ${count(marks.length, "run")}: ${bad ? `${bad} failed or missed` : "none failed"}`
    : "No runs yet";
  return h("svg", {className: "strip", width: places * 8, height: 22, role: "img", "aria-label": label},
    marks.map((run, i) => {
      const x = (places - marks.length + i) * 8 + 1;
      const [y, height] = {good: [14, 6], bad: [2, 18], miss: [2.5, 17], run: [8, 12], off: [17, 3]}[kind(run)];
      const thin = kind(run) === "miss";
      return h("rect", {
        key: run.id,
        className: kind(run),
        x: thin ? x + 0.5 : x,
        y,
        width: thin ? 5 : 6,
        height,
        rx: 1,
      });
    }),
  );
}

/** One tab stop for many places in a chart: the arrow keys go from one to the next. */
export function moveFocus(event) {
  const step = {ArrowLeft: -1, ArrowRight: 1}[event.key];
  if (!step) return;
  const all = [...event.currentTarget.children];
  const here = /** @type {HTMLElement} */ (document.activeElement);
  const next = all[all.indexOf(here) + step];
  if (!next) return;
  event.preventDefault();
  here.tabIndex = -1;
  next.tabIndex = 0;
  next.focus();
}

export const STEP = 24; // CSS pixels: the smallest width that a finger is sure to hit

const HOUR = 3600000;
const NAMES = 76; // CSS pixels for the names of the timeline's rows

const totalOf = ({success, running, due}) => success + running + due;

/** Which span of time fits into a width: past and coming steps, each STEP wide. The past has a whole day, so the last night is always there. */
export function span(width, now) {
  const steps = Math.max(8, Math.floor(width / STEP));
  const hours = [1, 2].find((one) => 24 / one + 2 <= steps) || 4;
  const step = hours * HOUR;
  const here = Math.floor(now / step) * step;
  const past = Math.max(24 / hours, Math.round(steps * 0.62));
  return {step, from: here - past * step, until: here + (steps - past) * step};
}

/**
 * Runs by time with a line at now. Successes stand on the line, unfinished runs as outlines. What failed or did not run has a named row below it,
 * so that one failure among a thousand runs is seen.
 */
export function Timeline({now, chosen, onChoose}) {
  const [ref, width] = useWidth();
  const range = width ? span(width - NAMES, now) : null;
  const {data, error} = useApi(
    range &&
      `timeline?from=${new Date(range.from).toISOString()}&until=${new Date(range.until).toISOString()}&step_ms=${range.step}`,
  );
  return h("div", {className: "timeline", ref},
    h("div", {className: "title"}, h("h2", null, `Runs per ${range?.step > HOUR ? `${range.step / HOUR} hours` : "hour"}`), h("a", {href: "#/forecast"}, "See the coming days")),
    range &&
      (data ? h(Bars, {data, range: {...range, from: Date.parse(data.from)}, now, chosen, onChoose}) : h(Waiting, {what: "the timeline", error})),
  );
}

/** A number of runs in a row below the line. */
const Tally = ({of, n, x, y}) =>
  n > 0 && h("g", null,
    h("rect", {className: of, x: x - 2, y, width: STEP - 2, height: 15, rx: 2}),
    h("text", {className: `number number-${of}`, x: x + 9, y: y + 11.5}, n > 99 ? "99+" : n),
  );

function Bars({data, range, now, chosen, onChoose}) {
  const {buckets} = data;
  const width = buckets.length * STEP;
  const LINE = 80,
    TOP = 22;
  const top = ticks(Math.max(4, ...buckets.map(totalOf)), "count", 5).at(-1);
  const size = (n) => (n ? Math.max(3, (n / top.value) * (LINE - TOP)) : 0);
  const name = (words, y) => h("text", {className: "tick", x: -8, y}, words);
  const nowX = ((now - range.from) / range.step) * STEP;
  const hours = range.step / HOUR;
  const text = (bucket) => {
    const t = Date.parse(bucket.start);
    const said =
      [
        [bucket.success, "succeeded"],
        [bucket.running, "running"],
        [bucket.failed, "failed"],
        [bucket.missed, "missed or skipped"],
        [bucket.due, "due"],
      ]
        .filter(([n]) => n)
        .map(([n, word]) => `${n} ${word}`)
        .join(", ") || "no runs";
    return `${clock(t)} to ${clock(t + range.step)}: ${said}`;
  };
  const nowAt = buckets.findIndex((bucket) => Date.parse(bucket.start) + range.step > now);
  return h("div", {className: "chart", style: {width, marginLeft: NAMES}},
    h("svg", {width, height: 142, "aria-hidden": true},
      h("line", {className: "rule", x1: 0, x2: width, y1: TOP - 0.5, y2: TOP - 0.5}),
      name(top.label, TOP + 4),
      name("Succeeded", LINE - 4),
      name("Failed", LINE + 15),
      name("Not run", LINE + 33),
      buckets.map((bucket, i) => {
        const x = i * STEP + 3;
        const good = size(bucket.success),
          due = size(bucket.running + bucket.due);
        const at = Date.parse(bucket.start);
        const hour = Math.floor(Number(clock(at).slice(0, 2)) / hours); // counted in steps
        const labelled = hour % 3 === 0 && i < buckets.length - (hour === 0 ? 2 : 1);
        return h("g", {key: bucket.start},
          chosen === bucket.start &&
            h("rect", {className: "chosen", x: i * STEP, y: TOP - 6, width: STEP, height: 104}),
          good > 0 && h("rect", {className: "fill", x, y: LINE - good, width: STEP - 6, height: good}),
          good > 0 && h("rect", {className: "good", x, y: LINE - good, width: STEP - 6, height: 3}),
          due > 0 && h("rect", {className: "due", x: x + 0.5, y: LINE - good - due - 0.5, width: STEP - 7, height: due}),
          h(Tally, {of: "bad", n: bucket.failed, x, y: LINE + 4}),
          h(Tally, {of: "miss", n: bucket.missed, x, y: LINE + 22}),
          labelled && h("line", {className: "axis", x1: i * STEP + 0.5, x2: i * STEP + 0.5, y1: 120, y2: 125}),
          labelled &&
            h("text", {className: hour === 0 ? "label day" : "label", x: i * STEP, y: 136},
              hour === 0 ? day(at).replace(/\s\S+$/, "") : clock(at), // the month would touch the next label
            ),
        );
      }),
      h("line", {className: "axis", x1: 0, x2: width, y1: LINE + 1, y2: LINE + 1}),
      h("line", {className: "now", x1: nowX, x2: nowX, y1: 0, y2: LINE + 1}),
      h("text", {className: "now-label", x: nowX - 6, y: 11}, `now ${clock(now)}`),
      h("text", {className: "label", x: nowX + 6, y: 11}, "planned"),
    ),
    h(
      "div",
      {
        className: "places",
        role: "group",
        "aria-label": "Runs by time. The arrow keys move through it.",
        onKeyDown: moveFocus,
      },
      buckets.map((bucket, i) =>
        h("button", {
          key: bucket.start,
          type: "button",
          tabIndex: i === nowAt ? 0 : -1,
          title: text(bucket),
          "aria-label": text(bucket),
          "aria-pressed": chosen === bucket.start,
          onClick: () => onChoose(chosen === bucket.start ? null : bucket.start, range.step),
        }),
      ),
    ),
  );
}
