// Parameters and outputs as people read them.
import {h} from "../h.js";

/** Text as it is, also with line ends; all else as JSON. */
export const valueText = (one) => (typeof one === "string" ? one : JSON.stringify(one));

const isPlain = (value) => typeof value !== "object" && !/[,\n]|^\s|\s$/.test(String(value));

/** "region=eu, tier=gold"; JSON where that would not be read back. */
export const setLine = (set) => (Object.keys(set).length > 0 && Object.values(set).every(isPlain) ? Object.entries(set).map((pair) => pair.join("=")).join(", ") : JSON.stringify(set));

/** A long one scrolls, so the keyboard must reach it. */
const Value = ({text}) => (text === "" ? h("span", {className: "quiet"}, "empty") : h("code", {tabIndex: text.length > 100 || text.includes("\n") ? 0 : undefined}, text));

/** Named values under a title; nothing if there are none. */
export const Values = ({title, of = {}, level = "h2"}) =>
  Object.keys(of).length > 0 &&
  h("section", {className: "values"},
    h(level, null, title),
    h("dl", null, Object.entries(of).map(([name, one]) => h("div", {key: name}, h("dt", null, name), h("dd", null, h(Value, {text: valueText(one)}))))),
  );
