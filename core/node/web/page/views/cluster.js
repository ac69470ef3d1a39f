// Who is there, how many may fail, and changes of the members.
import {Fragment, h, useState} from "../h.js";
import {inPageWords, may, useApi} from "../api.js";
import {about, asSentence, count, distance, duration, pairs, reserve, some, told, warningsWithout} from "../words.js";
import {ConfirmChange} from "../parts/effects.js";
import {act, Action, Badge, Confirm, pageOf, say, Title, Waiting} from "../parts/parts.js";
import {PauseNotices, usePauses} from "../parts/pauses.js";
import {AddNode, JoinCommand, NodeTokens} from "../parts/node-tokens.js";
import {CLUSTER_KINDS, ProblemRow} from "../parts/problems.js";
import {Table} from "../parts/table.js";
import {Backups} from "./backups.js";

const ROLES = {
  Leader: "leader",
  Follower: "follower",
  Learner: "learner",
  Draining: "leaving",
  Unreachable: "unknown",
};

function headline(nodes, leader) {
  const up = nodes.filter((node) => node.reachable).length;
  const answer =
    up === nodes.length
      ? `${count(up, "node")} online`
      : `${up} of ${nodes.length} nodes online`;
  const spare = reserve(nodes);
  if (!leader || spare < 0) {
    return [
      answer,
      "That is no majority. Start the nodes that are down, or restore the network to them. If the others reach each other, they continue without this one.",
    ];
  }
  if (nodes.length === 1)
    return [answer, "If it fails, no job runs until it is back. A cluster of three nodes survives the failure of one."];
  return [
    answer,
    spare === 0
      ? "If one more fails, no job is started until it is back."
      : `Jobs keep running if ${spare === 1 ? "one of them fails" : `${spare} of them fail`}, except those that only one node can run.`,
  ];
}

/** What becomes of the runs of a node that is removed. */
function endOfRuns({running, reachable}) {
  if (running === 0) return reachable ? "It has no active run and leaves at once." : "It cannot be reached and has no run, so it leaves at once.";
  const runs = count(running, "run");
  if (reachable) return `It has ${runs} in progress. ${running === 1 ? "This one" : "They"} may end within 30 s. After that, a run counts as lost, and starts again on another node if its job allows it.`;
  return `It cannot be reached, and had ${runs} in progress. ${running === 1 ? "This one counts" : "They count"} as lost within 30 s. Lost runs start again on another node, if their job allows it.`;
}

/** How many nodes are left after a removal, and how many of them may fail. */
function remaining(left) {
  const up = left.filter((node) => node.reachable).length;
  const nodes = `${count(left.length, "node")} ${left.length === 1 ? "remains" : "remain"}`;
  const online = up < left.length ? `, ${up} of them online` : "";
  const spare = reserve(left);
  if (spare < 0) return `${nodes}${online}. That is no majority, so the cluster refuses this. Start or delete the offline nodes first.`;
  return `${nodes}${online}. ${spare > 0 ? `${count(spare, "node")} may fail then.` : `${online ? "No further node" : "None of them"} may fail then.`}`;
}

const drainOf = (id) => ["PATCH", `cluster/nodes/${id}`, {drained: true}];

const testEverywhere = (name) =>
  act("POST", `notifiers/${name}/test?all_nodes=true`, undefined, ({executions}) =>
    say(`${name} sends a test message from ${count(executions.length, "node")}.`, {href: `#/settings/notifiers/${name}`, text: "See the results"}),
  );

/** The notifiers that have not shown that they work on each node. `node`: in the dialog about that node, which has no button for them. */
function NotifierDoubts({node = ""}) {
  const {data} = useApi(`cluster/failover?${new URLSearchParams({node})}`, {topics: ["cluster"], everyMs: 10000});
  const doubts = data?.nodes > 1 ? data.obstacles.filter((one) => one.kind === "notifier") : [];
  return doubts.map(({name, summary}) =>
    h("p", {key: name, className: "notice"},
      h("strong", null, "Alerts may not arrive from every node. "),
      asSentence(inPageWords(summary.replace(/; try: .*$/, ""))),
      !node && h(Action, {needs: "editor", "aria-label": `Test ${name} on all nodes`, onClick: () => testEverywhere(name)}, "Test it on all nodes"),
    ),
  );
}

/** A removal takes the same jobs from a node as a drain. */
function Remove({node, nodes, onClose}) {
  const id = node.node_id;
  const left = nodes.filter((one) => one.node_id !== id);
  return h(
    ConfirmChange,
    {
      title: `Delete ${id}?`,
      action: `Delete ${id}`,
      request: ["DELETE", `cluster/nodes/${id}`],
      like: drainOf(id),
      without: ["node_drained", "drops_counted_work"],
      none: "No job stops.",
      onDone: () => say(`${id} leaves the cluster.`),
      onClose,
    },
    h("ul", null,
      node.state === "Leader" &&
        h("li", null, "It is the leader, so another node takes over first. That takes less than a second."),
      h("li", null, endOfRuns(node)),
      h("li", null, "A job that stops runs again when you give it another node."),
      h("li", null, remaining(left)),
      h("li", null, "Its data stays on its disk. You can add it again later."),
    ),
    h(NotifierDoubts, {node: id}),
  );
}

