// The node writes its advice for a terminal or a program. This module puts the page's buttons and views in place of
// commands, flags and routes. It changes only what people read: nothing branches on the result. Pure.
// A command stays if only a terminal can do it. tests/web/wording.test.mjs checks the node's messages against the tables.

/** @typedef {(name: string, flags: Record<string, string>) => string} Phrase */

/** @returns {Phrase} */
const ofJob = (button) => (name) => `"${button}" on the page of ${name || "the job"}`;

const FIELDS = {"run-timeout": "timeout", node: "placement.node", "skip-exit-code": "skip_exit_codes"};

/** @type {Phrase} */
function editJob(name, flags) {
  if ("add-accepted-warning" in flags) return ofJob("Accept as harmless")(name, flags);
  const fields = Object.entries(flags).map(
    ([flag, text]) => `${FIELDS[flag] ?? flag.replaceAll("-", "_")}: ${text || true}`,
  );
  return ofJob("Edit")(name, flags) + (fields.length > 0 ? ` (${fields.join(", ")})` : "");
}

/** @type {Phrase} */
function retryRound(_round, flags) {
  if (!("from" in flags)) return `"Retry" on the page of the round`;
  const step = /^(JOB)?$/.test(flags.from) ? "a step" : `the step ${flags.from}`;
  return `"Retry from here" at ${step}${"all" in flags ? ", with the items that have succeeded" : ""}`;
}

/** What the page has for a command of chronosctl. @type {Record<string, string | Phrase>} */
const COMMANDS = {
  "calendar dismiss": `"No date is missing" in the overview`,
  "calendar list": "the list of calendars",
  "calendar set": "the calendar's form in Settings",
  "call retry": `"Retry" among the job's calls`,
  "cluster status": "the page Cluster",
  "cron adopt": `"Adopt" on the page Cron`,
  "cron list": "the page Cron",
  "cron release": `"Release" on the page Cron`,
  "host delete": `"Delete" on the page of the host`,
  "host drain": (name, flags) =>
    `"${"undo" in flags ? "Stop draining" : "Drain"}" on the page of ${name || "the host"}`,
  "host drop": `"Drop" among the jobs on hosts`,
  "host import": `"Import" among the jobs on hosts`,
  "host jobs": "the jobs on hosts",
  "host list": "the list of hosts",
  "host replace": `"Replace" on the page of the host`,
  "host run": `"Run a command"`,
  "job check": ofJob("Check that it can start"),
  "job delete": ofJob("Delete"),
  "job disable": ofJob("Disable"),
  "job enable": ofJob("Enable"),
  "job explain": ofJob("Did it run at ...?"),
  "job get": (name) => `the page of ${name || "the job"}`,
  "job hosts": "the hosts on the page of the job",
  "job list": "the list of jobs",
  "job renew-hook-url": ofJob("Renew"),
  "job renew-ping-url": ofJob("Renew"),
  "job resume": ofJob("Resume"),
  "job trigger": ofJob("Run now"),
  "job update": editJob,
  "lock set": "the lock's form in Settings",
  "mute list": "the list of mutes",
  "mute delete": "the list of mutes",
  "node drain": (name, flags) =>
    `"${"undo" in flags ? "Stop draining" : "Drain"}"${name && ` at ${name}`} on the page Cluster`,
  "node list": "the page Cluster",
  "node token": `"Add a node" on the page Cluster`,
  "notifier list": "the list of notifiers",
  "notifier set": "the notifier's form in Settings",
  "notifier test": `"Send a test message"`,
  "pause delete": `"Resume" in the list of pauses`,
  "pause list": "the list of pauses",
  "pipeline pause": `"Pause" on the page of the pipeline`,
  "problem dismiss": `"Dismiss"`,
  "problem get": "the page of the problem",
  "problem list": "the overview",
  "round cancel": `"Cancel" on the page of the round`,
  "round get": "the page of the round",
  "round list": "the list of pipelines",
  "round retry": retryRound,
  "run approvals": "the overview",
  "run approve": `"Approve"`,
  "run cancel": `"Cancel run" on the page of that run`,
  "run get": "the page of the run",
  "run give-up": `"Give up" on the page of the run`,
  "run list": "the list of runs",
  "run replay": `"Replay" on the page of the run`,
  "run resume": `"Resume" on the page of the run`,
  "team list": "the list of teams",
  "token renew": `"Renew" in the list of tokens`,
  "variable rotate": `"Change the key of secrets"`,
  "variable set": "the variable's form in Settings",
  retry: `"Retry" at the problem`,
};

/** Messages name these without "chronosctl", too. */
const BARE = [
  "round retry",
  "round get",
  "cron adopt",
  "cron release",
  "host import",
  "host drop",
  "host delete",
  "run give-up",
];

