// Entry: which view an address shows, the head and the foot of the page, and the notices that concern all views.
import {createRoot, Fragment, h, setTitle, useEffect, useLayoutEffect, useRef, useState} from "./h.js";
import {askToSignIn, follow, isLost, learnCaller, may, server, signedIn, signOut, useApi, useServer} from "./api.js";
import {useNow} from "./clock.js";
import {capital, chooseZone, clock, deviceZone, duration, setAway, zone, zoneName} from "./words.js";
import {later} from "./parts/later.js";
import {Navigation} from "./parts/navigation.js";
import {keepFocus} from "./focus.js";
import {Guard, pageOf, Said, showAddress, Title} from "./parts/parts.js";
import {Overview} from "./views/overview.js";
import {FirstSignIn, SignIn} from "./views/signin.js";

const Job = later("Job");
const Jobs = later("Jobs");

/**
 * Addresses, their views, and the role that a view needs if that is not "viewer".
 * @type {[RegExp, any, string?][]}
 */
const VIEWS = [
  [/^$/, Overview],
  [/^problems\/(\w+)$/, later("Problem")],
  [/^jobs$/, Jobs],
  [/^new$/, later("Editor"), "editor"],
  [/^cluster$/, later("Cluster")],
  [/^jobs\/(\w[\w.:-]*)(?:\/(runs|trends|search))?$/, Job],
  [/^jobs\/(\w[\w.:-]*)\/edit$/, later("Editor"), "editor"],
  [/^jobs\/(\w[\w.:-]*)\/backfill$/, later("Backfill"), "operator"],
  [/^jobs\/(\w[\w.:-]*)\/run$/, later("Once"), "operator"],
  [/^jobs\/(\w[\w.:-]*)\/trigger$/, later("Trigger"), "operator"],
  [/^jobs\/(\w[\w.:-]*)\/pipeline$/, later("Pipeline")],
  [/^jobs\/(\w[\w.:-]*)\/calls$/, later("Calls")],
  [/^pipelines$/, later("Pipelines")],
  [/^pipelines\/(\w[\w.:-]*)$/, later("Pipeline")],
  [/^rounds\/(\w+)$/, later("RoundView")],
  [/^rounds$/, later("Rounds")],
  [/^runs\/(\w+)$/, later("Run")],
  [/^search$/, later("Search")],
  [/^runs$/, later("Runs")],
  [/^forecast$/, later("Forecast")],
  [/^hosts$/, later("Hosts")],
  [/^hosts\/([^/]+)$/, later("Host")],
  [/^hosts\/([^/]+)\/edit$/, later("EditHost"), "administrator"],
  [/^host-tokens$/, later("HostTokens"), "administrator"],
  [/^host-tokens\/new$/, later("NewHostToken"), "administrator"],
  [/^host-command$/, later("RunCommand"), "editor"],
  [/^manual(?:\/(.+))?$/, later("Manual")],
  [/^settings\/mutes$/, later("Mutes")],
  [/^host-jobs$/, later("Copies")],
  [/^cron$/, later("Cron"), "administrator"],
  [/^cron\/adopt$/, later("Adopt"), "administrator"],
  [/^cron\/(\w+)$/, later("CronEntry"), "administrator"],
  [/^import$/, later("Import"), "editor"],
  [/^import\/crontab$/, later("Crontab"), "editor"],
  [/^settings$/, later("Settings")],
  [/^settings\/pauses$/, later("Pauses")],
  [/^settings\/notifiers$/, later("Notifiers")],
  [/^settings\/variables$/, later("Variables")],
  [/^settings\/calendars$/, later("Calendars")],
  [/^settings\/locks$/, later("Locks")],
  [/^settings\/tokens$/, later("Tokens"), "administrator"],
  [/^settings\/sessions$/, later("Sessions"), "administrator"],
  [/^settings\/teams$/, later("Teams")],
  [/^settings\/audit$/, later("Audit"), "administrator"],
  [/^(?:settings\/notifiers\/([^/]+)|new\/notifier)$/, later("Notifier")],
  [/^(?:settings\/variables\/([^/]+)|new\/variable)$/, later("Variable")],
  [/^(?:settings\/calendars\/([^/]+)|new\/calendar)$/, later("Calendar")],
  [/^(?:settings\/locks\/([^/]+)|new\/lock)$/, later("Lock")],
  [/^(?:settings\/teams\/([^/]+)|new\/team)$/, later("Team")],
  [/^new\/token$/, later("NewToken"), "administrator"],
  [/^new\/pause$/, later("NewPause"), "operator"],
];

