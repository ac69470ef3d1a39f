// The health of a job or a notifier. The daemon decides it; no view has a rule of its own.
import {Fragment, h} from "../h.js";
import {healthMark, healthWords} from "../words.js";
import {Mark} from "./parts.js";

export const Health = ({health}) => h(Fragment, null, h(Mark, {of: healthMark(health)}), healthWords(health));
