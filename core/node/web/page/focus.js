// Keeps the focus in the view when its element leaves the page, as the button of a decided approval does.
// It goes to the nearest region that is still there, so that Tab continues from that place.

const REGION = "dialog, section, main";

/** @param {Element | null} element @returns {HTMLElement[]} the innermost first */
function regionsAround(element) {
  const region = /** @type {HTMLElement} */ (element?.parentElement?.closest(REGION));
  return region ? [region, ...regionsAround(region)] : [];
}

export function keepFocus() {
  /** @type {{element: Element, regions: HTMLElement[]} | null} */
  let last = null;
  addEventListener("focusin", (/** @type {any} */ {target}) => {
    last = {element: target, regions: [...regionsAround(target), document.getElementById("main")]};
  });

  new MutationObserver(() => {
    if (!last || last.element.isConnected || document.activeElement !== document.body) return;

    const region = last.regions.find((one) => one?.isConnected && !one.matches("dialog:not([open])"));
    last = null;
    if (!region) return;
    region.tabIndex = -1;
    region.focus({preventScroll: true});
  }).observe(document.body, {subtree: true, childList: true});
}
