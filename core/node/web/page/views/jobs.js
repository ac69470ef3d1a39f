// All jobs: find one, see how each goes, and change many at once.
import {Fragment, h, useEffect, useMemo, useRef, useState} from "../h.js";
import {call, may, server, useApi} from "../api.js";
import {about, after, ago, canTrigger, capital, coming, count, hasSchedule, number, plain, result, shownOf, standingOf, when, zone, zoneName} from "../words.js";
import {address, ALL, attentionFirst, BY_HEALTH, countRequest, countStates, DELETED_JOBS, durationOf, grouped, isNarrowed, MOST, otherFailures, readTag, readView, request, ROWS, sorted, UNSUCCESSFUL} from "../job-list.js";
import {Bulk} from "../parts/bulk.js";
import {Strip} from "../parts/charts.js";
import {Action, Button, Confirm, explain, Fold, frozen, Icon, Mark, REFUSAL, replaceAddress, runNow, say, useRested, Waiting} from "../parts/parts.js";
import {PauseDialog, PauseNotices, usePauses} from "../parts/pauses.js";

const STATES = [
  ["all", "All"],
  ["attention", "Need attention"],
  ["running", "Running"],
  ["paused", "Paused"],
  ["disabled", "Disabled"],
];
const RESULTS = [
  ["", "any"],
  ["success", "success"],
  ["failed", "failed"],
  ["timeout", "timeout"],
  ["lost", "lost"],
  [UNSUCCESSFUL, "any failure"],
];
/** Class, title, the order that a click on it chooses, and that order in words. */
const COLUMNS = [
  ["job", "Job", "name", "name"],
  ["result", "Status", "health", "status"],
  ["recent", "Recent runs", "last_run", "last run"],
  ["usual", "Usually", "duration", "usual duration"],
  ["schedule", "Schedule", "schedule", "schedule"],
  ["next", "Next run", "next_run", "next run"],
];
const UNSORTED = ["Last line of output", "Actions"]; // columns whose titles are only for screen readers
const SORTS = [["", "default"], ...COLUMNS.flatMap(([, , sort, text]) => [[sort, text], [`-${sort}`, `${text}, reversed`]])];
const TAGS = 2; // in a row
const SHORT_DETAIL = 16; // characters that fit beside the status; a longer text gets its own line
const TOPICS = {topics: ["job", "run", "cluster"]}; // pauses are events of the cluster

const WAITS = {retired: "no host has its line", ended: "has ended", max_runs: "has had all its runs", failures: "disabled after its failures", quarantined: "quarantined"};

function nextRun(job, now) {
  if (job.held) return "invalid schedule";
  if (!job.enabled) return WAITS[job.disabled_reason] || "when enabled";
  const next = job.next_run && Date.parse(job.next_run);
  if (next) return h("span", {title: coming(next, now)}, when(next, now));
  if (job.health.state === "paused") return "after the pause";
  if (/^\s*@after/i.test(job.schedule)) return "after this run";
  return hasSchedule(job) ? "no further time" : "";
}

function Schedule({job}) {
  const lines = [].concat(job.schedule || []).join(", ");
  const own = job.ping?.every ? `a ping every ${job.ping.every}` : hasSchedule(job) && `${job.ping ? "a ping " : ""}${job.schedule_description || lines}`;
  const text = [own, after(job)].filter(Boolean).join(job.start_when === "both" ? ", but only " : ", and ") || "only when triggered";
  const isElsewhere = hasSchedule(job) && !job.ping?.every && job.timezone !== zone();
  const whole = isElsewhere ? `${text}, ${zoneName(job.timezone).replace(/ time$/, "")}` : text;
  return h("span", {title: own ? lines : undefined}, whole);
}

/** The newest run, beside a health that has no reason. */
function newest({recent: [run]}, now) {
  if (run.status === "running" || run.status === "pending") return result(run, now);
  const time = ago(Date.parse(run.scheduled_time), now);
  return run.status === "success" ? time : `${result(run, now)} ${time}`;
}

