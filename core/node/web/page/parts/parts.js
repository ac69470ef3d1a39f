// Small pieces that every view uses.
import {Component, forwardRef, Fragment, h, useEffect, useRef, useState} from "../h.js";
import {call, currentDecision, isLost, may, server, useApi} from "../api.js";
import {now} from "../clock.js";
import {runName} from "../run-list.js";
import {coming, count, day, elsewhere, exactly, field, isStopping, result} from "../words.js";
import {useLabels} from "./labels.js";
import {useOutcomePlace} from "./outcome-place.js";
import {Form} from "./save.js";

/** A coloured mark. The words beside it say the same. */
export const Mark = ({of}) => h("span", {className: `mark ${of}`, "aria-hidden": true});

/** icons.css has the names. */
export const Icon = ({of}) => h("span", {className: `icon icon-${of}`, "aria-hidden": true});

/** A status as icon and text. */
export const Badge = ({of, children}) => h("span", {className: `badge badge-${of}`}, h(Mark, {of}), children);

/** A link into the manual. It opens another tab, so a form keeps its place. */
export const Help = ({page, about}) => h("a", {className: "help", href: `#/manual/${page}`, target: "_blank", "aria-label": `Help: ${about}`}, h(Icon, {of: "help"}), "Help");

/** @param {{label: string, tabs: any[], here: string}} props each tab is false, or its address and its text */
export const Tabs = ({label, tabs, here}) =>
  h("nav", {className: "tabs", "aria-label": label}, tabs.filter(Boolean).map(([to, text]) => h("a", {key: to, href: `#/${to}`, "aria-current": to === here ? "page" : undefined}, text)));

export const Button = forwardRef(({primary = false, children, ...rest}, ref) =>
  h("button", {type: "button", className: primary ? "button primary" : "button", ref, ...rest}, children),
);

/** A line must not end at a hyphen within a name. */
const unbroken = (children) =>
  [].concat(children).map((one, i) => h(Fragment, {key: i}, typeof one === "string" ? one.split(/(\S+-\S+)/).map((part, k) => (k % 2 ? h("span", {key: k, className: "word"}, part) : part)) : one));

