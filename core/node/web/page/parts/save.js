// The one way to submit a form: an invalid field blocks it and gets the focus, and typed text is not lost unasked.
// A field is invalid for the browser (`validity`), or the node has refused it (`aria-invalid`, or a `.problem` beside it).
// Both scripts of the page may contain this module, so it has no state of its own.
import {h, useEffect, useRef, useState} from "../h.js";
import {signedIn} from "../api.js";

const CONTROLS = ":is(input, textarea, select):enabled";
const REFUSED = "[aria-invalid=true], .problem:not([role=alert], .trial *)";
const READING = "[data-reading]"; // a field whose text the node has not read yet

/** The `ref` of a control that is invalid while `message` is not empty. @param {string} message */
export const invalidIf = (message) => (/** @type {any} */ control) => control?.setCustomValidity(message);

/** @param {Element} element */
function unfold(element) {
  for (let part = element.closest("details"); part; part = part.parentElement.closest("details")) part.open = true;
}

/** Scrolls to the middle, because the bar with "Save" can cover the lower edge. @param {any} element */
export function goTo(element) {
  unfold(element);
  if (element.tabIndex < 0) element.tabIndex = -1;
  element.focus({preventScroll: true});
  element.scrollIntoView({block: "center"});
}

/** Goes to the first field whose text stands for no value yet. Returns whether there is such a field. @param {HTMLFormElement} form */
export function goToUnfinished(form) {
  const field = [...form.elements].find((/** @type {any} */ one) => one.validity.customError || one.matches(READING));
  if (field) goTo(field);
  return Boolean(field);
}

/** Goes to the first refused field, or else to the reason of the refusal. @param {HTMLFormElement} form */
function goToRefusal(form) {
  const mark = form.querySelector(REFUSED);
  const field = mark?.matches(CONTROLS) ? mark : mark?.closest(".field, fieldset")?.querySelector(CONTROLS);
  const target = field ?? mark ?? form.querySelector("[role=alert]");
  if (target) goTo(target);
}

/** Lets the browser ask before it reloads or closes the page, except for a sign-out. Returns the function that ends this. */
export function askBeforeUnload() {
  const wasSignedIn = signedIn();
  const ask = (/** @type {Event} */ event) => {
    const mayAsk = /** @type {any} */ (navigator).userActivation?.hasBeenActive ?? true; // else the browser logs an error
    if (mayAsk && (signedIn() || !wasSignedIn)) event.preventDefault();
  };
  addEventListener("beforeunload", ask);
  return () => removeEventListener("beforeunload", ask);
}

/** Submits the form again as soon as the node has read the text of each field. @param {HTMLFormElement} form @param {HTMLElement} submitter */
function submitWhenRead(form, submitter) {
  const observer = new MutationObserver(() => {
    if (form.querySelector(READING)) return;
    observer.disconnect();
    form.requestSubmit(submitter);
  });
  observer.observe(form, {subtree: true, childList: true, attributeFilter: ["data-reading"]});
  return observer;
}

/**
 * A form that changes something. It calls `onSubmit` only if no field is invalid, and the browser sends nothing itself.
 * `problem` is the refusal of the last submit: each new one moves the focus. Other properties go to the element.
 * @param {{onSubmit: (event: any) => any, problem?: any, children?: any}} props
 */
export function Form({onSubmit, problem = null, children, ...rest}) {
  const form = useRef(null);
  const waiting = useRef(null);
  const [isTyped, setTyped] = useState(false);
  const isUnsaved = isTyped || Boolean(problem);
  useEffect(() => (isUnsaved ? askBeforeUnload() : undefined), [isUnsaved]);
  useEffect(() => {
    if (problem) goToRefusal(form.current);
  }, [problem]);

  const submit = (event) => {
    event.preventDefault();
    waiting.current?.disconnect();
    if (form.current.querySelector(READING)) {
      waiting.current = submitWhenRead(form.current, event.nativeEvent.submitter);
      return undefined;
    }

    setTyped(false);
    return onSubmit(event);
  };
  const onChange = () => {
    waiting.current?.disconnect(); // the person has not asked to save this text
    setTyped(true);
  };
  const onInvalid = ({target}) => {
    if (target === form.current.querySelector(`${CONTROLS}:invalid`)) goTo(target);
  };
  return h("form", {...rest, ref: form, onSubmit: submit, onChange, onInvalid}, children);
}
