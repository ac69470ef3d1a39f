// Fields of forms, and the form of one document of the settings: a notifier, a variable, a calendar or a lock.
import {Fragment, h, useContext, useEffect, useId, useLayoutEffect, useRef, useState} from "../h.js";
import {call, manages, may, ownTags, useApi} from "../api.js";
import {locatedIn} from "../corrections.js";
import {labelLines, parseExact} from "../document.js";
import {withEdit, withLineFeeds} from "../line-ends.js";
import {asSentence, when} from "../words.js";
import {Back} from "./lists.js";
import {forgetDraft, KeepUnfinished, OldDraft, Unfinished, useDraft} from "./draft.js";
import {ConfirmChange} from "./effects.js";
import {Action, Button, Icon, NotDone, noted, say, Title, Waiting} from "./parts.js";
import {Form, invalidIf} from "./save.js";
import {readTags} from "./typed.js";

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

/**
 * A field with its label, help and error. `children` gets the id and the attributes that name them.
 * `error` is the node's refusal. `wrong` is an error that the page has found: it blocks the form.
 */
export function Field({label, help, error: refused, wrong = "", children, ...rest}) {
  const id = useId();
  const error = wrong || refused;
  const common = {id, spellCheck: false, autoComplete: "off", "aria-invalid": Boolean(error), "aria-describedby": error || help ? `${id}-help` : undefined};
  useLayoutEffect(() => invalidIf(wrong)(document.getElementById(id)));
  return h("div", {className: "field"},
    h("label", {htmlFor: id}, label),
    children ? children(common) : h("value" in rest ? TextBox : "input", {...common, ...rest}),
    (error || help) && h("p", {id: `${id}-help`, className: error ? "problem" : "quiet"}, error || help),
  );
}

/** For `onPaste` of a control with one line, which would drop the line breaks of a private key. `setText` gets the text with them. */
export const keepingLines = (setText) => (event) => {
  const {target, clipboardData} = event;
  const text = withLineFeeds(clipboardData.getData("text"));
  if (target.tagName !== "INPUT" || !text.includes("\n")) return;

  // A line break at the end of one line comes from copying it, and is no part of the value.
  const kept = text.trim().includes("\n") ? text : text.replace(/^\n+|\n+$/g, "");
  event.preventDefault();
  setText(target.value.slice(0, target.selectionStart) + kept + target.value.slice(target.selectionEnd));
};

/** A list of texts, one a line. `control` has further attributes of the text area. */
export const Lines = ({value, onChange, placeholder, required, control = {}, ...rest}) =>
  h(Field, rest, (common) =>
    h("textarea", {...common, ...control, placeholder, required, rows: Math.max(1, value.length), value: value.join("\n"), onChange: (event) => onChange(event.target.value.split("\n"))}),
  );

/** What a person writes for a value. It counts while the value is the one that was made of it: others may change it, too. */
export function useWritten(value, toText) {
  const [written, setWritten] = useState({text: toText(value), of: JSON.stringify(value), wrong: ""});
  return [written.of === JSON.stringify(value) ? written : {text: toText(value), wrong: ""}, setWritten];
}

/**
 * A text that stands for a value. While `fromText` throws, the value stays and the field is invalid, which blocks the form.
 * `fromText` may return a promise; the form then waits for it. Returns the text, its setter, its error, and the attributes of its control.
 */
