// Unsaved text of forms. It is restored when the user returns to the form, and the browser asks before a reload.
// A draft can contain secrets, so it stays in memory and never enters the browser's storage.
import {createContext, h, useState} from "../h.js";
import {Button} from "./parts.js";
import {askBeforeUnload} from "./save.js";

const drafts = new Map();
const unfinished = new Map();
let stopAsking = () => {};

/** After the text was saved, or where somebody leaves without saving on purpose. */
export function forgetDraft(place) {
  drafts.delete(place);
  unfinished.get(place)?.clear();
  if (drafts.size === 0) stopAsking();
}

/** Hands a text to the form at this address. */
export function keepDraft(place, draft) {
  drafts.set(place, draft);
  stopAsking();
  stopAsking = askBeforeUnload();
}

/** Has the texts of a form that stand for no value yet, as a Map by the label of their field. */
export const Unfinished = createContext(null);

/** Keeps the unfinished texts of the fields within it for as long as the draft of `place`. */
export function KeepUnfinished({place, children}) {
  if (!unfinished.has(place)) unfinished.set(place, new Map());
  return h(Unfinished.Provider, {value: unfinished.get(place)}, children);
}

/**
 * Like useState(null), for what a form holds. null drops the text.
 * @param {string} place the form's address
 * @returns {[any, (next: any) => void, boolean]} the last one: whether the text is from an earlier visit
 */
export function useDraft(place) {
  const [draft, setDraft] = useState(() => drafts.get(place) || null);
  const [isOld, setOld] = useState(Boolean(draft));
  const set = (next) => {
    if (next) keepDraft(place, next);
    else forgetDraft(place);
    if (!next) setOld(false);
    setDraft(next);
  };
  return [draft, set, isOld];
}

export const OldDraft = ({onDrop}) =>
  h("p", {className: "notice", role: "status"}, "You left this form without saving. Your text is still here. ", h(Button, {onClick: onDrop}, "Drop my text"));
