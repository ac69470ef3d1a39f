// How far the backfills of a job are.
import {Fragment, h} from "../h.js";
import {may, useApi} from "../api.js";
import {count, when} from "../words.js";
import {act, Action, Risky, say} from "./parts.js";

function Stopped({name, one, now}) {
  const from = one.stopped.continue_from;
  const dismiss = () => act("DELETE", `jobs/${name}/backfills/${one.id}`, undefined, () => say("The backfill is removed from the list."));
  return h("p", {className: "notice"},
    h("strong", null, `A restore ended a backfill after ${one.ended - one.failed} of ${count(one.total, "run")}`),
    from ? `. The times from ${when(Date.parse(from), now)} to ${when(Date.parse(one.to), now)} are left, but the old cluster may have run them. ` : ". The jobs that depend on its last runs had not ended. ",
    from && may("operator") && h("a", {href: `#/jobs/${name}/backfill?from=${from}&to=${one.to}&parallel=${one.parallel}&dependents=${one.stopped.dependents}`}, "Continue it"),
    " ",
    h(Action, {onClick: dismiss}, "Dismiss"),
  );
}

export function Backfills({name, now}) {
  const backfills = useApi(`jobs/${name}/backfills`).data?.backfills || [];
  const end = (id) => act("DELETE", `jobs/${name}/backfills/${id}`, undefined, () => say("The backfill starts no more runs. Its active runs finish."));
  return h(Fragment, null,
    backfills.map((one) =>
      one.stopped ? h(Stopped, {key: one.id, name, one, now}) : h("div", {key: one.id, className: "notice going"},
        h("strong", null, `Backfill: ${one.ended} of ${count(one.total, "run")} ${one.ended === 1 ? "has" : "have"} ended`),
        `, from ${when(Date.parse(one.from), now)} to ${when(Date.parse(one.to), now)}${one.failed ? `. ${one.failed} without success` : ""}. `,
        h(Risky, {title: "Stop the backfill?", text: "The remaining times get no run. Active runs finish.", action: "Stop it", onConfirm: () => end(one.id)}, "Stop the backfill"),
      ),
    ),
  );
}
