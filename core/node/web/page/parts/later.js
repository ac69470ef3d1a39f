// Views that few visits need are in a second script. It uses the modules of the first one, so both have the same state.
import * as react from "../h.js";
import * as api from "../api.js";
import * as clock from "../clock.js";
import * as words from "../words.js";
import * as charts from "./charts.js";
import * as parts from "./parts.js";
import * as problems from "./problems.js";

const {h, useEffect, useState} = react;
const MODULES = {h: react, api, clock, words, charts, parts, problems}; // CMakeLists.txt has the same names
const find = (path) => MODULES[/([^/]+)\.js$/.exec(path)[1]];

let views = null;
let loading = null;
let tries = 0; // browsers keep a failure for an address, so each try has another one

function loadStyle() {
  const link = Object.assign(document.createElement("link"), {rel: "stylesheet", href: api.urlOf("web/later.css")});
  const loaded = new Promise((resolve, reject) => Object.assign(link, {onload: resolve, onerror: reject}));
  document.head.append(link);
  return loaded;
}

function load() {
  if (!loading) {
    const address = api.urlOf(`web/later.js#${++tries}`);
    loading = Promise.all([import(address), loadStyle()]).then(([script]) => (views = script.default(find, {exports: {}})));
    loading.catch(() => (loading = null));
  }
  return loading;
}

/** The part of later.js with the name `part`. It gets the other properties. */
export function Later({part, ...props}) {
  const [state, setState] = useState(views ? "ready" : "loading");
  useEffect(() => {
    if (state === "loading") load().then(() => setState("ready"), () => setState("failed"));
  }, [state]);
  if (state === "ready") return h(views[part], props);
  if (state === "loading") return null;
  return h("p", {className: "problem", role: "alert"}, "This part of the page could not be loaded. ", h("button", {type: "button", onClick: () => setState("loading")}, "Load it again"));
}

/** The view with this name in later.js. */
export const later = (part) => (props) => h(Later, {part, ...props});
