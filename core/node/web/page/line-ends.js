// A text field of a browser turns each CR and CR LF into LF. These pure functions keep a stored text's own line ends.

/** Returns the text as a field holds it. */
export const withLineFeeds = (text) => text.replace(/\r\n?/g, "\n");

/** Returns `stored` with the edit that has made `typed` of it. New lines end with LF. */
export function withEdit(stored, typed) {
  if (!stored.includes("\r")) return typed;

  const characters = stored.match(/\r\n|[^]/g);
  const shown = withLineFeeds(stored);
  const shorter = Math.min(shown.length, typed.length);
  let head = 0;
  while (head < shorter && shown[head] === typed[head]) head++;
  let tail = 0;
  while (head + tail < shorter && shown.at(-1 - tail) === typed.at(-1 - tail)) tail++;

  const added = typed.slice(head, typed.length - tail);
  return characters.slice(0, head).join("") + added + characters.slice(shown.length - tail).join("");
}
