// Where a job runs, in its form: on nodes or on hosts, and how a rollout goes over its hosts.
import {Fragment, h} from "../h.js";
import {may} from "../api.js";
import {labelLines, readPlacement, withOption, writePlacement} from "../document.js";
import {Choice, Field, Names, Parsed} from "./form.js";
import {Check} from "./parts.js";
import {readTags} from "./typed.js";

const WHERE = [
  ["any", "One of the nodes"],
  ["all", "Each of them"],
  ["node", "A node that I name"],
  ["spread", "The least loaded node"],
  ["leader", "The leader"],
  ["host", "One host"],
  ["hosts", "Each host that matches"],
];
/** Name, label, default and help. */
const ROLLOUT = [
  ["at_once", "Hosts at once", "all", "Such as 5 or 10%."],
  ["first", "Canary hosts, which go first", "0", "The others start once these have succeeded."],
  ["stop_after", "Stop after failed hosts", "never", "Such as 2 or 5%."],
  ["spread", "Spread the starts over", "0s", "Each host has its own offset."],
  ["wait_between", "Wait between hosts", "0s", "After a host has finished."],
  ["wait_for_absent", "Wait for an absent host", "1h", "Never beyond the next due time."],
];

const PACE = ["at_once", "stop_after"]; // their default is 1 with `reboots`

const optionsOf = (where) => ({hosts: ROLLOUT, host: ROLLOUT.slice(-1)})[where] || [];

const isKept = (where, option) => (option === "reboots" ? where === "hosts" : optionsOf(where).some(([one]) => one === option));

const Reboots = ({job, setJob, error}) =>
  h("div", {className: "field"},
    h(Check, {text: "The command reboots its host", checked: Boolean(job.rollout?.reboots), onChange: (isOn) => setJob({...job, rollout: withOption(job.rollout, "reboots", isOn || "")})}),
    h("p", {className: error ? "problem" : "quiet"}, error || "A host counts as running until it is back. It fails if it is not back within the timeout."),
  );

const Autonomous = ({job, setJob, error}) =>
  h("div", {className: "field"},
    h(Check, {text: "Autonomous: the host runs it, also without the cluster", checked: Boolean(job.autonomous), onChange: (isOn) => setJob({...job, autonomous: isOn || undefined})}),
    h("p", {className: error ? "problem" : "quiet"}, error || "It needs one host by its whole name, or each host that matches. It cannot have locks, wait for other jobs, or limit a rollout."),
  );

/** An autonomous job has only `spread`. Another option stays while it has a value, so that its refusal has a place. */
const Rollout = ({where, isAutonomous, rollout, onChange, errorOf}) =>
  h("div", {className: "row"},
    optionsOf(where).filter(([name]) => !isAutonomous || name === "spread" || rollout?.[name] !== undefined).map(([name, label, placeholder, help]) =>
      h(Field, {key: name, label, placeholder: rollout?.reboots && PACE.includes(name) ? "1" : placeholder, help, value: rollout?.[name] ?? "", error: errorOf(`rollout/${name}`), onChange: ({target}) => onChange(withOption(rollout, name, target.value))}),
    ),
  );

export function Placement({job, setJob, errorOf}) {
  const chosen = readPlacement(job.placement);
  const {where, tags, hosts, scope} = chosen;
  const isOnHosts = where.startsWith("host");
  const change = (name) => (value) => {
    const next = {...chosen, [name]: value};
    const kept = Object.entries(job.rollout || {}).filter(([option]) => name !== "where" || isKept(next.where, option));
    setJob({...job, placement: writePlacement(next), autonomous: next.where.startsWith("host") ? job.autonomous : undefined, rollout: kept.length > 0 ? Object.fromEntries(kept) : undefined});
  };
  if (job.cron_entry) return h("p", {className: "field quiet"}, `It runs on ${job.autonomous ? "each" : "any"} host that has adopted its line. Adopt and release change these hosts.`);
  const labels = {toLines: labelLines, fromLines: readTags};
  return h(Fragment, null,
    h(Choice, {legend: "Runs on", name: "where", options: WHERE, chosen: where, onChange: change("where")}),
    isOnHosts &&
      h(Names, {label: "Names of the hosts, one per line", placeholder: "web-*", help: `* stands for any text, and !web-3 leaves a host out.${where === "host" ? " The least loaded host that matches gets the run." : ""}`, value: hosts, error: errorOf("placement"), onChange: change("hosts")}),
    where === "any" && h("p", {className: "field quiet"}, "A command stays on the node of its first success, and moves only if that node stays down or drained."),
    where === "node" &&
      h(Field, {label: "Name of the node", placeholder: "chronos-1", help: "Runs wait while this node is down or drained.", value: chosen.node, error: errorOf("placement"), onChange: ({target}) => change("node")(target.value.trim())}),
    where !== "leader" && (where !== "node" || job.placement.tags) &&
      h(Parsed, {...labels, label: `Only ${isOnHosts ? "hosts" : "nodes"} with these tags, one per line`, placeholder: "zone=b", value: tags, error: !isOnHosts && errorOf("placement"), onChange: change("tags")}),
    isOnHosts && may("editor", true) && // the API fills in the scope of other callers
      h(Parsed, {...labels, label: "Only hosts that are for this scope", placeholder: "team=web", help: "Only administrators may leave it empty.", value: scope, onChange: change("scope")}),
    (isOnHosts || job.autonomous) && h(Autonomous, {job, setJob, error: errorOf("autonomous")}),
    isOnHosts && h(Rollout, {where, isAutonomous: job.autonomous, rollout: job.rollout, errorOf, onChange: (rollout) => setJob({...job, rollout})}),
    where === "hosts" && (!job.autonomous || job.rollout?.reboots) && h(Reboots, {job, setJob, error: errorOf("rollout/reboots")}),
  );
}
