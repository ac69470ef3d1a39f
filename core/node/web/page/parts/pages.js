// Long lists: a filter that the page's address keeps, and pages that are read on demand.
import {h, useEffect, useState} from "../h.js";
import {call, useApi} from "../api.js";
import {Button, Fold, REFUSAL, replaceAddress, say, useRested} from "./parts.js";
import {TimeInput, useTimeFilter} from "./times.js";

const given = (values) => new URLSearchParams(Object.entries(values).filter(([, value]) => value)).toString();

/** @param {Record<string, string>} none the filter that lets everything pass @param {string} place the view's address */
export function useFilter(none, query, place) {
  const [filter, setFilter] = useState(() => ({...none, ...Object.fromEntries([...query].filter(([name]) => name in none))}));
  useEffect(() => {
    const address = given({...filter, sort: new URLSearchParams(location.hash.split("?")[1]).get("sort")}); // the table owns `sort`
    replaceAddress(`#/${place}${address && `?${address}`}`); // the way back leads to the same list
  }, [filter, place]);
  return [filter, setFilter];
}

/** `fields`: name, label, and a placeholder or the options. "before" is a time as people write it. */
export const Filters = ({filter, setFilter, fields, now}) =>
  h("form", {className: "filters even", role: "search", onSubmit: (event) => event.preventDefault()},
    h(Fold, {values: fields.map(([name]) => filter[name])}),
    fields.map(([name, label, how]) => {
      const common = {value: filter[name], onChange: (event) => setFilter({...filter, [name]: event.target.value})};
      const typed = {...common, placeholder: how, autoComplete: "off", spellCheck: false};
      return h("label", {key: name}, label,
        Array.isArray(how)
          ? h("select", common, how.map(([value, text]) => h("option", {key: value, value}, text)))
          : name === "before" ? h(TimeInput, {...typed, now}) : h("input", typed),
      );
    }),
  );

/**
 * The pages that were read so far. Once there are several, they stand still. `since` and `before` are times as people write them.
 * @param {string} list @param {Record<string, string>} values @param {number} now @param {string[]} topics
 * @param {{everyMs?: number, further?: string, furtherLimit?: (pages: any[]) => number}} [options] as for useApi, the text of the button, and the size of its page
 * @returns {{pages: any[], error: any, older: any}} `older`: the button for the next one
 */
export function usePages(list, values, now, topics, options = {}) {
  const {before, ...filter} = values;
  const range = useTimeFilter({since: filter.since, before}, now);
  const asked = useRested(range.isReady ? given({limit: "50", ...filter, ...range.times}) : null, 300);
  const path = asked && `${list}?${asked}`;
  const {data, error} = useApi(path, {topics, everyMs: options.everyMs});
  const [further, setFurther] = useState({path: "", pages: []});
  const pages = further.path === path ? further.pages : data ? [data] : [];
  const cursor = pages.at(-1)?.next_cursor;
  const furtherPath = () => (options.furtherLimit ? path.replace(/limit=\d+/, `limit=${options.furtherLimit(pages)}`) : path);
  const read = () =>
    call("GET", `${furtherPath()}&cursor=${encodeURIComponent(cursor)}`).then((page) => setFurther({path, pages: [...pages, page]}), (reason) => say(`Not loaded: ${reason.message}`, null, REFUSAL));
  if (range.error && !path) return {pages: [], error: range.error, older: null};
  return {pages, error, older: cursor && h("p", {className: "further"}, h(Button, {onClick: read}, options.further || "Show older"))};
}
