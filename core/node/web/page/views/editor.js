// The form of a job: what its schedule means while it is typed, and the same job as YAML.
import {Fragment, h, useRef, useState} from "../h.js";
import {call, manages, useApi, useServer} from "../api.js";
import {after, asSentence, capital, exactly, executorLabel, field, fieldLabel, hasSchedule, value, warningsWithout, workOf, zone, zoneName} from "../words.js";
import {Action, Button, copy, explain, Help, NextTimes, NotDone, noted, sayChanged, Title, useRested, Waiting} from "../parts/parts.js";
import {PipelineFields} from "../parts/declarations.js";
import {deletedJobs} from "../parts/deletion.js";
import {forgetDraft, KeepUnfinished, OldDraft, useDraft} from "../parts/draft.js";
import {UndoneByApply} from "../parts/drift.js";
import {Choice, errorAt, Field, isAt, Names, Parsed, Texts} from "../parts/form.js";
import {leavesOut, useAllPauses} from "../parts/pauses.js";
import {Placement} from "../parts/placement.js";
import {BeforeSave, useSavePlan} from "../parts/plan.js";
import {NewNotifier, test} from "./notifiers.js";
import {cloned, fromFile, gainsNull, labelLines, leaves, mergePatch, ownFields, parentLines, readParents, refusal, withChanges} from "../document.js";
import {locatedIn} from "../corrections.js";
import {withOmittedDefaults, withRoomForDelay} from "../edits.js";
import {NAME_LISTS} from "../fields.js";
import {Advice} from "../parts/advice.js";
import {Folded} from "../parts/controls.js";
import {PASTE, useCrontabLine, withLine} from "../parts/crontab.js";
import {ExecutorOptions} from "../parts/executor-options.js";
import {ALERTS, HookFields, JobFields, OtherFields, RETRIES} from "../parts/job-fields.js";
import {defaultsOf, formatJob, readFile, useFormatted, useJobFields} from "../parts/job-file.js";
import {useQuestion} from "../parts/question.js";
import {ignoring, refusalsAt, useEarlyErrors, ZONES} from "../parts/refusals.js";
import {Form, goToUnfinished} from "../parts/save.js";
import {Trial} from "../parts/trial.js";
import {readTags} from "../parts/typed.js";

const EXAMPLES = [
  ["every 15 minutes", "*/15 * * * *"],
  ["every night at 04:00", "0 4 * * *"],
  ["weekdays at 09:00", "0 9 * * 1-5"],
  ["the 1st of the month", "0 6 1 * *"],
  ["the 4th business day", "0 7 4B * *"],
  ["only by hand", "@manually"],
];
const OVERLAP = [
  ["forbid", "Skip the new run"],
  ["allow", "Allow both runs"],
  ["replace", "Cancel the old run"],
  ["queue", "Let the new run wait"],
  ["queue_all", "Let all new runs wait"],
];
const WORK = {files: "A list of files", kubernetes: "A pod in Kubernetes", shell: "A command", http: "A web request", smtp: "An e-mail", ssh: "A command over SSH", systemd: "A systemd unit"};
const PING = ""; // in place of an executor
const MASK = "********";
const PRESET = "0 4 * * *";

const newCommand = (command) => ({command, strict: true});

/** The node describes the default timeout of a command. Work that is no process has a limit. */
const withDefaultTimeout = (described, job) =>
  job.ping || job.rollout?.reboots || ["http", "smtp", "sql", "mqtt"].includes(job.executor)
    ? described.map((field) => (field.pointer === "/timeout" && field.default === "never" ? {...field, default: "1h"} : field))
    : described;

/** Some defaults follow other fields. A stored job without `concurrency_covers` is from an earlier release. */
function withImpliedDefaults(described, job, base) {
  const implied = {
    "/concurrency": job.every_run_counts && (!job.depends_on?.length || job.start_when === "both") && "queue_all",
    "/concurrency_covers": base.catchup_limit && !base.concurrency_covers && base.concurrency !== "allow" && "run",
  };
  return described.map((field) => (implied[field.pointer] ? {...field, default: implied[field.pointer]} : field));
}

/** The node turns these switches on if they are left out, so the form must be able to write `false`. */
function withImpliedSwitches(described, job, base, isStored) {
  const hasOwnLimit = job.max_concurrent !== undefined && job.max_concurrent !== defaultsOf(described)["/max_concurrent"];
  const isNewStep = job.depends_on?.length > 0 && !hasSchedule(job) && !(isStored && base.depends_on?.length > 0);
  const more = {
    "/hook/in_order": {required: true, default: !(isStored && base.hook) && job.concurrency !== "allow" && !hasOwnLimit},
    "/every_run_counts": isNewStep && {unset: "As in the first job of its pipeline"},
  };
  return described.map((field) => ({...field, ...more[field.pointer]}));
}

