// Where a message stands beside a button. Pure.

const GAP = 8;

const within = (value, most) => Math.max(GAP, Math.min(value, most - GAP));

/**
 * Returns the upper left corner of the message: to the right of the buttons if it fits there, else above or below them.
 * People work down a list, so it covers the row before rather than the next one. It never leaves the screen.
 * @param {{left: number, right: number, top: number, bottom: number}} buttons
 * @param {{width: number, height: number}} message
 * @param {{width: number, height: number}} screen
 */
export function beside(buttons, message, screen) {
  const fitsRight = buttons.right + message.width + 2 * GAP <= screen.width;
  const fitsAbove = buttons.top >= message.height + 2 * GAP;

  let left = buttons.right - message.width;
  let top = fitsAbove ? buttons.top - GAP - message.height : buttons.bottom + GAP;
  if (fitsRight) {
    left = buttons.right + GAP;
    top = (buttons.top + buttons.bottom - message.height) / 2;
  }
  return {left: within(left, screen.width - message.width), top: within(top, screen.height - message.height)};
}
