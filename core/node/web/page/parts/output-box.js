// The log viewer: the output of a run, or of one of its hosts, as it is written.
import {Fragment, h, useEffect, useMemo, useRef, useState} from "../h.js";
import {useApi} from "../api.js";
import {Finder, Log, MATCHES_MAX, patternOf} from "../log.js";
import {outputPath, useOutput} from "../output.js";
import {count, number, size} from "../words.js";
import {LogLines} from "./log-lines.js";
import {Button, Check, copy, download, replaceAddress, useRested} from "./parts.js";

const COPIED_BYTES = 1 << 20; // of a larger output, "Copy" takes the lines that are in the page
const TIMES_KEY = "chronos.times";
const NO_MARKS = [];
const END = {line: Infinity, top: 0};
const BEGINNING = {line: 1, top: 8};

/** What stands where the lines would be, if there are none. */
export function nothing(run, isComplete, isNewest) {
  if (!run.attempts.length) return run.status === "pending" ? "It has not started yet." : "It never started, so there is no output.";
  if (!isComplete) return "Nothing written yet.";
  if (!isNewest) return "It wrote nothing, or retention has deleted its output.";
  return run.output_bytes > 0 ? "" : "It wrote nothing.";
}

/** What the cluster lacks of an output. `written`: the bytes of the attempt, if the run knows them. */
const lacking = (kept, written) =>
  written > kept ? `The run wrote ${size(written)}. Chronos has ${kept > 0 ? `only ${size(kept)} of it: the beginning and the end` : "none of it"}.` : "";

/** The search for a pattern, which goes on between the events of the page. */
function useFinder(log, pattern) {
  const finder = useMemo(() => pattern && new Finder(log, pattern), [log, pattern]);
  const [, again] = useState(0);
  useEffect(() => {
    if (!finder || finder.isDone) return undefined;
    const timer = setTimeout(() => {
      for (const end = performance.now() + 30; !finder.isDone && performance.now() < end; ) finder.step();
      again((n) => n + 1);
    });
    return () => clearTimeout(timer);
  });
  return finder;
}

function foundWords({lines, isDone}, chosen) {
  if (lines.length === 0) return isDone ? "Not found" : "Searching";
  const all = count(lines.length, "line") + (isDone && lines.length < MATCHES_MAX ? "" : " or more");
  return lines.includes(chosen) ? `${number(lines.indexOf(chosen) + 1)} of ${all}` : all;
}

/** Finds a text, or with ":12" a line. */
function Find({log, text, setText, pattern, chosen, onGo}) {
  const finder = useFinder(log, pattern);
  const lines = finder?.lines || [];
  const isTyped = useRef(false); // a text from the address leaves the line of the address
  useEffect(() => {
    if (isTyped.current && lines.length > 0) onGo(lines[0]);
  }, [pattern, lines.length > 0]);
  const move = (isBack) => {
    if (/^:\d+$/.test(text)) onGo(Math.max(1, Math.min(log.count, Number(text.slice(1)))));
    else if (lines.length > 0) onGo(isBack ? lines.filter((line) => line < chosen).pop() || lines.at(-1) : lines.find((line) => line > chosen) || lines[0]);
  };
  const onChange = ({target}) => {
    isTyped.current = true;
    setText(target.value);
  };
  return h("div", {className: "finder"},
    h("input", {type: "search", value: text, "aria-label": "Find in the output", placeholder: "Find a text, or :line", spellCheck: false, onChange, onKeyDown: (event) => event.key === "Enter" && move(event.shiftKey)}),
    lines.length > 0 && h(Button, {"aria-label": "Previous match", onClick: () => move(true)}, "↑"),
    lines.length > 0 && h(Button, {"aria-label": "Next match", onClick: () => move(false)}, "↓"),
    h("span", {className: "quiet", role: "status"}, finder && foundWords(finder, chosen)),
  );
}

function useTimes() {
  const [hasTimes, set] = useState(() => (localStorage.getItem(TIMES_KEY) ?? String(innerWidth > 760)) === "true");
  const turn = (isOn) => {
    localStorage.setItem(TIMES_KEY, isOn);
    set(isOn);
  };
  return {hasTimes, turn};
}

function copyLines(log, box, note) {
  const shown = [box.firstChild, box.lastChild].map((row) => Number(row.dataset.line));
  const [first, last] = log.size > COPIED_BYTES ? shown : [1, log.count];
  const part = last - first + 1 < log.count ? `These are the lines ${number(first)} to ${number(last)}; the download has all. ` : "";
  return copy(box, {text: log.rows(first, last, null, Infinity).map((row) => row.text).join("\n"), note: part + note});
}

const Problem = ({error}) =>
  h("p", {className: "problem", role: "alert"}, error.status === 503 ? "The node with the output cannot be reached. The page tries again every 10 s." : `Could not load the output: ${error.message}`);

const Following = ({isFollowing, isStalled, onFollow}) =>
  h("p", {className: "quiet follow"},
    isFollowing
      ? isStalled
        ? "Newer output has not arrived. If the run has begun under a version before 0.8.0, it appears when the run ends."
        : "New lines appear here as they are written."
      : h(Fragment, null, "The view stays where it is. ", h("button", {type: "button", onClick: onFollow}, "Follow again")),
  );

