// Names in place of ids. The API names a hook and the parents of a job by ids, which stay right after a rename.
import {h} from "../h.js";
import {useApi} from "../api.js";

const HOOK = /^hook:(\w+)$/;
const JOB_ID = /(job_[0-9a-z]{26})/;

export const isHook = (principal) => HOOK.test(principal);

function useJobName(id) {
  const {data, error} = useApi(id ? `jobs/${id}` : null, {topics: [], everyMs: 600000});
  return {name: data?.name, isMissing: error?.status === 404};
}

/** The name of a person or a token, or "the hook of deploy". A job that is deleted or out of scope gives "a hook". */
export function useWho(principal) {
  const id = HOOK.exec(principal)?.[1];
  const {name} = useJobName(id);
  if (!id) return principal;
  return name ? `the hook of ${name}` : "a hook";
}

export const Who = ({principal}) => useWho(principal);

function JobName({id}) {
  const {name, isMissing} = useJobName(id);
  return h("span", {title: id}, name ?? (isMissing ? "a deleted job" : id));
}

/** A text in which each id of a job is replaced by the job's name. */
export const WithJobNames = ({text}) =>
  text.split(JOB_ID).map((part, i) => (i % 2 ? h(JobName, {key: i, id: part}) : part));