/** A new job begins inside the scope of the caller. */
const fresh = (query, caller) => ({
  name: query.get("name") || caller?.name_prefix || "",
  description: "",
  schedule: query.get("schedule") || PRESET,
  timezone: zone(),
  ...(query.has("host") && {placement: {hosts: [query.get("host")]}}),
  executor: query.has("webhook") ? "http" : "shell",
  config: query.has("webhook") ? {url: query.get("webhook")} : newCommand(query.get("command") || ""),
  tags: {...caller?.tags},
  notify: [],
});

const rulesOf = ({dst_gap, dst_overlap, day_match}) => ({dst_gap, dst_overlap, day_match});
const boundsOf = ({exclude, only, on_excluded, start_at, end_at}) => ({exclude, only, on_excluded, start_at, end_at});

/** If the node refuses only the calendars or the bounds, the schedule still has its words, but no times. */
async function askMeaning(question, signal) {
  const {schedule, bounds} = JSON.parse(question);
  try {
    return await call("POST", "schedules/validate", {...schedule, ...bounds}, {signal});
  } catch (error) {
    if (!error.status || Object.keys(bounds).length === 0) throw error;
    return {...(await call("POST", "schedules/validate", schedule, {signal})), isNarrowed: true};
  }
}

/** What the schedule means, asked of the node while it is typed. `isNarrowed`: some of its times may not come, as during a pause. */
function useMeaning(job, name) {
  const pauses = useAllPauses();
  const schedule = job && {schedule: job.schedule || "", timezone: job.timezone || "UTC", ...rulesOf(job), count: 5};
  const {data, error} = useQuestion(useRested(job ? JSON.stringify({schedule, bounds: boundsOf(job)}) : ""), askMeaning);
  if (!data) return error && {error};

  const isPaused = (time) => pauses.some((pause) => leavesOut(pause, {...job, name: name || job?.name}, time));
  return {error: null, isNarrowed: data.next.some(isPaused), ...data};
}

const NOT_WITH_PINGS = ["retry_policy", "placement", "autonomous", "rollout", "locks", "params", "each", "only_new", "gather", "outputs", "skip_exit_codes", "approval", "calls", "expect"];

/** The job with another executor, or with pings in place of one. `shelf` keeps what a choice removes, for the way back. */
function withWork({executor, config, ping, ...job}, next, oldShelf = /** @type {any} */ ({})) {
  if (job.timeout === "never") job.timeout = undefined; // the new work gets its own default
  const shelf = ping ? {...oldShelf, ping} : {...oldShelf, job, configs: {...oldShelf.configs, [executor]: config}};
  if (next === PING) {
    const rest = Object.fromEntries(Object.entries(job).filter(([name]) => !NOT_WITH_PINGS.includes(name)));
    return {shelf, job: {...rest, ...(shelf.ping?.every && {schedule: undefined}), ping: shelf.ping ?? {grace: "5m"}}};
  }

  const restored = Object.fromEntries(Object.entries(shelf.job ?? {}).filter(([name]) => NOT_WITH_PINGS.includes(name)));
  const options = shelf.configs?.[next] ?? {shell: newCommand(""), http: {url: ""}}[next] ?? {};
  return {shelf, job: {...job, ...restored, schedule: job.schedule ?? shelf.job?.schedule ?? PRESET, executor: next, config: options}};
}

/** Only a new job can choose between pings and an executor here: a stored one has more fields that the other kind refuses. */
function WorkChoice({job, isNew, onChange}) {
  const executors = useApi("executors?cluster=true", {topics: []}).data?.executors || [];
  if (job.ping && !isNew) return h("p", {className: "field quiet"}, "Its work runs elsewhere and reports with pings.");
  const known = [...new Set(["shell", "http", ...executors.map((one) => one.name), job.executor].filter(Boolean))].map((name) => [name, WORK[name] || executorLabel(executors.find((one) => one.name === name) ?? {name})]);
  const options = isNew ? [...known, [PING, "It runs elsewhere and sends pings"]] : known;
  return h(Choice, {legend: "Type", name: "executor", options, chosen: job.executor || PING, onChange});
}

