// The jobs whose alerts would not arrive.
import {h, useEffect, useState} from "../h.js";
import {call} from "../api.js";
import {explain} from "./parts.js";

const LISTED = 100;

/** A page of the list reads a limited number of jobs, so it can be empty although more jobs match. */
async function readUnalerted() {
  const names = [];
  let cursor = "";
  do {
    const page = await call(
      "GET",
      `jobs?alerts_nobody=true&fields=name&limit=${LISTED - names.length}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`,
    );
    names.push(...page.jobs.map(({name}) => name));
    cursor = page.next_cursor;
  } while (cursor && names.length < LISTED);
  return names;
}

/** The first jobs whose failure would alert nobody. It reads them again when `version` changes. */
export function Unalerted({version}) {
  const [names, setNames] = useState([]);
  const [error, setError] = useState(null);
  useEffect(() => {
    setError(null);
    readUnalerted().then(setNames, setError);
  }, [version]);
  return h(
    "section",
    {className: "within"},
    h(
      "div",
      {className: "title"},
      h("h2", null, "Jobs that alert nobody"),
      h("a", {href: "#/settings/notifiers"}, "Notifiers"),
    ),
    error && h("p", {className: "problem", role: "alert"}, explain(error)),
    h(
      "ul",
      {className: "lines"},
      names.map((name) => h("li", {key: name}, h("a", {href: `#/jobs/${name}`}, name))),
    ),
    names.length === LISTED &&
      h(
        "p",
        {className: "quiet"},
        "To see all of them, run ",
        h("code", null, "chronosctl job list --alerts-nobody"),
        ".",
      ),
  );
}
