// Host tokens: which machines may join, under which names and with which tags.
import {Fragment, h, useRef, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {count, number, pairs, when} from "../words.js";
import {ConfirmChange} from "../parts/effects.js";
import {Choice, errorAt, Field, Lines} from "../parts/form.js";
import {LISTED} from "../parts/lists.js";
import {Action, Button, Check, copy, NotDone, noted, say, Title, Waiting} from "../parts/parts.js";
import {Form} from "../parts/save.js";
import {Table} from "../parts/table.js";
import {readTags} from "../parts/typed.js";

const ENDS = [["1h", "an hour"], ["24h", "a day"], ["30d", "30 days"], ["365d", "a year"]];

/** The field for a host's `for`. */
export const SCOPE = {label: "For the scope with these tags, one per line", placeholder: "team=web", help: "Its editors may run commands there. Empty: only administrators may."};
export const readScope = (lines) => readTags(lines, "/for");

export const BackToHosts = ({to = "", text = ""}) =>
  h("p", {className: "back"}, h("a", {href: "#/hosts"}, "Hosts"), to && h(Fragment, null, " / ", h("a", {href: `#/${to}`}, text)));

function InstallLine({token}) {
  const line = useRef(null);
  const {data} = useApi("host-installer", {topics: []});
  return data && h(Fragment, null,
    h("h2", null, "On a machine without the agent"),
    data.command
      ? h(Fragment, null,
          h("p", {className: "quiet"}, "This line downloads the agent from the nodes, checks it, installs it and joins. It needs curl or wget."),
          h("pre", {className: "code form", ref: line}, `echo ${token.token} | ${data.command}`),
          h("p", {className: "further"}, h(Button, {onClick: () => copy(line.current)}, "Copy this line")),
        )
      : h("p", {className: "quiet"}, `Install the package chronos-agent there first. The nodes cannot serve it: ${data.reason}.`),
  );
}

export function JoinLine({token, now}) {
  const line = useRef(null);
  return h(Fragment, null,
    h("p", {className: "lead", role: "status"},
      `Run this line on ${token.uses_left === 1 ? "the machine" : `up to ${number(token.uses_left)} machines`} before ${when(Date.parse(token.expires_at), now)}. Copy it now: it is shown only once.`,
    ),
    h("pre", {className: "code form", ref: line}, token.command),
    h("p", {className: "quiet"}, "Jobs run as ", h("code", null, "chronos-jobs"), ". With ", h("code", null, "--allow-user root"), ", the cluster has root on that machine."),
    h("p", {className: "further"}, h(Button, {primary: true, onClick: () => copy(line.current)}, "Copy")),
    h(InstallLine, {token}),
  );
}

function Revoke({token: {name, hosts}, onClose}) {
  const [isRemoving, setRemoving] = useState(false);
  const request = ["DELETE", `host-tokens/${encodeURIComponent(name)}?remove_hosts=${isRemoving}`];
  const onDone = (answer) => say(`${name} is deleted.${answer.removed_hosts ? ` Deleted ${count(answer.removed_hosts, "host")}.` : ""}`, null, noted(answer));
  return h(ConfirmChange, {title: `Delete the host token ${name}?`, action: `Delete ${name}`, request, none: "No job stops.", onDone, onClose},
    h("p", null, "No further machine can join with it. This cannot be undone."),
    hosts > 0 && h(Check, {text: `Also delete the ${count(hosts, "host")} that joined with it`, checked: isRemoving, onChange: setRemoving}),
  );
}

export function HostTokens({now}) {
  const [leaving, setLeaving] = useState(null);
  const {data, error} = useApi(`host-tokens?limit=${LISTED}`, {topics: ["host"]});
  if (!data) return h(Waiting, {what: "the host tokens", error});
  const rows = data.host_tokens.map((token) => ({
    key: token.name,
    values: {Joined: token.hosts, "Uses left": token.uses_left, Expires: token.expires_at},
    cells: [
      h(Fragment, null, token.name, token.ephemeral && h("span", {className: "quiet"}, "ephemeral hosts")),
      token.names,
      pairs(token.tags),
      pairs(token.for),
      h("a", {href: `#/hosts?token=${encodeURIComponent(token.name)}`}, count(token.hosts, "host")),
      number(token.uses_left),
      token.state === "expired" ? "expired" : when(Date.parse(token.expires_at), now),
      h(Action, {needs: "administrator", onClick: () => setLeaving(token), "aria-label": `Delete ${token.name}`}, "Delete"),
    ],
  }));
  return h(Fragment, null,
    h(BackToHosts),
    h(Title, {lead: "A machine needs a token only to join. After that it has its own key.", actions: h("a", {className: "button primary", href: "#/host-tokens/new"}, "Add hosts")}, "Host tokens"),
    rows.length > 0 ? h(Table, {columns: ["Token", "Names", "Tags", "Scope", "Joined", "Uses left", "Expires", ""], rows}) : h("p", {className: "none"}, "There is no host token."),
    data.next_cursor && h("p", {className: "quiet"}, `These are the first ${LISTED}. `, h("code", null, "chronosctl host token list"), " shows all."),
    leaving && h(Revoke, {token: leaving, onClose: () => setLeaving(null)}),
  );
}

export function NewHostToken({now}) {
  const [draft, setDraft] = useState({name: "", names: "*", uses: "1", tags: [], for: [], expires_in: "1h", ephemeral: false});
  const [problem, setProblem] = useState(null);
  const [token, setToken] = useState(null);
  const set = (name) => (value) => setDraft({...draft, [name]: value});
  const lines = (name) => ({value: draft[name], error: errorAt(problem, name), onChange: set(name)});
  const typed = (name) => ({required: true, value: draft[name], error: problem?.errors?.find((one) => one.field === `/${name}`)?.message, onChange: (event) => set(name)(event.target.value)});
  const create = async () => {
    try {
      setToken(await call("POST", "host-tokens", {...draft, tags: await readTags(draft.tags), for: await readScope(draft.for)}));
    } catch (error) {
      setProblem(error);
    }
  };
  return h(Fragment, null,
    h(BackToHosts, {to: "host-tokens", text: "Host tokens"}),
    h("h1", null, token ? `The host token ${token.name}` : "Add hosts"),
    token
      ? h(JoinLine, {token, now})
      : h(Form, {className: "form", onSubmit: create, problem},
          h(Field, {label: "Name of the token", autoFocus: true, ...typed("name")}),
          h(Field, {label: "Allowed host names", help: "Such as web-*. A machine joins under its own name.", ...typed("names")}),
          h(Field, {label: "Number of hosts", inputMode: "numeric", ...typed("uses")}),
          h(Lines, {label: "Host tags, one per line", placeholder: "role=web", ...lines("tags")}),
          h(Lines, {...SCOPE, ...lines("for")}),
          h(Choice, {legend: "Expires", name: "ends", options: ENDS, chosen: draft.expires_in, onChange: set("expires_in")}),
          h(Check, {text: "Ephemeral: delete a host an hour after it is lost", checked: draft.ephemeral, onChange: set("ephemeral")}),
          problem && h(NotDone, {problem, head: "Not made."}),
          h("div", {className: "actions"}, h(Action, {needs: "administrator", primary: true, type: "submit"}, "Create the token"), h("a", {className: "button", href: "#/hosts"}, "Cancel")),
        ),
  );
}