/** `schedule` is the one that the job gets back without a period. */
function Ping({job, schedule, setJob, errorOf}) {
  const {every = "", ...rest} = job.ping;
  const setEvery = ({target}) => setJob({...job, schedule: target.value ? undefined : schedule, ping: {...(target.value && {every: target.value}), ...rest}});
  const setGrace = ({target}) => setJob({...job, ping: {...job.ping, grace: target.value}});
  return h(Fragment, null,
    h(Field, {label: "Ping interval", help: "Such as 1h. Empty: pings are due by a schedule.", value: every, error: errorOf("ping/every"), onChange: setEvery}),
    h(Field, {label: "Grace period", help: "The run fails if its ping is later than this.", required: true, value: rest.grace || "", error: errorOf("ping/grace"), onChange: setGrace}),
  );
}

/** A part of the form. `page`: of the manual. */
const Card = ({title, page, children}) => h("section", {className: "card"}, h("div", {className: "title"}, h("h2", null, title), h(Help, {page, about: title})), children);

function Schedule({job, set, onLine, meaning, errorOf, notes, now}) {
  const zoneError = errorOf("timezone") || errorAt(meaning?.error, "timezone");
  const lines = [].concat(job.schedule || ""); // one schedule a line: Enter adds one
  const setText = (text) => {
    const next = text.split(/\r?\n/);
    set("schedule", next.length === 1 ? next[0] : next);
  };
  const crontab = useCrontabLine({job, text: lines.join("\n"), isInvalid: Boolean(meaning?.error), onText: setText, onLine});
  return h(Fragment, null,
    h(Field, {label: "Schedule", error: crontab.error || errorOf("schedule") || (!zoneError && meaning?.error?.message)}, (common) =>
      h(Fragment, null,
        h("textarea", {...common, className: "big", rows: lines.length, value: lines.join("\n"), onChange: ({target}) => setText(target.value), onPaste: crontab.paste}),
        crontab.shown,
        meaning?.next?.length > 0 &&
          h("p", {className: "beside"}, meaning.isNarrowed ? `${capital(meaning.description)}.` : `${capital(meaning.description)}. Next ${meaning.next.slice(0, 2).map((one) => exactly(Date.parse(one), now)).join(", then ")}.`),
        h("p", {className: "examples"},
          EXAMPLES.map(([words, one]) => h("button", {key: one, type: "button", onClick: () => set("schedule", one)}, words)),
        ),
      ),
    ),
    notes,
    h(Field, {label: "Time zone", error: zoneError}, (common) =>
      h(Fragment, null,
        h("input", {...common, list: "zones", value: job.timezone ?? "", placeholder: job.depends_on?.length > 0 ? "That of the first job" : undefined, onChange: (event) => set("timezone", event.target.value || undefined)}),
        h("datalist", {id: "zones"}, ZONES.map((one) => h("option", {key: one, value: one}))),
      ),
    ),
  );
}

const Limits = ({form, defaults, set}) =>
  h(Fragment, null,
    h("div", {className: "row"}, [...(form.job.ping ? [] : RETRIES), "timeout"].map((path) => h("div", {key: path}, h(JobFields, {paths: [path], form, hasHelp: false})))),
    h(Choice, {legend: "If the previous run is still running", name: "concurrency", options: OVERLAP, chosen: form.job.concurrency || defaults["/concurrency"], onChange: (next) => set("concurrency", next)}),
    form.notesOf("concurrency"),
  );

function Notifiers({job, set, error, onNew}) {
  const known = useApi("notifiers", {topics: []}).data?.notifiers || [];
  const chosen = job.notify || [];
  const alerting = known.filter((one) => one.on.some((event) => ["failed", "missed", "recovered"].includes(event)));
  const all = [...new Set([...alerting.map((one) => one.name), ...chosen])];
  const isForAll = (name) => known.some((one) => one.name === name && Object.keys(one.tags).length === 0);
  const change = (name) => (event) => set("notify", event.target.checked ? [...chosen, name] : chosen.filter((one) => one !== name));
  return h("fieldset", {className: "field options"},
    h("legend", null, "Notify when it fails, is missed or recovers"),
    all.length === 0 && h("p", {className: "quiet"}, known.length > 0 ? "No notifier sends these events yet." : "There is no notifier yet. It can be a chat, a pager or an e-mail address."),
    all.map((name) =>
      h("label", {key: name},
        h("input", {type: "checkbox", disabled: isForAll(name), checked: isForAll(name) || chosen.includes(name), onChange: change(name)}),
        isForAll(name) ? `${name} (for all jobs)` : name,
      ),
    ),
    error && h("p", {className: "problem"}, error),
    h("p", {className: "examples"},
      manages() && h("button", {type: "button", onClick: onNew}, "New notifier"),
      alerting.filter((one) => manages(one.tags) && (isForAll(one.name) || chosen.includes(one.name))).map(({name}) => h("button", {key: name, type: "button", onClick: () => test(name)}, `Test ${name}`)),
    ),
  );
}

