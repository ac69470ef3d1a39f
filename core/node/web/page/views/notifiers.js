// Notifiers, which send a message when a job fails, recovers or is missed.
import {Fragment, h, useState} from "../h.js";
import {call, manages, ownTags, useApi} from "../api.js";
import {kind, result, shownOf, when, zone} from "../words.js";
import {locatedIn} from "../corrections.js";
import {labelLines, refusal} from "../document.js";
import {EVENTS, FORMS} from "../fields.js";
import {notifierType, receiver, TYPES, typesWith} from "../notifier-types.js";
import {Choice, DocumentForm, errorAt, Field, Lines, Texts} from "../parts/form.js";
import {Control} from "../parts/controls.js";
import {ExecutorOptions} from "../parts/executor-options.js";
import {Health} from "../parts/health.js";
import {List, LISTED, served} from "../parts/lists.js";
import {act, Action, Ask, Check, Mark, noted, REFUSAL, say} from "../parts/parts.js";
import {readTags} from "../parts/typed.js";

const namesOf = (events) => events.map(({name}) => name);
const USUAL = namesOf(EVENTS.filter(({isDefault}) => isDefault));
const NOTES = namesOf(EVENTS.filter(({isDefault, isResolved}) => isDefault && !isResolved)); // no incidents: nothing resolves them
const FRESH = {name: "", description: "", executor: "http", config: TYPES[FORMS[0].name].config, on: USUAL, repeat: false, output: false};
const UNTAGGED = "Empty: for all jobs. A job can also choose it itself, unless it is a team's.";
const toBody = ({config, description, executor, on, repeat, output, skip_empty, group_wait, notify_after_failures, notify_after, report, report_at, timezone}) =>
  ({description, executor, config, on, repeat, output: output || undefined, skip_empty: (on.includes("success") && skip_empty) || undefined, group_wait, notify_after_failures, notify_after, report, report_at, timezone});
const SHARED = "Anybody who knows it can send messages, so store it as a secret.";
// Members of the config with a field of their own: label, help, whether it may be empty, and the type if it is not text.
const FIELDS = {
  ...Object.fromEntries(FORMS.map(({name, member, addressLabel}) => [name, [[member, addressLabel, SHARED]]])),
  smtp: [
    ["to", "To"],
    ["from", "From"],
    ["host", "Mail server"],
    ["port", "Port", "Empty: the port after the server's name, or the usual one for the encryption.", true, {type: "integer"}],
    ["tls", "Encryption", "The default is STARTTLS.", true, {choices: ["starttls", "implicit", "none"], choice_labels: ["STARTTLS (port 587)", "TLS from the start (port 465)", "None (port 25)"]}],
    ["user", "User name", "Empty: the server asks for none.", true],
    ["password", "Password", "", true],
  ],
  http: [["url", "URL", "It gets a POST with JSON."]],
  shell: [["command", "Command", "It runs on one of the nodes. $CHRONOS_EVENT_SUBJECT has the subject, and its standard input has the text."]],
};

const THRESHOLDS = [
  {name: "notify_after_failures", label: "Notify after failures in a row", type: "integer", default: 1},
  {name: "notify_after", label: "Notify after a problem has lasted", type: "duration", help: "Empty: at once. A job can override both thresholds."},
];
const REPORT = [
  {name: "report_at", label: "Time of the report", default: "08:00"},
  {name: "timezone", label: "Time zone"},
];

function Timing({draft, set, errorOf}) {
  const control = (of) => h(Control, {key: of.name, of, value: draft[of.name], error: errorOf(of.name), onChange: (value) => set({[of.name]: value})});
  const setReport = (report) => set(report ? {report, timezone: draft.timezone ?? zone()} : {report: undefined, report_at: undefined, timezone: undefined, on: draft.on.filter((event) => event !== "report")});
  return h(Fragment, null,
    THRESHOLDS.map(control),
    h(Choice, {legend: "Summary report", name: "report", options: [["", "None"], ["daily", "Daily"], ["weekly", "Weekly, on Mondays"]], chosen: draft.report ?? "", onChange: setReport}),
    draft.report && h("div", {className: "row halves"}, REPORT.map(control)),
  );
}

function eventWords({on}) {
  const chosen = EVENTS.filter(({name}) => on.includes(name));
  const hasAllProblems = USUAL.every((event) => on.includes(event) || NOTES.includes(event));
  if (!hasAllProblems) return chosen.map(({noun}) => noun).join(", ");

  const notes = chosen.filter(({name, isResolved}) => !isResolved && name !== "success");
  return ["all problems", ...notes.map(({noun}) => noun)].join(", ");
}
const HEALTH_REFRESH = {topics: [], everyMs: 3000}; // no event announces a failed attempt
const TEST_POLL_MS = 500;
const TEST_SLOW_MS = 5000; // then the message says what the test waits for
const TEST_WAIT_MS = 90000; // longer than the timeout of an attempt

