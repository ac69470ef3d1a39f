// What will run when and where: the timeline of the overview, continued day by day.
import {Fragment, h, useEffect, useMemo, useRef, useState} from "../h.js";
import {useApi} from "../api.js";
import {about, clock, count, day, dayStart, number, when, zone} from "../words.js";
import {bounds, daysOf, HOUR, lanesOf, workOf} from "../forecast.js";
import {useFilter} from "../parts/pages.js";
import {Button, explain, Fold, Mark, Title, useRested, Waiting} from "../parts/parts.js";

const DAY = 24 * HOUR;
const SPANS = ["7", "30", "90"];
const NONE = {days: "", host: "", team: "", pipeline: ""};
const FIRST = {conflicts: 4, lanes: 24};
const LISTED = 2000; // runs of one day or hour
const MARKS = {deadline: "bad", lock: "miss", overlap: "off", alert_delay: "off"};
const CHANGES = {topics: ["job"], everyMs: 60000};

const iso = (t) => new Date(t).toISOString();
const percent = (share) => `${(100 * Math.min(1, Math.max(0, share))).toFixed(3)}%`;
const address = (values) => `forecast?${new URLSearchParams(Object.entries(values).filter(([, value]) => value))}`;
const More = ({shown, all, onClick}) => all > shown && h("p", {className: "further"}, h(Button, {onClick}, `Show ${number(all - shown)} more`));

// --- the runs of one day or hour, a lane for each job ---

function describeRun(run) {
  const start = Date.parse(run.start);
  const notes = [
    run.end && about(Date.parse(run.end) - start),
    run.sets > 1 && count(run.sets, "set"),
    run.after && `after ${run.after}`,
    run.waits_for_lock && `waits for the lock ${run.waits_for_lock}`,
    run.needs_approval && "needs approval",
    run.misses_deadline && "ends after a deadline",
  ];
  return [clock(start), ...notes.filter(Boolean)].join(", ");
}

function Lane({lane: {subject, runs, counted}, from, until, now}) {
  const span = (start, end) => ({left: percent((start - from) / (until - from)), width: percent((Math.min(end, until) - Math.max(start, from)) / (until - from))});
  const worst = runs.find((run) => run.misses_deadline) || runs.find((run) => run.waits_for_lock);
  const said = counted
    ? `${subject.estimate ? "about " : ""}${count(subject.runs, "run")}`
    : runs.length === 1
      ? describeRun(runs[0])
      : `${count(runs.length, "run")}${worst ? `; ${describeRun(worst)}` : ""}`;
  return h("li", {className: "band"},
    h("span", {className: "who", title: subject.name},
      subject.kind === "job" ? h("a", {href: `#/jobs/${subject.name}`}, subject.name) : h("a", {href: `#/cron/${subject.id}`}, h("code", null, subject.name)),
    ),
    h("span", {className: "lane", "aria-hidden": true},
      counted && h("i", {className: "often", style: span(now, until)}),
      runs.map((run, i) => {
        const start = Date.parse(run.start);
        return h(Fragment, {key: i},
          run.waits_for_lock && h("i", {className: "waits", style: span(Date.parse(run.due), start)}),
          h("i", {className: run.misses_deadline ? "late" : run.end ? "takes" : "begins", style: span(start, Date.parse(run.end || run.start)), title: describeRun(run)}),
        );
      }),
    ),
    h("span", {className: "note"}, said, h("small", null, subject.kind === "job" ? subject.place : `${subject.kind} on ${subject.place}`)),
  );
}

const FrequentLane = ({lanes, start, onOpen}) =>
  h("li", {className: "band"},
    h("span", {className: "who"}, h("button", {type: "button", onClick: onOpen}, count(lanes.length, "frequent job"))),
    h("span", {className: "lane", "aria-hidden": true}, h("i", {className: "often", style: {left: percent(start), right: 0}})),
    h("span", {className: "note"}, count(lanes.reduce((sum, lane) => sum + lane.subject.runs, 0), "run")),
  );

/** Labels of a time axis. @param {{labels: string[]}} props */
const Axis = ({labels, before = null, after = null}) =>
  h("div", {className: "band axis"},
    h("span", {className: "who"}, before),
    h("span", {className: "ticks", "aria-hidden": true}, labels.map((label) => h("span", {key: label}, label))),
    h("span", {className: "note"}, after),
  );

