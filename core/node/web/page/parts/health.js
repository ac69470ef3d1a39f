// The health of a job or a notifier. The daemon decides it; no view has a rule of its own.
import {Fragment, h} from "../h.js";
import {healthMark, healthWords} from "../words.js";
import {PROBLEMS} from "../job-list.js";
import {Mark} from "./parts.js";

/** @param {Record<string, number>} counts jobs by state */
export const countProblems = (counts) => PROBLEMS.reduce((sum, state) => sum + (counts[state] || 0), 0);

export const Health = ({health}) => h(Fragment, null, h(Mark, {of: healthMark(health)}), healthWords(health));