/** Names of a list of the settings, of which a job chooses some. */
function Some({legend, known, chosen = [], error, onChange}) {
  const all = [...new Set([...known, ...chosen])];
  return all.length > 0 && h("fieldset", {className: "field options"},
    h("legend", null, legend),
    all.map((name) =>
      h("label", {key: name},
        h("input", {type: "checkbox", checked: chosen.includes(name), onChange: (event) => onChange(event.target.checked ? [...chosen, name] : chosen.filter((one) => one !== name))}),
        name,
      ),
    ),
    error && h("p", {className: "problem"}, error),
  );
}

/** When a run must be done, and what makes a success count as a failure. */
function Expectations({job, set, errorOf}) {
  const {expect = {}} = job;
  const setRule = (name) => (next) => {
    const rules = Object.entries({...expect, [name]: next}).filter(([, one]) => one.length > 0);
    set("expect", rules.length > 0 ? Object.fromEntries(rules) : undefined);
  };
  const texts = (name, label, help) =>
    h(Texts, {label, hint: "one text per line", help, value: [].concat(expect[name] || []), error: errorOf(`expect/${name}`), onChange: setRule(name)});
  return h(Folded, {title: "Deadline and expectations", isNeeded: Boolean(job.expect || job.deadline || errorOf("expect", "deadline"))},
    h(Field, {label: "Deadline", help: "A time of day such as 06:00, or a duration after the due time such as 2h. It covers the jobs that run after this one, too.", value: job.deadline || "", error: errorOf("deadline"), onChange: (event) => set("deadline", event.target.value || undefined)}),
    !job.ping && h(Field, {label: "Minimum duration", help: "Such as 10m.", value: expect.min_duration || "", error: errorOf("expect/min_duration"), onChange: (event) => setRule("min_duration")(event.target.value)}),
    texts("output_contains", "Output must contain", "Plain text. A run fails unless it prints each of them."),
    texts("output_lacks", "Output must not contain", "A run fails if it prints one of them, also with exit code 0."),
  );
}

/** A job that gets parents drops the schedule and the time zone that the form has suggested, and gets them back without parents. */
function withParents(job, parents, isSuggested) {
  const isStep = parents.length > 0;
  const [from, to] = isStep ? [PRESET, "@manually"] : ["@manually", PRESET];
  const [fromZone, toZone] = isStep ? [zone(), undefined] : [undefined, zone()];
  const follows = isSuggested && isStep !== job.depends_on?.length > 0 && job.schedule === from;
  return {...job, depends_on: parents, ...(follows && {schedule: to}), ...(follows && job.timezone === fromZone && {timezone: toZone})};
}

const MORE = ["tags", "placement", "autonomous", "rollout", "exclude", "only", "on_excluded", "locks", "depends_on", "start_when"];

/** What most jobs leave as it is. */
function More({form, isFresh, set}) {
  const {job, setJob, errorOf} = form;
  const calendars = (useApi("calendars?limit=1000", {topics: []}).data?.calendars || []).map((one) => one.name);
  const lists = (name) => ({error: errorOf(name), onChange: (next) => set(name, next)});
  const tags = h(Parsed, {label: "Tags, one per line", placeholder: "team=backend", value: job.tags, toLines: labelLines, fromLines: readTags, ...lists("tags")});
  if (job.watched) return tags;
  return h(Folded, {title: "More: tags, placement, calendars, locks, dependencies", isNeeded: Boolean(job.placement?.hosts || errorOf(...MORE))},
    tags,
    !job.ping && h(Placement, {job, setJob, errorOf}),
    h(Some, {legend: "Excluded calendars", known: calendars, chosen: job.exclude, ...lists("exclude")}),
    h(Some, {legend: "Allowed calendars", known: calendars, chosen: job.only, ...lists("only")}),
    (job.exclude?.length > 0 || job.only?.length > 0 || job.on_excluded) && h(JobFields, {paths: ["on_excluded"], form}),
    !job.ping && h(Names, {label: "Locks, one per line", help: "Runs of jobs with the same lock wait for each other.", value: job.locks, ...lists("locks")}),
    h(Parsed, {label: "Runs after these jobs, one per line", help: "After their success. Add a word for another end, as in \"report failed\": failed, any, always (a cleanup), or not_failed (also if it had nothing to do).", value: job.depends_on, toLines: parentLines, fromLines: readParents, error: errorOf("depends_on"), onChange: (next) => setJob(withParents(job, next, isFresh))}),
    ((job.depends_on?.length > 0 && hasSchedule(job)) || job.start_when || errorOf("start_when")) && h(JobFields, {paths: ["start_when"], form}),
  );
}

