// A graph for a phone: one box below the other, and the lines in tracks at their left, as in `git log --graph`. Pure functions.

const [HEIGHT, GAP, MARGIN, ARROW, TRACK] = [50, 12, 12, 6, 12]; // pixels
const TRACKS_SHARE = 0.35; // of the width, at most

/** The track of each box with children. It is free again below the last of them. */
function tracksOf(boxes) {
  const lastChild = [];
  boxes.forEach(({parents}, i) => parents.forEach((parent) => (lastChild[parent] = i)));
  const busyUntil = [];
  const tracks = boxes.map((_, i) => {
    if (lastChild[i] === undefined) return -1;
    const free = busyUntil.findIndex((end) => end <= i);
    const track = free < 0 ? busyUntil.length : free;
    busyUntil[track] = lastChild[i];
    return track;
  });
  return {tracks, count: busyUntil.length};
}

/** As layOut of layout.js. A line leaves the lower half of a box, and arrives at the upper half. */
export function stack(boxes, width) {
  const {tracks, count} = tracksOf(boxes);
  const step = Math.min(TRACK, (TRACKS_SHARE * width) / Math.max(1, count));
  const left = Math.round(MARGIN + ARROW + step * count);
  const places = boxes.map((_, i) => ({left, top: MARGIN + i * (HEIGHT + GAP), width: width - left - MARGIN, height: HEIGHT}));
  const lineOf = (from, to) => {
    const [x, start, end] = [left - ARROW - step * (tracks[from] + 1), places[from].top + HEIGHT - 14, places[to].top + 14];
    const path = `M${left} ${start}H${x + 5}q-5 0 -5 5V${end - 5}q0 5 5 5H${left - ARROW}`;
    return {from, to, path, head: `M${left - 1} ${end}l${-ARROW} -3.5v7Z`};
  };
  return {width, height: 2 * MARGIN + boxes.length * (HEIGHT + GAP) - GAP, places, lines: boxes.flatMap(({parents}, to) => parents.map((from) => lineOf(from, to)))};
}
