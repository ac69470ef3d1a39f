// React's names, in one place. All text of the page passes through `h`, which makes control and direction characters visible.
// So do all buttons and forms, which `h` guards against a second press: see decision.js.
import {createElement, Fragment} from "react";
import {visible} from "./ansi.js";
import {deciding} from "./decision.js";

export {Component, createContext, forwardRef, Fragment, memo, useContext, useEffect, useId, useLayoutEffect, useMemo, useRef, useState} from "react";
export {createPortal} from "react-dom";
export {createRoot} from "react-dom/client";

const TEXT_PROPS = ["children", "title", "placeholder", "aria-label", "data-text"];

const shown = (child) => (typeof child === "string" ? visible(child) : Array.isArray(child) ? child.map(shown) : child);

function shownProps(type, props) {
  const result = {...props};
  for (const name of TEXT_PROPS) if (name in result) result[name] = shown(result[name]);
  if (type === "button" && props.onClick) result.onClick = deciding(props.onClick);
  if (type === "form" && props.onSubmit) result.onSubmit = deciding(props.onSubmit);
  // A field must keep its value, so it gets a mark.
  const isField = type === "textarea" || (type === "input" && props.type !== "password");
  if (isField && typeof props.value === "string" && visible(props.value) !== props.value)
    Object.assign(result, {"data-invisible": "", title: `Has invisible characters: ${visible(props.value)}`});
  return result;
}

const wrappers = new WeakMap(); // one for each component, because React keeps state by its identity

/** A component gets its data unchanged, and may return text without an element around it. */
function wrapped(component) {
  if (typeof component !== "function" || component.prototype?.isReactComponent) return component;
  if (!wrappers.has(component)) wrappers.set(component, (props) => shown(component(props)));
  return wrappers.get(component);
}

/** @type {(type: any, props?: any, ...children: any[]) => any} */
export const h = (type, props, ...children) =>
  typeof type === "string" || type === Fragment ? createElement(type, props && shownProps(type, props), ...children.map(shown)) : createElement(wrapped(type), props, ...children);

export function setTitle(text) {
  document.title = text ? `${visible(text)} · Chronos` : "Chronos";
}
