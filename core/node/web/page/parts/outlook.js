// What the overview shows beside the problems: deadlines, warnings and unusual runs.
import {Fragment, h} from "../h.js";
import {joinPlaces, withoutRepeats} from "../causes.js";
import {about, count, plain, some, when} from "../words.js";
import {act, Action, Mark} from "./parts.js";

export const LateWork = ({deadlines, now}) =>
  h("section", {className: "within"},
    h("h2", null, "Done after the deadline"),
    h("ul", {className: "lines"},
      deadlines.map(({job_name: name, round = "", at, completed_at: done}) =>
        h("li", {key: `${name} ${round} ${at}`},
          h(Mark, {of: "slow"}),
          h("a", {href: round ? `#/rounds/${round}` : `#/jobs/${name}`}, name),
          h("span", null, `${about(Date.parse(done) - Date.parse(at))} late`, h("span", {className: "quiet"}, `, ${when(Date.parse(done), now)}`)),
        ),
      ),
    ),
  );

/** If a failure puts a deadline at risk, the list of problems has only the failure. The rounds of many sets share a row. */
export function Risks({deadlines, problems, now}) {
  const groups = new Map();
  for (const one of deadlines.filter(({state, job_id: job}) => state === "at_risk" && !problems.some((other) => other.kind === "deadline" && other.job_id === job))) {
    const key = JSON.stringify([one.job_name, one.at, one.cause]);
    groups.set(key, [...(groups.get(key) ?? []), one]);
  }

  return [...groups].map(([key, [{job_name: name, round = "", at, cause}, ...others]]) =>
    h("p", {key, className: "notice"},
      h(Mark, {of: "slow"}),
      h("strong", null, `The deadline of ${name}, ${when(Date.parse(at), now)}, is at risk`),
      cause ? `: ${cause}. ` : ". ",
      others.length > 0 ? h("a", {href: `#/pipelines/${name}`}, "See its rounds") : round && h("a", {href: `#/rounds/${round}`}, "Open its round"),
    ),
  );
}

export const PausedRollouts = ({rollouts}) =>
  rollouts.map((one) =>
    h("p", {key: one.execution, className: "notice"},
      h(Mark, {of: "off"}),
      h("strong", null, `A rollout of ${one.job_name} is paused,`),
      ` and ${count(one.pending, "host waits", "hosts wait")}. `,
      h("a", {href: `#/runs/${one.execution}`}, "See the rollout"),
    ),
  );

export const LaggingCopies = ({copies}) =>
  h("p", {className: "notice"},
    h(Mark, {of: "slow"}),
    h("strong", null, `${count(copies.lagging, "copy of an autonomous job lacks", "copies of autonomous jobs lack")} the newest change. `),
    copies.handovers > 0 && `${count(copies.handovers, "job waits", "jobs wait")} for a handover. `,
    h("a", {href: "#/host-jobs?lagging=true"}, "See which"),
  );

/** A sentence of the node, with what it has in backticks as code. */
const withCode = (text) => text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? h("code", {key: i}, part) : part));

function earlyWords({calendar, ended, places, scheduled_time: due}, now) {
  if (ended) return "has ended";
  if (calendar) return `its calendar ${calendar} runs out`;
  return `cannot start${due ? ` ${when(Date.parse(due), now)}` : ""}${places.length > 0 ? ` on ${some(places)}` : ""}`;
}

function EarlyWarning({warning, now}) {
  const {job_name: name, cause, alert, calendar} = warning;
  return h("li", null,
    h(Mark, {of: "unusual"}),
    h("a", {href: `#/jobs/${name}`}, name),
    h("span", null,
      `${earlyWords(warning, now)}: `,
      calendar ? withCode(plain(cause)) : plain(cause),
      alert && `; alert: ${alert.summary}`,
      calendar && h(Fragment, null, ". ", h("a", {href: `#/settings/calendars/${encodeURIComponent(calendar)}`}, `Open ${calendar}`)),
    ),
  );
}