/** Without those that the group or the filter says already. */
function Tags({job, view, onTag}) {
  const tags = Object.entries(job.tags).filter(([key]) => `tag.${key}` !== view.group).map((tag) => tag.join("=")).filter((tag) => tag !== view.tag);
  return tags.length > 0 && h(Fragment, null,
    tags.slice(0, TAGS).map((tag) => h("button", {key: tag, type: "button", tabIndex: -1, title: `Only jobs with ${tag}`, onClick: () => onTag(tag)}, tag)), // keys have the filter "Tag"
    tags.length > TAGS && h("span", {title: tags.join(", ")}, `+${tags.length - TAGS}`),
  );
}

/** What the newest run adds to a state that has no reason. */
function newestDetail(job, word, now) {
  const [run] = job.recent;
  if (!run || job.health.state !== "ok") return "";
  if (run.status === word) return newest(job, now).replace(/^(running|cancelled):? /, "");
  return ["running", "cancelled"].includes(word) ? `a later run: ${newest(job, now)}` : newest(job, now);
}

/** "load: no table", "deploy: waiting for approval" */
const stepWords = (name, word, detail) => [name, /^(for|on) /.test(detail) ? `${word} ${detail}` : detail].filter(Boolean).join(": ");

/** `step`: the name of the job, if the row is that of its pipeline. `others`: its further failing steps. `isBrief`: without the reason. */
function Standing({job, step = "", others = 0, isBrief = false, now}) {
  const {mark, word, reason} = standingOf(job);
  const isAlsoRunning = shownOf(job).activity === "running" && word !== "running";
  const own = word === "disabled" ? "" : reason || newestDetail(job, word, now);
  const named = step && !["ok", "no runs"].includes(word) ? stepWords(step, word, own) : own;
  const more = others > 0 ? `; ${count(others, "more step is", "more steps are")} failing` : "";
  const detail = isBrief ? "" : named + more;
  return h("td", {className: detail.length > SHORT_DETAIL ? "result explained" : "result"},
    h(Mark, {of: mark}),
    h("b", null, isAlsoRunning && h("span", {role: "img", title: "running", "aria-label": "running"}, h(Mark, {of: "run"})), word),
    " ",
    h("span", {className: "reason"}, detail),
  );
}

/** The last line of a failure's output, unless the reason has it already. The output of a timeout or a loss ends at an arbitrary line. */
function lastLine({attention, health}) {
  if (["timeout", "lost"].includes(attention?.execution?.status)) return null;
  const line = plain(attention?.last_error ?? "").trim();
  return line && !health.reason?.endsWith(line) && h("code", null, line);
}

const RowActions = ({job, onRun}) =>
  h("td", {className: "do"},
    may("operator") && canTrigger(job) && h("button", {type: "button", title: "Run now", "aria-label": `Run ${job.name}`, disabled: frozen(), onClick: () => onRun(job)}, h(Icon, {of: "runs"})),
    may(job.cron_entry ? "administrator" : "editor") && h("a", {href: `#/jobs/${job.name}/edit`, title: "Edit", "aria-label": `Edit ${job.name}`}, h(Icon, {of: "edit"})),
  );

/** Asks first, because rows move when their state changes, and a click can hit another job. */
const RunDialog = ({job, onClose}) =>
  h(Confirm, {title: `Run ${job.name} now?`, action: "Run it", onConfirm: () => runNow(job.name), onClose},
    h("p", null, job.pipeline ? "The jobs that depend on it run afterwards." : "Its schedule stays as it is."),
  );

/** An order or a grouping that the user has chosen can part the steps of a pipeline. */
const gathersSteps = (view) => !view.sort && !view.group;

function Row({job, view, now, chosen, onChoose, onTag, onRun}) {
  const {health} = job;
  const namesPipeline = job.pipeline && !gathersSteps(view);
  const classes = [["disabled", "paused"].includes(health.state) && "resting", job.pipeline && gathersSteps(view) && "of-pipeline"];
  return h("tr", {className: classes.filter(Boolean).join(" ") || undefined},
    may("operator") &&
      h("td", {className: "pick"}, h("input", {type: "checkbox", checked: chosen, onChange: onChoose, "aria-label": `Choose ${job.name}`})),
    h("th", {scope: "row"},
      h("a", {href: `#/jobs/${job.name}`, title: job.description || undefined}, job.name),
      " ",
      h("small", null,
        h(Tags, {job, view, onTag}),
        namesPipeline && h("a", {href: `#/pipelines/${job.name}`}, `pipeline ${job.pipeline.name}`),
      ),
    ),
    h(Standing, {job, now}),
    h("td", {className: "recent"}, h(Strip, {runs: job.recent, places: 10})),
    h("td", {className: "usual"}, durationOf(job) === null ? "" : about(durationOf(job))),
    h("td", {className: "schedule"}, h(Schedule, {job})),
    h("td", {className: "next"}, nextRun(job, now)),
    h("td", {className: "last-line"}, lastLine(job)),
    h(RowActions, {job, onRun}),
  );
}

