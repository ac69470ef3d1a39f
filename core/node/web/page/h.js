// React's names, in one place.
export {Component, createElement as h, forwardRef, Fragment, memo, useEffect, useId, useLayoutEffect, useMemo, useRef, useState} from "react";
export {createRoot} from "react-dom/client";
