// The control for a value that the node describes: a job field, or an option of an executor.
// An empty control means that the value is not set. Text that is no valid value goes to the node, which says why.
import {Fragment, h, useContext, useState} from "../h.js";
import {parseExact} from "../document.js";
import {Unfinished} from "./draft.js";
import {Field, Items, TextBox, useWritten} from "./form.js";
import {Button, Check, Icon} from "./parts.js";
import {invalidIf} from "./save.js";
import {valueText} from "./values.js";
import {useVariables, VariablePicker} from "./variable-picker.js";

const EXAMPLES = {
  duration: "such as 10m",
  size: "such as 512MiB",
  json: "JSON or text",
};

function read(type, text) {
  const isNumber = ["int", "integer", "number"].includes(type);
  const isJson = type === "json" || (type === "text_or_list" && text.startsWith("["));
  try {
    return isNumber || isJson ? parseExact(text) : text;
  } catch {
    return text;
  }
}

function write(type, value) {
  if (value === undefined) return "";
  const needsQuotes = typeof value === "string" && read(type, value) !== value;
  return needsQuotes ? JSON.stringify(value) : valueText(value);
}

/** A reference follows the text of a value, with a blank after a word such as "Bearer". It replaces only a mask, or another reference at the end. */
function withReference(text, reference) {
  const kept = text.replace(/(\*{8}|\$\{var:\w+\})$/, "");
  return /^(Bearer|Basic|Token)$/i.test(kept) ? `${kept} ${reference}` : kept + reference;
}

function Pairs({of: {label, help, type, noun = `${label} entry`}, value, error, isRefused, onChange}) {
  const variables = useVariables();
  const [{text: rows}, setWritten] = useWritten(value, (map) =>
    Object.entries(map ?? {}).map(([name, one]) => [name, write(type, one)]),
  );
  const [added, setAdded] = useState(-1);
  const isStored = (name) => Object.hasOwn(value ?? {}, name); // a JSON pointer can be empty, or end with a blank
  const setRows = (next) => {
    const named = next
      .filter(([name]) => isStored(name) || name.trim())
      .map(([name, text]) => [isStored(name) ? name : name.trim(), read(type, text)]);
    const map = named.length > 0 ? Object.fromEntries(named) : undefined;
    setWritten({text: next, of: JSON.stringify(map)});
    onChange(map);
  };
  const add = () => {
    setAdded(rows.length);
    setRows([...rows, ["", ""]]);
  };

  const row = (pair, i) => {
    const [name, text] = pair;
    const which = `${noun} ${i + 1}`;
    const set = (...next) => setRows(rows.map((one, k) => (k === i ? next : one)));
    const isTwice = name && rows.slice(0, i).some(([other]) => other.trim() === name.trim());
    return h(
      "div",
      {key: i, className: "pair"},
      h("input", {
        ref: invalidIf(isTwice ? "This name is in the list twice." : ""),
        "aria-label": `Name of ${which}`,
        placeholder: "name",
        spellCheck: false,
        required: text !== "" && !isStored(name),
        autoFocus: i === added,
        value: name,
        onChange: ({target}) => set(target.value, text),
      }),
      h(TextBox, {
        "aria-label": `Value of ${which}`,
        "aria-invalid": isRefused(name.trim()),
        placeholder: "value",
        spellCheck: false,
        rows: 1,
        value: text,
        onChange: ({target}) => set(name, target.value),
      }),
      type === "string" &&
        h(VariablePicker, {
          label: which,
          suggestion: name,
          variables,
          onPick: (reference, own) => set(name || own, withReference(text, reference)),
        }),
      h(
        Button,
        {"aria-label": `Remove ${which}`, onClick: () => setRows(rows.filter((_, k) => k !== i))},
        h(Icon, {of: "remove"}),
      ),
    );
  };
  return h(
    "fieldset",
    {className: "field"},
    h("legend", null, label),
    rows.map(row),
    h(Button, {onClick: add}, h(Icon, {of: "add"}), `Add ${noun}`),
    (error || help) && h("p", {className: error ? "problem" : "quiet"}, error || help),
  );
}

