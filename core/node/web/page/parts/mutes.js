// Mutes: jobs keep running, and their notifications wait.
import {Fragment, h, useState} from "../h.js";
import {call, together, useApi} from "../api.js";
import {now as clockNow} from "../clock.js";
import {some, when, zoneName} from "../words.js";
import {Choice, errorAt, Field} from "./form.js";
import {List, LISTED} from "./lists.js";
import {act, Action, Ask, say} from "./parts.js";
import {readComingTime} from "./times.js";
import {readTags} from "./typed.js";

const KINDS = {
  job: ["Job", "Job name", "backup"],
  tag: ["Tag", "Tag of the jobs", "team=backend"],
  host: ["Host", "Host name", "web-*"],
};

/** Each of `targets` has a `job` or a `host`. Without them, the dialog asks what to mute. */
export function MuteDialog({targets = null, onDone = () => {}, onClose}) {
  const [draft, setDraft] = useState({kind: "job", name: "", until: "in 2 hours", comment: ""});
  const [muted] = useState(new Set()); // a second try after a refusal skips these
  const typed = (name) => ({
    required: true,
    value: draft[name],
    onChange: ({target}) => setDraft({...draft, [name]: target.value}),
  });
  const names = targets ? some(targets.map(({job, host}) => job ?? host)) : draft.name;

  const mute = async () => {
    const until = await readComingTime(draft.until, "/until");
    const all = targets ?? [
      draft.kind === "tag" ? {tags: await readTags([draft.name])} : {[draft.kind]: draft.name.trim()},
    ];
    await together(async () => {
      for (const target of all.filter((one) => !muted.has(JSON.stringify(one)))) {
        await call("POST", "mutes", {...target, until, comment: draft.comment});
        muted.add(JSON.stringify(target));
      }
    });
    say(`Muted until ${when(Date.parse(until), clockNow())}: ${names}.`, {
      href: "#/settings/mutes",
      text: "See the mutes",
    });
    onDone();
  };

  const [, label, placeholder] = KINDS[draft.kind];
  const fields = (problem) =>
    h(
      Fragment,
      null,
      h(
        "p",
        null,
        "Jobs keep running, and their problems stay in the list. A problem that outlasts the mute is sent then.",
      ),
      !targets &&
        h(Choice, {
          legend: "Mute by",
          name: "kind",
          options: Object.entries(KINDS).map(([kind, [text]]) => [kind, text]),
          chosen: draft.kind,
          onChange: (kind) => setDraft({...draft, kind}),
        }),
      !targets &&
        h(Field, {
          label,
          placeholder,
          error: errorAt(problem, draft.kind === "tag" ? "tags" : draft.kind),
          ...typed("name"),
        }),
      h(Field, {
        label: "Until",
        help: `Such as in 3 days or monday 9:00 (${zoneName()}).`,
        error: errorAt(problem, "until"),
        ...typed("until"),
      }),
      h(Field, {
        label: "Comment",
        help: "Required. It tells others why the alerts are muted.",
        maxLength: 400,
        error: errorAt(problem, "comment"),
        ...typed("comment"),
      }),
    );
  return h(
    Ask,
    {title: targets ? `Mute ${names}?` : "New mute", action: "Mute the alerts", onConfirm: mute, onClose},
    fields,
  );
}

function Unmute({mute: {id, subject}}) {
  const end = () => act("DELETE", `mutes/${id}`, undefined, () => say(`The mute of ${subject} has ended.`));
  return h(Action, {"aria-label": `Unmute ${subject}`, onClick: end}, "Unmute");
}

export function JobMutes({name, now}) {
  const mutes = useApi(`jobs/${name}/mutes`, {topics: ["cluster"]}).data?.mutes ?? [];
  return mutes.map((mute) =>
    h(
      "p",
      {key: mute.id, className: "notice"},
      h("strong", null, `Alerts for ${mute.subject} are muted`),
      ` until ${when(Date.parse(mute.until), now)}: ${mute.comment} `,
      h(Unmute, {mute}),
    ),
  );
}

export function Mutes({now}) {
  const [isAdding, setAdding] = useState(false);
  return h(
    Fragment,
    null,
    h(List, {
      list: "mutes",
      noun: "mute",
      lead: "A mute holds back the notifications about a job, a tag or a host. The jobs keep running.",
      adder: h(Action, {primary: true, onClick: () => setAdding(true)}, "New mute"),
      answer: useApi(`mutes?limit=${LISTED}`, {topics: ["cluster"]}),
      columns: ["Muted", "Expires", "Comment", "By", ""],
      toRow: (mute) => ({
        key: mute.id,
        values: {Expires: mute.until},
        cells: [
          mute.subject,
          when(Date.parse(mute.until), now),
          mute.comment,
          mute.updated_by ?? "",
          mute.state === "active" ? h(Unmute, {mute}) : "ended",
        ],
      }),
    }),
    isAdding && h(MuteDialog, {onClose: () => setAdding(false)}),
  );
}