/** Also for the timeline of the overview. */
export function Coming({from, until, now, filter = {}}) {
  const {data, error} = useApi(address({...filter, from: iso(from), until: iso(until), limit: LISTED}), CHANGES);
  const [shown, setShown] = useState(FIRST.lanes);
  const [showsFrequent, setShowsFrequent] = useState(false);
  const lanes = useMemo(() => data && lanesOf(data), [data]);
  if (!data || Date.parse(data.from) !== from || Date.parse(data.until) !== until) return h(Waiting, {what: "the runs", error});
  const frequent = lanes.filter((lane) => lane.counted);
  const isFolded = frequent.length > 1 && !showsFrequent;
  const single = isFolded ? lanes.filter((lane) => !lane.counted) : lanes;
  const listed = single.filter((lane, i) => i < shown || lane.counted || lane.runs.some((run) => run.misses_deadline || run.waits_for_lock));
  const hours = (until - from) / HOUR;
  const parts = [8, 5].find((one) => hours % one === 0) ?? (hours > 4 ? 8 : 4); // labels on whole hours, if possible
  const labels = Array.from({length: parts}, (_, i) => clock(from + (i * (until - from)) / parts));
  if (lanes.length === 0) return h("p", {className: "quiet"}, "Nothing will run.");
  return h("div", {className: "lanes"},
    h(Axis, {labels}),
    h("ul", {style: {"--parts": parts}}, listed.map((lane) => h(Lane, {key: lane.subject.id, lane, from, until, now})),
      isFolded && h(FrequentLane, {lanes: frequent, start: (now - from) / (until - from), onOpen: () => setShowsFrequent(true)})),
    h("p", {className: "quiet caption legend"},
      data.runs.some((run) => run.end) && h("span", null, h("i", {className: "swatch takes"}), "a run with its usual duration"),
      data.runs.some((run) => !run.end) && h("span", null, h("i", {className: "swatch begins"}), "the start of a run whose duration is unknown"),
    ),
    h(More, {shown: listed.length, all: single.length, onClick: () => setShown(lanes.length)}),
    data.totals.listable_runs > LISTED && h("p", {className: "quiet"}, `These are the first ${number(LISTED)} of ${count(data.totals.listable_runs, "run")}. Choose an hour or a filter for the others.`),
  );
}

// --- the calendar ---

function describeHour(hour, past) {
  const said = [
    past?.success && `${number(past.success)} succeeded`,
    past?.failed && `${number(past.failed)} failed`,
    past?.missed && `${number(past.missed)} missed or skipped`,
    hour.runs && count(hour.runs, "run starts", "runs start"),
    hour.busy_ms >= 1000 && `${about(hour.busy_ms)} of work`,
    hour.skipped && `${number(hour.skipped)} skipped as overlap`,
    hour.lock_waits && count(hour.lock_waits, "run waits for a lock", "runs wait for a lock"),
    hour.missed_deadlines && count(hour.missed_deadlines, "deadline is missed", "deadlines are missed"),
  ];
  return `${day(hour.start)} ${clock(hour.start)}: ${said.filter(Boolean).join(", ") || "no runs"}`;
}

/** One tab stop for all hours: the arrow keys go from one to the next. */
function moveFocus(event) {
  const step = {ArrowLeft: -1, ArrowRight: 1, ArrowUp: -24, ArrowDown: 24}[event.key];
  const all = [...event.currentTarget.querySelectorAll(".hours > *")];
  const next = step && all.includes(event.target) && all[all.indexOf(event.target) + step];
  if (!next || next.tagName !== "BUTTON") return;
  event.preventDefault();
  event.target.tabIndex = -1;
  next.tabIndex = 0;
  next.focus();
}

function Hour({hour, past, scale, now, isChosen, isQuietest, onChoose}) {
  if (!hour) return h("span", {className: "gone"});
  const isOver = hour.end <= now;
  const height = (work) => ({height: `max(2px, ${percent(Math.sqrt(work / scale.most))})`}); // one long job must not hide the short ones
  const isSteady = isOver ? scale.steady > 0 && past?.success >= scale.steady / 2 : hour.frequent_runs > 0;
  const done = (past?.success ?? 0) - (isSteady ? scale.steady : 0);
  const label = describeHour(hour, past);
  const content = [
    h("span", {key: "above", className: isSteady ? "above steady" : "above"},
      isOver ? done > 0 && h("i", {className: "done", style: height(done * scale.perRun)}) : workOf(hour) > 0 && h("i", {style: height(workOf(hour))}),
    ),
    h("span", {key: "below", className: "below"},
      (hour.missed_deadlines > 0 || past?.failed > 0) && h("i", {className: "bad"}),
      (hour.lock_waits > 0 || past?.missed > 0) && h("i", {className: "miss"}),
      isQuietest && h("i", {className: "calm"}),
    ),
  ];
  if (isOver) return h("span", {className: "over", title: past && label}, content);
  return h("button", {type: "button", tabIndex: hour.start <= now ? 0 : -1, title: label, "aria-label": label, "aria-pressed": isChosen, onClick: onChoose},
    content,
    hour.start <= now && h("b", {className: "now", style: {left: percent((now - hour.start) / HOUR)}}),
  );
}