/** The words with which a sentence goes on after a command. */
const PROSE =
  "and|attaches|before|can|change|encrypts|ends|first|gives|has|keeps|leaves|lists|makes|on|or|repeats|replaces|sets|shows?|takes|tries|use";
const WORD = String.raw`[^\s,;()\x60"]*[^\s,;().:\x60"]`;
const ARGUMENTS = String.raw`(?: (?!(?:${PROSE})(?![\w-]))${WORD})*`;
const NAMES = Object.keys(COMMANDS).join("|");
const COMMAND = new RegExp(
  String.raw`(\b(?:run|try):? )?(?<!sudo )([\x60"]?)(?:chronosctl (${NAMES})|\b(${BARE.join("|")}))(?![\w-])(${ARGUMENTS})\2`,
  "g",
);

/** Parts of sentences, and what takes their place. @type {[RegExp, string][]} */
const PARTS = [
  [/; `?GET \/api\/v1\S* (lists|returns) [^;]*/g, ""],
  [/; `?chronosctl [a-z ]+ list`? shows (them|the rest)/g, ""],
  [/ \((--[a-z]|chronosctl |(round|job|host|run) [a-z]+ --)[^()]*\)/g, ""],
  [/POST \/api\/v1\/jobs\/([^/\s]+)\/(enable|resume)/g, "chronosctl job $2 $1"],
  [/DELETE \/api\/v1\/pauses\/\w+/g, "chronosctl pause delete"],
  [
    /by its id from round get --items, and add --with-output (\S+)=VALUE/g,
    "in its own round, and give it the output $1",
  ],
  [/\buse --from /g, "use round retry --from "],
  [/--include-lost\b|(?<=with )include_lost\b/g, `"Also retry lost work"`],
  [/(?<=(with|give) )include_done\b/g, `"Also times that have succeeded"`],
  [/(?<=use )all_items\b/g, `"Also repeat the items that have succeeded"`],
  [/(?<=retry with |again with |it needs |or add )force\b/g, `"Run it anyway"`],
  [/(?<=or )run replay\b/g, "chronosctl run replay"],
  [/(?<=retry and )job trigger\b/g, "chronosctl job trigger"],
  [/job disable or job delete --keep-cron-line stops it/g, "disable it, or delete it and leave its line a comment"],
  [/--on recommended leaves out/g, "the recommended events leave out"],
  [/pinned with --node/g, "pinned to a node"],
  [/, or --skip-exit-code/g, ""],
  [/(?<=start cron; or )add --force/g, `choose "Also adopt on hosts whose cron is not running"`],
  [/; to rename it back, use --prune/g, ""],
  [/; --tag .* pauses all of your jobs/g, "; enter these tags to pause all of your jobs"],
  [/(?<=give it these tags): under `tags` in a job file, or as flags of job create and migrate/g, ""],
];

function phraseOf(_all, verb, _quote, command, bare, rest) {
  const [name, ...options] = rest.split(/ --(?=[a-z])/).map((part) => part.trim());
  const flags = Object.fromEntries(
    options.map((option) => [option.split(" ")[0], option.split(" ").slice(1).join(" ")]),
  );
  const phrase = COMMANDS[command ?? bare];
  return (verb ? "use " : "") + (typeof phrase === "string" ? phrase : phrase(name, flags));
}

/** Returns a message of the node in the page's words. Not for text that a job has written. @param {string} message */
export const inPageWords = (message) =>
  PARTS.reduce((text, [pattern, words]) => text.replace(pattern, words), message).replace(COMMAND, phraseOf);

/** Advice about a job quotes its command, which must stay as it is. @param {{message: string, advice?: boolean}} one */
export const reworded = (one) => (one.advice ? one : {...one, message: inPageWords(one.message)});

/** Returns a response whose warnings, and the lines of whose plan, are in the page's words. @param {any} response */
export function withPageWords(response) {
  const has = (name) => Boolean(response) && Object.hasOwn(response, name) && Array.isArray(response[name]);
  const details = has("warning_details") ? response.warning_details : [];
  const reword = (line, isAdvice) => (typeof line === "string" && !isAdvice ? inPageWords(line) : line);
  const isAdvice = (i) => i < details.length && Object.hasOwn(details[i], "advice") && details[i].advice;

  if (has("warnings")) response.warnings = response.warnings.map((line, i) => reword(line, isAdvice(i)));
  if (has("plan")) response.plan = response.plan.map((line) => reword(line, false));
  for (const [i, one] of details.entries()) one.message = reword(one.message, isAdvice(i));
  return response;
}