const isGroup = (value) => typeof value === "object" && !Array.isArray(value);

/** The job that a text describes. What the form cannot show is an error: the daemon would refuse it, too. */
async function readJob(text, signal) {
  const {items, warnings} = await readFile({name: "YAML", text}, signal);
  const file = items.length === 1 && items[0].job;
  if (!file) throw new Error("write one job here: name, schedule, command");
  const list = [...NAME_LISTS, "depends_on"].find((name) => file[name] && !Array.isArray(file[name]));
  const group = ["tags", "retry_policy", "config", "ping", "rollout", "params", "calls", "expect"].find((name) => file[name] && !isGroup(file[name]));
  if (list) throw new Error(`${list} is a list, such as [a, b]`);
  if (file.placement?.hosts && !Array.isArray(file.placement.hosts)) throw new Error("placement.hosts is a list, such as [a, b]");
  if (group) throw new Error(`${group} has fields of its own`);
  return {job: file, warnings};
}

/** The job as files have it. It can be changed there, too: that way, every field is within reach. `written`: the text in the field, and what the node has read in it. */
function Yaml({job, formatted, written, setJob}) {
  const shown = useRef(null);
  const [isOpen, setOpen] = useState(Boolean(written));
  const text = written?.text ?? formatted.data?.[isOpen ? "yaml" : "short_yaml"] ?? "";
  const problem = written?.error && asSentence(written.error.message);
  const isEditable = isOpen && (written || (formatted.isCurrent && formatted.data)); // an older text would undo a change in the form
  const write = ({target}) => setJob(job, {text: target.value});
  const turn = ({currentTarget}) => {
    if (goToUnfinished(currentTarget.form)) return; // the other side would lack that text
    if (written) setJob(job);
    setOpen(!isOpen);
  };
  return h("section", null,
    h("div", {className: "title"},
      h("h2", null, "As YAML"),
      h("div", {className: "actions"},
        h(Button, {onClick: turn, disabled: Boolean(written && !written.isCurrent)}, isOpen ? "Done" : "Edit as YAML"),
        problem && h(Button, {onClick: () => setJob(job)}, "Undo my invalid YAML"),
        !isOpen && h(Button, {onClick: () => copy(shown.current)}, "Copy"),
      ),
    ),
    formatted.error && h("p", {className: "problem"}, explain(formatted.error)),
    isEditable
      ? h(Field, {label: "Fields that you leave out get their defaults", error: problem, wrong: written?.isCurrent && problem ? problem : ""}, (common) =>
          h("textarea", {...common, className: "long", rows: text.split("\n").length + 1, value: text, onChange: write, "data-reading": written && !written.isCurrent ? true : undefined}),
        )
      : h("pre", {className: "code", ref: shown}, text),
  );
}

function Preview({job, formatted, outcome, written, setJob, meaning, now}) {
  const times = job.ping?.every || (after(job) && !hasSchedule(job)) ? null : meaning;
  return h("div", {className: "preview"},
    h("section", {"aria-live": "polite"},
      h("h2", null, "When it runs"),
      times?.error && h("p", {className: "quiet"}, "At no time: the schedule or its time zone is not valid."),
      times?.next &&
        h(Fragment, null,
          h("p", {className: "sentence"}, `${capital(times.description)}, ${zoneName(times.timezone)}.`),
          times.isNarrowed ? h("p", {className: "quiet"}, "Its calendars, its first and last day or a pause leave out some of these times.") : h(NextTimes, {times: times.next, timezone: times.timezone, now}),
          times.next.length === 0 && hasSchedule(job) && Object.values(boundsOf(job)).some((one) => one?.length > 0) && h("p", {className: "quiet"}, "Its calendars, or its first and last day, leave no time."),
          (job.autonomous ? warningsWithout(times, "reboot_needs_autonomous") : times.warnings).map((warning) => h("p", {key: warning, className: "quiet"}, `Advice: ${warning}.`)),
        ),
      job.ping?.every && h("p", {className: "sentence"}, `A ping is due ${job.ping.every} after the last one.`),
      after(job) && h("p", {className: "sentence"}, hasSchedule(job) ? (job.start_when === "both" ? `But only ${after(job)}.` : `Also ${after(job)}. For that alone, make the schedule @manually.`) : `${capital(after(job))}.`),
    ),
    outcome,
    h(Yaml, {job, formatted, written, setJob}),
  );
}

