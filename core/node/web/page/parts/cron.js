// What the views of the inventory and an adopted job share: an entry's schedule, its hosts, and the release.
import {Fragment, h, useState} from "../h.js";
import {inPageWords} from "../api.js";
import {lines, named, resultLink, source, standing, TO_RELEASE} from "../cron.js";
import {capital, count, number, some, when, zone, zoneName} from "../words.js";
import {act, Action, Confirm, joined, Mark, say} from "./parts.js";

const NAMED = 20; // hosts of a group

/** The `hosts` of a request, from a filter. @param {string} patterns */
export const onHosts = (patterns) => (patterns ? {hosts: patterns.split(",").map((one) => one.trim())} : {});

export const Schedule = ({entry, now}) =>
  h(Fragment, null,
    entry.schedule_description && h("div", null, capital(entry.schedule_description), entry.timezone && entry.timezone !== zone() && `, ${zoneName(entry.timezone)}`),
    h("div", {className: entry.schedule_description ? "quiet" : undefined}, h("code", null, entry.schedule), entry.next.length > 0 && h("span", {className: "quiet"}, ` · next: ${when(Date.parse(entry.next[0]), now)}`)),
  );

/** Hosts with one status, and what to do about it. Only the first names are links: there can be 10,000. */
function Group({group, words}) {
  const [isWhole, setWhole] = useState(false);
  const more = ` and ${number(group.count - NAMED)} more`;
  return h("div", {className: "group"},
    h("p", null, h(Mark, {of: standing(group)[1]}), `${capital(words[group.status] || standing(group)[0])} on ${count(group.count, "host")}`),
    resultLink(group) && h("p", null, h("a", {href: resultLink(group)}, `The last run on ${group.hosts[0]}, with its output`)),
    group.detail && h("p", null, `Reason: ${group.detail}`),
    h("p", {className: "quiet"},
      joined(group.hosts.slice(0, NAMED).map((name) => h("a", {href: `#/hosts/${name}`}, name))),
      group.count > NAMED && (isWhole ? `, ${named(group.hosts.slice(NAMED), group.count - NAMED, Infinity)}` : h(Fragment, null, " ", h("button", {type: "button", onClick: () => setWhole(true)}, more))),
      group.path && h(Fragment, null, " in ", h("code", null, source(group))),
    ),
    group.remedy && h("p", {className: "quiet"}, `What to do: ${inPageWords(group.remedy)}.`),
  );
}

/** `words` replaces those of some statuses. */
export const Groups = ({groups, words = {}}) => groups.map((group, i) => h(Group, {key: i, group, words}));

/** Shows what a release does, and then does it. `which` is the request. */
export function Release({which, onDone = (_isDeleted) => {}, children = "Release", ...rest}) {
  const [asked, setAsked] = useState(null); // {which, jobs}: the list can change below the dialog
  const preview = () => act("POST", "cron/release?dry_run=true", which, ({jobs}) => (jobs.length > 0 ? setAsked({which, jobs}) : say("There is nothing to release.")));
  const jobs = asked?.jobs || [];
  const many = count(lines(jobs, TO_RELEASE), "line");
  const deleted = jobs.filter((job) => job.deleted).map((job) => job.name);
  const hosts = [...new Set(jobs.flatMap((job) => job.groups).flatMap((group) => group.hosts))];
  const stopped = [...new Set(jobs.flatMap((job) => job.groups).filter((group) => group.reason === "cron_stopped").flatMap((group) => group.hosts))];
  const release = () =>
    act("POST", "cron/release", asked.which, () => {
      onDone(deleted.length > 0);
      say(`The hosts have the order to give ${many} back to cron.`);
    });
  return h(Fragment, null,
    h(Action, {needs: "administrator", onClick: preview, ...rest}, children),
    asked &&
      h(Confirm, {title: `Give ${many} back to cron?`, action: `Release ${many}`, onConfirm: release, onClose: () => setAsked(null)},
        h("ul", null,
          hosts.length > 0 && h("li", null, `Cron runs the original lines again on ${named(hosts, hosts.length, 5)}. A host that is away follows when it is back.`),
          stopped.length > 0 && h("li", null, `Cron is not running on ${named(stopped, stopped.length, 5)}, so nothing will run the lines there.`),
          deleted.length > 0 && h("li", null, `This deletes ${count(deleted.length, "job")}, with all edits: ${some(deleted)}.`),
          deleted.length < jobs.length && h("li", null, "Jobs with further hosts stay on those."),
        ),
      ),
  );
}
