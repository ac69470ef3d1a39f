// The logo and the links to the views: a column beside the content, or a menu on a narrow screen.
import {h, useEffect, useRef, useState} from "../h.js";
import {may, useApi} from "../api.js";
import {clock, zoneName} from "../words.js";
import {Grants} from "./grants.js";
import {Button, Icon} from "./parts.js";

/** The first place whose `paths` match is the current one. `page` is its guide, and `feature` keeps it in the background until it is used. */
const PLACES = [
  {group: "Monitor", text: "Overview", to: "", paths: /^(problems|$)/, page: "guides/web-page"},
  {group: "Monitor", text: "Jobs", to: "jobs", paths: /^(jobs|import|new$)/, page: "guides/commands-and-webhooks"},
  {
    group: "Monitor",
    text: "Pipelines",
    to: "pipelines",
    paths: /^(pipelines|rounds)/,
    page: "guides/pipelines",
    feature: "pipelines",
  },
  {group: "Monitor", text: "Runs", to: "runs", paths: /^(runs|search)/, page: "guides/failures"},
  {
    group: "Monitor",
    text: "Forecast",
    to: "forecast",
    paths: /^forecast/,
    page: "guides/schedules?section=see-what-will-run",
  },
  {group: "Machines", text: "Cluster", to: "cluster", paths: /^cluster/, page: "operation/cluster"},
  {
    group: "Machines",
    text: "Hosts",
    to: "hosts",
    paths: /^host/,
    page: "guides/placement?section=run-jobs-on-hosts",
    feature: "hosts",
  },
  {
    group: "Machines",
    text: "Cron",
    to: "cron",
    paths: /^cron/,
    page: "guides/fleet-cron",
    feature: "hosts",
    role: "administrator",
  },
  {
    group: "Configure",
    text: "Notifiers",
    to: "settings/notifiers",
    paths: /^\w+\/notifier/,
    page: "guides/notifications",
  },
  {group: "Configure", text: "Variables", to: "settings/variables", paths: /^\w+\/variable/, page: "guides/secrets"},
  {group: "Configure", text: "Settings", to: "settings", paths: /^(settings|new\/)/, page: "index"},
];
const GROUPS = [...new Set(PLACES.map((place) => place.group))];

function useFeatures() {
  const hosts = useApi("hosts?limit=1", {topics: ["host"], everyMs: 600000});
  const pipelines = useApi("pipelines?limit=1", {topics: [], everyMs: 120000});
  const isLoading = [hosts, pipelines].some(({data, error}) => !data && !error);
  return {isLoading, hosts: hosts.data?.counts.all > 0, pipelines: pipelines.data?.pipelines.length > 0};
}

export function Navigation({path, now}) {
  const [isOpen, setOpen] = useState(false);
  const button = useRef(null);
  const features = useFeatures();
  useEffect(() => setOpen(false), [path]);
  const closeOnEscape = ({key}) => {
    if (key !== "Escape") return;
    setOpen(false);
    button.current.focus();
  };

  const here = PLACES.find((place) => place.paths.test(path));
  const allowed = PLACES.filter((place) => may(place.role ?? "viewer"));
  const unused = allowed.filter((place) => place.feature && !features[place.feature] && place !== here);
  const link = ({to, text}, isHere = false) =>
    h(
      "a",
      {key: to, href: `#/${to}`, "aria-current": isHere ? "page" : undefined, onClick: () => setOpen(false)},
      h(Icon, {of: text.toLowerCase()}),
      text,
    );
  const group = (name) =>
    h(
      "div",
      {key: name, role: "group", "aria-label": name},
      h("p", {"aria-hidden": true}, name),
      allowed
        .filter((place) => place.group === name && !unused.includes(place))
        .map((place) => link(place, place === here)),
    );

  return h(
    "header",
    {onKeyDown: closeOnEscape},
    h("a", {className: "name", href: "#/"}, h("span", {className: "logo"}), "Chronos"),
    h(Grants),
    h("span", {className: "time"}, `${clock(now)} ${zoneName()}`),
    h(
      Button,
      {
        ref: button,
        className: "button burger",
        "aria-label": "Menu",
        "aria-expanded": isOpen,
        onClick: () => setOpen(!isOpen),
      },
      h(Icon, {of: "menu"}),
    ),
    h(
      "nav",
      {"aria-label": "Views", "aria-busy": features.isLoading},
      GROUPS.map(group),
      unused.length > 0 &&
        h(
          "details",
          null,
          h("summary", null, "Other features"),
          unused.map((place) => link(place)),
        ),
      h(
        "div",
        {className: "last-links"},
        here && link({to: `manual/${here.page}`, text: "Help"}),
        link({to: "manual", text: "Manual"}, path.startsWith("manual")),
      ),
    ),
  );
}