/** A text whose web addresses are links. */
export const Linked = ({text}) => text.split(/(https?:\/\/[^\s<>"]*[^\s<>".,;:!?)'])/).map((part, i) => (i % 2 ? h("a", {key: i, href: part, target: "_blank", rel: "noreferrer"}, part) : part));

/** The head of a view: its title, a sentence and more below it, and what can be done. */
export const Title = ({children, lead = null, below = null, actions = null}) =>
  h("div", {className: "title head"},
    h("div", null, h("h1", null, unbroken(children)), lead && h("p", {className: "lead"}, lead), below),
    actions && h("div", {className: "actions"}, actions),
  );

export const Check = ({text, onChange, ...rest}) =>
  h("label", {className: "check"}, h("input", {type: "checkbox", ...rest, onChange: (event) => onChange(event.target.checked)}), text);

/** Keeps the page when a view fails: React would take all of it away. */
export class Guard extends Component {
  constructor(props) {
    super(props);
    this.state = {hasFailed: false};
  }

  static getDerivedStateFromError() {
    return {hasFailed: true};
  }

  render() {
    if (!this.state.hasFailed) return this.props.children;
    return h(Fragment, null,
      h("h1", null, "This view has failed"),
      h("p", {className: "lead"}, "Jobs keep running. If the nodes were upgraded while this page was open, load it again."),
      h("p", {className: "further"}, h(Button, {primary: true, onClick: () => location.reload()}, "Load the page again")),
    );
  }
}

/** The address of this view on another node, if it is known. A path or another scheme means a proxy, and no link may lead past that. */
export const pageOf = ({http_address: address}) => (location.pathname === "/" && address?.startsWith(`${location.protocol}//`) ? `${address}/${location.hash}` : undefined);

let shownAddress = "";

/** Says that the view on the screen belongs to this address. */
export function showAddress(hash) {
  shownAddress = hash;
}

/** Keeps the state of the view in its address. Does nothing if the user has left, and the next view is still to come. */
export function replaceAddress(hash) {
  if (location.hash !== shownAddress) return;
  history.replaceState(null, "", hash);
  shownAddress = location.hash;
}

/** True while nothing can be changed, because the node has lost the leader or does not answer. */
export const frozen = () => isLost() || !server.reachable;

/** A button that changes something. Who lacks the role does not see it. */
export const Action = ({needs = "operator", everywhere = false, disabled = false, ...rest}) =>
  may(needs, everywhere) ? h(Button, {disabled: disabled || frozen(), ...rest}) : null;

/** Rare and harmful actions, behind one button. @param {{items: any[]}} props each is false, or its text, what it does, and the role that it needs */
export function More({items}) {
  const [isOpen, setOpen] = useState(false);
  const button = useRef(null);
  const allowed = items.filter((item) => item && may(item[2] || "operator"));
  const close = () => {
    button.current.focus(); // a dialog gives the focus back to it
    setOpen(false);
  };
  const choose = (work) => () => {
    close();
    return work();
  };
  useEffect(() => {
    const leave = ({target}) => button.current?.parentNode.contains(target) || setOpen(false);
    for (const name of ["click", "focusin"]) addEventListener(name, leave);
    return () => ["click", "focusin"].forEach((name) => removeEventListener(name, leave));
  }, []);
  return allowed.length > 0 && h("div", {className: "menu", onKeyDown: ({key}) => key === "Escape" && close()},
    h(Button, {ref: button, "aria-expanded": isOpen, onClick: () => setOpen(!isOpen)}, "More"),
    isOpen && h("div", null, allowed.map(([text, work]) => h(Button, {key: text, disabled: frozen(), onClick: choose(work)}, text))),
  );
}

/** On a phone it hides the filters that follow it. `values`: theirs, so that it can say how many are set. */
export function Fold({values}) {
  const [isOpen, setOpen] = useState(false);
  const set = values.filter(Boolean).length;
  return h(Button, {className: "button fold", "aria-expanded": isOpen, onClick: () => setOpen(!isOpen)}, set > 0 ? `Filters (${set})` : "Filters");
}

// The message that says what was done; outcome-place.js says where.
// One at a time; it stays until the next, until it is closed, or until the view after this one.
const BRIEF_MS = 10000; // a confirmation leaves by itself; a refusal or a warning does not
export const REFUSAL = {isRefusal: true, stays: true};
let setSaid = (/** @type {any} */ _said) => {};
/** @param {string} text @param {{text: string, href?: string, onClick?: () => void}} [link] @param {{isRefusal?: boolean, stays?: boolean, warnings?: string[], label?: string}} [more] */
export function say(text, link, more) {
  const {place = null, wasRepeated = false} = currentDecision() ?? {};
  const repeated = wasRepeated ? " Your earlier try had reached the server, so nothing was done twice." : "";
  const said = {text: text + repeated, link, ...more, place, at: Date.now(), address: ""};
  queueMicrotask(() => (said.address = location.href)); // after the caller has changed the view
  setSaid(said);
}

/** Adds to the line that begins with `text` whether a rollout starts its further hosts, if `isMeant` accepts one. */
async function addRollout(text, path, isMeant) {
  try {
    for (const status of ["running", "pending"])
      for (const run of (await call("GET", `${path}?status=${status}&limit=100`)).executions) {
        if (!(run.hosts?.pending + run.hosts?.skipped > 0) || !(await isMeant(run))) continue;
        const stops = (await call("GET", `executions/${run.id}/grid?names=false`)).halted_by;
        if (!stops && (run.hosts.pending === 0 || run.hosts.paused)) continue;
        const note = `A rollout of ${run.job_name} ${stops ? "stops: no further host starts" : `goes on unchanged, and ${count(run.hosts.pending, "more host")} can start`}.`;
        setSaid((said) => (said?.text === text ? {...said, stays: true, text: `${text} ${note}`, link: {href: `#/runs/${run.id}`, text: stops ? "See it" : "Pause or cancel it"}} : said));
        return;
      }
  } catch {
    // The change is made, and the line says so.
  }
}

/** The agents of an autonomous job decide its due times by themselves. */
const isOfCluster = (job, run) => job.id === run.job_id && !(job.autonomous && ["schedule", "catchup"].includes(run.trigger));

/** `say` for a job that was changed or disabled. */
export function sayChanged(job, text, link, more) {
  say(text, link, more);
  if (job.placement?.hosts) addRollout(text, `jobs/${job.id}/executions`, (run) => isOfCluster(job, run));
}

/** `say` for many jobs that were disabled. */
export function sayDisabled(jobs, text, link, more) {
  say(text, link, more);
  addRollout(text, "executions", (run) => jobs.some((job) => isOfCluster(job, run)));
}

/** `say` for a pause that has begun, which stops no rollout that a person has started. */
export function sayPaused(pause, text, link, more) {
  say(text, link, more);
  addRollout(text, "executions", async (run) => ["manual", "replay"].includes(run.trigger) && (await call("GET", `jobs/${run.job_id}`)).health.pause === pause.id);
}

export function Said() {
  const [said, set] = useState(null);
  const ref = useOutcomePlace(said);
  setSaid = set;
  useEffect(() => {
    const leave = ({newURL}) => set((old) => (old && (old.isRefusal || (old.address !== newURL && Date.now() - old.at > 1000)) ? null : old && {...old, place: null})); // an action can say something and change the view
    addEventListener("hashchange", leave);
    return () => removeEventListener("hashchange", leave);
  }, []);
  useEffect(() => {
    const timer = said && !said.stays && said.text.length < 160 && setTimeout(() => set(null), BRIEF_MS);
    return () => clearTimeout(timer);
  }, [said]);
  return h("div", {ref, className: "said", role: "status"},
    said &&
      h(Fragment, null,
        h("span", null, said.text, said.warnings?.map((warning, i) => `${i === 0 ? " " : "\n\n"}${said.label ?? "Note"}: ${warning}`)),
        said.link &&
          (said.link.href
            ? h("a", {href: said.link.href}, said.link.text)
            : h("button", {type: "button", onClick: said.link.onClick}, said.link.text)),
        h("button", {type: "button", onClick: () => set(null)}, "Close"),
      ),
  );
}

/** Why something was refused, with the fields. `labels` has one for each error that a form shows at its field. */
export function explain(problem, labels = []) {
  if (problem.errors?.length) return problem.errors.map((one, i) => (one.field ? `${labels[i] || field(one.field)}: ${one.message}` : one.message)).join("; ");
  return problem.status ? problem.message || problem.detail : "No answer from the server.";
}

/** The sentence for a change that has failed. Without a response, nobody knows whether it was made. */
export const notDone = (problem, head = "Not done:", labels = []) =>
  problem.isInDoubt ? "No answer from the server, so it is not known whether this was done. You can try again: it is not done twice." : `${head} ${explain(problem, labels)}`;

/** That sentence within a form, where it names the fields by their labels. */
export function NotDone({problem, head = undefined, className = "field problem"}) {
  const {ref, labels} = useLabels(problem);
  return h("p", {ref, className, role: "alert"}, notDone(problem, head, labels));
}

/** Sends a change, and gives the response to `done`. A refusal appears beside the button, and the result is null then. */
export async function act(method, path, body, done) {
  const decision = currentDecision();
  try {
    const answer = (await call(method, path, body)) ?? {};
    await done?.(answer);
    return answer;
  } catch (error) {
    if (!decision?.showRefusal?.(error)) say(notDone(error), null, REFUSAL);
    return null;
  }
}

/** Says what became of a run that was asked for. */
export async function sayStarted(run) {
  const link = {href: `#/runs/${run.id}`, text: "See the run"};
  if (run.sets) return say(`${run.job_name} was started for ${run.sets} sets.`, null, noted(run));
  if (run.status !== "skipped") return say(`${runName(run)} was started.`, link, noted(run));

  const described = await call("GET", `executions/${run.id}?overview=true`).catch(() => run);
  return say(`${runName(run)} was not started: ${result(described, now())}.`, link, REFUSAL);
}

/** The warnings of a response, for `say`. */
export const noted = ({warnings = []}) => ({warnings, stays: warnings.length > 0});

/** Triggers a job, or opens the form of its values if it takes any. `like`: the id of a run whose parameters the form begins with. */
export async function runNow(name, like = "", needsForm = false) {
  const takes = await call("GET", `jobs/${name}/params`).catch(() => null); // the trigger says what is wrong
  if (needsForm || (takes && Object.keys(takes.params).length + takes.outputs.length > 0)) location.hash = `#/jobs/${name}/trigger${like && `?like=${like}`}`;
  else await act("POST", `jobs/${name}/trigger`, undefined, sayStarted);
}
export const disable = (name) =>
  act("POST", `jobs/${name}/disable`, undefined, (job) =>
    sayChanged(job, `${name} is disabled. Its schedule starts no run until you enable it.`, {text: "Undo", onClick: () => enable(name)}, noted(job)),
  );
export const enable = (name) =>
  act("POST", `jobs/${name}/enable`, undefined, (job) => say(`${name} is enabled${job.health?.state === "paused" ? ", but still paused" : ""}.`, null, noted(job)));
const cancel = (run) =>
  act("POST", `executions/${run.id}/cancel`, undefined, (answer) =>
    say(answer.status === "cancelled" ? "The run is cancelled." : "The run was asked to end. It is killed if it does not.", null, noted(answer)),
  );

/** The button of an action that kills or deletes. It asks `title` first, and `text` says what will happen. */
export function Risky({title, text, action, onConfirm, ...rest}) {
  const [isAsking, setAsking] = useState(false);
  return h(Fragment, null,
    h(Action, {...rest, onClick: () => setAsking(true)}),
    isAsking && h(Confirm, {title, action, onConfirm, onClose: () => setAsking(false)}, h("p", null, text)),
  );
}

export function CancelRun({run}) {
  if (isStopping(run)) return null;
  const text = run.status === "running" ? "The run is asked to end, and is killed if it does not. Its work may stay unfinished." : "The run will not start.";
  return h(Risky, {title: `Cancel this run of ${runName(run)}?`, text, action: "Cancel the run", onConfirm: () => cancel(run)}, "Cancel run");
}

export const JobLink = ({name}) => h("a", {href: `#/jobs/${name}`}, name);

/** Elements with a text between them. */
export const joined = (elements, between = ", ") => elements.map((one, i) => h(Fragment, {key: i}, i > 0 && between, one));

const NAMED = 5; // runs with the names of their jobs, each of which takes a request

function RunLink({id}) {
  const {data: run} = useApi(`executions/${id}`, {topics: []});
  return h("a", {href: `#/runs/${id}`}, run ? runName(run) : "a run");
}

/** @param {{ids: string[]}} props */
export const RunLinks = ({ids}) =>
  h(Fragment, null, joined(ids.slice(0, NAMED).map((id) => h(RunLink, {key: id, id}))), ids.length > NAMED && ` and ${ids.length - NAMED} more`);

/** It stays open until the promise of `onConfirm` has settled, and shows a refusal: what that throws, or what `act` gets. `children` can be a function of that refusal. */
function Dialog({id, title, children, action, isReady = true, otherwise, isCautious = false, onConfirm, onClose}) {
  const ref = useRef(null);
  const safe = useRef(null);
  const [problem, setProblem] = useState(null);
  useEffect(() => {
    ref.current.showModal();
    if (isCautious && !ref.current.querySelector("input:not([type=checkbox])")) safe.current.focus();
  }, []);

  const submit = async () => {
    if (!action || !isReady) return; // Enter in a field submits a form without a button, too
    setProblem(null);
    let isRefused = false;
    const showRefusal = (error) => {
      isRefused = true;
      setProblem(error);
      return Boolean(ref.current?.open);
    };
    Object.assign(currentDecision(), {showRefusal});

    try {
      await onConfirm();
    } catch (error) {
      if (!showRefusal(error)) say(notDone(error), null, REFUSAL);
    }
    if (!isRefused) ref.current?.close();
  };
  return h("dialog", {ref, onClose, "aria-labelledby": id},
    h(Form, {onSubmit: submit, problem},
      h("h2", {id}, unbroken(title)),
      typeof children === "function" ? children(problem) : children,
      problem && h(NotDone, {problem}),
      h("div", {className: "actions"},
        action && h(Button, {primary: true, type: "submit", disabled: !isReady}, action),
        h(Button, {onClick: () => ref.current.close(), ref: safe}, otherwise),
      ),
    ),
  );
}

/** Asks before something that cannot simply be taken back. The text says what will happen. Without `action`, nothing can be confirmed. */
export const Confirm = ({otherwise = "Go back", ...props}) => h(Dialog, {id: "confirm", otherwise, isCautious: true, ...props});

/** A dialog with a form. */
export const Ask = (props) => h(Dialog, {id: "ask", otherwise: "Not now", ...props});

/** Terms with their texts, side by side. Entries that are false are left out. */
export const Facts = ({of}) => h("dl", {className: "facts"}, of.filter(Boolean).map(([term, text]) => h("div", {key: term}, h("dt", null, term), h("dd", null, text))));

/** The next times of a schedule, also on its own clock. @param {{times: string[], timezone: string, moved?: any[], now: number}} props */
export const NextTimes = ({times, timezone, moved = [], now}) =>
  h("ol", {className: "lines next5"},
    times.map((text, i) => {
      const t = Date.parse(text);
      const there = elsewhere(t, timezone);
      const from = moved.find((one) => Date.parse(one.time) === t)?.from;
      return h("li", {key: text},
        h("span", null, exactly(t, now)),
        i === 0 && h("span", {className: "quiet"}, coming(t, now)),
        from && h("span", {className: "quiet"}, `moved from ${day(Date.parse(from))}`),
        there && h("span", {className: "quiet"}, there),
      );
    }),
  );

/** The node sends status 404 also for what is outside of the caller's scope. */
function whyMissing() {
  const {grant, grants = [], tags, name_prefix: prefix} = server.caller ?? {};
  if (!prefix && Object.keys(tags || {}).length === 0) return "It was deleted, or has another name. ";
  if (grants.length > 1) return `You work as ${grant}. If it belongs to another of your teams, switch in the menu below the logo. Otherwise it was deleted, or has another name. `;
  return "It belongs to another team, was deleted, or has another name. ";
}

/** What a view shows before its first answer, and where there is none. */
export function Waiting({what, error, list = "jobs"}) {
  const [late, setLate] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setLate(true), 300);
    return () => clearTimeout(timer);
  }, []);
  if (error?.status === 404) return h(Title, {lead: h(Fragment, null, whyMissing(), h("a", {href: `#/${list}`}, "See the list"))}, `There is no ${what}`);
  if ([400, 422].includes(error?.status)) return h("p", {className: "problem", role: "alert"}, error.message);
  if (error)
    return h("p", {className: "problem", role: "alert"},
      `Could not load ${what}: ${error.status ? error.message : "no answer from the server"}. It is tried again every 30 s.`,
    );
  return late ? h("p", {className: "quiet"}, `Loading ${what}`) : null;
}

/** @param {string} name @param {Blob} content */
export function download(name, content) {
  const url = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), {href: url, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000);
}

/**
 * Copies text. Browsers allow it only over https or on this machine; elsewhere the text is selected for Ctrl+C.
 * @param {HTMLElement} element
 * @param {{text?: string, note?: string}} [options] `note` says what the copy lacks
 */
export async function copy(element, options = {}) {
  const {text = element.innerText, note = ""} = options;
  try {
    await navigator.clipboard.writeText(text);
    say(`Copied. ${note}`);
  } catch {
    getSelection().selectAllChildren(element);
    say(`The text is selected. Copy it with Ctrl+C. ${note}`);
  }
}

/** A value that follows another one once that has rested, so that not each key asks the server. */
export function useRested(value, ms = 150) {
  const [rested, setRested] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setRested(value), ms);
    return () => clearTimeout(timer);
  }, [value, ms]);
  return rested;
}
