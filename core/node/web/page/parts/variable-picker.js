// Puts a reference to a variable into a field, and stores a new secret without leaving the form.
import {createPortal, Fragment, h, useState} from "../h.js";
import {call, manages, ownTags, useApi} from "../api.js";
import {refusal} from "../document.js";
import {errorAt, Field, keepingLines} from "./form.js";
import {Ask, noted, say} from "./parts.js";

const NEW = "+"; // no variable has this name

function NewSecret({suggestion, text, onMade, onClose}) {
  const [name, setName] = useState(suggestion.toUpperCase().replace(/\W/g, "_"));
  const [value, setValue] = useState(text);
  const save = async () => {
    const body = {value, secret: true, tags: ownTags()};
    const made = await call("PUT", `variables/${encodeURIComponent(name)}`, body, {
      headers: {"If-None-Match": "*"},
    }).catch((error) => {
      throw error.code === "VERSION_MISMATCH" ? refusal("/name", "a variable has this name already") : error;
    });
    say(`The secret ${name} is saved.`, null, noted(made));
    onMade(name);
  };

  const dialog = h(Ask, {title: "New secret", action: "Save the secret", onConfirm: save, onClose}, (problem) =>
    h(
      Fragment,
      null,
      h(Field, {
        label: "Secret name",
        required: true,
        error: errorAt(problem, "name"),
        value: name,
        onChange: ({target}) => setName(target.value),
      }),
      h(Field, {
        label: "Secret value",
        help: "Chronos stores it encrypted, and never shows it again.",
        type: "password",
        autoComplete: "new-password",
        required: true,
        autoFocus: value.includes("\n"),
        error: errorAt(problem, "value"),
        value,
        onPaste: keepingLines(setValue),
        onChange: ({target}) => setValue(target.value),
      }),
    ),
  );
  // A form cannot contain a form, and React passes events through a portal.
  const keep = (event) => event.stopPropagation();
  return createPortal(h("div", {onSubmit: keep, onClose: keep}, dialog), document.body);
}

export const useVariables = () => useApi("variables?limit=1000", {topics: []}).data?.variables ?? [];

/** `onPick` gets the reference and the name. `suggestion` is the name of a new secret, and `text` its value. */
export function VariablePicker({label, suggestion, text = "", variables, onPick}) {
  const [isAdding, setAdding] = useState(false);
  const pick = (name) => onPick(`\${var:${name}}`, name);
  const choose = ({target}) => (target.value === NEW ? setAdding(true) : pick(target.value));
  return h(
    Fragment,
    null,
    h(
      "select",
      {className: "picker", "aria-label": `Use a secret: ${label}`, value: "", onChange: choose},
      h("option", {value: ""}, "Use a secret"),
      variables.map(({name, secret}) => h("option", {key: name, value: name}, secret ? name : `${name} (not secret)`)),
      manages() && h("option", {value: NEW}, "New secret"),
    ),
    isAdding && h(NewSecret, {suggestion, text, onMade: pick, onClose: () => setAdding(false)}),
  );
}
