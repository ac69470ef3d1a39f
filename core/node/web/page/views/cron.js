// The inventory: what cron and systemd schedule on all hosts, and one entry of it.
import {Fragment, h, useMemo, useState} from "../h.js";
import {useApi} from "../api.js";
import {difference, lines, named, resultLink, source, standing, STATUSES, TO_ADOPT, TO_RELEASE} from "../cron.js";
import {count, number} from "../words.js";
import {Groups, onHosts, Release, Schedule} from "../parts/cron.js";
import {Filters, useFilter, usePages} from "../parts/pages.js";
import {Action, Button, JobLink, Mark, NextTimes, Title, Waiting} from "../parts/parts.js";
import {useSort} from "../parts/sort-controls.js";
import {sortRows} from "../sorting.js";

const COLUMNS = ["Command", "Schedule", "Hosts", "Status"];
const NONE = {search: "", host: "", user: "", kind: "", adoptable: "", failing: ""};
const KINDS = {crontab: "Crontab line", timer: "Timer of systemd", anacron: "Anacron job", script: "Script of run-parts"};
const FIELDS = [
  ["search", "Command", "any"],
  ["host", "Host", "name, or web-*"],
  ["user", "User", "any"],
  ["kind", "Kind", [["", "any"], ...Object.entries(KINDS)]],
  ["adoptable", "Can be adopted", [["", "any"], ["true", "yes"], ["false", "no"]]],
  ["failing", "Last result", [["", "any"], ["true", "no success"]]],
];
const POLL = {topics: [], everyMs: 5000}; // no event tells of an inventory

const toAdoption = (values) => () => (location.hash = `#/cron/adopt?${new URLSearchParams(Object.entries(values).filter(([, one]) => one))}`);

const Empty = ({hosts}) =>
  h("div", {className: "narrow"},
    h("h1", null, "See the cron jobs of all your machines"),
    h("p", {className: "lead"}, "An agent reports the crontabs and timers of its machine. It changes nothing there, and masks secrets before they leave the machine."),
    hosts > 0 && h("p", {className: "notice"}, `${count(hosts, "host has", "hosts have")} joined, but none has reported an entry. The notes below say why.`),
    h("h2", null, "How to get there"),
    h("ol", {className: "steps"},
      h("li", null, "Install ", h("code", null, "chronos-agent"), " on each machine, and join it with a host token."),
      h("li", null, "Its lines appear here within a minute. Equal lines of many hosts are one row."),
      h("li", null, "Adopt a line to get its history, output and alerts. The host must have joined with ", h("code", null, "--allow-adopt"), ". You can give the line back at any time."),
    ),
    h("p", {className: "starts"}, h("a", {className: "button primary", href: hosts > 0 ? "#/host-tokens/new" : "#/hosts"}, "Add hosts")),
  );

function Notes({host, isOpen = false}) {
  const {pages, older} = usePages("cron/notes", {host}, 0, [], {further: "Show more notes"});
  const notes = pages.flatMap((page) => page.notes);
  return notes.length > 0 && h("details", {className: "notes", open: isOpen},
    h("summary", null, h(Mark, {of: "miss"}), `${older ? "More than " : ""}${count(notes.length, "note")} on what this list lacks`),
    h("ul", {className: "versions"},
      notes.map((note, i) => h("li", {key: i}, h("a", {href: `#/hosts/${note.host}`}, note.host), " ", h("code", null, source(note)), h("p", {className: "quiet"}, note.detail))),
    ),
    older,
  );
}

function Status({entry}) {
  const present = Object.keys(STATUSES).filter((status) => status !== "watched" && lines([entry], [status]) > 0);
  const watched = entry.groups.filter((group) => group.status === "watched");
  const words = (group) => `${entry.groups.length > 1 ? `${number(group.count)} ` : ""}${standing(group)[0]}`;
  const job = entry.job?.name || entry.watched_job;
  const why = entry.groups.find((group) => group.detail)?.detail;
  return h(Fragment, null,
    present.map((status) => h("div", {key: status}, h(Mark, {of: STATUSES[status][1]}), present.length + watched.length > 1 && `${number(lines([entry], [status]))} `, STATUSES[status][0])),
    watched.map((group, i) => h("div", {key: i}, h(Mark, {of: standing(group)[1]}), resultLink(group) ? h("a", {href: resultLink(group)}, words(group)) : words(group))),
    job && h("div", {className: "quiet"}, h(JobLink, {name: job})),
    why && h("div", {className: "quiet clamp"}, why),
  );
}