function Day({one, pasts, scale, now, quietest, chosen, choose, filter}) {
  const isOpen = chosen && chosen.from >= one.start && chosen.from < one.end;
  const isChosen = (span) => Boolean(isOpen) && chosen.from === span.start && chosen.until === span.end;
  const toggle = (span) => () => choose(isChosen(span) ? null : {from: span.start, until: span.end});
  const name = day(one.start);
  const row = useRef(null);
  useEffect(() => {
    if (isOpen && chosen.isFar) row.current.scrollIntoView({block: "start"});
  }, [isOpen, chosen]);
  return h("li", {ref: row, className: [/^S/.test(name) && "weekend", /^Mon/.test(name) && "monday", isOpen && "open"].filter(Boolean).join(" ")},
    h("div", {className: "band"},
      h("span", {className: "who"}, h("button", {type: "button", "aria-expanded": isChosen(one), onClick: toggle(one)}, one.start <= now ? "Today" : name)),
      h("span", {className: "hours"},
        one.hours.map((hour, i) =>
          h(Hour, {key: i, hour, past: hour && pasts.get(hour.start), scale, now, isChosen: hour && isChosen(hour), isQuietest: hour?.start === quietest, onChoose: hour && toggle(hour)}),
        ),
      ),
      h("span", {className: "note"}, count(one.runs, "run"), one.missed_deadlines > 0 && h("span", {className: "problem"}, `, ${number(one.missed_deadlines)} late`), one.end - one.start !== DAY && ` in ${(one.end - one.start) / HOUR} hours`),
    ),
    isOpen &&
      h("div", {className: "detail"},
        h("h3", null, isChosen(one) ? `${name}, all day` : `${name}, ${clock(chosen.from)} to ${clock(chosen.until)}`),
        h(Coming, {key: `${chosen.from} ${chosen.until}`, from: chosen.from, until: chosen.until, now, filter}),
      ),
  );
}

function Calendar({data, days, buckets, ...rest}) {
  const pasts = new Map(buckets.map((bucket) => [Date.parse(bucket.start), bucket]));
  const all = data.steps.reduce((sum, step) => sum + workOf(step), 0);
  const frequent = data.steps.map((step) => step.frequent_runs ?? 0);
  const others = data.totals.runs - frequent.reduce((sum, runs) => sum + runs, 0);
  const scale = {steady: Math.max(...frequent), most: Math.max(1, ...data.steps.map(workOf)), perRun: all / Math.max(1, others)}; // the past has only counts
  const quietest = Date.parse(data.quietest_hour?.start);
  const misses = [buckets.some((past) => past.missed > 0) && "missed or skipped", data.steps.some((step) => step.lock_waits > 0) && "wait for a lock"].filter(Boolean).join(", or ");
  if (data.totals.runs === 0) return h("p", {className: "none"}, "Jobs with a schedule appear here, hour by hour.");
  return h("section", {className: "card calendar"},
    h("h2", {className: "hidden"}, "Calendar"),
    h("p", {className: "quiet caption legend"},
      h("span", null, "Bars: the work in each hour. Choose an hour or a day for its runs."),
      scale.steady > 0 && h("span", null, "Striped band: jobs that run more than twice an hour."),
      h("span", null, h("i", {className: "swatch bad"}), "failed, or deadline missed"),
      misses && h("span", null, h("i", {className: "swatch miss"}), misses),
      h("span", null, h("i", {className: "swatch calm"}), "quietest hour"),
    ),
    h(Axis, {labels: ["00:00", "03:00", "06:00", "09:00", "12:00", "15:00", "18:00", "21:00"]}),
    h("ol", {onKeyDown: moveFocus, "aria-label": "Days. The arrow keys move through their hours."}, days.map((one) => h(Day, {key: one.start, one, pasts, scale, quietest, ...rest}))),
  );
}

// --- around the calendar ---

function NextDay({now, filter}) {
  const from = now - ((now - dayStart(now)) % HOUR);
  return h("section", {className: "card next-day"}, h("h2", null, "The next 24 hours"), h(Coming, {from, until: from + DAY + HOUR, now, filter}));
}

