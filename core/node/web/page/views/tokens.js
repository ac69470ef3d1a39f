// Tokens: which people and programs may use Chronos, and what for.
import {Fragment, h, useRef, useState} from "../h.js";
import {call, may, server, useApi} from "../api.js";
import {distance, when} from "../words.js";
import {scopeText} from "../document.js";
import {Choice, errorAt, Field, Lines} from "../parts/form.js";
import {Back, List, LISTED} from "../parts/lists.js";
import {act, Action, Ask, Button, Confirm, copy, Mark, NotDone, say} from "../parts/parts.js";
import {Form} from "../parts/save.js";
import {readTags} from "../parts/typed.js";

const ROLES = [
  ["viewer", "Viewer: sees jobs, runs and their output"],
  ["operator", "Operator: also triggers, pauses, disables and cancels"],
  ["editor", "Editor: also writes jobs, and so runs commands on the nodes"],
  ["administrator", "Administrator: also tokens, nodes and backups, with all secrets"],
];
const ENDS = [
  ["30d", "30 days"],
  ["90d", "90 days"],
  ["365d", "a year"],
  ["", "never"],
];
const OVERLAPS = [
  ["0s", "at once"],
  ["1h", "in an hour"],
  ["1d", "in a day"],
  ["14d", "in 14 days"],
];

function end(token, now) {
  if (token.state === "withdrawn") return `deleted ${distance(Date.parse(token.withdrawn_at), now)}`;
  if (token.state === "expired") return h(Fragment, null, h(Mark, {of: "bad"}), `expired ${distance(Date.parse(token.expires_at), now)}`);
  const overlapEnd = Date.parse(token.overlap_until);
  return h(Fragment, null,
    token.expires_at ? when(Date.parse(token.expires_at), now) : "never",
    token.needs_renewal && h("div", {className: "quiet"}, h(Mark, {of: "bad"}), "needs renewal"),
    overlapEnd > now && h("div", {className: "quiet"}, `the old secret ends ${when(overlapEnd, now)}`),
  );
}

function Renew({token, onRenewed, onClose}) {
  const {name} = token;
  // Without an overlap, the page would sign its own user out before it shows the new secret.
  const options = server.caller?.name === name ? OVERLAPS.slice(1) : OVERLAPS;
  const [overlap, setOverlap] = useState(options[0][0]);
  const renew = () => call("POST", `tokens/${encodeURIComponent(name)}/renew`, {overlap}).then(onRenewed);
  return h(Ask, {title: `Renew the token ${name}?`, action: `Renew ${name}`, onConfirm: renew, onClose},
    h("p", null, "It gets a new secret, with the same role, jobs and lifetime. The old secret never outlasts its own expiry."),
    token.state === "valid" && h(Choice, {legend: "The old secret ends", name: "overlap", options, chosen: overlap, onChange: setOverlap}),
  );
}

function Revoke({name, onClose}) {
  const revoke = () => act("DELETE", `tokens/${encodeURIComponent(name)}`, undefined, () => say(`${name} is deleted.`));
  return h(Confirm, {title: `Delete the token ${name}?`, action: `Delete ${name}`, onConfirm: revoke, onClose},
    h("ul", null,
      h("li", null, "The next request with it is refused. This cannot be undone."),
      h("li", null, "What was done with it stays as it is."),
      server.caller?.name === name && h("li", null, h("strong", null, "You are signed in with it, and are signed out then.")),
    ),
  );
}