/** Somebody else has saved the job meanwhile: both versions, and what to do. */
function Conflict({base, theirs, mine, described, onTheirs, onBoth}) {
  const {data: executor} = useApi(theirs.executor ? `executors/${encodeURIComponent(theirs.executor)}?cluster=true` : null, {topics: [], everyMs: 600000});
  const options = (executor?.config?.options ?? []).map(({name, label}) => ({pointer: `/config/${name.replaceAll(".", "/")}`, label}));
  const own = new Map(leaves(mine));
  return h("div", {className: "notice", role: "alert"},
    h("p", null, h("strong", null, `${theirs.updated_by || "Somebody"} has changed this job meanwhile.`), " Your text is still here, and is not saved yet."),
    h("ul", {className: "versions"},
      leaves(mergePatch(ownFields(base), ownFields(theirs))).map(([pointer, one]) =>
        h("li", {key: pointer, className: "change"},
          h("span", {className: "quiet"}, fieldLabel(pointer, [...options, ...described])),
          h("span", null, "theirs: ", h("code", null, value(one))),
          own.has(pointer) && h("span", null, "yours: ", h("code", null, value(own.get(pointer)))),
        ),
      ),
    ),
    h("div", {className: "actions"},
      h(Action, {needs: "editor", onClick: onBoth}, "Save my changes on top of theirs"),
      h(Button, {onClick: onTheirs}, "Drop mine, show theirs"),
    ),
  );
}

/** Sends a new job, or what was changed of an old one: fields that the form does not show stay as they are. */
async function store(name, base, job) {
  if (!name) return call("POST", "jobs", (await formatJob(job)).file);

  const path = `jobs/${name}`;
  const options = {headers: {"If-Match": `"${base.version}"`}};
  if (!gainsNull(base, job)) return call("PATCH", path, mergePatch(base, job), options);

  const current = await call("GET", path); // after a conflict, it has changes that `base` lacks
  const {file} = await formatJob(withChanges(current, base, job));
  return call("PUT", path, file, options);
}

/** The form has a place for the warnings about these fields, and about each option of the executor. The preview has the others. */
const NOTED = ["schedule", "timeout", "concurrency", ...RETRIES, ...ALERTS];

const cloneNotes = (job) =>
  [
    "A new job with the same settings.",
    job.enabled === false ? "It is disabled, as the original is." : "It is enabled as soon as you save it.",
    job.ping && "It gets its own ping URL.",
    JSON.stringify(job.config || {}).includes(MASK) && `Secrets are not copied: enter them again in place of each ${MASK}.`,
  ].filter(Boolean).join(" ");

export function Editor(props) {
  const described = useJobFields();
  const cluster = useApi("cluster/status", {topics: []});
  if (!described.data || !cluster.data) return h(Waiting, {what: "the form", error: described.error || cluster.error});
  return h(JobForm, {...props, described: described.data.fields.filter((one) => one.feature_level <= cluster.data.feature_level)});
}