function Conflicts({data: {conflicts, totals}, now, open}) {
  const [shown, setShown] = useState(FIRST.conflicts);
  return h("section", {className: "conflicts"},
    h("h2", null, `${count(totals.conflicts, "conflict")}, by the usual durations`),
    h("ul", {className: "lines"},
      conflicts.slice(0, shown).map((one) =>
        h("li", {key: `${one.kind} ${one.job_name}`},
          h(Mark, {of: MARKS[one.kind]}),
          h("span", null, h("a", {href: `#/jobs/${one.job_name}`}, one.job_name), ` ${one.text}`),
          h("span", {className: "quiet"}, h("button", {type: "button", onClick: () => open(Date.parse(one.at))}, when(Date.parse(one.at), now)), one.count > 1 && `, ${number(one.count)} in all`),
        ),
      ),
    ),
    h(More, {shown, all: conflicts.length, onClick: () => setShown(conflicts.length)}),
  );
}

function Summary({data: {totals, quietest_hour: quietest}, days, now, open}) {
  if (totals.runs === 0) return `Nothing will run in these ${days} days.`;
  const at = Date.parse(quietest?.start);
  return h(Fragment, null,
    h("strong", null, count(totals.runs, "run")),
    ` in ${days} days. `,
    quietest && h(Fragment, null, "The quietest hour is ", h("button", {type: "button", onClick: () => open(at)}, when(at, now)), `, with ${quietest.runs ? count(quietest.runs, "start") : "no start"}.`),
  );
}

const Doubts = ({data: {totals, checked_until: checked}, now}) =>
  h("p", {className: "quiet caption"},
    "Steps, waits and conflicts are estimates: each run is taken to succeed in its usual time. ",
    totals.unknown_durations > 0 && `Of ${count(totals.jobs, "job or line", "jobs and lines")}, ${count(totals.unknown_durations, "has", "have")} no usual duration yet. `,
    totals.lines_without_times > 0 && `${count(totals.lines_without_times, "entry of cron has", "entries of cron have")} no fixed times. `,
    checked && `Conflicts of frequent jobs were checked only until ${when(Date.parse(checked), now)}.`,
  );

const namesOf = (list) => useApi(`${list}?limit=1000`, {topics: [], everyMs: 600000}).data?.[list]?.map((one) => one.name) || [];

function Filters({filter, setFilter, days}) {
  const field = (name, label, offers) =>
    (offers.length > 0 || filter[name]) && h("label", null, label,
      h("input", {value: filter[name], placeholder: "any", list: `offers-${name}`, autoComplete: "off", spellCheck: false, onChange: ({target}) => setFilter({...filter, [name]: target.value})}),
      h("datalist", {id: `offers-${name}`}, offers.map((value) => h("option", {key: value, value}))),
    );
  return h("div", {className: "filters even"},
    h(Fold, {values: [filter.host, filter.team, filter.pipeline]}),
    field("host", "Host", namesOf("hosts")),
    field("team", "Team", namesOf("teams")),
    field("pipeline", "Pipeline", namesOf("pipelines")),
    h("label", null, "Days", h("select", {value: days, onChange: ({target}) => setFilter({...filter, days: target.value})}, SPANS.map((value) => h("option", {key: value}, value)))),
  );
}

export function Forecast({query, now: exactNow}) {
  const now = exactNow - (exactNow % 60000);
  const [typed, setFilter] = useFilter(NONE, query, "forecast");
  const [chosen, choose] = useState(null);
  const span = SPANS.includes(typed.days) ? typed.days : "7";
  const asked = useRested(JSON.stringify({host: typed.host.trim(), team: typed.team.trim(), pipeline: typed.pipeline.trim()}), 300);
  const filter = useMemo(() => JSON.parse(asked), [asked]);
  const from = dayStart(now);
  const {data, error} = useApi(address({...filter, from: iso(from), until: iso(dayStart(now, Number(span)))}), CHANGES);
  const isFiltered = Object.values(filter).some(Boolean);
  const past = useApi(isFiltered ? null : `timeline?from=${iso(from)}&until=${iso(from + DAY)}&step_ms=${HOUR}`, {topics: [], everyMs: 60000}).data;
  const days = useMemo(() => data && daysOf(data.steps), [data, zone()]);
  const open = (t) => choose({...bounds(days, t), isFar: true});
  const calendar = useMemo(() => data && h(Calendar, {data, days, buckets: past?.buckets || [], now, chosen, choose, filter}), [days, past, now, chosen, filter]);
  return h(Fragment, null,
    h(Title, {lead: data && h(Summary, {data, days: days.length, now, open})}, "Forecast"),
    h(Filters, {filter: typed, setFilter, days: span}),
    error && error.status < 500 ? h("p", {className: "quiet", role: "alert"}, explain(error)) : !data && h(Waiting, {what: "the forecast", error}),
    data && data.conflicts.length > 0 && h(Conflicts, {data, now, open}),
    data?.totals.runs > 0 && h(NextDay, {now, filter}),
    calendar,
    data && h(Doubts, {data, now}),
  );
}
