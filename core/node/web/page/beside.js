// Where a message stands beside a button. Pure.

/** @typedef {{left: number, right: number, top: number, bottom: number}} Rectangle */

const GAP = 8;

/** @param {Rectangle} a @param {Rectangle} b */
export const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;

/**
 * Returns the upper left corner of the message, to the right or left of the buttons; null if neither side has room.
 * Above or below them it could seem to belong to another row.
 * @param {Rectangle} buttons
 * @param {{width: number, height: number}} message
 * @param {Rectangle} room the visible part of the view
 * @param {(area: Rectangle) => boolean} isFree gets the message's area with a margin on both sides
 */
export function beside(buttons, message, room, isFree) {
  const top = (buttons.top + buttons.bottom - message.height) / 2;
  const bottom = top + message.height;
  if (top < room.top || bottom > room.bottom) return null;

  const fits = (left) => {
    const right = left + message.width;
    return (
      left >= room.left && right <= room.right && isFree({left: left - 2 * GAP, right: right + 2 * GAP, top, bottom})
    );
  };
  const left = [buttons.right + GAP, buttons.left - GAP - message.width].find(fits);
  return left === undefined ? null : {left, top};
}
