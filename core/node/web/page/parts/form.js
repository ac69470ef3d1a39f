// Fields of forms, and the form of one document of the settings: a notifier, a variable, a calendar or a lock.
import {Fragment, h, useId, useState} from "../h.js";
import {call, manages, may, ownTags, useApi} from "../api.js";
import {labelLines, parseExact, readLabels} from "../document.js";
import {withEdit, withLineFeeds} from "../line-ends.js";
import {when} from "../words.js";
import {Back} from "./lists.js";
import {forgetDraft, OldDraft, useDraft} from "./draft.js";
import {act, Action, Button, Confirm, explain, Icon, noted, say, Title, Waiting} from "./parts.js";

/**
 * A control for a text, which keeps its line breaks and line ends. It has one line, unless `rows` asks for an area or the text needs one.
 * The event of `onChange` has only `target.value`.
 */
export function TextBox({value, rows = 0, type = undefined, onChange, ...rest}) {
  const stored = String(value ?? "");
  const shown = withLineFeeds(stored);
  const lines = shown.split("\n").length;
  const [isArea, setArea] = useState(false); // it stays one, because a new element would lose the focus
  if (lines > 1 && !isArea) setArea(true);

  const mark = /\r(?!\n)/.test(stored) && {"data-invisible": "", title: `Has invisible characters: ${stored}`};
  const common = {...rest, ...mark, value: shown, onChange: ({target}) => onChange({target: {value: withEdit(stored, target.value)}})};
  return isArea || rows > 0 ? h("textarea", {...common, rows: Math.min(20, Math.max(rows, lines))}) : h("input", {...common, type});
}

/** A field with its label, help and error. `children` gets the id and the attributes that name them. */
export function Field({label, help, error, children, ...rest}) {
  const id = useId();
  const common = {id, spellCheck: false, autoComplete: "off", "aria-invalid": Boolean(error), "aria-describedby": error || help ? `${id}-help` : undefined};
  return h("div", {className: "field"},
    h("label", {htmlFor: id}, label),
    children ? children(common) : h("value" in rest ? TextBox : "input", {...common, ...rest}),
    (error || help) && h("p", {id: `${id}-help`, className: error ? "problem" : "quiet"}, error || help),
  );
}

/** A list of texts, one a line. */
export const Lines = ({value, onChange, placeholder, required, ...rest}) =>
  h(Field, rest, (common) =>
    h("textarea", {...common, placeholder, required, rows: Math.max(1, value.length), value: value.join("\n"), onChange: (event) => onChange(event.target.value.split("\n"))}),
  );

/** What a person writes for a value. It counts while the value is the one that was made of it: others may change it, too. */
export function useWritten(value, toText) {
  const [written, setWritten] = useState({text: toText(value), of: JSON.stringify(value), wrong: ""});
  return [written.of === JSON.stringify(value) ? written : {text: toText(value), wrong: ""}, setWritten];
}

/** Lines that stand for a value, with the functions between the two. An unfinished text changes nothing. */
export function Parsed({value, toLines, fromLines, onChange, error, ...rest}) {
  const [{text, wrong}, setWritten] = useWritten(value, toLines);
  const set = (next) => {
    try {
      const made = fromLines(next);
      setWritten({text: next, of: JSON.stringify(made), wrong: ""});
      onChange(made);
    } catch (reason) {
      setWritten({text: next, of: JSON.stringify(value), wrong: `${reason.message}. Until then it is not saved.`});
    }
  };
  return h(Lines, {...rest, error: wrong || error, value: text, onChange: set});
}