/** Sends a test message with the stored settings, and says how its first attempt ended. `saved` is the response if they were just saved. */
export async function test(name, saved = null) {
  let run = await act("POST", `notifiers/${encodeURIComponent(name)}/test`);
  if (!run) return;
  const link = {href: `#/runs/${run.id}`, text: "See the result"};
  const head = saved ? `${name} is saved. ` : "";
  const notes = noted(saved ?? {});
  const ended = () => run.attempts.find((attempt) => attempt.outcome);
  say(`${head}Sending a test message to ${name}.`, null, {stays: true});
  for (let waited = 0; waited < TEST_WAIT_MS && !ended() && !run.completed_at; waited += TEST_POLL_MS) {
    if (waited === TEST_SLOW_MS && run.status === "running") say(`${head}${name} has not responded to the test message yet. The test waits for up to a minute.`, link, {stays: true});
    await new Promise((resolve) => setTimeout(resolve, TEST_POLL_MS));
    run = await call("GET", `executions/${run.id}`).catch(() => run);
  }
  const first = ended();
  if (first?.outcome === "success") say(`${head}Test message sent to ${name}${first.status_code ? `: the server answered ${first.status_code}` : ""}.`, link, notes);
  else say(`${head}Test message not sent to ${name}: ${first ? first.error || first.outcome : result(run, Date.now())}.`, link, {...notes, ...REFUSAL});
}
const TEST = {text: "Send a test message", run: test};

export const Notifiers = () =>
  h(List, {
    list: "notifiers",
    noun: "notifier",
    lead: "A notifier sends a message when a job fails, recovers, is missed or takes too long.",
    answer: useApi(`notifiers?limit=${LISTED}`, HEALTH_REFRESH),
    columns: ["Notifier", "Health", "Sends", "Notifies of", "Jobs", ""],
    toRow: (one) => ({
      key: one.name,
      values: {Health: shownOf(one).state},
      cells: [
        h("a", {href: `#/settings/notifiers/${encodeURIComponent(one.name)}`}, one.name),
        h(Health, {health: one.health}),
        receiver(one),
        eventWords(one),
        served(one),
        manages(one.tags) && h(Action, {needs: "editor", onClick: () => test(one.name), "aria-label": `${TEST.text} to ${one.name}`}, TEST.text),
      ],
    }),
  });

function Type({draft, set, errorOf}) {
  const type = notifierType(draft);
  const [isWhole, setWhole] = useState(!FIELDS[type] || Boolean(draft.config.argv));
  const {config} = draft;
  const executors = useApi("executors?cluster=true", {topics: []}).data?.executors || [];
  const isListed = executors.some(({name}) => name === draft.executor);
  const types = typesWith(isListed ? executors : [...executors, {name: draft.executor}]);
  const choose = (next) => {
    // The draft keeps what a type removes, for the way back.
    const configs = {...draft.configs, [type]: config};
    const on = [...new Set([...draft.on, ...(draft.droppedEvents ?? [])])];
    const droppedEvents = next === "pagerduty" ? on.filter((event) => NOTES.includes(event)) : [];
    setWhole(!FIELDS[next] || Boolean(configs[next]?.argv));
    set({executor: types[next].executor, config: configs[next] ?? types[next].config, configs, droppedEvents, on: on.filter((event) => !droppedEvents.includes(event))});
  };
  const change = (name) => (value) => set({config: {...config, [name]: value}});
  const fieldOf = ([name, label, help, isOptional = false, typed]) => {
    const common = {key: type + name, error: errorOf(`config/${name}`), onChange: change(name)};
    const described = {label, help, required: !isOptional};
    if (name === "to") return h(Texts, {...common, ...described, hint: "one address per line", value: [].concat(config.to ?? [])});
    return h(Control, {...common, of: {...described, ...typed, name: `${type}_${name}`, secret: help === SHARED || name === "password", rows: name === "command" ? 1 : 0}, value: config[name]});
  };
  return h(Fragment, null,
    h(Choice, {legend: "Type", name: "type", options: Object.entries(types).map(([one, {text}]) => [one, text]), chosen: type, onChange: choose}),
    isWhole ? h(ExecutorOptions, {key: type, executor: draft.executor, without: type === "smtp" ? ["subject", "body"] : [], config, isStored: true, errorOf, onChange: (next) => set({config: next})}) : FIELDS[type].map(fieldOf),
    !isWhole && h("p", {className: "field quiet"}, h("button", {type: "button", onClick: () => setWhole(true)}, "Show all options")),
  );
}