function HandOver({nodes, onClose}) {
  const others = nodes.filter((node) => node.voter && node.reachable && node.state !== "Leader");
  const [to, setTo] = useState(others[0]?.node_id);
  return h(
    Confirm,
    {
      title: "Hand over leadership?",
      action: `Let ${to} lead`,
      onClose,
      onConfirm: () => act("POST", "cluster/transfer-leadership", {node_id: to}, () => say(`${to} is the leader.`)),
    },
    h("p", null, "Active runs continue on their nodes. Jobs that come due in between start up to a second late."),
    h("fieldset", {className: "field options"},
      h("legend", null, "Next leader"),
      others.map((node) =>
        h("label", {key: node.node_id},
          h("input", {type: "radio", name: "to", checked: to === node.node_id, onChange: () => setTo(node.node_id)}),
          node.node_id,
        ),
      ),
    ),
  );
}

/** `draft`: kept outside, so that a refusal does not lose it */
function Add({draft, setDraft, onClose}) {
  const {id, address} = draft;
  return h(
    Confirm,
    {
      title: "Add a node",
      action: "Add it",
      onClose,
      onConfirm: () =>
        act("POST", "cluster/join", {node_id: id, address}, () =>
          say(`${id} catches up. It votes when it has the whole log.`),
        ),
    },
    h("p", null,
      "The node must run already, with ",
      h("code", null, "bootstrap: false"),
      ", and belong to no cluster.",
    ),
    h("div", {className: "field"},
      h("label", {htmlFor: "id"}, "Node ID"),
      h("input", {id: "id", required: true, value: id, placeholder: "chronos-4", onChange: (event) => setDraft({...draft, id: event.target.value})}),
    ),
    h("div", {className: "field"},
      h("label", {htmlFor: "address"}, "Raft address"),
      h("input", {
        id: "address",
        required: true,
        value: address,
        placeholder: "10.0.0.4:7000",
        onChange: (event) => setDraft({...draft, address: event.target.value}),
      }),
    ),
  );
}

function nodeStatus({reachable, drained_at: drained, running}) {
  if (!reachable) return h(Badge, {of: "bad"}, "Offline");
  if (!drained) return h(Badge, {of: "good"}, "Online");
  return running > 0 ? h(Badge, {of: "slow"}, "Draining") : h(Badge, {of: "off"}, "Drained");
}

function Drain({node: {node_id: id, drained_at: drained}, isLast, isNeeded}) {
  const [isAsking, setAsking] = useState(false);
  const end = () => act("PATCH", `cluster/nodes/${id}`, {drained: false}, () => say(`${id} gets runs again.`));
  const stop = isNeeded ? "Do not stop it while other nodes are offline, because the rest would be no majority." : "You can stop it once it is drained.";
  const question = {title: `Drain ${id}?`, action: "Drain it", request: drainOf(id), none: "No job stops.", without: isNeeded ? ["node_drained"] : []};
  return h(Fragment, null,
    drained
      ? h(Action, {needs: "administrator", "aria-label": `Stop draining ${id}`, onClick: end}, "Stop draining")
      : h(Action, {needs: "administrator", "aria-label": `Drain ${id}`, onClick: () => setAsking(true)}, "Drain"),
    isAsking &&
      h(ConfirmChange, {...question, onDone: () => say(`${id} gets no new runs.`), onClose: () => setAsking(false)},
        h("p", null, `The node gets no new runs, and its active runs finish. ${stop}${isLast ? " No other node can take its runs, so they wait." : ""}`),
        h(NotifierDoubts, {node: id}),
      ),
  );
}

const NO_JOBS = {obstacles: []};

/** A majority is not enough for a job that only one node can run. */
function BoundJobs({nodes}) {
  const {obstacles} = useApi("cluster/failover", {topics: ["cluster"]}).data ?? NO_JOBS;
  return nodes.map(({node_id: id, reachable, drained_at: drained}) => {
    const isStopped = ({reason}) => !reachable || (drained && reason !== "local_agent");
    const jobs = obstacles.filter((one) => one.waits && one.node_id === id && isStopped(one)).map(({name}) => name);
    return jobs.length > 0 && h("p", {key: id, className: "notice"}, h("strong", null, `These jobs do not run while ${id} is ${reachable ? "drained" : "offline"}: `), `${some(jobs, 10)}.`);
  });
}

