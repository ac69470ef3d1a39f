// The title of the browser's tab, for views whose address has only an id.
import {setTitle, useEffect} from "../h.js";

/** @param {string | null} text null: not known yet */
export const useTitle = (text) =>
  useEffect(() => {
    if (text) setTitle(text);
  }, [text]);
