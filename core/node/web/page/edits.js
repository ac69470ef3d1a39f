// Edits of a job in the form: values at a path, and the corrections of warnings. Pure functions.

export const valueAt = (document, path) => path.reduce((inner, name) => inner?.[name], document);

/** A copy with this value. undefined removes the value, and each group that this leaves empty. */
export function withValue(document, path, value) {
  if (path.length === 0) return value;

  const [name, ...rest] = path;
  if (Array.isArray(document))
    return document.map((one, i) => (String(i) === name ? withValue(one, rest, value) : one));

  const changed = {...document, [name]: withValue(document?.[name], rest, value)};
  if (changed[name] === undefined) delete changed[name];
  return Object.keys(changed).length > 0 ? changed : undefined;
}

/**
 * The job with those fields of `base` that it leaves out and that have their default there. YAML leaves them out, which is no edit.
 * @param {Record<string, any>} defaults by JSON pointer
 */
export function withOmittedDefaults(job, base, defaults) {
  const isDefault = (path) => {
    const value = valueAt(base, path);
    const isEmpty = value === null || value?.length === 0 || (path[0] === "tags" && Object.keys(value).length === 0);
    return isEmpty || value === defaults[`/${path.join("/")}`];
  };
  const ofRetries = Object.keys(base.retry_policy ?? {}).map((name) => ["retry_policy", name]);
  return [...Object.keys(base).map((name) => [name]), ...ofRetries]
    .filter((path) => valueAt(job, path) === undefined && isDefault(path))
    .reduce((whole, path) => withValue(whole, path, valueAt(base, path)), job);
}

const UNIT_MS = {ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5};
const toMs = (text) =>
  [...String(text).matchAll(/([\d.]+)(ms|[smhd])/g)].reduce((sum, [, n, unit]) => sum + Number(n) * UNIT_MS[unit], 0);

/** As in a PATCH, a longer retry delay raises a longest delay that the person has not touched. */
export function withRoomForDelay(job, base) {
  const {initial_interval: delay, max_interval: longest} = job.retry_policy ?? {};
  const isInTheWay = longest === base.retry_policy?.max_interval && toMs(longest) < toMs(delay);
  if (!isInTheWay) return job;

  // Without a longest delay, the node lets the delays grow by the multiplier.
  const hasNewMultiplier = job.retry_policy.multiplier !== base.retry_policy?.multiplier;
  return withValue(job, ["retry_policy", "max_interval"], hasNewMultiplier ? undefined : delay);
}

const withCommand = (job, command) => withValue(job, ["config", "command"], command);

/** The fix of these warnings can be a setting such as "strict: true". Each has the path of that setting. */
const SETTINGS = {
  shell_hides_failure: ["config", "strict"],
  either_day: ["day_match"],
};

function correctCommand(job, {code, fix, fix_line: line = 0}) {
  const command = job.config?.command;
  if (typeof command !== "string") return null;

  const lines = command.split("\n");
  if (line > 0 && line <= lines.length) {
    lines[line - 1] = /^[ \t]*/.exec(lines[line - 1])[0] + fix;
    return withCommand(job, lines.join("\n"));
  }
  if (code === "pgrep_finds_itself" && fix.startsWith("#!"))
    return withCommand(job, `${fix}\n${command.replace(/^#!.*\n/, "")}`);
  if (code === "curl_ignores_status" && command.match(/\bcurl /g)?.length === 1)
    return withCommand(job, command.replace(/\bcurl /, "curl --fail "));
  return null;
}

/** The job with the correction of a warning; null if its fix is only an example. */
export function corrected(job, warning) {
  const {code, field, fix} = warning;
  if (!fix) return null;

  const [, name, text] = /^(\w+): (\S+)$/.exec(fix) ?? [];
  if (name && name === SETTINGS[code]?.at(-1)) return withValue(job, SETTINGS[code], text === "true" || text);
  if (["every_minute", "every_hour", "either_day", "use_repeating_interval"].includes(code))
    return typeof job.schedule === "string" ? {...job, schedule: fix} : null;
  return field === "/config/command" ? correctCommand(job, warning) : null;
}

/** Moves each ${var:NAME} of a command into its environment; null if it has none, or if the shell might not expand it. */
export function withVariablesInEnv(job) {
  const {command, env = {}} = job.config ?? {};
  if (typeof command !== "string" || /^#!|'/.test(command)) return null;

  const added = {};
  const changed = command.replace(/(?<!\$)\$\{var:(\w+)\}/g, (reference, name, at) => {
    added[name] = reference;
    const isQuoted = command.slice(0, at).split(/(?<!\\)"/).length % 2 === 0;
    return isQuoted ? `\${${name}}` : `"$${name}"`;
  });
  const isTaken = Object.keys(added).some((name) => (env[name] ?? added[name]) !== added[name]);
  return changed === command || isTaken
    ? null
    : {...job, config: {...job.config, command: changed, env: {...env, ...added}}};
}