/** A list of texts with a control for each, so that a text can be empty or have several lines. */
export function Items({label, help = "", error = undefined, value, onChange}) {
  const [added, setAdded] = useState(-1);
  const insert = (at) => {
    setAdded(at);
    onChange([...value.slice(0, at), "", ...value.slice(at)]);
  };
  const focus = (row) => {
    row?.firstChild.focus();
    setAdded(-1);
  };
  const row = (text, i) =>
    h("div", {key: i, className: "pair item", ref: i === added ? focus : undefined},
      h(TextBox, {"aria-label": `${label}, item ${i + 1}`, placeholder: "empty", spellCheck: false, rows: 1, value: text, onChange: ({target}) => onChange(value.map((one, k) => (k === i ? target.value : one)))}),
      h(Button, {"aria-label": `${label}: insert before item ${i + 1}`, title: "Insert an item above", onClick: () => insert(i)}, h(Icon, {of: "add"})),
      h(Button, {"aria-label": `${label}: remove item ${i + 1}`, title: "Remove", onClick: () => onChange(value.filter((_, k) => k !== i))}, h(Icon, {of: "remove"})),
    );
  return h("fieldset", {className: "field"},
    h("legend", null, label),
    value.map(row),
    h(Button, {"aria-label": `Add an item to ${label}`, onClick: () => insert(value.length)}, h(Icon, {of: "add"}), "Add an item"),
    (error || help) && h("p", {className: error ? "problem" : "quiet"}, error || help),
  );
}

/** A list of short texts, one a line. If a text is blank or has several lines, each gets its own control. `hint` follows the label of the lines. */
export function Texts({label, hint = "one per line", value, ...rest}) {
  const [hasItems, setHasItems] = useState(false);
  if (!hasItems && value.some((text) => /^\s*$|[\r\n]/.test(text))) setHasItems(true);
  if (hasItems) return h(Items, {label, value, ...rest});
  return h(Parsed, {label: `${label}, ${hint}`, value, toLines: (all) => all, fromLines: (lines) => lines.filter((line) => line.trim()), ...rest});
}

/** A list of names, one a line. */
export const Names = (props) => h(Parsed, {toLines: (all) => all || [], fromLines: (all) => all.map((one) => one.trim()).filter(Boolean), ...props});

export const Choice = ({legend, name, options, chosen, onChange, inLines = false}) =>
  h("fieldset", {className: inLines ? "field options in-lines" : "field options"},
    h("legend", null, legend),
    options.map(([one, text]) =>
      h("label", {key: one}, h("input", {type: "radio", name, checked: chosen === one, onChange: () => onChange(one)}), text),
    ),
  );

/** Options of an executor without a form of its own, as JSON. An unfinished text changes nothing. */
export function Options({config, onChange, error}) {
  const [{text, wrong}, setWritten] = useWritten(config, (value) => JSON.stringify(value, null, 2));
  const set = ({target}) => {
    try {
      const made = parseExact(target.value);
      setWritten({text: target.value, of: JSON.stringify(made), wrong: ""});
      onChange(made);
    } catch {
      setWritten({text: target.value, of: JSON.stringify(config), wrong: "This is not JSON yet, so it is not saved."});
    }
  };
  return h(Field, {label: "Its options, as JSON", error: wrong || error}, (common) => h("textarea", {...common, rows: 8, value: text, onChange: set}));
}

/** Whether a JSON pointer is that of the field with this path, or of a part of it. */
export const isAt = (pointer, path) => `${pointer}/`.startsWith(`/${path.replace(/\/$/, "")}/`);

/** The errors at a field and its parts. */
export const errorAt = (problem, name) =>
  problem?.errors?.filter((one) => isAt(one.field, name)).map((one) => one.message).join("; ") || undefined;

/** Who changed a document, and when. */
export const changed = (one, now) => `${when(Date.parse(one.updated_at), now)}${one.updated_by ? ` by ${one.updated_by}` : ""}`;

/** Somebody else has made or changed the document since this form was opened. */
const Raced = ({noun, name, onMine, onTheirs}) =>
  h("div", {className: "notice", role: "alert"},
    h("p", null, h("strong", null, name ? `Somebody has changed this ${noun} meanwhile.` : `There is a ${noun} with this name already.`), " Your text is not saved yet."),
    h("div", {className: "actions"},
      name && h(Button, {onClick: onMine}, "Keep my text, to save it over theirs"),
      name && h(Button, {onClick: onTheirs}, "Drop mine, show theirs"),
    ),
  );

const same = (document) => document;

