// The functions of lodash that dagre and graphlib call, for the arguments that they pass. All of lodash's own would double the size of the layout.
// Both libraries take the global `_` if they cannot load lodash. tests/web/graph.test.mjs compares the layouts.

const values = (all) => (Array.isArray(all) ? Array.from(all) : Object.values(all ?? {}));
const getter = (how = (one) => one) => (typeof how === "function" ? how : (one) => one[how]);
const has = (object, key) => object !== undefined && object !== null && Object.prototype.hasOwnProperty.call(object, key);

function each(all, visit) {
  if (Array.isArray(all)) for (let i = 0, n = all.length; i < n; i++) visit(all[i], i);
  else for (const key of Object.keys(all ?? {})) visit(all[key], key);
}

/** The first element with the least value; elements without a value do not count. */
function minBy(all, valueOf) {
  let best, least;
  each(all, (one) => {
    const value = valueOf(one);
    if (value !== undefined && value !== null && !Number.isNaN(value) && (least === undefined || value < least)) [best, least] = [one, value];
  });
  return best;
}

function range(from, to, step = 1) {
  if (to === undefined) return range(0, from);
  return Array.from({length: Math.max(0, (to - from) / step)}, (_, i) => from + i * step);
}

function merge(target, ...sources) {
  for (const source of sources)
    each(source, (value, key) => {
      if (value !== undefined) target[key] = value && typeof value === "object" ? merge(target[key] || {}, value) : value;
    });
  return target;
}

function sortBy(all, how) {
  const valueOf = getter(how);
  return values(all).sort((a, b) => valueOf(a) - valueOf(b));
}

let lastId = 0;

export const lodash = {
  each, has, merge, minBy, range, sortBy, values,
  forEach: each,
  forIn: each,
  cloneDeep: (layers) => layers.map((layer) => [...layer]),
  constant: (value) => () => value,
  defaults: (object, others) => ({...others, ...object}),
  filter: (all, accepts) => values(all).filter(accepts),
  find: (all, accepts) => values(all).find(accepts),
  flatten: (all) => all.flat(),
  isArray: Array.isArray,
  isEmpty: (all) => values(all).length === 0,
  isFunction: (value) => typeof value === "function",
  isUndefined: (value) => value === undefined,
  keys: (object) => Object.keys(object ?? {}),
  last: (all) => all[all.length - 1],
  map: (all, how) => values(all).map(getter(how)),
  mapValues: (object, change) => Object.fromEntries(Object.entries(object).map(([key, value]) => [key, change(value, key)])),
  max: (all) => minBy(all, (one) => -one),
  min: (all) => minBy(all, (one) => one),
  now: Date.now,
  pick: (object, keys) => Object.fromEntries(keys.filter((key) => has(object, key)).map((key) => [key, object[key]])),
  reduce: (all, add, ...first) => (all.length > 0 ? all.reduce(add, ...first) : first[0]),
  union: (...lists) => [...new Set(lists.flat())],
  uniqueId: (prefix) => `${prefix}${++lastId}`,
  zipObject: (keys, all) => Object.fromEntries(keys.map((key, i) => [key, all[i]])),
};

Object.assign(globalThis, {_: lodash});
