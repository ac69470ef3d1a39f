// Sessions: who is signed in.
import {h} from "../h.js";
import {useApi} from "../api.js";
import {distance, when} from "../words.js";
import {List, LISTED} from "../parts/lists.js";
import {act, Risky, say} from "../parts/parts.js";

/** @param {{id: string, name: string}} session */
const end = ({id, name}) => act("DELETE", `sessions/${id}`, undefined, () => say(`A session of ${name} is deleted.`));

/** @param {{now: number}} props */
export const Sessions = ({now}) =>
  h(List, {
    list: "sessions",
    noun: "session",
    mayAdd: false,
    lead: "A person whose session you delete can sign in again, unless you remove the account, too.",
    answer: useApi(`sessions?limit=${LISTED}`, {topics: []}),
    columns: ["Person", "Signed in", "Last used", "Expires", ""],
    toRow: (session) => ({
      key: session.id,
      values: {"Signed in": session.created_at, "Last used": session.last_used_at, Expires: session.expires_at},
      cells: [
        session.name,
        when(Date.parse(session.created_at), now),
        distance(Date.parse(session.last_used_at), now),
        session.state === "valid" ? when(Date.parse(session.expires_at), now) : "expired",
        h(Risky, {needs: "administrator", title: `Delete this session of ${session.name}?`, text: "The person is signed out there.", action: "Delete the session", onConfirm: () => end(session), "aria-label": `Delete a session of ${session.name}`}, "Delete"),
      ],
    }),
  });