function Problems({now}) {
  const problems = useApi("problems?without_jobs=true&limit=1000", {topics: ["cluster"]}).data?.problems.filter((one) => CLUSTER_KINDS.includes(one.kind)) || [];
  return problems.length > 0 && h("section", null,
    h("h2", null, "Problems"),
    h("ul", {className: "troubles"}, problems.map((problem) => h(ProblemRow, {key: problem.id, problem, isMain: false, leftOut: ["cluster"], now}))),
  );
}

function lastContact({node_id: id, last_contact_ms: ms}, status) {
  if (id === status.node_id) return "this node";
  if (ms === null) return "none yet";
  return ms < 1000 ? "just now" : `${duration(ms)} ago`;
}

function Nodes({nodes, status, now, onRemove}) {
  const hasLag = status.leader_id === status.node_id; // only the leader knows it
  const columns = ["Node", "Status", "Role", ...(hasLag ? ["Lag"] : []), "Last contact", "Runs", "Version", "Started", ...(may("administrator") ? [""] : [])];
  const isOneDown = nodes.some((node) => node.voter && !node.reachable);
  const toRow = (node) => {
    const cells = {
      Node: h(Fragment, null,
        pageOf(node) && node.node_id !== status.node_id ? h("a", {href: pageOf(node)}, node.node_id) : node.node_id,
        h("span", {className: "quiet"}, [node.address, pairs(node.tags)].filter(Boolean).join(", ")),
      ),
      Status: nodeStatus(node),
      Role: ROLES[node.state],
      Lag: node.match_index === undefined ? "unknown" : String(Math.max(0, status.commit_index - node.match_index)),
      "Last contact": lastContact(node, status),
      Runs: node.reachable ? h("a", {href: `#/runs?status=running&node=${node.node_id}`}, `${node.running} of ${node.capacity}`) : "unknown",
      Version: node.version || "unknown",
      Started: node.reachable && node.since ? distance(Date.parse(node.since), now) : "unknown",
      "": h("div", {className: "actions"},
        h(Drain, {node, isNeeded: isOneDown && node.voter && node.reachable && reserve(nodes) <= 0, isLast: nodes.every((one) => one === node || one.drained_at || !one.reachable)}),
        nodes.length > 1 && h(Action, {needs: "administrator", onClick: () => onRemove(node), "aria-label": `Delete ${node.node_id}`}, "Delete"),
      ),
    };
    return {key: node.node_id, values: {Node: node.node_id, "Last contact": node.last_contact_ms, Started: node.since}, cells: columns.map((name) => cells[name])};
  };
  return h(Table, {columns, rows: nodes.map(toRow)});
}

export function Cluster({now}) {
  const {data: status, error} = useApi("cluster/status", {topics: ["cluster"]});
  const nodes = useApi("cluster/nodes", {topics: ["cluster", "run"]}).data?.nodes;
  const pauses = usePauses();
  const [asking, setAsking] = useState(null);
  const [token, setToken] = useState(null);
  const [draft, setDraft] = useState({id: "", address: ""});
  if (!status || !nodes) return h(Waiting, {what: "the cluster", error});
  const [title, text] = headline(nodes, status.leader_id);
  const close = () => setAsking(null);
  return h(Fragment, null,
    h(Title, {
        lead: text,
        actions: h(Fragment, null,
          h(Action, {needs: "administrator", onClick: () => setAsking("add")}, "Add a node"),
          nodes.length > 1 && h(Action, {needs: "administrator", onClick: () => setAsking("hand over")}, "Hand over leadership"),
        ),
      },
      title,
    ),
    token && h(JoinCommand, {key: token.id, token, now}),
    h(Nodes, {nodes, status, now, onRemove: setAsking}),
    h("p", {className: "quiet"},
      `As ${status.node_id} sees it. ${status.leader_id ? `Term ${status.term}, ${count(status.commit_index, "change")} in the log.` : `No contact with a leader for ${about(status.leader_contact_ms)}.`}`,
    ),
    warningsWithout(status, "pause_in_force").map((warning) => h("p", {key: warning, className: "notice"}, told(warning))),
    may("viewer", true) && nodes.length > 1 && h(Fragment, null, h(BoundJobs, {nodes}), h(NotifierDoubts)),
    h(PauseNotices, {pauses, now}),
    h(Problems, {now}),
    may("administrator", true) && h(NodeTokens, {now}),
    h(Backups, {node: status.node_id, nodes, isScheduled: status.has_backup_job, now}),
    asking === "add" && h(AddNode, {isAlone: nodes.length === 1, onMade: setToken, onManual: () => setAsking("configured"), onClose: close}),
    asking === "configured" && h(Add, {draft, setDraft, onClose: close}),
    asking === "hand over" && h(HandOver, {nodes, onClose: close}),
    asking?.node_id && h(Remove, {node: asking, nodes, onClose: close}),
  );
}