function useParsed({label, value, toText, fromText, onChange}) {
  const [own] = useState(() => new Map());
  const unfinished = useContext(Unfinished) ?? own;
  const [written, setWritten] = useWritten(value, toText);
  const newest = useRef(null); // the form changes while the node reads
  newest.current = {value, onChange};

  const leave = (text, more) => {
    const entry = {text, of: JSON.stringify(toText(newest.current.value)), wrong: "", ...more};
    unfinished.set(label, entry);
    setWritten((old) => ({...old}));
    newest.current.onChange(newest.current.value); // the form has a draft from now on
    return entry;
  };
  const take = (text, made) => {
    unfinished.delete(label);
    setWritten({text, of: JSON.stringify(made), wrong: ""});
    newest.current.onChange(made);
  };
  const refuse = (text, reason) => {
    const isUnread = reason instanceof TypeError || reason.status === 401 || reason.status >= 500; // fetch throws a TypeError
    const wrong = isUnread ? "The server has not read this text. Please try again." : asSentence(reason.errors?.[0]?.message ?? reason.message);
    return leave(text, {wrong, isUnread});
  };
  const set = (text) => {
    let made;
    try {
      made = fromText(text);
    } catch (reason) {
      return refuse(text, reason);
    }
    if (!(made instanceof Promise)) return take(text, made);

    const entry = leave(text, {isReading: true});
    const isNewest = () => newest.current && unfinished.get(label) === entry;
    return made.then((read) => isNewest() && take(text, read), (reason) => isNewest() && refuse(text, reason));
  };

  const kept = unfinished.get(label);
  const {text, wrong, isReading, isUnread} = kept && kept.of === JSON.stringify(toText(value)) ? kept : written;
  useEffect(() => {
    if (isReading) set(text); // the person left the form before the response came
    return () => (newest.current = null);
  }, []);
  return {text, set, wrong, control: {"data-reading": isReading, onInvalid: () => isUnread && set(text)}};
}

/** Lines that stand for a value, with the functions between the two. `fromLines` throws, or rejects, with the reason why they stand for none. */
export function Parsed({value, toLines, fromLines, onChange, error, ...rest}) {
  const {text, set, wrong, control} = useParsed({label: rest.label, value, toText: toLines, fromText: fromLines, onChange});
  return h(Lines, {...rest, control, wrong, error, value: text, onChange: set});
}

/** As `Parsed`, for one line. */
export function ParsedText({value, toText, fromText, onChange, ...rest}) {
  const {text, set, wrong, control} = useParsed({label: rest.label, value, toText, fromText, onChange});
  return h(Field, {...rest, ...control, wrong, value: text, onChange: ({target}) => set(target.value)});
}

