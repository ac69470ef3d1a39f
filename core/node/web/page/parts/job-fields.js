// The job fields that need no form of their own. A new field of the node appears here by itself.
import {h} from "../h.js";
import {valueAt, withValue} from "../edits.js";
import {Control, Folded} from "./controls.js";
import {PIPELINE_FIELDS} from "./declarations.js";
import {ParsedText} from "./form.js";
import {Check} from "./parts.js";
import {readComingTime} from "./times.js";

export const ALERTS = ["notify_after_failures", "notify_after", "warn_after", "max_silence"];
export const RETRIES = ["retry_policy/max_attempts", "retry_policy/initial_interval"];

/** The editor has a form for each of these, or they make no sense in it. */
const ELSEWHERE = [
  ...ALERTS,
  ...RETRIES,
  ...PIPELINE_FIELDS,
  ...[
    "name",
    "description",
    "schedule",
    "timezone",
    "own_timezone",
    "executor",
    "config",
    "timeout",
    "concurrency",
    "notify",
    "tags",
  ],
  ...[
    "placement",
    "rollout",
    "autonomous",
    "exclude",
    "only",
    "on_excluded",
    "locks",
    "depends_on",
    "start_when",
    "deadline",
    "expect",
    "ping",
  ],
  ...["hook", "watched", "cron_entry", "changing", "previous_name"],
];

const pathOf = (field) => field.pointer.slice(1);
const isWithin = (field, path) => `${pathOf(field)}/`.startsWith(`${path}/`);
const withoutMarkup = (text) => text.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").replace(/`/g, "");

/** The node reads a date when it saves the job, in the zone that the job has then. Words such as "tomorrow 9:00" count from now. */
function Time({of: {label, help, pointer}, timezone, value, error, onChange}) {
  const fromText = (text) => (/^\d{4}-/.test(text) ? text : readComingTime(text, pointer, {timezone}));
  const placeholder = "such as tomorrow 9:00 or 2030-01-31 18:00";
  return h(ParsedText, {label, help, placeholder, error, value, toText: (time) => time ?? "", fromText, onChange});
}

/** `form` has the job, `setJob`, the described fields, `errorOf` and `notesOf`. */
export function JobFields({paths, form: {job, setJob, described, errorOf, notesOf}, hasHelp = true}) {
  return paths
    .flatMap((path) => described.filter((field) => pathOf(field) === path))
    .map((field) => {
      const path = pathOf(field);
      const of = {
        ...field,
        help: hasHelp && withoutMarkup(field.help),
        list: ["list", "names"].includes(field.type),
        map: field.type === "map",
        secret: path === "hook/secret",
        type: ["map", "other"].includes(field.type) ? "json" : field.type,
      };
      const keptHook = job.hook && {hook: {}}; // an empty hook is still a hook
      const onChange = (value) => setJob({...keptHook, ...withValue(job, path.split("/"), value)});
      return h(field.type === "time" ? Time : Control, {
        key: path,
        timezone: job.timezone ?? job.round_timezone,
        of,
        value: valueAt(job, path.split("/")),
        error: errorOf(path),
        errorIn: (part) => errorOf(`${path}/${part}`),
        notes: notesOf(path),
        onChange,
      });
    });
}

export function HookFields({form}) {
  const {job, setJob, described, errorOf} = form;
  const paths = described.map(pathOf).filter((path) => path.startsWith("hook/"));
  return (
    paths.length > 0 &&
    h(
      Folded,
      {title: "Incoming webhook", isNeeded: Boolean(job.hook || errorOf("hook"))},
      h(Check, {
        text: "Give the job a URL at which GitHub or another service starts it",
        checked: Boolean(job.hook),
        onChange: (isOn) => setJob({...job, hook: isOn ? {} : undefined}),
      }),
      job.hook && h(JobFields, {paths, form}),
    )
  );
}

export function OtherFields({form}) {
  const {job, described, errorOf} = form;
  const isGroup = (field) => described.some((other) => other.pointer.startsWith(`${field.pointer}/`));
  const leftOut = job.ping ? [...ELSEWHERE, "retry_policy"] : ELSEWHERE;
  const paths = described
    .filter((field) => !field.read_only && !isGroup(field) && !leftOut.some((path) => isWithin(field, path)))
    .map(pathOf);
  return h(
    Folded,
    {title: "Advanced: missed runs, backoff, start and end dates", isNeeded: Boolean(errorOf(...paths))},
    h(JobFields, {paths, form}),
  );
}
