// Backups: the snapshots of this node, and those that are made by a schedule.
import {Fragment, h, useState} from "../h.js";
import {may, send, useApi} from "../api.js";
import {ago, capital, kind, result, size, stamp, when} from "../words.js";
import {Table} from "../parts/table.js";
import {act, Action, Button, Confirm, download, Help, Mark, noted, pageOf, REFUSAL, say} from "../parts/parts.js";

const BACKUP = "chronos:backup"; // the job that `backup.schedule` makes

/** A browser sends no token with a link, so the page reads the file itself. */
async function save(path, name) {
  say(`Downloading ${name}.`);
  try {
    const response = await send("GET", path);
    download(name, await response.blob());
    say(`${name} is downloaded.`);
  } catch (error) {
    say(`Not downloaded: ${error.message}`, null, REFUSAL);
  }
}

/** Each node has only its own snapshots, and the leader of the moment writes a backup. */
function Elsewhere({run, nodes}) {
  const page = pageOf(nodes.find((one) => one.node_id === run.node_id) ?? {});
  return h("p", null,
    `${run.node_id} wrote it, so the list of this node lacks it. `,
    h("a", {href: `#/runs/${run.id}`}, "Its run says where the file is"),
    ". ",
    page && h(Fragment, null, h("a", {href: page}, `See the snapshots on ${run.node_id}`), ". "),
    may("administrator") && '"Download a backup" gives you the present state from any node.',
  );
}

function newestText(run, now) {
  const isOpen = run.status === "running" || run.status === "pending";
  const text = `The newest backup ${isOpen ? "is " : ""}${result(run, now)}`;
  return isOpen ? `${text}. ` : `${text} ${ago(Date.parse(run.started_at ?? run.scheduled_time), now)}. `;
}

function Scheduled({node, nodes, isScheduled, now}) {
  const {data: job} = useApi(isScheduled ? `jobs/${BACKUP}?overview=true` : null, {topics: ["run"]});
  const id = job?.recent[0]?.id;
  const {data: newest} = useApi(id ? `executions/${id}?overview=true` : null, {topics: ["run"], id});
  if (!isScheduled) {
    return h("p", null, "No backups are made by a schedule. ", h("code", null, "backup.schedule"), " in the configuration of the nodes turns them on. ", h(Help, {page: "operation/storage?section=take-a-backup", about: "scheduled backups"}));
  }
  if (!job) return null;
  return h(Fragment, null,
    h("p", null,
      newest && h(Fragment, null, h(Mark, {of: kind(newest)}), newestText(newest, now)),
      h("a", {href: `#/jobs/${BACKUP}`}, `${capital(job.schedule_description || "by a schedule")}`),
    ),
    newest?.status === "success" && newest.node_id !== node && h(Elsewhere, {run: newest, nodes}),
  );
}

const saveSnapshot = ({id, node_id: node}) => save(`cluster/snapshots/${id}`, `${node}-${id}`);

const NEW = {}; // in place of a snapshot: one that is written for the download

export function Backups({node, nodes, isScheduled, now}) {
  const snapshots = useApi("cluster/snapshots?limit=5", {topics: ["cluster"], everyMs: 10000}).data?.snapshots || [];
  const [asked, setAsked] = useState(null);
  const take = () => act("POST", "cluster/snapshots", undefined, (one) => say(`${one.id} is written on ${one.node_id}.`, null, noted(one)));
  const confirm = () => (asked === NEW ? act("POST", "cluster/snapshots", undefined, saveSnapshot) : saveSnapshot(asked));
  return h("section", null,
    h("div", {className: "title"},
      h("h2", null, "Backups"),
      h("div", {className: "actions"},
        h(Action, {needs: "administrator", onClick: () => setAsked(NEW)}, "Download a backup"),
        h(Action, {needs: "administrator", onClick: take}, "Write a snapshot now"),
        h(Action, {needs: "viewer", onClick: () => save("jobs:export", `jobs-${stamp(now).slice(0, 10)}.ndjson`)}, "Download the jobs"),
        may("editor") && h("a", {className: "button", href: "#/import"}, "Import jobs"),
      ),
    ),
    h(Scheduled, {node, nodes, isScheduled, now}),
    snapshots.length === 0
      ? h("p", {className: "quiet"}, `${node} has no snapshot yet.`)
      : h(Table, {
          columns: [`Snapshot on ${node}`, "Written", "Size", ...(may("administrator") ? [""] : [])],
          rows: snapshots.map((one) => ({
            key: one.id,
            values: {Written: one.created_at, Size: one.size_bytes},
            cells: [
              one.id,
              when(Date.parse(one.created_at), now),
              size(one.size_bytes),
              // Also without a majority, when it may be the last copy.
              ...(may("administrator") ? [h(Button, {onClick: () => setAsked(one), "aria-label": `Download ${one.id}`}, "Download")] : []),
            ],
          })),
        }),
    asked &&
      h(Confirm, {title: asked === NEW ? "Download a backup of the present state?" : `Download ${asked.id}?`, action: "Download it", otherwise: "Not now", onConfirm: confirm, onClose: () => setAsked(null)},
        h("ul", null,
          h("li", null, "The file has all jobs, runs and their output, with the secrets that jobs contain."),
          h("li", null, "Anyone with the file can read them. Store it where only administrators have access."),
        ),
      ),
  );
}
