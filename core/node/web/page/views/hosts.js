// All hosts: how many are up, and which are not.
import {Fragment, h} from "../h.js";
import {may, useApi} from "../api.js";
import {count, hostMark, number, pairs, pattern, when} from "../words.js";
import {useFilter, usePages} from "../parts/pages.js";
import {Badge, Fold, Title, Waiting} from "../parts/parts.js";
import {Table} from "../parts/table.js";
import {tagQuery, useTags} from "../parts/typed.js";

const NONE = {name: "", tag: "", status: "", token: ""};
const STATUSES = [["", "All"], ["up", "Up"], ["away", "Away"], ["lost", "Lost"], ["draining", "Draining"], ["paused", "Paused"]];

const NoHosts = () =>
  h("div", {className: "narrow"},
    h("h1", null, "No hosts yet"),
    h("p", {className: "lead"}, "A host is a machine with an agent. It runs jobs as cron does, and knows only its own runs."),
    may("administrator")
      ? h(Fragment, null,
          h("h2", null, "Add the first one"),
          h("ol", {className: "steps"},
            h("li", null, "If no node listens for agents yet: ", h("code", null, "sudo chronos-setup agents NAME"), " on the node, or set ", h("code", null, "agents.address"), "."),
            h("li", null, "Create a host token, and run the line that it shows on the machine. It installs the agent and joins."),
          ),
          h("p", {className: "starts"}, h("a", {className: "button primary", href: "#/host-tokens/new"}, "Add hosts"), " ", h("a", {className: "button", href: "#/host-tokens"}, "Host tokens")),
          h("p", {className: "quiet"}, "On the machine of a node, ", h("code", null, "sudo chronos agent join --local"), " needs no token and no address."),
        )
      : h("p", {className: "starts"}, "An administrator adds hosts, and says which teams may use them."),
  );

function Filters({filter, setFilter, counts}) {
  const set = (name) => (event) => setFilter({...filter, [name]: event.target.value});
  const input = (name, text, placeholder) =>
    h("label", {className: `by-${name}`}, h("span", {className: "hidden"}, text), h("input", {type: "search", placeholder, spellCheck: false, value: filter[name], onChange: set(name)}));
  return h("form", {className: "filters", role: "search", onSubmit: (event) => event.preventDefault()},
    input("name", "Find a host", "Name, or web-*"),
    h(Fold, {values: [filter.tag, filter.status]}),
    input("tag", "Tag", "Tag, such as role=web"),
    h("fieldset", {className: "choice"},
      h("legend", {className: "hidden"}, "Status"),
      STATUSES.map(([value, text]) =>
        h("label", {key: value},
          h("input", {type: "radio", name: "status", value, checked: filter.status === value, onChange: set("status")}),
          h("span", null, text, " ", h("b", null, counts && number(counts[value || "all"]))),
        ),
      ),
    ),
  );
}

const toRow = (now) => (host) => ({
  key: host.name,
  cells: [
    h("a", {href: `#/hosts/${host.name}`}, host.name),
    h(Fragment, null, h(Badge, {of: hostMark(host)}, host.status), host.status === "lost" && ` since ${when(Date.parse(host.since), now)}`,
      Math.abs(host.clock_skew_ms) > 5000 && `, clock skew ${host.clock_skew_ms / 1000} s`),
    pairs(host.tags),
    host.system || "",
    host.version || "",
  ],
});

export function Hosts({query, now}) {
  const [filter, setFilter] = useFilter(NONE, query, "hosts");
  const {name, tag, ...rest} = filter;
  const tags = useTags(tag);
  const listed = usePages("hosts", {...rest, name: pattern(name), ...tagQuery(tags.data)}, now, ["host"], {further: "Show 50 more"});
  const {pages, error, older} = tags.error ? {pages: [], error: tags.error, older: null} : listed;
  const {data: any, error: failure} = useApi("hosts?limit=1", {topics: ["host"]}); // whatever the filter
  const counts = pages[0]?.counts;
  const hosts = pages.flatMap((page) => page.hosts);
  if (!pages.at(-1)?.next_cursor) hosts.sort((a, b) => a.name.localeCompare(b.name, "en", {numeric: true})); // a part keeps the order of its pages
  if (!any) return h(Waiting, {what: "the hosts", error: failure});
  if (any.counts.all === 0) return h(NoHosts);
  const actions = h(Fragment, null,
    may("editor") && h("a", {className: "button", href: "#/host-command"}, "Run a command"),
    may("administrator") && h("a", {className: "button", href: "#/host-tokens"}, "Host tokens"),
    may("administrator") && h("a", {className: "button primary", href: "#/host-tokens/new"}, "Add hosts"),
  );
  return h(Fragment, null,
    h(Title, {actions, lead: filter.token && `Only those that joined with the token ${filter.token}.`}, counts ? count(counts.all, "host") : "Hosts"),
    h(Filters, {filter, setFilter, counts}),
    error?.status && h("p", {className: "problem", role: "alert"}, error.errors?.[0]?.message ?? error.message),
    hosts.length > 0
      ? h(Table, {isPartial: Boolean(older), isPlain: true, columns: ["Host", "Status", "Tags", "System", "Agent"], rows: hosts.map(toRow(now))})
      : counts && h("p", {className: "none"}, "No host matches. ", h("button", {type: "button", onClick: () => setFilter(NONE)}, "Show all hosts")),
    older,
  );
}