export function Tokens({now}) {
  const [leaving, setLeaving] = useState("");
  const answer = useApi(`tokens?limit=${LISTED}`, {topics: []});
  const [renewing, setRenewing] = useState(null);
  const [renewed, setRenewed] = useState(null);
  const show = (token) => {
    setRenewing(null);
    setRenewed(token);
  };
  if (renewed) return h(Made, {made: renewed, onLeave: () => setRenewed(null)});
  return h(Fragment, null,
    h(List, {
      list: "tokens",
      noun: "token",
      mayAdd: may("administrator"),
      lead: "Give each person and each program a token of its own. A token from the tokens file of a node is listed only if that node has shared the file with the cluster, as it does when you add nodes.",
      answer,
      columns: ["Token", "Role", "Jobs", "Last used", "Expires", ""],
      toRow: (token) => ({
        key: token.name,
        values: {Token: token.name, "Last used": token.last_used_at, Expires: token.expires_at},
        cells: [
          h(Fragment, null, token.name, h("span", {className: "quiet"}, `created ${when(Date.parse(token.created_at), now)}${token.created_by ? ` by ${token.created_by}` : ""}`)),
          token.role,
          scopeText(token) || "all",
          token.last_used_at ? distance(Date.parse(token.last_used_at), now) : "never",
          end(token, now),
          token.state !== "withdrawn" && h("div", {className: "actions"},
            h(Action, {needs: "administrator", onClick: () => setRenewing(token), "aria-label": `Renew ${token.name}`}, "Renew"),
            h(Action, {needs: "administrator", onClick: () => setLeaving(token.name), "aria-label": `Delete ${token.name}`}, "Delete"),
          ),
        ],
      }),
    }),
    renewing && h(Renew, {token: renewing, onRenewed: show, onClose: () => setRenewing(null)}),
    leaving && h(Revoke, {name: leaving, onClose: () => setLeaving("")}),
  );
}

function Made({made, onLeave = undefined}) {
  const secret = useRef(null);
  return h(Fragment, null,
    h("h1", null, `The token ${made.name}`),
    h("p", {className: "lead", role: "status"}, "Copy it now: it is shown only once."),
    h("pre", {className: "code form", ref: secret}, made.token),
    made.warnings?.map((text) => h("p", {key: text}, `Warning: ${text}.`)),
    h("p", {className: "quiet hint"}, "It signs in at ", h("code", null, new URL(".", document.baseURI).href), ", and works for ", h("code", null, "chronosctl"), " (as ", h("code", null, "CHRONOS_TOKEN"), ") and the API."),
    h("div", {className: "actions"}, h(Button, {primary: true, onClick: () => copy(secret.current)}, "Copy"), h("a", {className: "button", href: "#/settings/tokens", onClick: onLeave}, "All tokens")),
  );
}

export function NewToken({query}) {
  const [draft, setDraft] = useState({name: query.get("name") || "", role: query.get("role") || "viewer", labels: [], prefix: "", ends: "90d"});
  const [problem, setProblem] = useState(null);
  const [made, setMade] = useState(null);
  const set = (name) => (value) => setDraft({...draft, [name]: value});
  const typed = (name) => (event) => set(name)(event.target.value);
  const {name, role, labels, prefix, ends} = draft;
  const isForAll = role === "administrator";
  const create = async () => {
    setProblem(null);
    try {
      const limits = isForAll ? {} : {tags: await readTags(labels), name_prefix: prefix};
      setMade(await call("POST", "tokens", {name, role, ...limits, ...(ends && {expires_in: ends})}));
    } catch (error) {
      setProblem(error);
    }
  };
  if (made) return h(Fragment, null, h(Back, {list: "tokens"}), h(Made, {made}));
  return h(Fragment, null,
    h(Back, {list: "tokens"}),
    h("h1", null, "New token"),
    h(Form, {className: "form", onSubmit: create, problem},
      h(Field, {label: "Name", help: "Changes that are made with it show this name.", required: true, autoFocus: true, value: name, error: errorAt(problem, "name"), onChange: typed("name")}),
      h(Choice, {legend: "Role", name: "role", inLines: true, options: ROLES, chosen: role, onChange: set("role")}),
      !isForAll && h(Lines, {label: "Only for jobs with these tags, one per line", placeholder: "team=backend", value: labels, error: errorAt(problem, "tags"), onChange: set("labels")}),
      !isForAll && h(Field, {label: "Only for jobs whose names begin with", value: prefix, error: errorAt(problem, "name_prefix"), onChange: typed("prefix")}),
      h(Choice, {legend: "Expires", name: "ends", options: ENDS, chosen: ends, onChange: set("ends")}),
      problem && h(NotDone, {problem, head: "Not made."}),
      h("div", {className: "actions"},
        h(Action, {needs: "administrator", primary: true, type: "submit"}, "Create the token"),
        h("a", {className: "button", href: "#/settings/tokens"}, "Cancel"),
      ),
    ),
  );
}
