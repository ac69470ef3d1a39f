// Calendars: days and hours that jobs leave out, or keep to.
import {Fragment, h} from "../h.js";
import {useApi} from "../api.js";
import {count, zoneName} from "../words.js";
import {lastDate, periodZone, toLines} from "../calendar.js";
import {changed, DocumentForm, Field, Lines} from "../parts/form.js";
import {List, LISTED, served} from "../parts/lists.js";
import {readCalendar} from "../parts/typed.js";

const SHOWN = 3;

function summary(calendar) {
  const lines = toLines(calendar);
  const more = lines.length - SHOWN;
  return lines.slice(0, SHOWN).join(", ") + (more > 0 ? ` and ${count(more, "more", "more")}` : "") || "nothing yet";
}

export const Calendars = ({now}) =>
  h(List, {
    list: "calendars",
    noun: "calendar",
    lead: "Jobs choose calendars among their settings: to exclude these times, or to run only in them. A schedule such as 0 7 4B * * counts the days that are left, and runs on the fourth business day.",
    answer: useApi(`calendars?limit=${LISTED}`, {topics: []}),
    columns: ["Calendar", "Dates", "Last date", "Time zone", "Jobs", "Changed"],
    toRow: (one) => ({
      key: one.name,
      values: {Changed: one.updated_at},
      cells: [
        h("a", {href: `#/settings/calendars/${encodeURIComponent(one.name)}`}, one.name),
        summary(one),
        lastDate(one, now),
        one.timezone ? zoneName(one.timezone) : `that of each job${one.periods.length > 0 ? `; periods in ${zoneName()}` : ""}`,
        served(one),
        changed(one, now),
      ],
    }),
  });

export const Calendar = ({name}) =>
  h(DocumentForm, {
    list: "calendars",
    noun: "calendar",
    name,
    fresh: {name: "", days: [], weekly: [], periods: [], timezone: null},
    toDraft: (one) => ({...one, lines: toLines(one), timezone: one.timezone || ""}),
    toBody: async ({lines, timezone, dismissed_end: dismissed}) => ({
      ...(await readCalendar(lines, periodZone({timezone}))),
      ...(timezone.trim() && {timezone: timezone.trim()}),
      ...(dismissed && {dismissed_end: dismissed}),
    }),
    children: ({draft, set, errorOf}) =>
      h(Fragment, null,
        h(Lines, {
          label: "Days and hours, one per line",
          help: `12-25 or 12-24/01-02 (each year), 2027-12-24, 2027-12-24/2028-01-02, SAT,SUN, MON-FRI 22:00-06:00, or once: 2027-01-10 22:00/04:00. Such a period is in ${zoneName(periodZone(draft))}.`,
          error: errorOf("days") || errorOf("weekly") || errorOf("periods"),
          value: draft.lines,
          onChange: (lines) => set({lines}),
        }),
        h("p", {className: "quiet"}, "To import holidays from an iCalendar file, run ", h("code", null, `chronosctl calendar set ${draft.name || "NAME"} -f holidays.ics`), "."),
        h(Field, {label: "Time zone", help: `Empty: that of each job, and ${zoneName()} for the periods that you write here.`, value: draft.timezone, error: errorOf("timezone"), placeholder: "Europe/Berlin", onChange: (event) => set({timezone: event.target.value})}),
      ),
  });