/**
 * The form of a document. `list` and `noun` name its kind, `fresh` is what a new one begins with, and `losing` what deleting it does.
 * `toDraft` makes of the document what the fields hold, `toBody` the way back. `children` gets the draft, `set(values)` and `errorOf(field)`.
 * The form adds the field for the tags, with the help `unlabelled`. `needs` is the role that may change it.
 */
export function DocumentForm({list, noun, name, lead = null, fresh, losing, toDraft = same, toBody = same, unlabelled = "Empty: all jobs may use it.", needs = "editor", actions = null, children}) {
  const path = `${list}/${encodeURIComponent(name)}`;
  const {data: stored, error: missing} = useApi(name ? path : null, {topics: []});
  const place = `${list}/${name || ""}`;
  const [edit, setEdit, isOld] = useDraft(place); // {base, draft}: what was read when the first key was pressed, and what it has become
  const [problem, setProblem] = useState(null);
  const [isLeaving, setLeaving] = useState(false);
  const base = edit?.base || (name ? stored : {...fresh, tags: ownTags()});
  if (!base) return h(Waiting, {what: `${noun} ${name}`, error: missing, list: `settings/${list}`});
  const draftOf = (one) => ({...toDraft(one), labels: labelLines(one.tags)});
  const draft = {...draftOf(base), ...edit?.draft};
  const isOwn = may(needs) && manages(base.tags || {});
  const set = (values) => setEdit({base, draft: {...draft, ...values}});
  const save = async (event) => {
    event.preventDefault();
    setProblem(null);
    const headers = base.version ? {"If-Match": `"${base.version}"`} : {"If-None-Match": "*"};
    try {
      const own = name || draft.name;
      const saved = await call("PUT", `${list}/${encodeURIComponent(own)}`, {...(await toBody(draft)), tags: readLabels(draft.labels)}, {headers});
      forgetDraft(place);
      say(`${own} is saved.`, null, noted({...saved}));
      location.hash = `#/settings/${list}`;
    } catch (error) {
      setProblem(error);
    }
  };
  const meet = (choose) => async () => {
    const theirs = await call("GET", path);
    setProblem(null);
    setEdit({base: theirs, draft: choose(theirs)});
  };
  const remove = () =>
    act("DELETE", path, undefined, (answer) => {
      forgetDraft(place);
      location.hash = `#/settings/${list}`;
      say(`${name} is deleted.`, null, noted(answer ?? {}));
    });
  const isRaced = problem?.code === "VERSION_MISMATCH";
  return h(Fragment, null,
    h(Back, {list}),
    h(Title, {lead, actions: name && isOwn && h(Fragment, null, actions, h(Action, {needs: "editor", onClick: () => setLeaving(true)}, "Delete"))}, name || `New ${noun}`),
    isOld && h(OldDraft, {onDrop: () => setEdit(null)}),
    isRaced && h(Raced, {noun, name, onMine: meet(() => draft), onTheirs: meet(draftOf)}),
    h("form", {className: "form", onSubmit: save},
      h("fieldset", {disabled: !isOwn},
        !name && h(Field, {label: "Name", required: true, autoFocus: true, value: draft.name, error: errorAt(problem, "name"), onChange: (event) => set({name: event.target.value})}),
        children({draft, set, errorOf: (one) => errorAt(problem, one)}),
        h(Lines, {label: "Only for jobs with these tags, one per line", help: unlabelled, placeholder: "team=backend", value: draft.labels, error: errorAt(problem, "tags"), onChange: (labels) => set({labels})}),
      ),
      problem && !isRaced && h("p", {className: "field problem", role: "alert"}, `Not saved. ${explain(problem)}`),
      h("div", {className: "actions"},
        isOwn && h(Action, {needs: "editor", primary: true, type: "submit"}, "Save"),
        h("a", {className: "button", href: `#/settings/${list}`, onClick: () => forgetDraft(place)}, isOwn ? "Cancel" : "Back to the list"),
      ),
    ),
    isLeaving &&
      h(Confirm, {title: `Delete ${name}?`, action: `Delete ${name}`, onConfirm: remove, onClose: () => setLeaving(false)},
        h("ul", null, [].concat(losing).map((line) => h("li", {key: line}, line))),
      ),
  );
}
