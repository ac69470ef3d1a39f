// The hosts of a round as a grid. Each state has its own shape, and is one path of the drawing, so 10,000 hosts are seven elements.
import {Fragment, h, useId, useMemo, useState} from "../h.js";
import {useWidth} from "./charts.js";
import {columnsOf, move, paths, STATES, UNIT} from "../grid.js";

/** The shape of a state, beside its words. */
export const Shape = ({letter}) =>
  h("svg", {className: "shape", viewBox: `0 0 ${UNIT} ${UNIT}`, "aria-hidden": true}, h("path", {className: STATES[letter].name, d: paths(letter, 1)[letter]}));

/**
 * @param {{states: string, names: string[], chosen: string, onChoose: (name: string) => void, words: (letter: string) => string}} props `states`: one letter of STATES for each host
 */
export function Grid({states, names, chosen, onChoose, words}) {
  const [ref, width] = useWidth();
  const [pointed, setPointed] = useState(null); // by the keys or the mouse
  const help = useId();
  const {columns, rows, cell} = columnsOf(states.length, width);
  const drawn = useMemo(() => Object.entries(paths(states, columns)).map(([letter, d]) => h("path", {key: letter, className: STATES[letter].name, d})), [states, columns]);
  const at = pointed ?? names.indexOf(chosen);
  const under = ({currentTarget, clientX, clientY}) => {
    const {left, top} = currentTarget.getBoundingClientRect();
    const index = Math.floor((clientY - top) / cell) * columns + Math.min(columns - 1, Math.floor((clientX - left) / cell));
    return index in names ? index : null;
  };
  const choose = (index) => index in names && onChoose(names[index]);
  const onKeyDown = (event) => {
    const next = event.key === "Enter" ? at : move(event.key, at, states, columns);
    if (next === null || event.ctrlKey || event.altKey || event.metaKey) return;
    event.preventDefault();
    setPointed(next);
    if (event.key === "Enter") choose(at);
  };
  return h(Fragment, null,
    h("p", {className: "pointed", role: "status"}, states[at] ? `${names[at]}: ${words(states[at])}` : h("span", {className: "quiet"}, "Choose a host to see its output.")),
    h("div", {ref, className: "grid", tabIndex: 0, role: "application", "aria-label": "Hosts of this run", "aria-describedby": help, onKeyDown},
      h("svg", {
          width: columns * cell,
          height: rows * cell,
          viewBox: `0 0 ${columns * UNIT} ${rows * UNIT}`,
          "aria-hidden": true,
          onMouseMove: (event) => setPointed(under(event)),
          onMouseLeave: () => setPointed(null),
          onClick: (event) => choose(under(event)),
        },
        drawn,
        at >= 0 && h("rect", {className: "cursor", x: (at % columns) * UNIT - 1, y: Math.floor(at / columns) * UNIT - 1, width: UNIT + 2, height: UNIT + 2}),
      ),
    ),
    h("p", {id: help, className: "quiet caption keys"}, "Arrow keys move, Page Down and Page Up find the hosts that failed, Enter opens one."),
  );
}
