// Names a run with its customer: the parameters that tell it from the other runs of its job.
import {h} from "../h.js";
import {useApi} from "../api.js";
import {customerOf, hasSameParams, runName} from "../run-list.js";
import {value} from "../words.js";

export {customerOf, runName};

const [FILTERS_MAX, FILTER_LENGTH_MAX] = [8, 250]; // within the limits of the query parameter `param`
const CANDIDATES = 20;

/** A link such as "invoice for customer=wonka". `among`: see customerOf. */
export const RunName = ({run, among = [], href = `#/runs/${run.id}`}) => h("a", {href}, runName(run, among));

/** The newest successful run that has the job and the parameters of this run. A falsy `run` has none. */
export function useLastSuccess(run) {
  const pairs = Object.entries(run?.params ?? {}).map(([name, one]) => `${name}=${value(one)}`);
  const filters = pairs.filter((pair) => pair.length <= FILTER_LENGTH_MAX).slice(0, FILTERS_MAX);
  const isExact = filters.length === pairs.length;
  const query = new URLSearchParams({status: "success", limit: String(isExact ? 1 : CANDIDATES)});
  for (const filter of filters) query.append("param", filter);

  const {data} = useApi(run ? `jobs/${run.job_id}/executions?${query}` : null, {topics: [], list: "executions"});
  return run ? data?.executions.find((other) => hasSameParams(other, run)) : undefined;
}
