// The form of an executor's options, from the node's description of them.
import {Fragment, h, useState} from "../h.js";
import {useApi} from "../api.js";
import {valueAt, withValue} from "../edits.js";
import {Control, Folded} from "./controls.js";
import {Options} from "./form.js";

/** Most jobs of these executors need only these options. Any other executor shows the first ones that it declares. */
const COMMON = {
  shell: ["command", "strict", "env", "cwd", "user"],
  http: ["url", "method", "headers", "body"],
  smtp: ["host", "from", "to", "subject", "body"],
  kubernetes: ["image", "command", "namespace", "env"],
  ssh: ["host", "user", "command", "key", "host_key"],
  container: ["image", "exec", "start", "args"],
};
const FIRST = 6;
const NOUNS = {env: "variable", headers: "header"};
const LONG = ["command", "query", "statement", "script"];

/** What the description does not say about the look of an option. */
function refine(option, executor, config, isStored) {
  const {name, label, type, content, required} = option;
  // A command that an earlier release has stored lacks the option, and is not strict. So the box writes both values.
  if (["shell", "kubernetes"].includes(executor) && name === "strict")
    return {
      ...option,
      label: label || name,
      help: option.help.replace(/ Default.*/, ""),
      default: !isStored,
      required: true,
      path: [name],
    };
  return {
    ...option,
    label: label || name,
    help: type === "bool" ? option.help?.replace(/ Default: (true|false)\.$/, "") : option.help, // the box shows its state
    noun: NOUNS[name],
    type: name === "command" && type === "json" ? "text_or_list" : type, // the command "true" is no boolean
    rows: content || type === "json" || LONG.includes(name) ? 3 : 0,
    required: required || (executor === "shell" && name === "command" && !config.argv),
    path: name.split("."),
  };
}

function Described({executor, described, config, isStored = false, errorOf, notesOf = (_path) => null, onChange}) {
  const options = described.map((one) => refine(one, executor, config, isStored));
  const isSet = (option) => valueAt(config, option.path) !== undefined;
  const [setAtFirst] = useState(() => options.filter(isSet).map(({name}) => name)); // no control moves while a person types
  const offered = options.filter((one) => !one.deprecated || setAtFirst.includes(one.name));

  const common = COMMON[executor] ?? offered.slice(0, FIRST).map(({name}) => name);
  const usual = setAtFirst.includes("argv")
    ? ["argv", ...common.filter((name) => !["command", "strict"].includes(name))]
    : common;
  const names = new Set([...usual, ...described.filter((one) => one.required).map(({name}) => name), ...setAtFirst]);
  const first = [...names].flatMap((name) => offered.filter((one) => one.name === name));
  const others = offered.filter((one) => !names.has(one.name));

  const pointer = (option) => `config/${option.path.join("/")}`;
  const control = (option) =>
    h(Control, {
      key: option.name,
      of: option,
      value: valueAt(config, option.path),
      error: errorOf(pointer(option)),
      errorIn: (part) => errorOf(`${pointer(option)}/${part}`),
      notes: notesOf(pointer(option)),
      onChange: (value) => onChange(withValue(config, option.path, value) ?? {}, option.name),
    });
  const unknown = Object.keys(config ?? {}).filter((key) => !options.some((one) => one.path[0] === key)); // a new version has dropped them
  const isPlaced = options.some((one) => errorOf(pointer(one)));
  return h(
    Fragment,
    null,
    unknown.map((key) =>
      h(
        "p",
        {key, className: "field problem"},
        `The executor has no option ${key}. `,
        h(
          "button",
          {type: "button", onClick: () => onChange(withValue(config, [key], undefined) ?? {}, key)},
          `Remove ${key}`,
        ),
      ),
    ),
    first.map(control),
    !isPlaced && errorOf("config") && h("p", {className: "field problem"}, errorOf("config")),
    others.length > 0 &&
      h(
        Folded,
        {title: "More options", isNeeded: others.some((one) => isSet(one) || errorOf(pointer(one)))},
        others.map(control),
      ),
  );
}

/** `onChange` gets the new config and the name of the option. `errorOf` and `notesOf` take a path such as "config/env". `without` lists options to leave out. `isStored`: the config is as a node has returned it. */
export function ExecutorOptions(props) {
  const {executor, config, errorOf, onChange, without = []} = props;
  const {data, error} = useApi(`executors/${encodeURIComponent(executor)}?cluster=true`, {topics: [], everyMs: 600000});
  const described = data?.config.options.filter(({name}) => !without.includes(name));
  if (data) return h(Described, {key: executor, described, ...props});
  if (!error) return h("p", {className: "field quiet", "aria-busy": true}, "Loading the options");
  return h(Options, {config, error: errorOf("config"), onChange}); // this node lacks the plugin
}
