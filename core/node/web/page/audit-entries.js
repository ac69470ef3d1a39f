// Entries of the audit log in words.

const ACTIONS = {
  "job.enable": "enabled",
  "job.disable": "disabled",
  "job.renew_hook_url": "renewed the hook URL of",
  "job.allow_sandbox": "allowed the sandbox for",
  "job.renew_ping_url": "renewed the ping URL of",
  "source.deploy": "deployed",
  "source.disown": "removed the source of",
  "source.take": "changed the source of",
  "job.rollback": "restored an earlier version of",
  "job.trigger": "started",
  "job.backfill": "began a backfill of",
  "job.handover": "forced the handover of",
  "job.drop_copy": "dropped a host's copy of",
  "cron.adopt": "adopted a crontab line as",
  "cron.release": "gave back to cron",
  "backfill.delete": "stopped a backfill of",
  "execution.cancel": "cancelled a run of",
  "execution.replay": "replayed a run of",
  "execution.pause": "paused a run of",
  "execution.resume": "resumed a run of",
  "execution.give_up": "gave up a host in a run of",
  "execution.approve": "approved a run of",
  "execution.refuse": "refused a run of",
  "call.create": "created calls of",
  "call.delete": "deleted a call of",
  "call.repeat": "retried failed calls of",
  "call.drop": "deleted failed calls of",
  "round.cancel": "cancelled a round of",
  "round.resume": "retried a round of",
  "round.skip": "skipped an item of",
  "round.retry": "retried a round of",
  "problem.retry": "retried a problem of",
  "problem.dismiss": "dismissed a problem of",
  "job.retry": "retried",
  "host.join": "joined as the host",
  "host.replace": "locked out the machine of the host",
  "token.renew": "renewed the token",
  "node.forget_settings": "deleted the stored settings of the node",
  "host_token.create": "created the host token",
  "host_token.delete": "deleted the host token",
  "host_key.rotate": "rotated the key for hosts",
  "pause.create": "paused jobs",
  "pause.delete": "resumed jobs",
  "pause.update": "took a job out of a pause",
  "mute.create": "muted alerts",
  "mute.delete": "ended a mute",
  "notifier.test": "sent a test message to",
  "job.check": "checked a definition of the job",
  "job.try": "tried an unsaved definition of the job",
  "executor.test": "tried options, without a job, with the executor",
  "node.join": "added the node",
  "node.rotate_key": "rotated the key of the node",
  "node_token.create": "created the node token",
  "node_token.delete": "deleted the node token",
  "secrets_key.rotate": "rotated the key for secrets",
  "node.remove": "deleted the node",
  "node.report_crontab": "reported on an imported crontab of the node",
  "leader.transfer": "handed over leadership to",
  "snapshot.create": "wrote",
  "session.create": "signed in",
  "session.update": "chose another grant",
  "session.delete": "deleted a session",
};
const VERBS = {create: "created", update: "changed", delete: "deleted"};
const LISTS = {notifier: "notifiers", variable: "variables", calendar: "calendars", lock: "locks", team: "teams"};

/**
 * The name of what was changed, and its address in the page.
 * @param {any} target
 * @returns {{name?: string, href?: string}}
 */
function place({type, id, name, job_id: job, job_name: jobName}) {
  switch (type) {
    case "job":
      return {name: name || id, href: `#/jobs/${name || id}`};
    case "execution":
      return {name: jobName || "a job", href: `#/runs/${id}`};
    case "round":
      return {name: jobName || "a job", href: `#/rounds/${id}`};
    case "problem":
      return jobName ? {name: jobName, href: `#/jobs/${jobName}`} : {name: "the cluster, a host or a notifier"};
    case "backfill":
      return {name: jobName || "a job", href: `#/jobs/${jobName || job}`};
    case "host":
      return {name, href: `#/hosts/${encodeURIComponent(name)}`};
    case "host_key":
    case "secrets_key":
    case "mute":
    case "pause":
    case "session":
      return {};
    default:
      return {name: name || id || "any", href: LISTS[type] && `#/settings/${LISTS[type]}/${encodeURIComponent(name)}`};
  }
}

/** The words for an action whose meaning depends on its values; undefined for other actions. */
function byValues({action, before = null, after = null}) {
  if (action === "node.update") return after?.drained ? "drained the node" : "ended the drain of the node";
  if (action === "host.join" && after?.replaces) return "took the place of the host";
  const isOnlyDrain = action === "host.update" && Object.keys(after ?? {}).every((key) => key === "draining" || JSON.stringify(after[key]) === JSON.stringify(before?.[key]));
  if (isOnlyDrain && after && after.draining !== before?.draining) return after.draining ? "drained the host" : "ended the drain of the host";
  return undefined;
}

/** Who has acted, for an entry without a principal. */
export const nameless = ({action}) => (action === "host.join" ? "A machine" : "Somebody");

/** What a person did: {text: "changed the job", name: "report", href: "#/jobs/report"}. What is deleted has no address. */
export function describe(entry) {
  const {action, target} = entry;
  const [type, verb] = action.split(".");
  const text = byValues(entry) || ACTIONS[action] || (VERBS[verb] ? `${VERBS[verb]} the ${type}` : action);
  const {name, href} = place(target || {type: "session"});
  return {text, name, href: verb === "delete" && type !== "backfill" ? undefined : href};
}
