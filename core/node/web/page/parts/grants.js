// The grant with which a person of an identity provider or a proxy works, and the menu of the person's other grants.
import {h, useEffect} from "../h.js";
import {call, learnCaller, server, useApi} from "../api.js";
import {act} from "./parts.js";

async function choose(grant) {
  if (!(await act("PATCH", "session", {grant}))) return;
  await call("GET", "session?consistent=true").catch(() => null); // this node must know the choice before the page asks it
  location.reload(); // no view keeps what it has read with the other grant
}

export function Grants() {
  const {grant, grants} = server.caller ?? {};

  // Another tab or a reload of the node can change the grant. That ends the stream of events, and then this asks again.
  const {data} = useApi(grants ? "session" : null, {topics: [], everyMs: 120000});
  const newest = data && JSON.stringify([data.grant, data.grants]);
  useEffect(() => {
    if (newest && newest !== JSON.stringify([server.caller?.grant, server.caller?.grants])) learnCaller();
  }, [newest]);

  if (!grants) return null;
  if (grants.length === 1) return h("p", {className: "grant"}, grant);
  return h(
    "select",
    {className: "grant", "aria-label": "Work as", value: grant, onChange: (event) => choose(event.target.value)},
    grants.map((name) => h("option", {key: name}, name)),
  );
}
