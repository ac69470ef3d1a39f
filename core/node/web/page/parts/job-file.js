// A job as files have it. The node writes and reads that form, and knows the defaults of its cluster.
import {h} from "../h.js";
import {call, useApi} from "../api.js";
import {explain, useRested} from "./parts.js";
import {useQuestion} from "./question.js";

const RARELY = {topics: [], everyMs: 600000};

/**
 * @param {object} job as the API shows it, or a draft
 * @returns {Promise<{file: object, yaml: string, short_yaml: string}>}
 */
export const formatJob = (job) => call("POST", "jobs:format", job);

/** @param {string} json @param {AbortSignal} signal */
const askFormat = (json, signal) => call("POST", "jobs:format", json, {signal});

/**
 * As formatJob, while a person edits the job.
 * @param {object} job
 */
export function useFormatted(job) {
  const json = job ? JSON.stringify(job) : "";
  const rested = useRested(json);
  const response = useQuestion(rested, askFormat);
  return {...response, isCurrent: response.isCurrent && rested === json};
}

/** @param {{job: object}} props */
export function JobYaml({job}) {
  const {data, error} = useFormatted(job);
  if (error) return h("p", {className: "problem"}, explain(error));
  return h("pre", {className: "code", tabIndex: 0}, data?.yaml);
}

/**
 * @param {{name: string, text: string}} file YAML or JSON
 * @param {AbortSignal} [signal]
 * @returns {Promise<{items: {list: string, name: string | null, json: string, job?: any}[], warnings: string[]}>}
 */
export const readFile = (file, signal) => call("POST", "files:read", file, {signal});

/** The node's description of each job field. `data` is null until it has come. */
export const useJobFields = () => useApi("job-fields", RARELY);

/**
 * @param {{pointer: string, default?: any}[]} fields
 * @returns {Record<string, any>} the defaults of this cluster, by JSON pointer
 */
export const defaultsOf = (fields) => Object.fromEntries(fields.map((field) => [field.pointer, field.default]));
