// Entries of the inventory and copies of autonomous jobs in words. Pure functions: tests call them without a browser.
import {count, number} from "./words.js";

/** Words and mark of each status of a line. */
export const STATUSES = {
  adoptable: ["adoptable", "open"],
  blocked: ["cannot be adopted", "off"],
  adopting: ["adopting", "run"],
  adopted: ["adopted", "good"],
  releasing: ["releasing", "run"],
  failed: ["adoption failed", "bad"],
  stood_down: ["stood_down: the line was changed on its host", "miss"],
  watched: ["watched, no result yet", "open"],
};
const RESULTS = {success: ["succeeded", "good"], missed: ["missed its time", "miss"], declined: ["declined by its guard", ""],
  left_to_anacron: ["left to anacron", ""], left_to_timer: ["left to a timer", ""]};
/** Words and mark of a group of hosts. For a watched line they are those of its last result. */
export const standing = ({status, last_result: last}) => (last ? RESULTS[last.status] || ["failed", "bad"] : STATUSES[status]);
/** The page of the run that the first host of the group has had last; "": none. */
export const resultLink = ({last_result: last, hosts}) => (last?.execution ? `#/runs/${last.execution}?host=${hosts[0]}` : "");
/** The lines that an adoption takes, and those that a release takes. */
export const TO_ADOPT = ["adoptable", "failed", "stood_down"];
export const TO_RELEASE = ["adopting", "adopted", "failed", "stood_down"];

/** How many lines of these entries or jobs have one of the statuses. @param {{groups: {status: string, count: number}[]}[]} all @param {string[]} statuses */
export const lines = (all, statuses) => all.flatMap((one) => one.groups).reduce((sum, group) => sum + (statuses.includes(group.status) ? group.count : 0), 0);

/** "web-1, web-2 and 498 more" @param {string[]} names @param {number} total */
export const named = (names, total, most = 3) => names.slice(0, most).join(", ") + (total > Math.min(most, names.length) ? ` and ${number(total - Math.min(most, names.length))} more` : "");

export const source = ({path, line}) => (path || "") + (line ? `:${line}` : "");

const PARTS = {environment: "variables", timezone: "time zone", cron: "kind of cron"};
/** "Differs from 40 hosts in its schedule and user" */
export const difference = (twin) => `Differs from ${count(twin.hosts, "host")} in its ${twin.in.map((part) => PARTS[part] || part).join(" and ")}`;

const STAGES = {
  pending: ["pending", "run"],
  active: ["active", "good"],
  dropping: ["dropping", "run"],
  stood_down: ["stood_down: the line was changed on its host", "miss"],
  failed: ["failed", "bad"],
  unknown: ["unknown to the cluster", "miss"],
  newer: ["newer than the cluster's job", "miss"],
};
/** Words and mark of a copy. */
export const stage = (copy) => (copy.stage === "active" && copy.lags ? ["active, lacks the newest change", "slow"] : STAGES[copy.stage] || [copy.stage, "off"]);