/** `visit` differs each time that the address changes, so that a link to the present view opens it anew. */
function useAddress() {
  const [{hash, visit}, setState] = useState(() => ({hash: location.hash, visit: 0}));
  useLayoutEffect(() => showAddress(hash), [hash, visit]);
  useLayoutEffect(() => {
    const listener = () => {
      setState((old) => ({hash: location.hash, visit: old.visit + 1}));
      scrollTo(0, 0);
    };
    addEventListener("hashchange", listener);
    return () => removeEventListener("hashchange", listener);
  }, []);
  const [path, query] = hash.replace(/^#\/?/, "").split("?");
  return {path, query: new URLSearchParams(query), visit};
}

function readName(text = "") {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // somebody has typed a "%"
  }
}

const areKeysOff = () => localStorage.getItem("chronos.keys") === "off";

/** Keys work while no field has the focus: / finds a job, g then o, j, p, r, f, h, c or s opens a view, n makes a job. */
function useKeys() {
  const last = useRef("");
  useEffect(() => {
    const listener = (event) => {
      const isTaken = event.ctrlKey || event.metaKey || event.altKey || event.target.closest("input, textarea, select, dialog");
      if (areKeysOff() || isTaken) return;
      const to = last.current === "g" ? {o: "#/", j: "#/jobs", p: "#/pipelines", r: "#/runs", f: "#/forecast", h: "#/hosts", c: "#/cluster", s: "#/settings"}[event.key] : {"/": "#/jobs?find", n: "#/new"}[event.key];
      last.current = event.key;
      if (!to) return;
      event.preventDefault();
      location.hash = to;
    };
    addEventListener("keydown", listener);
    return () => removeEventListener("keydown", listener);
  }, []);
}

/** Where the page still works. */
function Others({nodes}) {
  const others = nodes.filter((node) => node.node_id !== server.node && pageOf(node) && (node.reachable || isLost()));
  if (others.length === 0) return null;
  return h(Fragment, null, " Open this page on ", others.map((node, i) => h(Fragment, {key: node.node_id}, i > 0 && " or ", h("a", {href: pageOf(node)}, node.node_id))), ".");
}

function Notice({now, nodes}) {
  if (!server.reachable) {
    return h("p", {className: "notice", role: "alert"}, h("strong", null, "No answer from the server."), " What you see may be old. The page tries again every few seconds.", h(Others, {nodes}));
  }
  if (!isLost()) return null;
  const age = Number.isFinite(server.contact) ? server.contact : null;
  const shown = age === null ? "This node has found no leader since it started." : `This page shows the state of ${clock(now - age)}, ${duration(Math.round(age / 1000) * 1000)} ago.`;
  return h("p", {className: "notice", role: "alert"}, h("strong", null, shown), ` Nothing can be changed here until ${server.node} reaches a majority of the nodes again.`, h(Others, {nodes}));
}

/** Until the first sign-in has made an administrator's token. */
function FirstToken() {
  const {data} = useApi("tokens", {topics: []});
  return data && !data.tokens.some((token) => token.role === "administrator" && token.state === "valid") &&
    h("p", {className: "notice going"}, "To sign in again, and for chronosctl, you need a token.", h("a", {className: "button", href: "#/new/token?name=admin&role=administrator"}, "Create a token"));
}

