// The picture of a pipeline or round: boxes that are buttons, above lines in SVG.
import {Fragment, h, useLayoutEffect, useMemo, useRef, useState} from "../h.js";
import {count, number, some} from "../words.js";
import {useWidth} from "../parts/charts.js";
import {Mark} from "../parts/parts.js";
import {fold} from "./fold.js";
import {directionOf, layOut, neighbour, scaleToFit, VIEW_HEIGHT} from "./layout.js";
import {stack} from "./stack.js";
import {brief, itemTally, labelOf, markOf, outcome, stepMark, tally, tallyWords} from "./steps.js";

const ARROWS = {ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1]};
const URGENT = ["failed", "timeout", "lost", "approval", "running"]; // a picture that scrolls begins at such a step
const READABLE = 0.75; // a picture shrinks so far by itself; a larger one scrolls
const PHONE = 520; // pixels. A narrower view never scrolls sideways: it stacks the boxes
const STACKED_WHOLE = 16; // boxes; a longer stack scrolls

/** The boxes of these steps, each with its `label`. They stay the same objects while only the states change. */
export function useBoxes(steps) {
  const form = useMemo(() => steps.map((step) => `${step.job_name} ${step.parents}`).join(";"), [steps]);
  return useMemo(() => fold(steps).map((box) => ({...box, label: labelOf(box.members.map((i) => steps[i]))})), [form]);
}

/** The shares of the states. */
const Shares = ({counts}) =>
  h("span", {className: "shares", "aria-hidden": true}, counts.map(([state, n]) => h("span", {key: state, className: markOf(state), style: {flexGrow: n}})));

/** What a box shows of its steps. */
function summarize({members}, steps) {
  const own = members.map((i) => steps[i]);
  return {step: own.length === 1 ? own[0] : null, counts: tally(own), isCritical: own.some((step) => step.is_critical)};
}

function Box({box, summary: {step, counts, isCritical}, after, now, ...rest}) {
  const [[state, n]] = counts;
  const size = box.members.length;
  const isCleanup = Object.values(step?.conditions || {}).includes("always");
  const isPerItem = Boolean(step?.per_item);
  const words = step ? (step.status === "disabled" || !step.status ? brief(step, now) : outcome(step, now)) : `${count(size, "step")}: ${tallyWords(counts)}`;
  // The title is also the description for screen readers.
  const said = [`${box.label}: ${words}`, after && `after ${after}`, isPerItem && "runs for each item", step?.gathers && "runs once, after all items", isCleanup && "runs always", isCritical && "on the critical path"].filter(Boolean).join("; ");
  return h("button", {type: "button", className: `box is-${state}${step && !isPerItem ? "" : " many"}`, title: said, ...rest},
    h(Mark, {of: step ? stepMark(step) : markOf(state)}),
    h("b", null, box.label),
    " ",
    h("small", null, isCleanup && "always: ", step ? brief(step, now) : counts.length === 1 && state === "success" ? count(size, "step") : tallyWords([[state, n]]).replace(" ", n < size ? ` of ${number(size)} ` : " ")),
    step ? step.items && h(Shares, {counts: itemTally(step.items)}) : h(Shares, {counts}),
  );
}

/** The classes of each line: whether it is on the critical path, and whether it has a condition. */
function classesOf(lines, boxes, summaries, steps) {
  const critical = [...boxes.keys()].filter((i) => summaries[i].isCritical);
  const before = new Map(critical.map((i, n) => [i, critical[n - 1]]));
  return lines.map(({from, to}) => {
    const conditions = steps[boxes[to].members[0]].conditions || {};
    return [before.get(to) === from && "critical", String(boxes[from].members[0]) in conditions && "conditional"].filter(Boolean).join(" ");
  });
}

function Lines({picture: {width, height, lines}, classes, chosen}) {
  const drawn = lines.map(({from, to, path, head}, i) => {
    const isNear = from === chosen || to === chosen;
    return {isAbove: isNear || classes[i].includes("critical"), line: h("g", {key: i, className: `${classes[i]}${isNear ? " near" : ""}`}, h("path", {d: path}), h("path", {d: head}))};
  });
  return h("svg", {width, height, "aria-hidden": true}, [false, true].map((isAbove) => drawn.filter((one) => one.isAbove === isAbove).map((one) => one.line)));
}