const canChoose = (entry) => lines([entry], [...TO_ADOPT, ...TO_RELEASE]) > 0;

const Row = ({entry, isChosen, onChoose, now}) =>
  h("tr", {className: entry.differs ? "differs" : undefined},
    h("td", {className: "pick"}, canChoose(entry) && h("input", {type: "checkbox", "aria-label": `Choose ${entry.command}`, checked: isChosen, onChange: ({target}) => onChoose([entry], target.checked)})),
    h("th", {scope: "row"},
      h("a", {className: "clamp", href: `#/cron/${entry.id}`}, h("code", null, entry.command || "(no command)")),
      h("div", {className: "quiet"}, `as ${entry.user}, ${entry.groups[0].path || KINDS[entry.kind]}`),
    ),
    h("td", null, h(Schedule, {entry, now})),
    h("td", null,
      entry.count > 1 && h("div", null, count(entry.count, "host")),
      h("div", {className: entry.count > 1 ? "quiet" : undefined}, named(entry.groups.flatMap((group) => group.hosts), entry.count, entry.count > 3 ? 2 : 3)),
      entry.differs && h("div", {className: "twin"}, h(Mark, {of: "slow"}), h("a", {href: `#/cron/${entry.differs.from}`}, difference(entry.differs))),
    ),
    h("td", null, h(Status, {entry})),
  );

const toSorted = (entry) => ({entry, values: {Command: entry.command, Schedule: entry.next[0], Hosts: entry.count, Status: standing(entry.groups[0])[0]}});

function Entries({entries, isPartial, chosen, setChosen, now}) {
  const {order, heads, above} = useSort(COLUMNS, entries.length, isPartial);
  const onChoose = (some, isChosen) => setChosen((old) => (isChosen ? [...old, ...some.map((one) => one.id)] : old.filter((id) => !some.some((one) => one.id === id))));
  const minute = now - (now % 60000); // thousands of rows are not drawn each second
  const table = useMemo(() => {
    const all = entries.filter(canChoose);
    const ids = new Set(chosen);
    return h("table", {className: "cron"},
      h("thead", null,
        h("tr", null,
          h("th", {className: "pick", scope: "col"}, h("span", {className: "hidden"}, "Chosen"), all.length > 0 && h("input", {type: "checkbox", "aria-label": "Choose all that are shown", checked: all.every((one) => ids.has(one.id)), onChange: ({target}) => onChoose(all, target.checked)})),
          heads,
        ),
      ),
      h("tbody", null, sortRows(entries.map(toSorted), COLUMNS, order).map(({entry}) => h(Row, {key: entry.id, entry, isChosen: ids.has(entry.id), onChoose, now: minute}))),
    );
  }, [entries, chosen, minute, order]);
  return h(Fragment, null, above, table);
}

function Chosen({entries, host, onClear}) {
  const jobs = entries.filter((entry) => entry.job && lines([entry], TO_RELEASE) > 0).map((entry) => entry.job.id);
  return h("div", {className: "bulk", role: "group", "aria-label": "Chosen entries"},
    h("strong", null, `${entries.length} chosen${host ? `, on hosts named ${host}` : ""}`),
    h(Action, {primary: true, disabled: lines(entries, TO_ADOPT) === 0, onClick: toAdoption({entries: entries.map((entry) => entry.id).join(), host})}, "Preview adoption"),
    h(Release, {disabled: jobs.length === 0, which: {jobs, ...onHosts(host)}, onDone: onClear}),
    h(Button, {onClick: onClear}, "Choose none"),
  );
}