/**
 * Makes and tests a notifier without leaving the form of a job. `onMade` gets it.
 * A tag that no job has keeps it to the jobs that name it. A role for some jobs may not name such a one, so it gives its own tags.
 */
export function NewNotifier({onMade, onClose}) {
  const [draft, setDraft] = useState({...FRESH, group_wait: undefined, labels: labelLines(ownTags())});
  const set = (values) => setDraft({...draft, ...values});
  const mayName = Object.keys(ownTags()).length === 0;
  const [isOwn, setOwn] = useState(mayName);
  const save = async () => {
    const tags = isOwn ? {notify: draft.name} : await readTags(draft.labels);
    const made = await call("PUT", `notifiers/${encodeURIComponent(draft.name)}`, {...toBody(draft), tags}, {headers: {"If-None-Match": "*"}}).catch((error) => {
      throw error.code === "VERSION_MISMATCH" ? refusal("/name", "a notifier has this name already") : locatedIn(error, draft);
    });
    await onMade(made);
    test(made.name); // the dialog closes meanwhile
  };
  return h(Ask, {title: "New notifier", action: "Save and test", onConfirm: save, onClose},
    (problem) =>
      h(Fragment, null,
        h(Field, {label: "Notifier's name", required: true, error: errorAt(problem, "name"), value: draft.name, onChange: (event) => set({name: event.target.value})}),
        h(Type, {draft, set, errorOf: (path) => errorAt(problem, path)}),
        mayName && h(Check, {text: "Only for this job", checked: isOwn, onChange: setOwn}),
        !isOwn && h(Lines, {label: "Only for jobs with these tags, one per line", help: UNTAGGED, placeholder: "team=backend", error: errorAt(problem, "tags"), value: draft.labels, onChange: (labels) => set({labels})}),
      ),
  );
}

function Messages({name, now}) {
  const runs = useApi(`notifiers/${encodeURIComponent(name)}/executions?overview=true&limit=10`, {topics: ["run"]}).data?.executions;
  if (!runs) return null; // it also serves jobs outside of the scope of the role
  return h("section", {className: "form"},
    h("h2", null, "Newest messages"),
    runs.length === 0 && h("p", {className: "quiet"}, "It has sent nothing yet."),
    h("ul", {className: "lines"},
      runs.map((run) =>
        h("li", {key: run.id},
          h(Mark, {of: kind(run)}),
          h("a", {href: `#/runs/${run.id}`}, result(run, now)),
          h("span", {className: "quiet"}, when(Date.parse(run.scheduled_time), now)),
        ),
      ),
    ),
  );
}

function State({name, now}) {
  const health = useApi(`notifiers/${encodeURIComponent(name)}`, HEALTH_REFRESH).data?.health;
  if (!health || shownOf({health}).state === "ok") return null;
  return h(Fragment, null, h(Health, {health}), health.since && `. Since ${when(Date.parse(health.since), now)}.`);
}

export const Notifier = ({name, now}) =>
  h(Fragment, null,
    h(DocumentForm, {
      list: "notifiers",
      noun: "notifier",
      name,
      lead: name && h(State, {name, now}),
      fresh: FRESH,
      unlabelled: UNTAGGED,
      toBody,
      losing: ["Messages that are not sent yet are cancelled.", "Its address and secrets cannot be brought back."],
      unaffected: "No job loses its alerts.",
      test: TEST,
      children: ({draft, set, errorOf}) => {
        const tell = (event) => (isTold) => set({on: isTold ? [...draft.on, event] : draft.on.filter((one) => one !== event)});
        return h(Fragment, null,
          h(Type, {draft, set, errorOf}),
          h("fieldset", {className: "field in-lines"},
            h("legend", null, "It sends when a job"),
            EVENTS.map(({name: event, label: text}) => h(Check, {key: event, text, checked: draft.on.includes(event), onChange: tell(event)})),
            errorOf("on") && h("p", {className: "problem"}, errorOf("on")),
          ),
          h(Check, {text: "Notify of each failure, not only the first in a row", checked: draft.repeat, onChange: (repeat) => set({repeat})}),
          h(Check, {text: "Send the last lines of the output, too", checked: Boolean(draft.output), onChange: (output) => set({output})}),
          draft.on.includes("success") && h(Check, {text: "Skip runs without output", checked: Boolean(draft.skip_empty), onChange: (skip_empty) => set({skip_empty})}),
          h(Timing, {draft, set, errorOf}),
        );
      },
    }),
    name && h(Messages, {name, now}),
  );
