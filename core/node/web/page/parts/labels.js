// The labels under which a form shows the errors of a refusal, for the sentence that sums them up.
import {useLayoutEffect, useRef, useState} from "../h.js";
import {pathOf} from "../corrections.js";

/** "Environment, PW2" for an entry of a map. @param {Element} [note] the error below a field @param {string} [pointer] */
function labelAt(note, pointer = "") {
  const box = note?.closest(".field, fieldset");
  const label = box?.querySelector(":scope > :is(label, legend)")?.textContent.replace(/, one per line$/, "");
  if (!label) return "";

  const key = pathOf(pointer).at(-1);
  const isEntry = [...box.querySelectorAll(".pair > input")].some((/** @type {any} */ one) => one.value.trim() === key);
  return isEntry ? `${label}, ${key}` : label;
}

/** @param {Element} form @param {{field?: string, message: string}[]} errors @returns {string[]} "" for an error that no field shows */
function labelsIn(form, errors) {
  const notes = [...form.querySelectorAll(".problem:not([role=alert])")];
  const invalid = form.querySelectorAll("[aria-invalid=true]");
  const only = errors.length === 1 && invalid.length === 1 ? invalid[0] : undefined;
  return errors.map((error) => {
    const showing = notes.filter((note) => note.textContent.includes(error.message));
    const place = errors.filter(({message}) => message === error.message).indexOf(error);
    return labelAt(showing[place] ?? showing.at(-1) ?? only, error.field);
  });
}

/** Returns the `ref` for an element within the form, and a label for each error of the refusal. @param {any} problem */
export function useLabels(problem) {
  const ref = useRef(null);
  const [found, setFound] = useState({problem: null, labels: []});
  useLayoutEffect(() => {
    const form = ref.current.closest("form");
    setFound({problem, labels: form ? labelsIn(form, problem.errors ?? []) : []});
  }, [problem]);
  return {ref, labels: found.problem === problem ? found.labels : []};
}
