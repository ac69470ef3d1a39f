// What a step with `only_new` remembers of its last list, and which items wait.
import {h} from "../h.js";
import {number, when} from "../words.js";

function waitingWords({since, changing_since: changing}, now) {
  const unchanged = `unchanged since ${when(Date.parse(since), now)}`;
  return changing ? `${unchanged}; changing since ${when(Date.parse(changing), now)}` : unchanged;
}

export function NewItems({memory: {items, started, waiting, listed_at: listed}, now}) {
  const counts = `${number(waiting)} ${waiting === 1 ? "waits" : "wait"}, ${number(started)} started`;
  const row = (item, i) =>
    h("li", {key: i}, h("code", null, item.name), h("span", {className: "quiet"}, ` ${waitingWords(item, now)}`));
  return h(
    "section",
    {id: "new-items"},
    h("h2", null, "New items"),
    h(
      "p",
      {className: "quiet"},
      listed
        ? `${counts}; listed ${when(Date.parse(listed), now)}.`
        : "No list yet. All items of the first one are new.",
    ),
    items.length > 0 && h("ul", null, items.map(row)),
    items.length > 0 &&
      waiting > items.length &&
      h("p", {className: "quiet"}, `And ${number(waiting - items.length)} more.`),
  );
}