function Foot({onChange}) {
  const isSame = deviceZone() === "UTC";
  const other = zone() === "UTC" ? undefined : "UTC";
  const {caller} = server;
  const turnZone = () => {
    chooseZone(other);
    localStorage.setItem("chronos.zone", other ?? "");
    onChange();
  };
  const turnKeys = () => {
    localStorage.setItem("chronos.keys", areKeysOff() ? "on" : "off");
    onChange();
  };
  return h("footer", null,
    h("span", null, `Answered by ${server.node || "..."}`),
    h("span", null, `Times in ${zoneName()}. `, !isSame && h("button", {type: "button", onClick: turnZone}, other ? "Use UTC" : "Use this device's time")),
    !areKeysOff() && h("span", {className: "keys"}, h("kbd", null, "/"), " finds a job", may("editor") && h(Fragment, null, ", ", h("kbd", null, "n"), " creates one")),
    h("button", {type: "button", onClick: turnKeys}, areKeysOff() ? "Turn on key shortcuts" : "Turn off key shortcuts"),
    caller?.name && h("span", null, `${caller.name}, ${caller.role}`),
    signedIn() && h("button", {type: "button", onClick: signOut}, "Sign out"),
    !signedIn() && caller?.sign_in?.length > 0 && h("button", {type: "button", onClick: askToSignIn}, "Sign in"),
  );
}

const NoSuchPage = () => h(Title, {lead: h("a", {href: "#/"}, "Go to the overview")}, "There is no such page");

const Refused = ({role}) =>
  h(Fragment, null,
    h("h1", null, "Your role does not allow this"),
    h("p", {className: "lead"}, `This view needs the role ${role}. Yours is ${server.caller.role}.`),
  );

function toContent(event) {
  event.preventDefault();
  document.getElementById("main").focus();
}

function App() {
  const {path, query, visit} = useAddress();
  const now = useNow(1000);
  const [, again] = useState(0);
  useServer();
  useKeys();
  const nodes = useApi("cluster/nodes", {topics: ["cluster"]}).data?.nodes || [];
  setAway(isLost() ? [] : nodes.filter((node) => !node.reachable).map((node) => node.node_id));
  useEffect(() => {
    learnCaller();
    return follow();
  }, []);
  const [pattern, View, role = "viewer"] = VIEWS.find(([one]) => one.test(path)) || [/^/, NoSuchPage];
  const name = readName(pattern.exec(path)[1]);
  useEffect(() => {
    const title = name && !path.startsWith("problems/") ? !name.startsWith("exec_") && name : path && capital(path.split("/")[0]); // runs and rounds name themselves
    setTitle(title);
  }, [name, path]);
  const asksWho = Boolean(server.signIn) || path.startsWith("sign-in/");
  const firstCode = /^sign-in\/first\/(.+)$/.exec(path)?.[1];
  return h(Fragment, null,
    asksWho && (firstCode ? h(FirstSignIn, {key: firstCode, code: firstCode}) : h(SignIn)),
    h("div", {className: "all", hidden: asksWho}, // not taken away: forms keep their text
      h("a", {className: "skip", href: "#main", onClick: toContent}, "Skip to the content"),
      h(Navigation, {path, now}),
      h(Notice, {now, nodes}),
      server.caller?.is_session && server.caller.name === "first-sign-in" && path !== "new/token" && h(FirstToken),
      h("main", {id: "main", tabIndex: -1}, h(Guard, {key: View === Job ? `job ${name}` : visit}, may(role) ? h(View, {name, tab: pattern.exec(path)[2], query, now}) : h(Refused, {role}))),
      h(Foot, {onChange: () => again((n) => n + 1)}),
      h(Said),
    ),
  );
}

if (localStorage.getItem("chronos.zone") === "UTC") chooseZone("UTC");
keepFocus();
createRoot(document.getElementById("page")).render(h(App));
