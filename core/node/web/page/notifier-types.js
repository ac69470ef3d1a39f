// Types of notifiers, as people call them and as the API stores them.
import {FORMS} from "./fields.js";
import {executorLabel} from "./words.js";

export const TYPES = {
  ...Object.fromEntries(FORMS.map(({name, label, url}) => [name, {text: label, executor: "http", config: {form: name, ...(url && {url})}}])),
  smtp: {text: "E-mail", executor: "smtp", config: {}},
  http: {text: "A web request", executor: "http", config: {}},
  shell: {text: "A command", executor: "shell", config: {strict: true}},
};

const BUILT_IN = ["smtp", "http", "shell"];
const NO_SENDERS = ["systemd", "files"]; // systemd runs only on hosts, and files only reads

/**
 * A key of TYPES, or that of another executor, which has a prefix because a plugin may be named like a form.
 * @param {any} notifier
 */
export function notifierType({executor, config = {}}) {
  if (!BUILT_IN.includes(executor)) return `executor:${executor}`;
  return executor === "http" && TYPES[config.form] ? config.form : executor;
}

/** TYPES, and a type for each other executor of this list from the API. */
export function typesWith(executors) {
  const others = executors.filter(({name}) => !BUILT_IN.includes(name) && !NO_SENDERS.includes(name));
  const entries = others.map((one) => [notifierType({executor: one.name}), {text: executorLabel(one), executor: one.name, config: {}}]);
  return {...TYPES, ...Object.fromEntries(entries)};
}

/** Who gets the messages: "E-mail to ops@example.com", "Slack" */
export function receiver(notifier) {
  const {config = {}} = notifier;
  const type = notifierType(notifier);
  const host = /^\w+:\/\/(?:[^/@]*@)?([^/?#]+)/.exec(config.url || "")?.[1];
  if (type === "smtp") return `E-mail to ${[].concat(config.to || []).join(", ")}`;
  if (type === "http") return `Web request${host ? ` to ${host}` : ""}`;
  return TYPES[type]?.text || notifier.executor;
}
