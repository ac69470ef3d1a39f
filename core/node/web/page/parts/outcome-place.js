// The place of the message that says what was done. It stands beside its button while the button is on the screen and
// nothing else is there. Otherwise it is a bar across the lower edge, which takes its height from the view.
import {useLayoutEffect, useRef} from "../h.js";
import {beside, overlap} from "../beside.js";

const SOLID = "button, .button, input, select, textarea, svg, img, progress, .mark, .icon";

/** @param {Node} node */
function rangeOf(node) {
  const range = document.createRange();
  range.selectNodeContents(node);
  return range;
}

/**
 * Whether the node shows text or a control in this area. `own` and dialogs do not count.
 * @param {any} node @param {import("../beside.js").Rectangle} area @param {Element} own
 */
function hasContent(node, area, own) {
  if (node instanceof Text) return [...rangeOf(node).getClientRects()].some((line) => overlap(line, area));
  if (!(node instanceof Element) || node === own || node.matches("dialog")) return false;

  const box = node.getBoundingClientRect();
  if (box.height > 0 && !overlap(box, area)) return false;
  if (node.matches(SOLID)) return box.height > 0;
  return [...node.childNodes].some((child) => hasContent(child, area, own));
}

/** Puts the message beside the button and its neighbours, and returns whether that was possible. @param {HTMLElement} message @param {Element} button */
function anchor(message, button) {
  if (!button?.isConnected || button.getClientRects().length === 0) return false;

  const group = button.closest(".actions, .bulk");
  const buttons = (group ? rangeOf(group) : button).getBoundingClientRect();
  const main = document.getElementById("main");
  const {left, right} = main.getBoundingClientRect();
  const room = {left, right, top: 0, bottom: document.documentElement.clientHeight};

  message.classList.add("anchored");
  const isFree = (area) => !hasContent(main, area, group ?? button);
  const corner = beside(buttons, message.getBoundingClientRect(), room, isFree);
  if (corner) Object.assign(message.style, {left: `${corner.left}px`, top: `${corner.top}px`});
  return Boolean(corner);
}

/** Makes the message a bar, and scrolls the button from below it. @param {HTMLElement} message @param {Element} [button] */
function dock(message, button) {
  message.classList.remove("anchored");
  message.removeAttribute("style");
  document.documentElement.style.setProperty("--said", `${message.offsetHeight}px`);

  const [bar, box] = [message, button].map((one) => one?.getBoundingClientRect());
  if (box && overlap(box, bar)) scrollBy(0, box.bottom - bar.top);
}

/** Returns the `ref` of the message. A bar stays a bar, so that the message does not jump. @param {{place: Element} | null} said */
export function useOutcomePlace(said) {
  const ref = useRef(null);
  useLayoutEffect(() => {
    const [message, button] = [ref.current, said?.place];
    let isAnchored = true;
    const follow = () => {
      if (!isAnchored) return;
      isAnchored = anchor(message, button);
      if (!isAnchored) dock(message, button);
    };
    follow();
    if (!said) return undefined;

    const changes = new MutationObserver(follow);
    const sizes = new ResizeObserver(() => {
      follow();
      document.documentElement.style.setProperty("--said", `${isAnchored ? 0 : message.offsetHeight}px`);
    });
    const main = document.getElementById("main");
    changes.observe(main, {subtree: true, childList: true, characterData: true});
    sizes.observe(main);
    addEventListener("scroll", follow, true);
    return () => {
      changes.disconnect();
      sizes.disconnect();
      removeEventListener("scroll", follow, true);
    };
  }, [said]);
  return ref;
}
