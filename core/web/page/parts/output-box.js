// The output of a run, or of one of its hosts, as it is written.
import {Fragment, h, memo, useEffect, useRef, useState} from "../h.js";
import {useOutput, wholeOutput} from "../output.js";
import {count, plain, size} from "../words.js";
import {Button, copy, download, say} from "./parts.js";

const Line = memo(({text}) => h("div", null, text || h("br")));

/** What stands where the lines would be, if there are none. */
function nothing(run, isComplete, isNewest) {
  if (!run.attempts.length) return run.status === "pending" ? "It has not started yet." : "It never started, so there is no output.";
  if (!isComplete) return "Nothing written yet.";
  if (!isNewest) return "It wrote nothing, or retention has deleted its output.";
  return run.output_bytes > 0 ? "" : "It wrote nothing.";
}

/** What the box lacks of the output, and where that is. `written`: the bytes of the attempt, if the run knows them. */
function lacking({lines, total, isComplete}, written) {
  const before = lines[0]?.offset;
  return [
    before > 0 && `Only the last ${lines.length === 1 ? "line is" : `${count(lines.length, "line")} are`} here. The download also has the ${size(before)} before.`,
    isComplete && written > total && `The run wrote ${size(written)}. Chronos has ${total > 0 ? `only ${size(total)} of it: the beginning and the end` : "none of it"}.`,
  ].filter(Boolean).join(" ");
}

function OutputHead({run, host, attempt, setAttempt, onCopy}) {
  const save = () =>
    wholeOutput(run.id, attempt, host).then(
      (content) => download(`${run.job_name}-${run.id}.log`, content),
      (error) => say(`Not downloaded: ${error.message}`),
    );
  return h("div", {className: "title"},
    h("h2", null, "Output"),
    attempt > 0 &&
      h("div", {className: "actions"},
        run.attempts.length > 1 &&
          h("select", {"aria-label": "Attempt", value: attempt, onChange: (event) => setAttempt(Number(event.target.value))},
            run.attempts.map((one) => h("option", {key: one.attempt, value: one.attempt}, `Attempt ${one.attempt}`)),
          ),
        h(Button, {onClick: onCopy}, "Copy"),
        h(Button, {onClick: save}, "Download"),
      ),
  );
}

export function Output({run, host = ""}) {
  const newest = run.attempts.at(-1)?.attempt || 0;
  const [chosen, setChosen] = useState(0);
  const attempt = chosen || newest;
  const output = useOutput(run.id, attempt, host);
  const {lines, isComplete, error} = output;
  const spare = error && !lines.length && attempt === newest && run.output; // each node has it
  const note = spare ? (run.output_truncated ? `These are the beginning and the end of ${size(run.output_bytes)}.` : "") : lacking(output, attempt === newest ? run.output_bytes : 0);
  const onCopy = () => copy(box.current, {text: spare || lines.map((line) => line.text).join("\n"), note});
  const [isFollowing, setFollowing] = useState(true);
  const box = useRef(null);
  const last = lines.at(-1);
  useEffect(() => {
    if (isFollowing && box.current) box.current.scrollTop = box.current.scrollHeight;
  }, [last, isFollowing]);
  const scroll = ({target}) => setFollowing(target.scrollHeight - target.scrollTop - target.clientHeight < 30);
  const isLive = attempt > 0 && !isComplete && !error;
  return h("section", null,
    h(OutputHead, {run, host, attempt, setAttempt: setChosen, onCopy}),
    error && h("p", {className: "problem", role: "alert"}, error.status === 503 ? "The node with the output cannot be reached. The page tries again every 10 s." : `Could not load the output: ${error.message}`),
    note && h("p", {className: "lacking"}, note),
    h("div", {className: "output", ref: box, tabIndex: 0, role: "log", "aria-live": "off", "aria-label": "Output", onScroll: scroll},
      lines.map((line) => h(Line, {key: line.offset, text: line.text})),
      spare && h("div", null, spare.split("\n").map(plain).join("\n")),
      !error && !lines.length && (isComplete || isLive || !attempt) && h("p", {className: "quiet"}, nothing(run, isComplete, attempt === newest)),
    ),
    isLive &&
      h("p", {className: "quiet follow"},
        isFollowing
          ? "New lines appear here as they are written. Of a very long output, only the beginning appears until the run has ended."
          : h(Fragment, null, "You scrolled up, so the view stays where it is. ", h("button", {type: "button", onClick: () => setFollowing(true)}, "Follow again")),
      ),
  );
}
