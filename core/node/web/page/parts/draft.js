// Text of forms that is not saved: whoever leaves a form finds it again on return, until the page is closed.
import {h, useState} from "../h.js";
import {Button} from "./parts.js";

const drafts = new Map();

/** After the text was saved, or where somebody leaves without saving on purpose. */
export const forgetDraft = (place) => drafts.delete(place);

/** Hands a text to the form at this address. */
export const keepDraft = (place, draft) => drafts.set(place, draft);

/**
 * Like useState(null), for what a form holds. null drops the text.
 * @param {string} place the form's address
 * @returns {[any, (next: any) => void, boolean]} the last one: whether the text is from an earlier visit
 */
export function useDraft(place) {
  const [draft, setDraft] = useState(() => drafts.get(place) || null);
  const [isOld, setOld] = useState(Boolean(draft));
  const set = (next) => {
    if (next) drafts.set(place, next);
    else forgetDraft(place);
    if (!next) setOld(false);
    setDraft(next);
  };
  return [draft, set, isOld];
}

export const OldDraft = ({onDrop}) =>
  h("p", {className: "notice", role: "status"}, "You left this form without saving. Your text is still here. ", h(Button, {onClick: onDrop}, "Drop my text"));
