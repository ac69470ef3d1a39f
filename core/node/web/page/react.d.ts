// For tsc alone: the page uses few functions of React and dagre, whose arguments are not checked.
declare module "react";
declare module "react-dom/client";
declare module "dagre";
declare module "react-dom";
declare module "marked";