function Filters({view, change, counts, tags, search, onEnter}) {
  const set = (name) => (event) => change({[name]: event.target.value});
  const select = (name, label, options) =>
    h("label", null, `${label} `, h("select", {value: view[name], onChange: set(name)}, options.map(([value, text]) => h("option", {key: value, value}, text))));
  const known = [...new Set([...tags, view.tag])].filter(Boolean);
  const keys = [...new Set(known.map((tag) => readTag(tag)[0]))];
  return h("form", {className: "filters of-jobs", role: "search", onSubmit: (event) => event.preventDefault()},
    h("label", {className: "search"},
      h("span", {className: "hidden"}, "Find a job"),
      h("input", {ref: search, type: "search", placeholder: "Name, description or command", value: view.q, onChange: set("q"), onKeyDown: ({key}) => key === "Enter" && onEnter()}),
    ),
    h(Fold, {values: [view.state !== "all", view.tag, view.last_status]}),
    h("fieldset", {className: "choice"},
      h("legend", {className: "hidden"}, "State"),
      STATES.map(([value, text]) =>
        h("label", {key: value},
          h("input", {type: "radio", name: "state", value, checked: view.state === value, onChange: set("state")}),
          h("span", null, text, " ", h("b", null, counts && number(counts[value]))),
        ),
      ),
    ),
    h("div", {className: "selects"},
      select("tag", "Tag", [["", "any"], ...known.map((tag) => [tag, tag])]),
      select("last_status", "Last result", RESULTS),
      select("group", "Group by", [["", "nothing"], [BY_HEALTH, "health"], ...keys.map((key) => [`tag.${key}`, `tag ${key}`])]),
      select("sort", "Sort by", SORTS),
    ),
  );
}

/** Chooses these jobs, or none of them. */
const ChooseAll = ({jobs, chosen, choose, label, isHead = false}) =>
  may("operator") &&
  h(isHead ? "th" : "td", {className: "pick", scope: isHead ? "col" : undefined},
    isHead && h("span", {className: "hidden"}, "Chosen"),
    h("input", {type: "checkbox", checked: jobs.every((job) => chosen.has(job.id)), onChange: ({target}) => choose(jobs, target.checked), "aria-label": label}),
  );

/** `isCut`: more jobs match than the page has loaded. */
function GroupHead({name, jobs, entries = [], isByHealth, isUrgent, isCut, ...choice}) {
  const pipelines = entries.filter((entry) => entry.pipeline).length;
  const single = pipelines > 0 ? entries.length - pipelines : jobs.length;
  const sizes = [single > 0 && count(single, "job"), pipelines > 0 && count(pipelines, "pipeline")].filter(Boolean).join(", ");
  const attention = isByHealth || isUrgent ? 0 : countStates(jobs).attention;
  return h("tr", {className: "heading"},
    h(ChooseAll, {jobs, ...choice, label: `Choose the group ${name}`}),
    h("th", {scope: "rowgroup", colSpan: COLUMNS.length + UNSORTED.length},
      isByHealth ? capital(name) : name,
      h("span", {className: "tag"}, sizes, isCut && " shown", attention > 0 && `, ${count(attention, "needs", "need")} attention`),
    ),
  );
}