function JobForm({name, query, described, now}) {
  const original = name ? "" : query.get("from");
  const deleted = deletedJobs.get(original);
  const source = !deleted && (name || original);
  const {data: loaded, error: missing} = useApi(source ? `jobs/${encodeURIComponent(source)}` : null, {topics: name ? ["job"] : []});
  const stored = deleted ?? loaded;
  const place = name ? `jobs/${name}` : `new?${query}`;
  const [edit, setEdit, isOld] = useDraft(place); // {base, job, written}: what was read when the first key was pressed, what it has become, and the text as YAML
  const {caller} = useServer();
  const [problem, setProblem] = useState(null);
  const [conflict, setConflict] = useState(null); // the job of the other person
  const [isAdding, setAdding] = useState(false); // a notifier
  const base = edit?.base || (name ? stored : original ? stored && {...cloned(stored, described), ...(deleted && {name: deleted.name})} : fresh(query, caller));
  const read = useQuestion(edit?.written ? edit.written.text || " " : "", readJob);
  const job = read.isCurrent && read.data ? fromFile(read.data.job, edit.job) : edit?.job || base;
  const meaning = useMeaning(job, name);
  const formatted = useFormatted(job && withRoomForDelay(job, base));
  const theirs = name && [stored, conflict].filter((one) => one?.version > base?.version).sort((a, b) => b.version - a.version)[0];
  const mine = theirs && withOmittedDefaults(job, base, defaultsOf(described));
  const merged = theirs ? withChanges(theirs, base, mine) : null; // saving keeps their changes, so the plan has them, too
  const formattedMerge = useFormatted(merged && withRoomForDelay(merged, theirs));
  const planned = merged ? formattedMerge : formatted;
  const review = useSavePlan(name, planned.data?.file);
  const earlyErrors = useEarlyErrors(review.plan?.refused[0]?.problem, job, Boolean(job) && planned.isCurrent && review.isCurrent);
  if (!job) return h(Waiting, {what: `job ${name || original}`, error: missing});
  const fileWarnings = (edit?.written ? read.data?.warnings : edit?.fileWarnings) ?? [];
  /** Warnings about the YAML outlast its text, until the form changes the executor's options. */
  const change = (next) => {
    setProblem(null); // the dry run reports what is still wrong
    setEdit({...edit, base, written: null, fileWarnings: next.job.config === job.config ? fileWarnings : [], ...next});
  };
  const setJob = (next, written = null) => change({job: next, written});
  const chooseWork = (next) => change(withWork(job, next, edit?.shelf));
  const set = (one, next) => setJob({...job, [one]: next});
  const setConfig = (config) => setJob({...job, config});
  const onLine = (line) => change({line: workOf(line), job: withLine(job, line, !name && !original)});
  const errors = problem?.errors ?? (edit ? earlyErrors : []);
  const errorOf = (...paths) => refusalsAt(paths, errors, {job, setJob, described});
  const {warnings} = review;
  const advice = (some) => some.length > 0 && h(Advice, {warnings: some, job, setJob, isCurrent: planned.isCurrent && review.isCurrent});
  const isNoted = (one) => !job.watched && (one.field?.startsWith("/config/") || NOTED.some((path) => isAt(one.field, path)));
  const notesOf = (path) => advice(warnings.filter((one) => isNoted(one) && isAt(one.field, path)));
  const otherNotes = advice(warnings.filter((one) => !isNoted(one)).map((one) => ({...one, message: one.field ? `${field(one.field)}: ${one.message}` : one.message})));
  const form = {job, setJob, described: withImpliedSwitches(withImpliedDefaults(withDefaultTimeout(described, job), job, base), job, base, Boolean(name)), errorOf, notesOf};
  const save = async (from, to) => {
    setProblem(null);
    try {
      const isLine = Boolean(edit?.line) && edit.line === workOf(job); // cron runs it, so Chronos does too
      const saved = await store(name, from, withRoomForDelay(ignoring(to, isLine ? errors : []), from));
      forgetDraft(place);
      sayChanged(saved, `${saved.name} is saved.`, null, {...noted({warnings: [...fileWarnings, ...(saved.warnings ?? [])]}), label: "Advice"});
      location.hash = `#/jobs/${saved.name}`;
    } catch (error) {
      const other = error.code === "VERSION_MISMATCH" && (await call("GET", `jobs/${name}`).catch(() => null));
      if (other) setConflict(other);
      if (other && !edit) setEdit({base, job}); // else the form would follow their job
      setProblem(other ? refusal("", "Somebody has changed this job meanwhile.") : locatedIn(error, job));
    }
  };
  /** A stored job gets it at once, and other edits stay a draft. If that is refused, "Save" tries again and says why. */
  const addNotifier = async (made) => {
    if (Object.keys(made.tags).length === 0) return;
    const notified = (one) => ({...one, notify: [...(one.notify || []), made.name]});
    const saved = name && (await store(name, base, notified(base)).catch(() => null));
    if (saved) setEdit({base: {...notified(base), version: saved.version}, job: {...notified(job), version: saved.version}, written: null});
    else setJob(notified(job));
  };
  const saveBoth = ({currentTarget: {form: element}}) => {
    if (goToUnfinished(element) || !element.reportValidity()) return undefined;
    setConflict(null);
    change({base: theirs, job: merged});
    return save(theirs, merged);
  };
  const showTheirs = () => {
    forgetDraft(place); // with its unfinished texts
    setEdit({base: theirs, job: theirs});
    setConflict(null);
    setProblem(null);
  };
  const isYamlWrong = Boolean(edit?.written && read.error);
  const fields = h(Fragment, null,
    h("div", {className: "row halves"},
      h(Field, {label: "Name", value: job.name, required: true, autoFocus: !name, maxLength: 128, error: errorOf("name"), onChange: (event) => set("name", event.target.value)}),
      h(Field, {label: "Description", value: job.description || "", error: errorOf("description"), onChange: (event) => set("description", event.target.value)}),
    ),
    !job.ping?.every && !job.watched && h(Card, {title: "When", page: "guides/schedules"}, h(Schedule, {job, set, onLine, meaning, errorOf, notes: notesOf("schedule"), now})),
    h(Card, {title: "What runs", page: job.ping ? "guides/notifications?section=monitor-a-job-that-runs-elsewhere" : "guides/commands-and-webhooks"},
      job.watched ? h("p", {className: "field quiet"}, "The cluster only watches this line. Change its command and schedule in the crontab.") : h(WorkChoice, {job, isNew: !name, onChange: chooseWork}),
      job.executor && !job.watched && h(ExecutorOptions, {executor: job.executor, config: job.config ?? {}, isStored: "dst_gap" in job, errorOf, notesOf, onChange: setConfig}),
      job.executor && !job.watched && !job.cron_entry && h(Trial, {job: withRoomForDelay(job, base), saved: name}),
      job.ping && h(Ping, {job, schedule: base.schedule, setJob, errorOf}),
    ),
    !job.watched && h(Card, {title: "Retries and limits", page: "guides/failures"}, h(Limits, {form, defaults: defaultsOf(form.described), set})),
    h(Card, {title: "Alerts", page: "guides/notifications"},
      h(Notifiers, {job, set, error: errorOf("notify"), onNew: () => setAdding(true)}),
      h(Folded, {title: "Thresholds: failures in a row, slow runs, silence", isNeeded: Boolean(job.watched) || ALERTS.some((one) => job[one] || errorOf(one))}, h(JobFields, {paths: ALERTS, form})),
      h(Expectations, {key: base.version, job, set, errorOf}),
    ),
    h(Card, {title: "Other settings", page: "index"},
      h(More, {key: base.version, isFresh: !name && !original, form, set}),
      !job.ping && !job.watched && h(Fragment, null, h(PipelineFields, {key: base.version, job, set, errorOf}), h(HookFields, {form})),
      !job.watched && h(OtherFields, {form}),
    ),
  );
  return h(Fragment, null,
    h("p", {className: "back"}, h("a", {href: "#/jobs"}, "Jobs"), name && h(Fragment, null, " / ", h("a", {href: `#/jobs/${name}`}, name))),
    h(Title, {lead: original ? cloneNotes(job) : !name && h(Fragment, null, "Or take jobs ", h("a", {href: "#/import"}, "from files"), " or ", h("a", {href: `#/${PASTE}`}, "from a crontab"), ".")}, name ? `Edit ${name}` : deleted ? `Create ${deleted.name} again` : original ? `Clone ${original}` : "New job"),
    isAdding && h(NewNotifier, {onMade: addNotifier, onClose: () => setAdding(false)}),
    name && stored?.managed_by && h(UndoneByApply, {of: stored.managed_by}),
    isOld && h(OldDraft, {onDrop: () => setEdit(null)}),
    h(Form, {onSubmit: () => save(base, job), problem},
      conflict && theirs && h(Conflict, {base, theirs, mine: mergePatch(base, mine), described, onBoth: saveBoth, onTheirs: showTheirs}),
      isYamlWrong && h("p", {className: "notice", role: "status"}, "The YAML has an error. Correct or undo it before you use the other fields."),
      h("div", {className: "sides editor"},
        h("div", null,
          // An edit here would replace a YAML text that the job does not have yet.
          h("fieldset", {disabled: isYamlWrong, inert: read.isCurrent ? undefined : ""}, h(KeepUnfinished, {place}, fields)),
          h("div", {className: "actions save"},
            problem && h(NotDone, {problem, head: "Not saved.", className: "problem"}),
            h(Action, {needs: "editor", primary: true, type: "submit"}, "Save"),
            h("a", {className: "button", href: source ? `#/jobs/${source}` : "#/jobs", onClick: () => forgetDraft(place)}, "Cancel"),
          ),
        ),
        h(Preview, {job, formatted, outcome: review.plan && (edit || otherNotes) && h(BeforeSave, {name, plan: review.plan, fileWarnings, notes: otherNotes}), written: edit?.written && {...edit.written, ...read}, setJob, meaning, now}),
      ),
    ),
  );
}