export function Cron({query, now}) {
  const [filter, setFilter] = useFilter(NONE, query, "cron");
  const [chosen, setChosen] = useState([]);
  const host = filter.host.trim(); // exact: "web-1" must not adopt on web-10
  const {pages, error, older} = usePages("cron/entries", {...filter, host}, now, [], {...POLL, further: "Show 50 more"});
  const entries = useMemo(() => pages.flatMap((page) => page.entries), [pages[0], pages.length]);
  const hosts = useApi("hosts?limit=1", POLL).data?.counts.all;
  const isFiltered = Object.values(filter).some(Boolean);
  const [wasFiltered, setWasFiltered] = useState(false); // the old answer stays until the new one is there
  if (isFiltered && !wasFiltered) setWasFiltered(true);
  if (!wasFiltered && !error && (pages.length === 0 || hosts === undefined)) return h(Waiting, {what: "the inventory", error});
  if (!wasFiltered && !error && entries.length === 0) return h(Fragment, null, h(Empty, {hosts}), h(Notes, {host: "", isOpen: true}));
  const shown = entries.filter((entry) => chosen.includes(entry.id));
  const actions = h(Fragment, null,
    !isFiltered && h(Release, {which: {all: true}}, "Release all"),
    h(Action, {primary: shown.length === 0, disabled: filter.adoptable === "false" || Boolean(filter.failing) || !["", "crontab"].includes(filter.kind), onClick: toAdoption({search: filter.search, user: filter.user, host})}, isFiltered ? "Adopt all that match" : "Adopt all"),
  );
  return h(Fragment, null,
    h(Title, {actions, lead: `What cron and systemd schedule on ${count(hosts || 0, "host")}. Equal lines are one row.`}, "Cron"),
    h(Filters, {filter, setFilter, fields: FIELDS, now}),
    h(Notes, {host}),
    error?.status && h("p", {className: "problem", role: "alert"}, error.message),
    shown.length > 0 && h(Chosen, {entries: shown, host, onClear: () => setChosen([])}),
    entries.length > 0
      ? h(Entries, {entries, isPartial: Boolean(older), chosen, setChosen, now})
      : pages.length > 0 && h("p", {className: "quiet none"}, "No entry matches. ", h("button", {type: "button", onClick: () => setFilter(NONE)}, "Show all entries")),
    older,
  );
}

export function CronEntry({name, now}) {
  const {data: entry, error} = useApi(`cron/entries/${name}`, POLL);
  if (!entry) return h(Waiting, {what: "such entry", error, list: "cron"});
  const code = (text) => text && h("pre", {className: "code"}, text);
  const facts = [["Schedule", h(Schedule, {entry, now})], ["User", entry.user], ["Standard input", code(entry.input)], ["Variables", code(Object.entries(entry.env).map((one) => one.join("=")).join("\n"))], ["Job", entry.job && h(JobLink, {name: entry.job.name})], ["Watched as", entry.watched_job && h(JobLink, {name: entry.watched_job})]];
  const actions = h(Fragment, null,
    entry.job && h(Release, {which: {jobs: [entry.job.id]}}),
    lines([entry], TO_ADOPT) > 0 && h(Action, {primary: true, onClick: toAdoption({entries: entry.id})}, "Preview adoption"),
  );
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/cron"}, "Cron")),
    h(Title, {actions}, `${KINDS[entry.kind]} on ${count(entry.count, "host")}`),
    code(entry.command),
    h("div", {className: "sides cards"},
      h("div", null, h("section", null, h("h2", null, "Hosts"), h(Groups, {groups: entry.groups}))),
      h("div", null,
        h("section", null, h("h2", null, "Details"), h("dl", null, facts.map(([term, value]) => value && h("div", {key: term}, h("dt", null, term), h("dd", null, value))))),
        entry.next.length > 0 && h("section", null, h("h2", null, "Next times"), h(NextTimes, {times: entry.next, timezone: entry.timezone, now})),
      ),
    ),
  );
}
