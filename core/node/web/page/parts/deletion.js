// The dialogs that delete jobs. They name the jobs that depend on them before anybody confirms.
import {h, useEffect, useState} from "../h.js";
import {call} from "../api.js";
import {count, some} from "../words.js";
import {childrenOf, deletion} from "../job-list.js";
import {ConfirmChange} from "./effects.js";
import {Check, Confirm, say} from "./parts.js";

const AT_ONCE = 6; // requests

/** Deleted jobs that the job form can create again, by id. */
export const deletedJobs = new Map();

/** A new job would run in addition to the crontab line. */
const canReturn = (job) => !job.cron_entry && !job.watched;

/** The action that opens the form with a deleted job; false if the job cannot return. */
export function createAgain(id, job) {
  const onClick = () => {
    deletedJobs.set(id, job);
    location.hash = `#/new?from=${id}`;
  };
  return canReturn(job) && {text: "Create it again", onClick};
}

/** What `deletion` says of the jobs, and their children by name; null until that is known. */
function usePlan(jobs) {
  const [children, setChildren] = useState(null);
  useEffect(() => {
    const stop = new AbortController();
    const found = new Map();
    const left = [...jobs];
    const ask = async () => {
      for (let job = left.pop(); job && !stop.signal.aborted; job = left.pop()) {
        if (found.has(job.name)) continue;
        const {steps} = await call("GET", `jobs/${job.id}/pipeline`, undefined, {signal: stop.signal}).catch(() => ({steps: []})); // the deletion itself checks, too
        for (const step of steps) found.set(step.job_name, childrenOf(steps, step.job_id));
      }
    };
    Promise.all(Array.from({length: AT_ONCE}, ask)).then(() => stop.signal.aborted || setChildren(found));
    return () => stop.abort();
  }, [jobs]);
  return children && {...deletion(jobs, children), children};
}

function Kept({plan: {kept, waves, children}}) {
  const gone = new Set(waves.flat().map((job) => job.name));
  const below = [...new Set(kept.flatMap((job) => children.get(job.name)))].filter((name) => !gone.has(name) && !kept.some((job) => job.name === name));
  return kept.length > 0 && h("p", {className: "notice"},
    h("strong", null, `${some(kept.map((job) => job.name))} cannot be deleted.`),
    ` First delete or edit what runs after ${kept.length === 1 ? "it" : "them"}: ${some(below.map((name) => name || "a job outside of your scope"))}.`,
  );
}

/** `onConfirm` gets the jobs in waves: each one can be deleted after those before it. */
export function DeleteJobs({jobs, onConfirm, onClose}) {
  const plan = usePlan(jobs);
  const going = plan ? jobs.filter((job) => !plan.kept.includes(job)) : jobs;
  const many = count(going.length, "job");
  return h(Confirm, {title: `Delete ${count(jobs.length, "job")}?`, action: plan ? going.length > 0 && `Delete ${many}` : null, onConfirm: () => onConfirm(plan.waves), onClose},
    plan && h(Kept, {plan}),
    going.length > 0 && h("p", {className: "code", tabIndex: 0}, going.map((job) => job.name).join(", ")),
    going.length > 0 && h("ul", null,
      h("li", null, "Active runs finish. Waiting runs are cancelled."),
      going.some((job) => job.cron_entry && !job.watched) && h("li", null, "Cron runs the original lines of adopted jobs again."),
      h("li", null, "Their versions cannot be brought back. Past runs stay in the history for a while."),
    ),
  );
}

export function DeleteJob({job, onClose}) {
  const {name} = job;
  const [jobs] = useState([job]);
  const plan = usePlan(jobs);
  const [isEnding, setEnding] = useState(false);
  const [keepsLine, setKeepsLine] = useState(false);
  const running = job.open_runs?.running ?? job.running;
  const request = ["DELETE", `jobs/${name}?cancel=${isEnding}${keepsLine ? "&keep_cron_line=true" : ""}`];
  const onDone = () => {
    location.hash = "#/jobs";
    say(`${name} is deleted.`, createAgain(job.id, job), {stays: canReturn(job)});
  };
  if (!plan) return null;
  if (plan.kept.length > 0) return h(Confirm, {title: `Delete ${name}?`, action: null, otherwise: "Close", onConfirm: null, onClose}, h(Kept, {plan}));
  return h(ConfirmChange, {title: `Delete ${name}?`, action: `Delete ${name}`, request, onDone, onClose},
    h("ul", null,
      h("li", null, running ? `${count(running, "active run")} will ${isEnding ? "be cancelled" : "finish"}.` : "It has no active run."),
      h("li", null, "It runs at no further time. Runs that wait are cancelled."),
      job.autonomous && h("li", null, "A host that is away keeps running it until it is back."),
      job.cron_entry && !job.watched && h("li", null, keepsLine ? "Its crontab line stays a comment." : "Cron runs the original line again."),
      h("li", null, "Its versions cannot be brought back. Its past runs stay in the history for a while."),
    ),
    job.cron_entry && !job.watched && h(Check, {text: "Leave the line a comment, so that nothing runs", checked: keepsLine, onChange: setKeepsLine}),
    job.running > 0 && h(Check, {text: "Also cancel active runs", checked: isEnding, onChange: setEnding}),
  );
}
