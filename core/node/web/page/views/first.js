// What a new installation shows: the ways to the first job.
import {h, useRef} from "../h.js";
import {zone} from "../words.js";
import {act, Action, Button, copy} from "../parts/parts.js";

// They need only a shell, so they run on each machine and in the container image.
const EXAMPLES = [
  {name: "hello", description: "Say hello every minute", schedule: "* * * * *", command: 'echo "Hello from $CHRONOS_NODE_ID"'},
  {name: "disk-space", description: "Show the free disk space every hour", schedule: "0 * * * *", command: "df -h /"},
  {name: "steps", description: "Work in three steps every night at 04:00", schedule: "0 4 * * *", command: 'for n in 1 2 3; do echo "step $n of 3"; sleep 1; done'},
];

async function createAndRun(example) {
  const run = (await act("POST", "jobs", {...example, timezone: zone()})) && (await act("POST", `jobs/${example.name}/trigger`));
  if (run) location.hash = `#/runs/${run.id}`;
}

const Example = ({example}) =>
  h("li", null,
    h("div", null, example.description, h("code", {className: "quiet"}, example.command)),
    h(Action, {needs: "editor", "aria-label": `Create and run ${example.name}`, onClick: () => createAndRun(example)}, "Create and run"),
  );

export function FirstStart() {
  const line = useRef(null);
  return h("div", {className: "narrow"},
    h("h1", null, "No jobs yet"),
    h("p", {className: "lead"}, "A job is a command or a web request, and the times when it runs."),
    h("p", {className: "starts"}, h("a", {className: "button primary", href: "#/new"}, "New job")),
    h("p", {className: "quiet"},
      "Coming from cron? ",
      h("a", {href: "#/import/crontab"}, "Paste a crontab"),
      ", or ",
      h("a", {href: "#/manual/guides/leaving-cron"}, "import those of a machine"),
      ".",
    ),
    h("h2", null, "Or begin with an example"),
    h("ul", {className: "examples"}, EXAMPLES.map((example) => h(Example, {key: example.name, example}))),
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