export const EarlyWarnings = ({warnings, now}) =>
  h("section", {className: "within"},
    h("h2", null, "Early warnings"),
    h("ul", {className: "lines"}, joinPlaces(withoutRepeats(warnings)).map((warning) => h(EarlyWarning, {key: warning.summary, warning, now}))),
  );

/** With `job`, a button adds each warning to the job's accepted ones. */
export function RunWarnings({warnings, job = null, now}) {
  const accept = (id) => act("PATCH", `jobs/${job.id}`, {accepted_warnings: [...(job.accepted_warnings ?? []), id]});
  const place = ({about: values, host, others}) => [values, host && `on ${host}`, others && `and ${others} more`].filter(Boolean).join(" ");
  return h("section", {className: "within"},
    h("h2", null, "Succeeded with a warning"),
    h("ul", {className: "lines"},
      warnings.map((one) =>
        h("li", {key: `${one.execution_id} ${one.host}`},
          h(Mark, {of: "unusual"}),
          h("a", {href: `#/${job ? `runs/${one.execution_id}` : `jobs/${one.job_name}`}`}, job ? "See the run" : one.job_name),
          h("span", null,
            place(one) && `${place(one)}: `,
            plain(one.warning),
            h("span", {className: "quiet"}, `, ${when(Date.parse(one.completed_at), now)} `),
            job && h(Action, {needs: "editor", onClick: () => accept(one.warning_id)}, "Accept as harmless"),
            job && one.warning_kind === "error_word" && h(Action, {needs: "editor", onClick: () => accept(one.warning_kind)}, "Accept all error words"),
          ),
        ),
      ),
    ),
  );
}

export const LeftOut = ({jobs, now}) =>
  h("section", {className: "within"},
    h("h2", null, "Not on all nodes"),
    h("ul", {className: "lines"},
      jobs.map(({job_name: name, placement_note: note, time}) =>
        h("li", {key: name}, h(Mark, {of: "unusual"}), h("a", {href: `#/jobs/${name}`}, name), h("span", null, note, h("span", {className: "quiet"}, `, ${when(Date.parse(time), now)}`))),
      ),
    ),
  );

export const Notices = ({notices, now}) =>
  h("section", {className: "within"},
    h("h2", null, "Moved or interrupted"),
    h("ul", {className: "lines"},
      notices.map(({kind, job_name: name, execution_id: run, text, time}) =>
        h("li", {key: kind + run}, h(Mark, {of: "unusual"}), h("a", {href: `#/runs/${run}`}, name), h("span", null, text, h("span", {className: "quiet"}, `, ${when(Date.parse(time), now)}`))),
      ),
    ),
  );

const SHOWN = 5; // unusual runs, and jobs that have skipped due times

export const Overlaps = ({overlaps, now}) =>
  h("section", {className: "within"},
    h("div", {className: "title"}, h("h2", null, "Skipped for overlap"), h("a", {href: "#/runs?status=skipped"}, "All skipped runs")),
    h("ul", {className: "lines"},
      overlaps.slice(0, SHOWN).map(({job_name: name, execution_id: run, time}) =>
        h("li", {key: run}, h(Mark, {of: "unusual"}), h("a", {href: `#/runs/${run}`}, name), h("span", null, "skipped a due time because an earlier run was still going", h("span", {className: "quiet"}, `, ${when(Date.parse(time), now)}`))),
      ),
    ),
  );

export const Unusual = ({runs, now}) =>
  h("section", {className: "within"},
    h("div", {className: "title"}, h("h2", null, "Unusual runs"), h("a", {href: "#/runs?unusual=true"}, runs.length > SHOWN ? "More unusual runs" : "All unusual runs")),
    h("ul", {className: "lines"},
      runs.slice(0, SHOWN).map((run) =>
        h("li", {key: run.execution_id},
          h(Mark, {of: "unusual"}),
          h("a", {href: `#/runs/${run.execution_id}`}, run.job_name),
          h("span", null, run.unusual, h("span", {className: "quiet"}, `, ${when(Date.parse(run.completed_at), now)}`)),
        ),
      ),
    ),
  );
