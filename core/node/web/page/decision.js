// A decision is one press of a button, with all requests that follow from it. h.js makes one of each click on a button
// and of each submitted form, so no view can leave it out. The button is disabled until the decision has ended.
// It gets `aria-disabled`, because `disabled` would take the focus from it.
// Only h.js and api.js import this module: the second script would get a copy with a state of its own.

const DOUBLE_CLICK_MS = 500; // a response can be quicker than the second click

/**
 * @typedef {object} Decision
 * @property {Element} button
 * @property {Element | null} place where its outcome appears: the button, or the one that has opened its dialog or menu
 * @property {number} began
 * @property {number} open the number of promises that it waits for
 * @property {boolean} hasChanged it has sent a change
 * @property {boolean} [wasRepeated] the server had made that change after an earlier press, whose response was lost
 * @property {(problem: any) => boolean} [showRefusal] returns false if its dialog has closed
 */

/** @type {Decision | null} */
let current = null;
/** @type {Element | null} */
let opener = null;
/** @type {{button: Element | null, decision: Decision | null}} */
let firstClick = {button: null, decision: null};

/** The decision that the running code belongs to, or null. */
export const currentDecision = () => current;

const isDisabled = (button) => button?.getAttribute("aria-disabled") === "true";

/** A menu closes when an item is chosen, so its own button stands for the item. */
const standIn = (button) => button?.closest(".menu")?.firstElementChild ?? button;

/** @param {Decision} decision */
function endIfDone(decision) {
  if (decision.open > 0) return;
  if (current === decision) current = null;

  const enable = () => decision.button.removeAttribute("aria-disabled");
  const left = decision.hasChanged ? decision.began + DOUBLE_CLICK_MS - performance.now() : 0;
  if (left > 0) setTimeout(enable, left);
  else enable();
}

/**
 * Keeps the current decision open until `work` has settled. The code that awaits the result belongs to it, too.
 * @template T
 * @param {Promise<T>} work
 * @returns {Promise<T>}
 */
export function hold(work, decision = current) {
  if (!decision) return work;

  decision.open++;
  decision.button.setAttribute("aria-disabled", "true");
  return work.finally(() => {
    current = decision;
    setTimeout(() => {
      decision.open--; // after the code that awaits the result, which can send the next request
      endIfDone(decision);
    });
  });
}

/**
 * Makes a decision of each call of a handler for `click` or `submit`.
 * @param {(event: any) => any} handler
 */
export const deciding = (handler) => (event) => {
  const {currentTarget: target, nativeEvent} = event;
  const button = standIn(nativeEvent.submitter ?? target.querySelector("[type=submit]") ?? target);
  if (isDisabled(button)) return event.preventDefault();

  const place = button.closest("dialog, .said") ? opener : button;
  const decision = {button, place, began: performance.now(), open: 0, hasChanged: false};
  current = decision;
  firstClick.decision = decision;

  const result = handler(event);
  if (result instanceof Promise) return hold(result, decision);
  if (decision.open === 0 && current === decision) current = null;
  return undefined;
};

/** The second click of a double click can hit what the first one has put there: a dialog, the next row, or "Resume". */
function isSurplus({target, detail}) {
  const button = target.closest("button");
  if (isDisabled(button)) return true;
  if (detail < 2 || !firstClick.button) return false;
  return button !== firstClick.button || Boolean(firstClick.decision?.hasChanged);
}

/** @param {any} event */
function watchClick(event) {
  if (isSurplus(event)) {
    event.preventDefault();
    event.stopPropagation();
  } else if (event.type === "click" && event.isTrusted) {
    const button = event.target.closest("button");
    firstClick = {button, decision: null};
  }
  if (!event.defaultPrevented && !event.target.closest("dialog, .said"))
    opener = standIn(event.target.closest("button"));
}

/** A key that is held down would press the button again and again. @param {any} event */
function watchKey(event) {
  if (event.repeat && event.key === "Enter" && event.target.closest("button, input")) event.preventDefault();
}

addEventListener("mousedown", watchClick, true);
addEventListener("click", watchClick, true);
addEventListener("keydown", watchKey, true);