/** All boxes are as wide as the longest name needs, within limits. */
function widthFor(boxes) {
  const pen = document.createElement("canvas").getContext("2d");
  pen.font = `600 14px ${getComputedStyle(document.body).fontFamily}`;
  return Math.min(240, Math.max(152, ...boxes.map(({label}) => 2 * Math.ceil(pen.measureText(label).width / 2) + 44)));
}

/** A mouse drags the picture, as a finger does. */
function drag(event) {
  if (event.pointerType === "mouse" && event.buttons === 1) event.currentTarget.scrollBy(-event.movementX, -event.movementY);
}

function Picture({steps, boxes, room, chosen, here = -1, onChoose, now}) {
  const boxWidth = useMemo(() => widthFor(boxes), [boxes]);
  const direction = directionOf(boxes, boxWidth, room);
  const spread = useMemo(() => layOut(boxes, boxWidth, direction), [boxes, boxWidth, direction]);
  const isStacked = room < PHONE && scaleToFit(spread, room) < READABLE;
  const picture = useMemo(() => (isStacked ? stack(boxes, room) : spread), [spread, isStacked && room]);
  const summaries = useMemo(() => boxes.map((box) => summarize(box, steps)), [boxes, steps]);
  const classes = useMemo(() => classesOf(picture.lines, boxes, summaries, steps), [picture, summaries]);
  const urgent = () => URGENT.map((state) => summaries.findIndex(({counts}) => counts[0][0] === state)).find((i) => i >= 0) ?? 0;
  const [wanted, setCurrent] = useState(() => (chosen >= 0 ? chosen : here >= 0 ? here : urgent())); // the one box that Tab reaches
  const current = Math.min(wanted, boxes.length - 1);
  const [isWhole, setWhole] = useState(false);
  const view = useRef(null);
  const fit = isStacked ? 1 : scaleToFit(picture, room);
  const scale = isWhole || fit >= READABLE ? fit : 1;
  const scrolls = isStacked ? boxes.length > STACKED_WHOLE : scale !== fit;
  useLayoutEffect(() => {
    const {left, top, width, height} = picture.places[current];
    view.current.scrollTo((left + width / 2) * scale - room / 2, (top + height / 2) * scale - view.current.clientHeight / 2);
  }, [picture, scale]);
  const move = (event) => {
    if (!ARROWS[event.key] || event.altKey || event.metaKey) return;
    event.preventDefault();
    view.current.querySelectorAll("button")[neighbour(picture.places, current, ARROWS[event.key])].focus();
  };
  const choose = (i) => {
    setCurrent(i);
    setWhole(false);
    onChoose(i === chosen && !isWhole ? -1 : i);
  };
  return h(Fragment, null,
    h("div", {className: scale < 0.45 ? "graph far" : "graph", ref: view, role: "group", "aria-label": "Graph of the steps. Arrow keys move, Enter shows a step.", style: {maxHeight: scrolls ? `min(${VIEW_HEIGHT}px, 70vh)` : undefined}, onKeyDown: move, onPointerMove: drag},
      h("div", {style: {width: Math.floor(picture.width * scale), height: Math.floor(picture.height * scale)}},
        h("div", {style: {transform: `scale(${scale})`}},
          h(Lines, {picture, classes, chosen}),
          boxes.map((box, i) =>
            h(Box, {key: i, box, summary: summaries[i], now, after: some(box.parents.map((parent) => boxes[parent].label), 3), style: picture.places[i],
              tabIndex: i === current ? 0 : -1, "aria-pressed": i === chosen, "aria-current": i === here || undefined, onFocus: () => setCurrent(i), onClick: () => choose(i)}),
          ),
        ),
      ),
    ),
    h("p", {className: "legend caption quiet"},
      classes.some((one) => one.includes("critical")) && h("span", {className: "key critical"}, "critical path"),
      classes.some((one) => one.includes("conditional")) && h("span", {className: "key conditional"}, "also runs after other ends than a success"),
      steps.some((step) => step.items?.total > 0) && h("span", null, "The numbers count the items that have succeeded"),
      fit < READABLE && h("button", {type: "button", onClick: () => setWhole(!isWhole)}, isWhole ? "Show it in full size" : "Show the whole graph"),
    ),
  );
}

/** `boxes` are those of useBoxes. `chosen` is the index of one, or -1; `here` that of the job which the view is about. */
export function Graph(props) {
  const [ref, width] = useWidth();
  return h("div", {ref, className: "picture"}, width > 0 && h(Picture, {...props, room: width - 2})); // without the border
}
