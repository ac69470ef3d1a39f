// The lines of an output. The page holds some hundred of them, and takes others when the reader scrolls or jumps.
import {Fragment, h, memo, useLayoutEffect, useMemo, useRef, useState} from "../h.js";
import {highlight, isError, LINE_MAX, markAt} from "../log.js";
import {clockSeconds, day, number, size, zone} from "../words.js";

const EDGE = 400; // CSS pixels before the first or last row, at which other rows are taken
const GAP = /^\.\.\. \d+ bytes left out \.\.\.$/; // what the node writes in place of the middle of a long output

const piece = ({text, className, isMatch = false}, key) => (isMatch ? h("mark", {key}, text) : className ? h("span", {key, className}, text) : text);

// Numbers and times are drawn by the style sheet, so a selection has only the text.
const Row = memo(
  ({row, pattern, time, stream, isChosen, href}) =>
    h("div", {"data-line": row.line, className: [isChosen && "here", GAP.test(row.text) ? "gap" : isError(row.text) ? "error" : stream === "stderr" && stream].filter(Boolean).join(" ") || undefined},
      h("a", {href: href(row.line), tabIndex: -1, "data-text": row.line, "aria-label": `Line ${row.line}`, title: stream || undefined}),
      time !== null && h("time", {"data-text": time}),
      h("span", null,
        (pattern ? highlight(row.pieces, pattern) : row.pieces).map(piece),
        row.isCut && h("i", null, ` These are ${number(LINE_MAX)} characters of a line of ${size(row.size)}. The download has all of it.`),
      ),
    ),
  (a, b) => a.row.size === b.row.size && ["pattern", "time", "stream", "isChosen"].every((name) => a[name] === b[name]),
);

/** For each row its time and its stream. */
function stamps(rows, marks) {
  let [before, time] = [null, ""];
  return rows.map((row) => {
    const mark = markAt(marks, row.offset);
    if (mark !== before) [before, time] = [mark, mark?.at ? clockSeconds(Date.parse(mark.at)) : ""];
    return {time, stream: mark?.stream};
  });
}

/** The first row that can be seen, and its distance from the top of the box. */
function topRow(box) {
  const row = [...box.children].find((one) => one.offsetTop + one.offsetHeight > box.scrollTop);
  return {line: Number(row?.dataset.line) || 1, top: row ? row.offsetTop - box.scrollTop : 0};
}

/** Scrolls to a place: to the end, or so that a line has the distance `top`; without one, its first match is in the middle. */
function scrollToPlace(box, {line, top}) {
  const row = box.querySelector(`[data-line="${line}"]`);
  if (line === Infinity) box.scrollTop = box.scrollHeight;
  else if (row) box.scrollTop = top === undefined ? (row.querySelector("mark") || row).offsetTop - box.clientHeight / 2.5 : row.offsetTop - top;
}

/** Moves through an output that the page does not hold at once. */
function Position({count, line, marks, log, onPlace}) {
  const at = markAt(marks, log.offsetOf(line))?.at;
  return h("div", {className: "position"},
    h("button", {type: "button", onClick: () => onPlace({line: 1, top: 8})}, "Beginning"),
    h("input", {type: "range", min: 1, max: count, value: line, "aria-label": "Line", onChange: ({target}) => onPlace({line: Number(target.value), top: 0})}),
    h("button", {type: "button", onClick: () => onPlace({line: Infinity})}, "End"),
    h("span", {className: "quiet"}, `Line ${number(line)} of ${number(count)}`, at && `, ${day(Date.parse(at))}`),
  );
}

/**
 * `place`: where the box scrolls, once for each object; the line Infinity follows the end. `href` gives the address of a line.
 * `children` stand in the box while it has no line.
 */
export function LogLines({log, marks, hasTimes, pattern, chosen, place, href, onPlace, onChoose, box, children}) {
  const {count} = log;
  const done = useRef({place: null, here: null, layout: "", scrollTop: 0});
  const target = done.current.place === place && place.line !== Infinity ? done.current.here : place; // the reader may have scrolled since
  const {first, last} = useMemo(() => log.around(target.line), [log, log.size, place]);
  const end = last === count ? log.size : 0; // only the last line can grow
  const rows = useMemo(() => log.rows(first, last, pattern), [log, first, last, end, pattern]);
  const beside = useMemo(() => stamps(rows, marks), [rows, marks, zone()]);
  const [seen, setSeen] = useState(1);
  const kept = useRef({place, width: 0}); // where the box returns when its lines wrap anew
  useLayoutEffect(() => {
    kept.current.place = place;
  }, [place]);
  useLayoutEffect(() => {
    const element = box.current;
    kept.current.width = element.offsetWidth;
    const observer = new ResizeObserver(() => {
      if (element.offsetWidth === kept.current.width) return;
      kept.current.width = element.offsetWidth;
      scrollToPlace(element, kept.current.place);
      Object.assign(done.current, {here: topRow(element), scrollTop: element.scrollTop});
      setSeen(done.current.here.line);
    });
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    const isThere = target.line <= last || target.line === Infinity;
    const layout = `${first} ${hasTimes}`;
    if (isThere && (target === place || done.current.layout !== layout)) scrollToPlace(box.current, target);
    done.current = {place: isThere ? place : null, here: topRow(box.current), layout, scrollTop: box.current.scrollTop};
    setSeen(done.current.here.line);
  }, [place, rows, hasTimes]);
  const onScroll = ({currentTarget: {scrollTop, scrollHeight, clientHeight, offsetWidth}}) => {
    if (scrollTop === done.current.scrollTop || offsetWidth !== kept.current.width) return; // not the reader
    const below = scrollHeight - scrollTop - clientHeight;
    const here = topRow(box.current);
    Object.assign(done.current, {here, scrollTop});
    kept.current.place = here;
    setSeen(here.line);
    if (last === count && below < 30) onPlace({line: Infinity});
    else if (place.line === Infinity || (scrollTop < EDGE && first > 1) || (below < EDGE && last < count)) onPlace(here);
  };
  const onClick = (event) => {
    if (!event.target.matches("a") || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault(); // a new address would load the output again
    onChoose(Number(event.target.dataset.text));
    onPlace(topRow(box.current));
  };
  const onKeyDown = (event) => {
    const line = {Home: 1, End: Infinity}[event.key];
    if (!line) return;
    event.preventDefault();
    onPlace({line, top: 8});
  };
  return h(Fragment, null,
    h("div", {className: "output", ref: box, tabIndex: 0, role: "log", "aria-live": "off", "aria-label": "Output", style: {"--digits": String(count).length}, onScroll, onClick, onKeyDown},
      rows.map((row, i) => h(Row, {key: row.line, row, pattern, time: hasTimes ? beside[i].time : null, stream: beside[i].stream, isChosen: row.line === chosen, href})),
      count === 0 && children,
    ),
    last - first + 1 < count && h(Position, {count, line: place.line === Infinity ? count : Math.min(seen, count), marks, log, onPlace}),
  );
}
