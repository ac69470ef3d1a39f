// Folds the steps of a pipeline into few enough boxes. Only the edges count, so a picture keeps its shape while the steps run. Pure functions.

export const BOXES_MAX = 320;
export const SPANS_MAX = 1000; // the layers that all edges cross together: the time of the layout grows with them
const SMALL = 40; // steps of a pipeline that folds only very wide rows
const [FOLD_SMALL, FOLD_LARGE] = [13, 6]; // the fewest parallel steps that become one box

/** @typedef {{members: number[], parents: number[], layer: number}} Box `members` are indexes of steps, `parents` of boxes that come before it. */

const distinct = (numbers) => [...new Set(numbers)].sort((a, b) => a - b);

/** The indexes by their key, in the order of the first of each. */
function groupBy(indexes, keyOf) {
  const groups = new Map();
  for (const i of indexes) {
    const key = keyOf(i);
    if (groups.has(key)) groups.get(key).push(i);
    else groups.set(key, [i]);
  }
  return [...groups.values()];
}

/** Each step lies one layer below its lowest parent. */
function layersOf(steps) {
  const depths = [];
  for (const {parents} of steps) depths.push(parents.reduce((most, parent) => Math.max(most, depths[parent] + 1), 0));
  return groupBy(steps.keys(), (i) => depths[i]);
}

/** A number for each step, equal for steps that have the same form of graph below them. With `sameJoins` they must also lead to the same joins. */
function shapesOf(steps, sameJoins) {
  const below = steps.map(() => []);
  const numbers = new Map();
  const shapes = [];
  for (let i = steps.length - 1; i >= 0; i--) {
    const key = distinct(below[i]).join();
    if (!numbers.has(key)) numbers.set(key, numbers.size);
    shapes[i] = numbers.get(key);
    const {parents} = steps[i];
    for (const parent of parents) below[parent].push(sameJoins && parents.length > 1 ? -1 - i : shapes[i]);
  }
  return shapes;
}

/** `split` makes groups of a layer. It gets the function that names the boxes above a step. */
function boxesOf(steps, layers, split) {
  const boxes = [];
  const boxOf = [];
  const above = (i) => distinct(steps[i].parents.map((parent) => boxOf[parent]).filter((box) => box !== undefined));
  layers.forEach((indexes, layer) => {
    for (const members of split(indexes, above)) {
      boxes.push({members, parents: distinct(members.flatMap(above)), layer});
      for (const i of members) boxOf[i] = boxes.length - 1;
    }
  });
  return boxes;
}

const spans = (boxes) => boxes.reduce((sum, {parents, layer}) => parents.reduce((more, parent) => more + layer - boxes[parent].layer, sum), 0);
const fits = (boxes) => boxes.length <= BOXES_MAX && spans(boxes) <= SPANS_MAX;

/**
 * Parallel steps and parallel branches of the same form share boxes. If that leaves too many, whole layers do, and then several layers.
 * @param {{parents: number[]}[]} steps parents come first
 * @returns {Box[]}
 */
export function fold(steps) {
  let layers = layersOf(steps);
  const fewest = steps.length <= SMALL ? FOLD_SMALL : FOLD_LARGE;
  for (const sameJoins of [true, false]) {
    const shapes = shapesOf(steps, sameJoins);
    const boxes = boxesOf(steps, layers, (indexes, above) =>
      groupBy(indexes, (i) => `${shapes[i]} ${above(i)}`).flatMap((alike) => (alike.length >= fewest ? [alike] : alike.map((i) => [i]))),
    );
    if (fits(boxes)) return boxes;
  }
  for (;;) {
    const boxes = layers.length <= BOXES_MAX && boxesOf(steps, layers, (indexes) => [indexes]);
    if (boxes && fits(boxes)) return boxes;
    layers = layers.flatMap((layer, i, all) => (i % 2 ? [] : [layer.concat(all[i + 1] || [])]));
  }
}

/** What the names of a box have in common: "load-*" for load-01 and load-02; empty if nothing. */
export function commonName(names) {
  let [prefix] = names;
  for (const name of names) while (!name.startsWith(prefix)) prefix = prefix.slice(0, -1);
  prefix = prefix.replace(/\d+$/, "");
  return prefix.length > 1 ? `${prefix}*` : "";
}