/** A whole pipeline, with its worst step. Once it is unfolded, the row of that step has the error. */
function PipelineRow({entry, isOpen, onTurn, onRun, now, ...choice}) {
  const {pipeline: {name, step_count: all}, jobs, worst} = entry;
  const first = jobs.find((job) => job.name === name);
  const steps = `${jobs.length < all ? `${number(jobs.length)} of ` : ""}${count(all, "step")}`;
  return h("tr", {className: "pipeline"},
    h(ChooseAll, {jobs, ...choice, label: `Choose the steps of ${name}`}),
    h("th", {scope: "row"},
      h("a", {href: `#/pipelines/${name}`}, name),
      " ",
      h("button", {type: "button", className: "unfold", "aria-expanded": isOpen, "aria-label": `${steps} of ${name}`, onClick: onTurn}, steps),
    ),
    h(Standing, {job: worst, step: worst === first ? "" : worst.name, others: otherFailures(entry), isBrief: isOpen, now}),
    h("td", {className: "recent"}), // the last runs of one step can be green while a set has failed
    h("td", {className: "usual"}),
    h("td", {className: "schedule"}, first && !isOpen && h(Schedule, {job: first})),
    h("td", {className: "next"}, first && !isOpen && nextRun(first, now)),
    h("td", {className: "last-line"}, !isOpen && lastLine(worst)),
    first && !isOpen ? h(RowActions, {job: first, onRun}) : h("td", {className: "do"}),
  );
}

function Table({data, jobs, view, change, chosen, choose, onRun, now}) {
  const row = (job) => h(Row, {key: job.id, job, view, now, chosen: chosen.has(job.id), onChoose: ({target}) => choose([job], target.checked), onTag: (tag) => change({tag}), onRun});
  const [turned, setTurned] = useState(new Map()); // whether a pipeline is unfolded, once the person has chosen
  const isSearch = view.q !== "";
  useEffect(() => setTurned((old) => (old.size > 0 ? new Map() : old)), [view.q]); // no folded pipeline may hide a match
  const rowsOf = (entry) => {
    if (!entry.pipeline) return entry.jobs.map(row);
    const isOpen = turned.get(entry.name) ?? isSearch;
    const onTurn = () => setTurned(new Map([...turned, [entry.name, !isOpen]]));
    return [h(PipelineRow, {key: entry.name, entry, isOpen, onTurn, chosen, choose, onRun, now}), ...(isOpen ? entry.jobs.map(row) : [])];
  };
  const column = ([name, title, sort, words]) => {
    const turn = [sort, `-${sort}`].indexOf(view.sort);
    const directions = ["last_run", "duration"].includes(sort) ? ["descending", "ascending"] : ["ascending", "descending"];
    return h("th", {key: name, scope: "col", className: name, "aria-sort": directions[turn]},
      h("button", {type: "button", title: `Sort by ${words}`, onClick: () => change({sort: [sort, `-${sort}`, ""][turn + 1]})}, title),
    );
  };
  const draw = () => h("table", {className: "jobs"},
    h("thead", null, h("tr", null, h(ChooseAll, {jobs, chosen, choose, label: "Choose all that are shown", isHead: true}), COLUMNS.map(column), UNSORTED.map((text) => h("th", {key: text, scope: "col", className: "hidden"}, text)))),
    (gathersSteps(view) ? attentionFirst(jobs) : grouped(jobs, view.group)).map((group) =>
      h("tbody", {key: group.name || "Other jobs"},
        group.name && h(GroupHead, {...group, isByHealth: view.group === BY_HEALTH, isCut: Boolean(data.next_cursor), chosen, choose}),
        group.entries ? group.entries.flatMap(rowsOf) : group.jobs.map(row),
      ),
    ),
  );
  // Hundreds of rows are not drawn for each second, or for each key in the search.
  return useMemo(draw, [data, view.sort, view.group, view.tag, isSearch, turned, chosen, Math.floor(now / 10000), zone(), server.caller, frozen()]);
}

/** The rows of a view, and the numbers of its jobs by state: null if they are too many to count. */
function useJobs(view) {
  const asked = {...view, q: useRested(view.q)};
  const matching = useApi(isNarrowed(asked) ? countRequest(asked) : null, TOPICS).data;
  const areMany = Boolean(matching?.next_cursor);
  const {path, limit, isOrdered} = request(asked, areMany);
  const {data, error} = useApi(path, {...TOPICS, list: asked.q && "jobs"});
  const place = address(asked);
  useEffect(() => replaceAddress(`#/jobs${place && `?${place}`}`), [place]); // the way back leads to the same list
  const ofAll = data?.counts && {...data.counts, ...data.counts.shown, paused: data.counts.health.paused, disabled: data.counts.health.disabled};
  const counts = isNarrowed(asked) ? matching && !areMany && countStates(matching.jobs) : ofAll;
  return {data, error, limit, isOrdered, counts, pathOfAll: request({...asked, rows: MOST}, areMany).path};
}