/** A list of texts with a control for each, so that a text can be empty or have several lines. `isRefused` takes an index. */
export function Items({label, help = "", error = undefined, isRefused = (_index) => false, value, onChange}) {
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
      h(TextBox, {"aria-label": `${label}, item ${i + 1}`, "aria-invalid": isRefused(i), placeholder: "empty", spellCheck: false, rows: 1, value: text, onChange: ({target}) => onChange(value.map((one, k) => (k === i ? target.value : one)))}),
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

function readOptions(text) {
  try {
    return parseExact(text);
  } catch {
    throw new Error("This is not valid JSON");
  }
}

/** Options of an executor without a form of its own, as JSON. */
export function Options({config, onChange, error}) {
  const label = "Its options, as JSON";
  const {text, set, wrong, control} = useParsed({label, value: config, toText: (value) => JSON.stringify(value, null, 2), fromText: readOptions, onChange});
  return h(Field, {label, wrong, error}, (common) => h("textarea", {...common, ...control, rows: 8, value: text, onChange: ({target}) => set(target.value)}));
}

/** Whether a JSON pointer is that of the field with this path, or of a part of it. */
export const isAt = (pointer, path) => `${pointer}/`.startsWith(`/${path.replace(/\/$/, "")}/`);

/** The errors at a field and its parts. */
export const errorAt = (problem, name) =>
  problem?.errors?.filter((one) => isAt(one.field, name)).map((one) => one.message).join("; ") || undefined;

/** Who changed a document, and when. */
export const changed = (one, now) => `${when(Date.parse(one.updated_at), now)}${one.updated_by ? ` by ${one.updated_by}` : ""}`;

/** Somebody else has changed the document since this form was opened. */
const Raced = ({noun, onMine, onTheirs}) =>
  h("div", {className: "notice", role: "alert"},
    h("p", null, h("strong", null, `Somebody has changed this ${noun} meanwhile.`), " Your text is not saved yet."),
    h("div", {className: "actions"},
      h(Button, {onClick: onMine}, "Keep my text, to save it over theirs"),
      h(Button, {onClick: onTheirs}, "Drop mine, show theirs"),
    ),
  );

const same = (document) => document;

/**
 * The form of a document. `list` and `noun` name its kind, `fresh` is what a new one begins with, `losing` lists what deleting it does, and `unaffected` says that this affects no job.
 * `toDraft` makes of the document what the fields hold, `toBody` the way back. `children` gets the draft, `set(values)` and `errorOf(field)`.
 * The form adds the field for the tags, with the help `unlabelled`. `needs` is the role that may change it.
 * `test` tries the stored document with a name, and has the `text` of its button. An edited form is saved first, so that it tries what the screen shows.
 */
export function DocumentForm({list, noun, name, lead = null, fresh, losing = [], unaffected = "", toDraft = same, toBody = same, unlabelled = "Empty: all jobs may use it.", needs = "editor", test = null, children}) {
  const path = `${list}/${encodeURIComponent(name)}`;
  const {data: loaded, error: missing} = useApi(name ? path : null, {topics: []});
  const [written, setWritten] = useState(null); // by "Save and test", which stays in the form
  const stored = written?.version > loaded?.version ? written : loaded;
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
  const save = async ({nativeEvent: {submitter}}) => {
    const isTested = submitter?.name === "test";
    setProblem(null);
    const headers = base.version ? {"If-Match": `"${base.version}"`} : {"If-None-Match": "*"};
    try {
      const own = name || draft.name;
      const saved = await call("PUT", `${list}/${encodeURIComponent(own)}`, {...(await toBody(draft)), tags: await readTags(draft.labels)}, {headers});
      setWritten(saved);
      setEdit(null);
      say(`${own} is saved.`, null, noted({...saved}));
      location.hash = `#/settings/${list}${isTested ? `/${encodeURIComponent(own)}` : ""}`;
      if (isTested) await test.run(own, saved);
    } catch (error) {
      setProblem(locatedIn(error, draft));
    }
  };
  const meet = (choose) => async () => {
    const theirs = await call("GET", path);
    setProblem(null);
    setEdit({base: theirs, draft: choose(theirs)});
  };
  const onDeleted = () => {
    forgetDraft(place);
    location.hash = `#/settings/${list}`;
    say(`${name} is deleted.`);
  };
  const testButton = () =>
    edit || !name
      ? h(Action, {needs: "editor", type: "submit", name: "test"}, "Save and test")
      : h(Action, {needs: "editor", onClick: () => test.run(name)}, test.text);
  const isRaced = problem?.code === "VERSION_MISMATCH";
  return h(Fragment, null,
    h(Back, {list}),
    h(Title, {lead, actions: name && isOwn && h(Action, {needs: "editor", onClick: () => setLeaving(true)}, "Delete")}, name || `New ${noun}`),
    isOld && h(OldDraft, {onDrop: () => setEdit(null)}),
    h(Form, {className: "form", onSubmit: save, problem},
      h("fieldset", {disabled: !isOwn},
        !name && h(Field, {label: "Name", required: true, autoFocus: true, value: draft.name, error: isRaced ? `There is a ${noun} with this name already.` : errorAt(problem, "name"), onChange: (event) => set({name: event.target.value})}),
        h(KeepUnfinished, {place}, children({draft, set, errorOf: (one) => errorAt(problem, one)})),
        h(Lines, {label: "Only for jobs with these tags, one per line", help: unlabelled, placeholder: "team=backend", value: draft.labels, error: errorAt(problem, "tags"), onChange: (labels) => set({labels})}),
      ),
      isRaced && name && h(Raced, {noun, onMine: meet(() => draft), onTheirs: meet(draftOf)}),
      problem && !isRaced && h(NotDone, {problem, head: "Not saved."}),
      h("div", {className: "actions"},
        isOwn && h(Action, {needs: "editor", primary: true, type: "submit"}, "Save"),
        isOwn && test && testButton(),
        h("a", {className: "button", href: `#/settings/${list}`, onClick: () => forgetDraft(place)}, isOwn ? "Cancel" : "Back to the list"),
      ),
    ),
    isLeaving &&
      h(ConfirmChange, {title: `Delete ${name}?`, action: `Delete ${name}`, request: ["DELETE", path], none: unaffected, onDone: onDeleted, onClose: () => setLeaving(false)},
        losing.length > 0 && h("ul", null, losing.map((line) => h("li", {key: line}, line))),
      ),
  );
}
