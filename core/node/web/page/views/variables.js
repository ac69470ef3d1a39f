// Variables: values and secrets that jobs share.
import {Fragment, h, useRef, useState} from "../h.js";
import {call, manages, useApi} from "../api.js";
import {count} from "../words.js";
import {changed, DocumentForm, Field, keepingLines} from "../parts/form.js";
import {List, LISTED, served} from "../parts/lists.js";
import {Action, Check, Confirm, say} from "../parts/parts.js";

const MASK = "********"; // stands for a secret in answers, and keeps it in requests
const SHOWN = 200;

const cut = (text) => (text.length > SHOWN ? `${text.slice(0, SHOWN)}...` : text);
const use = (name) => h("code", null, `\${var:${name}}`);

function secrecy({unset, key}) {
  if (unset) return "secret without a value";
  return key ? "secret, never shown" : "secret, never shown, not encrypted";
}

/** Encrypts secrets with the first key of the nodes' file: the server does so for each secret that is stored. */
async function rotate(secrets) {
  let done = 0;
  for (const {name, version} of secrets) {
    const path = `variables/${encodeURIComponent(name)}`;
    const problem = await call("PUT", path, {value: MASK}, {headers: {"If-Match": `"${version}"`}}).then(() => null, (error) => error);
    if (problem && ![404, 412].includes(problem.status)) return say(`${done} of ${count(secrets.length, "secret")} are encrypted anew. ${name} is not: ${problem.message}`);
    done++; // also if somebody has just stored or deleted it
  }
  return say(`${count(done, "secret")} ${done === 1 ? "is" : "are"} encrypted anew.`);
}

function Rotate({secrets}) {
  const [isAsked, setAsked] = useState(false);
  const keys = [...new Set(secrets.map((one) => one.key).filter(Boolean))];
  return secrets.length > 0 && h(Fragment, null,
    h(Action, {needs: "editor", onClick: () => setAsked(true)}, "Change the key of secrets"),
    isAsked &&
      h(Confirm, {title: "Encrypt all secrets anew?", action: "Encrypt them anew", onConfirm: () => rotate(secrets), onClose: () => setAsked(false)},
        h("ul", null,
          h("li", null, `${count(secrets.length, "secret")} ${secrets.length === 1 ? "gets" : "get"} the first key of `, h("code", null, "secrets.key_file"), keys.length > 0 && `. In use: ${keys.join(", ")}`, "."),
          h("li", null, "Their values stay as they are. Afterwards no secret needs the other keys of the file."),
        ),
      ),
  );
}

export function Variables({now}) {
  const answer = useApi(`variables?limit=${LISTED}`, {topics: []});
  return h(List, {
    list: "variables",
    noun: "variable",
    lead: h(Fragment, null, "In the job form, choose a variable under Environment or Headers. A command reads it from its environment. In a file, write ", use("NAME"), " there."),
    answer,
    actions: h(Rotate, {secrets: (answer.data?.variables || []).filter((one) => one.secret && manages(one.tags || {}))}),
    columns: ["Variable", "Value", "Jobs", "Changed"],
    toRow: (one) => ({
      key: one.name,
      values: {Changed: one.updated_at},
      cells: [
        h("a", {href: `#/settings/variables/${one.name}`}, one.name),
        one.secret ? h("span", {className: "quiet"}, secrecy(one)) : h("code", null, cut(one.value)),
        served(one),
        changed(one, now),
      ],
    }),
  });
}

/** It has one line until somebody asks for more or pastes them, because Enter would add a line break that ruins a token. */
function Value({draft: {value, isKept}, error, onChange}) {
  const [isLong, setLong] = useState(false);
  const lines = value.split("\n").length;
  if (lines > 1 && !isLong) setLong(true);

  const help = lines > 1 ? `It has ${lines} lines.` : isKept && "It is not shown. Leave this empty to keep it.";
  const refocus = useRef(false); // the text area is a new element
  const paste = keepingLines((text) => {
    refocus.current = true;
    onChange(text);
  });
  const lengthen = () => {
    refocus.current = true;
    setLong(true);
  };
  return h(Fragment, null,
    h(Field, {label: "Value", error, help, rows: isLong ? 3 : 0, autoFocus: refocus.current, value, onPaste: paste, onChange: ({target}) => onChange(target.value)}),
    !isLong && h("p", {className: "examples"}, h("button", {type: "button", onClick: lengthen}, "Enter several lines")),
  );
}

export const Variable = ({name}) =>
  h(DocumentForm, {
    list: "variables",
    noun: "variable",
    name,
    lead: name && h(Fragment, null, "Use it as ", use(name), " in the environment or a header of a job."),
    fresh: {name: "", value: "", secret: false},
    toDraft: (one) => ({...one, value: one.secret ? "" : one.value, isKept: one.secret}),
    // Unless the user chooses, the server decides: a variable stays what it is, and the name of a new one counts.
    toBody: ({value, secret, isKept, isChosen}) => ({value: isKept && !value ? MASK : value, ...(isChosen && {secret})}),
    losing: ["Its value cannot be brought back."],
    children: ({draft, set, errorOf}) =>
      h(Fragment, null,
        h(Value, {draft, error: errorOf("value"), onChange: (value) => set({value})}),
        h(Check, {text: "Secret: stored encrypted, and never shown", checked: draft.secret, onChange: (secret) => set({secret, isChosen: true})}),
        !name && !draft.isChosen && h("p", {className: "quiet"}, "A name such as DB_PASSWORD also makes it a secret."),
      ),
  });
