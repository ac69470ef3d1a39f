// Locks: how many runs may use the same thing at once.
import {h} from "../h.js";
import {useApi} from "../api.js";
import {count} from "../words.js";
import {Control} from "../parts/controls.js";
import {changed, DocumentForm} from "../parts/form.js";
import {List, LISTED, served} from "../parts/lists.js";
import {RunLinks} from "../parts/parts.js";

const runs = (ids = []) => (ids.length > 0 ? h(RunLinks, {ids}) : "nobody");

export const Locks = ({now}) =>
  h(List, {
    list: "locks",
    noun: "lock",
    lead: "Runs of jobs that name a lock wait until it is free. A lock allows one run at a time, unless you give it another number.",
    answer: useApi(`locks?limit=${LISTED}`, {topics: ["run"]}),
    columns: ["Lock", "Capacity", "Held by", "Waiting", "Jobs", "Changed"],
    toRow: (lock) => ({
      key: lock.name,
      values: {Capacity: lock.capacity, "Held by": lock.holders?.length, Waiting: lock.waiters?.length, Changed: lock.updated_at},
      cells: [h("a", {href: `#/settings/locks/${encodeURIComponent(lock.name)}`}, lock.name), count(lock.capacity, "run"), runs(lock.holders), runs(lock.waiters), served(lock), lock.updated_at ? changed(lock, now) : ""],
    }),
  });

export const Lock = ({name}) =>
  h(DocumentForm, {
    list: "locks",
    noun: "lock",
    name,
    fresh: {name: "", capacity: 1},
    toBody: ({capacity}) => ({capacity}),
    losing: ["Active runs are not cancelled."],
    unaffected: "No job names it.",
    children: ({draft, set, errorOf}) =>
      h(Control, {of: {label: "Capacity", help: "How many runs may hold the lock at once.", type: "integer", required: true}, value: draft.capacity, error: errorOf("capacity"), onChange: (capacity) => set({capacity})}),
  });
