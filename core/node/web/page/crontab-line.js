// Splits a line of a crontab for the form of a job. The node still validates the schedule. Pure functions.

const NAMES = /jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec|sun|mon|tue|wed|thu|fri|sat/gi;
const MACRO = /^@(reboot|hourly|daily|midnight|weekly|monthly|yearly|annually)$/i;
/** Nothing in a line says whether it has a user column. These users are common there, and are no usual commands. */
const USER = /^(root|www-data|nobody|apache|postgres)[ \t]+(?=[^-\s])/;

const isField = (word) => /^[\d*?HL][\d*?HLW#,/()~-]*$/.test(word.replace(NAMES, "0"));
/** Without comments and blank lines. */
const linesOf = (text) =>
  text
    .split(/\r?\n/)
    .map((line) => line.trim())
    .filter((line) => line && !line.startsWith("#"));

/** Whether the text has a line with a command and further lines, such as variables, which one form would lose. */
export function isCrontab(text) {
  const lines = linesOf(text);
  return lines.length > 1 && lines.some((line) => splitCrontabLine(line));
}

/**
 * null if the text is anything else, such as a schedule with seconds. `hasPercent`: cron would cut the command there.
 * @param {string} text
 * @returns {{schedule: string, config: {command: string, user?: string}, hasPercent: boolean} | null}
 */
export function splitCrontabLine(text) {
  const [line = "", ...others] = linesOf(text);
  const words = [...line.matchAll(/\S+/g)];
  const isMacro = MACRO.test(words[0]?.[0] ?? "");
  const fields = words.slice(0, isMacro ? 1 : 5).map(([word]) => word);
  const next = words[fields.length];
  if (!next || others.length > 0) return null;
  if (!isMacro && !fields.every(isField)) return null;

  const continuesSchedule = isField(next[0]) || /^(\d+[smhd])+$/.test(next[0]); // as in "@reboot 15m"
  if (continuesSchedule) return null;

  const rest = line.slice(next.index);
  const user = USER.exec(rest)?.[1];
  return {
    schedule: fields.join(" "),
    config: {command: rest.replace(USER, "").replaceAll("\\%", "%"), ...(user && {user})},
    hasPercent: rest.replaceAll("\\%", "").includes("%"),
  };
}
