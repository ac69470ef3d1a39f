// Adds nodes with a token, and lists the tokens that are still valid.
import {h, useRef, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {count, when} from "../words.js";
import {Field} from "./form.js";
import {act, Ask, Button, copy, Risky, say} from "./parts.js";
import {Table} from "./table.js";

/** `onMade` gets the token. `onManual` opens the form for a node with its own configuration. */
export function AddNode({isAlone, onMade, onManual, onClose}) {
  const [address, setAddress] = useState("");
  const create = () => call("POST", "node-tokens", {address: address.trim() || undefined}).then(onMade);
  return h(
    Ask,
    {title: "Add a node", action: "Create the join command", onConfirm: create, onClose},
    h(
      "p",
      null,
      "You get one command to run on a machine that has Chronos and no jobs. That machine becomes a full member, and receives the key for secrets.",
    ),
    isAlone &&
      h(Field, {
        label: "Address of this node",
        help: "New nodes connect to it, as HOST or HOST:PORT. Empty: the node chooses it.",
        value: address,
        onChange: ({target}) => setAddress(target.value),
      }),
    h(
      "p",
      {className: "field quiet"},
      h("button", {type: "button", onClick: onManual}, "Add a node that is already configured"),
    ),
  );
}

const useNodeTokens = () => useApi("node-tokens", {topics: ["cluster"]}).data?.node_tokens;

/** It leaves the page when its token admits no further node. */
export function JoinCommand({token, now}) {
  const line = useRef(null);
  const listed = useNodeTokens();
  const present = listed?.find(({id}) => id === token.id);
  const [wasListed, setListed] = useState(false); // the first list can be older than the token
  if (present && !wasListed) setListed(true);
  if (present ? present.state !== "valid" : wasListed) return null;

  return h(
    "section",
    {className: "card", role: "status"},
    h("h2", null, "Run this on the new machine"),
    h(
      "p",
      null,
      `It admits ${count((present ?? token).uses_left, "node")}, and expires ${when(Date.parse(token.expires_at), now)}. Copy it now: it is shown only once.`,
    ),
    h("pre", {className: "code", ref: line}, token.command),
    h(Button, {onClick: () => copy(line.current)}, "Copy"),
  );
}

export function NodeTokens({now}) {
  const tokens = useNodeTokens() ?? [];
  const rows = tokens
    .filter((one) => one.state === "valid")
    .map(({id, uses_left: uses, expires_at: end}) => {
      const onConfirm = () => act("DELETE", `node-tokens/${id}`, undefined, () => say("The token is deleted."));
      const question = {
        title: "Delete this token?",
        text: "No further node can join with it.",
        action: "Delete the token",
        onConfirm,
      };
      return {
        key: id,
        values: {Expires: end},
        cells: [id, uses, when(Date.parse(end), now), h(Risky, {...question, "aria-label": `Delete ${id}`}, "Delete")],
      };
    });
  return (
    rows.length > 0 &&
    h("section", null, h("h2", null, "Join tokens"), h(Table, {columns: ["Token", "Uses left", "Expires", ""], rows}))
  );
}