/** The output of an attempt, or else the part of it that each node has in the record of the run. */
function useLog(run, attempt, host) {
  const path = attempt ? outputPath(run.id, attempt, host) : null;
  const {log, firstBytes, isStalled, expected, isComplete, error} = useOutput(path);
  const isNewest = attempt === run.attempts.at(-1)?.attempt;
  const text = (!attempt || (error && log.size === 0 && isNewest)) && run.output; // pings have no attempt
  const spare = useMemo(() => text && new Log().add(new TextEncoder().encode(text)), [text]);
  const ofText = useApi(log.size > 0 ? `${path}&format=marks` : null, {topics: [], everyMs: isComplete ? 36e5 : 2000}).data?.marks || NO_MARKS;
  const hasRecent = log.size > firstBytes; // which has no times
  const marks = useMemo(() => (hasRecent ? [...ofText.filter(({offset}) => offset < firstBytes), {offset: firstBytes, at: null, stream: null}] : ofText), [ofText, hasRecent, firstBytes]);
  const note = spare ? (run.output_truncated ? `These are the beginning and the end of ${size(run.output_bytes)}.` : "") : lacking(log.size, isComplete && isNewest ? run.output_bytes : 0);
  return {log: spare || log, marks, note, error, isComplete, isStalled, isNewest, isSpare: Boolean(spare), loading: !isComplete && !error && log.size < expected ? expected : 0};
}

/** `first`: the line and the text that the address names. `picker` chooses the attempt. */
function Attempt({run, host, attempt, first, picker}) {
  const {log, marks, note, error, isComplete, isStalled, isNewest, isSpare, loading} = useLog(run, attempt, host);
  const {hasTimes, turn} = useTimes();
  const [text, setText] = useState(first.text);
  const rested = useRested(/^:\d*$/.test(text) ? "" : text, 200);
  const pattern = useMemo(() => patternOf(rested), [rested]);
  const [chosen, setChosen] = useState(first.line);
  const [place, setPlace] = useState(/** @type {{line: number, top?: number}} */ (first.line ? {line: first.line} : END));
  const box = useRef(null);
  const isAsked = first.line > 0 && log.count >= first.line;
  useEffect(() => {
    if (isAsked) box.current.scrollIntoView({block: "nearest"});
  }, [isAsked]);
  const href = (line) => `#/runs/${run.id}?line=${line}&attempt=${attempt}${host && `&host=${encodeURIComponent(host)}`}`;
  const choose = (line) => {
    replaceAddress(href(line));
    setChosen(line);
  };
  const onGo = (line) => {
    choose(line);
    setPlace({line});
  };
  const onPlace = (next) => setPlace(next.line === Infinity && place.line === Infinity && next.top === undefined ? place : next);
  const isLive = attempt > 0 && !isComplete && !error && !loading;
  const isWaiting = loading && place.line > log.count; // drawing the end of each piece that comes would slow the rest
  return h("section", {className: "viewer"},
    h("div", {className: "title"},
      h("h2", null, "Output"),
      log.size > 0 && h(Find, {log, text, setText, pattern, chosen, onGo}),
      h("div", {className: "actions"},
        marks.some((mark) => mark.at) && h(Check, {text: "Times", checked: hasTimes, onChange: turn}),
        picker,
        log.size > 0 && h(Button, {disabled: loading > 0, onClick: () => copyLines(log, box.current, note)}, "Copy"),
        log.size > 0 && h(Button, {disabled: loading > 0, onClick: () => download(`${run.job_name}-${run.id}.log`, new Blob([log.bytes]))}, "Download"),
      ),
    ),
    error && h(Problem, {error}),
    note && h("p", {className: "lacking"}, note),
    isComplete && chosen > log.count && h("p", {className: "lacking"}, `The output has no line ${number(chosen)}.`),
    h(LogLines, {key: String(isSpare), log, marks, hasTimes: hasTimes && marks.some((mark) => mark.at), pattern, chosen, place: isWaiting ? BEGINNING : place, href, onPlace, onChoose: choose, box},
      !error && !loading && h("p", {className: "quiet"}, nothing(run, isComplete, isNewest)),
    ),
    loading > 0 && h("p", {className: "quiet follow"}, `Loading: ${size(log.size)} of ${size(loading)}`),
    isLive && h(Following, {isFollowing: place.line === Infinity, isStalled, onFollow: () => setPlace(END)}),
  );
}

/** What the address asks of the output of this host. */
function readAddress(host) {
  const query = new URLSearchParams(location.hash.split("?")[1]);
  const whole = (name) => (/^\d{1,9}$/.test(query.get(name)) ? Number(query.get(name)) : 0);
  return host && host !== query.get("host") ? {attempt: 0, line: 0, text: ""} : {attempt: whole("attempt"), line: whole("line"), text: query.get("find") || ""};
}

export function Output({run, host = ""}) {
  const [first, setFirst] = useState(() => readAddress(host));
  const attempt = first.attempt || run.attempts.at(-1)?.attempt || 0;
  const picker =
    run.attempts.length > 1 &&
    h("select", {"aria-label": "Attempt", value: attempt, onChange: ({target}) => setFirst({attempt: Number(target.value), line: 0, text: ""})},
      run.attempts.map((one) => h("option", {key: one.attempt, value: one.attempt}, `Attempt ${one.attempt}`)),
    );
  return h(Attempt, {key: attempt, run, host, attempt, first, picker});
}
