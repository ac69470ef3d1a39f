// Types of notifiers, as people call them and as the API stores them.
import {FORMS} from "./fields.js";

export const TYPES = {
  ...Object.fromEntries(FORMS.map(({name, label, url, member}) => [name, {text: label, executor: "http", config: {form: name, url, [member]: ""}}])),
  smtp: {text: "E-mail", executor: "smtp", config: {to: [], from: "", host: ""}},
  http: {text: "A web request", executor: "http", config: {url: ""}},
  shell: {text: "A command", executor: "shell", config: {command: ""}},
};

/** @param {any} notifier */
export const notifierType = ({executor, config = {}}) => (executor === "http" && TYPES[config.form] ? config.form : executor);

/** Who gets the messages: "E-mail to ops@example.com", "Slack" */
export function receiver(notifier) {
  const {config = {}} = notifier;
  const type = notifierType(notifier);
  const host = /^\w+:\/\/(?:[^/@]*@)?([^/?#]+)/.exec(config.url || "")?.[1];
  if (type === "smtp") return `E-mail to ${[].concat(config.to || []).join(", ")}`;
  if (type === "http") return `Web request${host ? ` to ${host}` : ""}`;
  return TYPES[type]?.text || type;
}

/** Without what was left empty: the API would take it for a value. */
export const filled = (config) =>
  Object.fromEntries(
    Object.entries(config)
      .map(([name, value]) => [name, Array.isArray(value) ? value.filter((one) => one !== "") : value])
      .filter(([, value]) => value !== ""),
  );
