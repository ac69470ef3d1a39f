// What a new installation shows: three ways to the first job.
import {h, useRef} from "../h.js";
import {zone} from "../words.js";
import {Button, copy} from "../parts/parts.js";

const STARTS = [
  [
    "Back up a database every night",
    "name=backup-database&schedule=0 4 * * *&command=pg_dump --format=custom orders > /srv/backup/orders.dump",
  ],
  ["Call a URL every 10 minutes", "name=ping&schedule=*/10 * * * *&webhook=https://example.com/hook"],
  ["Renew certificates every Monday", "name=certificate-renewal&schedule=0 6 * * 1&command=certbot renew --quiet"],
];

export function FirstStart() {
  const line = useRef(null);
  return h("div", {className: "narrow"},
    h("h1", null, "No jobs yet"),
    h("p", {className: "lead"}, "A job is a command or a web request, and the times when it runs."),
    h("p", {className: "starts"}, h("a", {className: "button primary", href: "#/new"}, "Write a job")),
    h("h2", null, "Or begin with an example"),
    h("ul", null,
      STARTS.map(([text, query]) => h("li", {key: text}, h("a", {href: `#/new?${encodeURI(query)}`}, text))),
    ),
    h("h2", null, "From a terminal"),
    h("pre", {className: "code", ref: line},
      `chronosctl job create \\\n  --name nightly \\\n  --schedule '0 4 * * *' \\\n  --timezone ${zone()} \\\n  --command 'echo backup done'`,
    ),
    h("p", null, h(Button, {onClick: () => copy(line.current)}, "Copy")),
    h("h2", null, "From files"),
    h("p", {className: "quiet"},
      "Keep jobs as YAML under version control, and run ",
      h("code", null, "chronosctl job apply -f jobs.yaml"),
      ". Or ",
      h("a", {href: "#/import"}, "open them here"),
      ".",
    ),
  );
}