function title(total, matching) {
  if (total === undefined) return "Jobs";
  return `${matching < total ? `${number(matching)} of ` : ""}${count(total, "job")}`;
}

export function Jobs({query, now}) {
  const [view, setView] = useState(() => readView(query));
  const [chosen, setChosen] = useState(new Set());
  const [isPausing, setPausing] = useState(false);
  const [toRun, setToRun] = useState(null);
  const search = useRef(null);
  const {data, error, limit, isOrdered, counts, pathOfAll} = useJobs(view);
  const pauses = usePauses();
  const isReady = Boolean(data);
  const find = query.has("find");
  useEffect(() => {
    if (isReady && find) search.current?.focus();
  }, [isReady, find]);
  if (!data) return h(Waiting, {what: "the jobs", error});
  const change = (values) => setView((old) => ({...old, ...values}));
  const choose = (some, isChosen) => {
    const next = new Set(chosen);
    some.forEach((job) => (isChosen ? next.add(job.id) : next.delete(job.id)));
    setChosen(next);
  };
  const isCut = Boolean(data.next_cursor);
  const jobs = sorted(data.jobs, view.sort);
  const shown = jobs.filter((job) => chosen.has(job.id));
  const chooseMore = () => {
    change({rows: MOST});
    call("GET", pathOfAll).then((all) => choose(all.jobs, true), (problem) => say(`Not chosen: ${explain(problem)}`, null, REFUSAL));
  };
  const openOnlyMatch = async () => {
    const found = await call("GET", request({...view, rows: 2}, false).path).catch(() => null); // the list can be behind the last key
    if (view.q && found?.jobs.length === 1 && !found.next_cursor) location.hash = `#/jobs/${found.jobs[0].name}`;
  };
  const more = isCut && shown.length === jobs.length &&
    h(Fragment, null, `More jobs match than these ${shown.length}. `, limit < MOST && h("button", {type: "button", onClick: chooseMore}, "Show and choose them, too"));
  return h(Fragment, null,
    h("div", {className: "title"},
      h("h1", null, title(data.counts?.all, counts ? counts[view.state] : undefined)),
      h("div", {className: "actions"},
        h(Action, {everywhere: !view.tag, onClick: () => setPausing(true)}, view.tag ? "Pause all with this tag" : "Pause all jobs"),
        may("editor") && h("a", {className: "button primary", href: "#/new"}, "New job"),
      ),
    ),
    isPausing && h(PauseDialog, {which: view.tag ? {tags: Object.fromEntries([readTag(view.tag)])} : {}, onClose: () => setPausing(false)}),
    toRun && h(RunDialog, {job: toRun, onClose: () => setToRun(null)}),
    h(PauseNotices, {pauses, now}),
    data.counts?.all !== 0 && h(Filters, {view, change, counts, tags: data.tags || [], search, onEnter: openOnlyMatch}),
    isCut && (view.group || !isOrdered) &&
      h("p", {className: "notice"}, `Only the first ${count(jobs.length, "job")} are ${view.group ? "grouped" : "sorted"} here. Choose a tag or enter a name to see the others.`),
    chosen.size > 0 && h(Bulk, {jobs: shown, hidden: chosen.size - shown.length, more, onClear: () => setChosen(new Set())}),
    jobs.length > 0
      ? h(Table, {data, jobs, view, change, chosen, choose, onRun: setToRun, now})
      : h("p", {className: "none"}, isCut ? "None of the first jobs matches. " : data.counts?.all === 0 ? h(Fragment, null, "There is no job yet. ", may("editor") && h("a", {href: "#/"}, "Begin with an example")) : "No job matches. ", data.counts?.all !== 0 && h("button", {type: "button", onClick: () => change(ALL)}, "Show all jobs")),
    isCut &&
      h("p", {className: "further"},
        limit < MOST && jobs.length === limit ? h(Button, {onClick: () => change({rows: Math.min(MOST, limit + ROWS)})}, "Show more") : "More jobs can match. Find them by name or tag.",
      ),
    may("administrator") && h("p", {className: "further quiet"}, h("a", {href: DELETED_JOBS}, "Deleted jobs")),
  );
}
