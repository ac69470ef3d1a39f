// Axes of charts: round values and their labels. Pure functions: tests call them without a browser.

/** Units, the largest first: their size, their name, and the round steps in them. @type {Record<string, [number, string, number[]][]>} */
const UNITS = {
  ms: [[864e5, " d", [1, 2, 5, 10, 20, 50, 100]], [36e5, " h", [1, 2, 3, 6, 12]], [6e4, " min", [1, 2, 5, 10, 15, 20, 30]], [1e3, " s", [1, 2, 5, 10, 15, 20, 30]], [1, " ms", null]],
  bytes: [[1e12, " TB", null], [1e9, " GB", null], [1e6, " MB", null], [1e3, " kB", null], [1, " B", null]],
  count: [[1e6, "M", null], [1e3, "k", null], [1, "", null]],
};
const DECIMAL = [1, 2, 5, 10, 20, 50, 100, 200, 500];

/**
 * Round values from 0 to `most` or just above it.
 * @param {number} most @param {"ms" | "bytes" | "count"} kind @param {number} steps at most
 * @returns {{value: number, label: string}[]}
 */
export function ticks(most, kind, steps) {
  const all = UNITS[kind].flatMap(([size, name, round]) => (round || DECIMAL).map((n) => ({n, step: n * size, name}))).sort((a, b) => a.step - b.step);
  const {n, step, name} = all.find((one) => one.step * steps >= most) || all.at(-1);
  return Array.from({length: Math.min(steps, Math.max(1, Math.ceil(most / step))) + 1}, (_, i) => ({value: i * step, label: i ? `${i * n}${name}` : "0"}));
}

/** The top of a chart: the highest value, unless that would flatten the usual ones. A chart marks what it cuts off. */
export const ceiling = (usual, highest) => (usual > 0 && highest > usual * 3 ? usual * 1.5 : Math.max(usual, highest));