function Secret({attributes, label, name, onChange}) {
  const variables = useVariables();
  return h(
    "div",
    {className: "pair"},
    h(TextBox, {
      ...attributes,
      type: attributes.value.startsWith("${") || name.endsWith("url") ? "text" : "password",
      autoComplete: "new-password",
    }),
    // The whole text is the secret, so a new variable takes it over.
    h(VariablePicker, {
      label,
      suggestion: name,
      text: /\*{8}|\$\{/.test(attributes.value) ? "" : attributes.value,
      variables,
      onPick: (reference) => onChange(reference),
    }),
  );
}

function Text({of: {name, label, help, type, required, secret, rows = 0, default: preset}, value, error, onChange}) {
  const [{text}, setWritten] = useWritten(value, (one) => write(type, one));
  const set = ({target}) => {
    const made = target.value === "" ? undefined : read(type, target.value);
    setWritten({text: target.value, of: JSON.stringify(made)});
    onChange(made);
  };

  return h(Field, {label, help, error}, (common) => {
    const attributes = {
      ...common,
      required,
      value: text,
      placeholder: write(type, preset ?? undefined) || EXAMPLES[type],
      onChange: set,
    };
    if (secret) return h(Secret, {attributes, label, name, onChange});
    return h(TextBox, {...attributes, rows});
  });
}

function Select({
  of: {label, help, required, choices, choice_labels: labels, default: preset},
  value,
  error,
  onChange,
}) {
  const all = value === undefined || choices.includes(value) ? choices : [...choices, valueText(value)];
  return h(Field, {label, help, error}, (common) =>
    h(
      "select",
      {...common, required, value: value ?? preset ?? "", onChange: ({target}) => onChange(target.value || undefined)},
      !preset && h("option", {value: ""}, required ? "Choose" : "Default"),
      all.map((one, i) => h("option", {key: one, value: one}, labels?.[i] ?? one)),
    ),
  );
}

function Switch({of: {label, help, required, default: preset}, value, error, onChange}) {
  const set = (isOn) => onChange(isOn === Boolean(preset) && !required ? undefined : isOn);
  return h(
    "div",
    {className: "field"},
    h(Check, {text: label, checked: Boolean(value ?? preset), onChange: set}),
    (error || help) && h("p", {className: error ? "problem" : "quiet"}, error || help),
  );
}

/** A switch whose default the form does not know. `unset` says where it comes from. */
function OpenSwitch({of: {label, help, unset}, value, error, onChange}) {
  const set = ({target}) => onChange(target.value ? target.value === "true" : undefined);
  return h(Field, {label, help, error}, (common) =>
    h(
      "select",
      {...common, value: String(value ?? ""), onChange: set},
      h("option", {value: ""}, unset),
      h("option", {value: "true"}, "Yes"),
      h("option", {value: "false"}, "No"),
    ),
  );
}

function List({of: {label, help, type}, value, error, isRefused, onChange}) {
  const [{text: texts}, setWritten] = useWritten(value, (all) => [].concat(all ?? []).map((one) => write(type, one)));
  const set = (next) => {
    const made = next.length > 0 ? next.map((text) => read(type, text)) : undefined;
    setWritten({text: next, of: JSON.stringify(made)});
    onChange(made);
  };
  return h(Items, {label, help, error, isRefused, value: texts, onChange: set});
}

function controlFor({type, list, map, choices, unset}) {
  if (unset) return OpenSwitch;
  if (map) return Pairs;
  if (list) return List;
  if (choices) return Select;
  return ["bool", "boolean"].includes(type) ? Switch : Text;
}

/** `of` is the description. `notes` appear below the control. `errorIn` gives the error at a part of a JSON pointer: a key or an index. */
export function Control({of, value, error, errorIn = (_part) => undefined, notes = null, onChange}) {
  const isRefused = (key) => key !== "" && Boolean(errorIn(String(key).replaceAll("~", "~0").replaceAll("/", "~1")));
  return h(Fragment, null, h(controlFor(of), {of, value: value ?? undefined, error, isRefused, onChange}), notes);
}

/**
 * A closed part of a form. It opens when `isNeeded` becomes true, and only the person closes it.
 * Fields that may have a text stay in the closed part, so that an invalid one still blocks the form.
 */
export function Folded({title, isNeeded = false, children}) {
  const hasUnfinished = useContext(Unfinished)?.size > 0;
  const [isOpen, setOpen] = useState(isNeeded);
  const [hasFields, setHasFields] = useState(hasUnfinished);
  const [wasNeeded, setWasNeeded] = useState(isNeeded);
  if (isOpen && !hasFields) setHasFields(true);
  if (isNeeded !== wasNeeded) {
    setWasNeeded(isNeeded);
    setOpen(isOpen || isNeeded);
  }
  return h(
    "details",
    {className: "field", open: isOpen, onToggle: ({currentTarget}) => setOpen(currentTarget.open)},
    h("summary", null, title),
    hasFields && children,
  );
}
