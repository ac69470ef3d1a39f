// Reads the rounds of sets or items for the grid of customers by nights.
import {h, useEffect, useMemo, useRef, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {when} from "../words.js";
import {nightOfItems, nightsOfSets} from "../nights.js";
import {useWidth} from "../parts/charts.js";
import {Waiting} from "../parts/parts.js";
import {columnsIn} from "./columns.js";
import {NightGrid} from "./night-grid.js";

const NIGHTS_MAX = 14;
const CELLS_MAX = 5000; // so a list of 1,000 gets five nights
const PAGE_MAX = 1000;
const CHANGES = {topics: ["round", "run"]};

const nightsFor = (width, rows) =>
  Math.max(1, Math.min(NIGHTS_MAX, columnsIn(width), Math.floor(CELLS_MAX / Math.max(1, rows))));

/** Reads pages of a list until it has `most` entries. */
async function readPages(path, list, {cursor = "", most, signal}) {
  const entries = [];
  let next = cursor;
  do {
    const limit = Math.min(PAGE_MAX, most - entries.length);
    const from = next ? `&cursor=${encodeURIComponent(next)}` : "";
    const page = await call("GET", `${path}&limit=${limit}${from}`, undefined, {signal});
    entries.push(...page[list]);
    next = page.next_cursor;
  } while (next && entries.length < most);
  return {entries, isCut: Boolean(next)};
}

/**
 * The result of `read`, which runs again when `version` changes. The old result stays meanwhile. A new version waits
 * for the read before it, so a list that keeps changing still appears.
 */
function useRead(version, read) {
  const [state, setState] = useState({version: null, data: null, error: null});
  const [isBusy, setBusy] = useState(false);
  const stop = useMemo(() => new AbortController(), []);
  useEffect(() => () => stop.abort(), []);
  useEffect(() => {
    if (isBusy || version === null || version === state.version) return;
    setBusy(true);
    read(stop.signal)
      .then((data) => setState({version, data, error: null}))
      .catch((error) => setState({version, data: null, error}))
      .finally(() => setBusy(false));
  }, [version, isBusy]);
  return state;
}

function useSets({job, sets, width, now}) {
  const most = nightsFor(width, sets.length);
  const wanted = (most + 1) * sets.length; // the oldest night may be read only in part
  const path = `rounds?job=${job}`;
  const newest = useApi(width ? `${path}&limit=${Math.min(PAGE_MAX, wanted)}` : null, CHANGES);
  const history = useApi(`jobs/${job}/executions?limit=1`, CHANGES);

  // Older pages change only by a retry or by retention, so they are not read after each run.
  const cursor = newest.data?.next_cursor;
  const read = async (signal) => {
    const left = wanted - newest.data.rounds.length;
    const hasMore = cursor && left > 0;
    return hasMore ? readPages(path, "rounds", {cursor, most: left, signal}) : {entries: [], isCut: Boolean(cursor)};
  };
  const older = useRead(newest.data ? `${cursor} ${wanted} ${Math.floor(now / 30000)}` : null, read);

  const completeSince = history.data?.complete_since;
  const nights = useMemo(() => {
    if (!newest.data || !history.data) return null;
    const isCurrent = older.data && older.version.startsWith(`${cursor} `); // otherwise rounds lack between the pages
    const rounds = [...newest.data.rounds, ...(isCurrent ? older.data.entries : [])];
    return nightsOfSets(rounds, {sets, most, isCut: isCurrent ? older.data.isCut : Boolean(cursor), completeSince});
  }, [newest.data, older, Boolean(history.data), completeSince, most]);
  return {nights, completeSince, error: newest.error || history.error || older.error};
}

/** The items of a parent change only with these. */
const versionOf = (parent) => JSON.stringify([parent.id, parent.completed_at, parent.resumes, parent.items]);

function useItems({job, width, now}) {
  const {data, error} = useApi(`rounds?job=${job}&limit=${NIGHTS_MAX}`, CHANGES);
  const history = useApi(`jobs/${job}/executions?limit=1`, {topics: ["round"]});
  const longest = Math.max(0, ...(data?.rounds ?? []).map((parent) => parent.items?.total ?? 0));
  const parents = data?.rounds.slice(0, nightsFor(width, longest)).reverse();
  const known = useRef(new Map());

  const readNight = async (parent, signal) => {
    if (!parent.items) return nightOfItems(parent, [], 0);
    const {entries} = await readPages(`rounds/${parent.id}/items?job=${job}`, "items", {most: PAGE_MAX, signal});
    if (entries.length === parent.items.total) return nightOfItems(parent, entries, entries.length);

    // The total of the parent also counts the items of other lists.
    const {steps} = await call("GET", `rounds/${parent.id}`, undefined, {signal});
    return nightOfItems(parent, entries, steps.find((step) => step.job_name === job)?.items?.total ?? 0);
  };
  const read = async (signal) => {
    const nights = await Promise.all(parents.map((one) => known.current.get(versionOf(one)) ?? readNight(one, signal)));
    known.current = new Map(parents.map((parent, i) => [versionOf(parent), nights[i]]));
    return nights;
  };
  const version = parents && width ? `${parents.map(versionOf)} ${Math.floor(now / 30000)}` : null;
  const items = useRead(version, read);
  return {nights: items.data, completeSince: history.data?.complete_since, error: error || items.error};
}

function Section({useNights, title, noun, job, sets = null, here, now}) {
  const [ref, width] = useWidth();
  const {nights, completeSince, error} = useNights({job, sets, width, now});
  const note = completeSince
    ? `Retention has deleted runs that were due until ${when(Date.parse(completeSince), now)}.`
    : "";
  return h(
    "section",
    {ref},
    h("div", {className: "title"}, h("h2", null, title), h("a", {href: `#/rounds?job=${job}`}, "All rounds")),
    (!nights || error) && h(Waiting, {what: "the rounds", error}),
    nights?.length === 0 && h("p", {className: "quiet"}, "It has no round yet."),
    nights?.length > 0 && h(NightGrid, {nights, noun, here, note, now}),
  );
}

/** `job`: the name of a first job with `each`. `here`: the id of the round that the view shows. */
export const SetNights = ({job, sets, here = "", now}) =>
  h(Section, {useNights: useSets, title: "Rounds of each set", noun: "set", job, sets, here, now});

/** `job`: the name of a step with `each`. */
export const ItemNights = ({job, here = "", now}) =>
  h(Section, {useNights: useItems, title: `Items of ${job}`, noun: "item", job, here, now});

/** The sets of a first job: null if it has none, and undefined until that is known. A falsy `job` has none. */
export function useSetsOf(job) {
  const {data, error} = useApi(job ? `jobs/${job}` : null, {topics: ["job"]});
  if (job && !data && !error) return undefined;
  return data ? setsOf(data) : null;
}

export const setsOf = (job) => (Array.isArray(job.each) && !(job.depends_on?.length > 0) ? job.each : null);
