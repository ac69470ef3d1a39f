// The URL to which the work of a job reports when it runs elsewhere.
import {Fragment, h, useRef, useState} from "../h.js";
import {act, Action, Button, Confirm, copy, say} from "./parts.js";

/** Without `server.public_url` the daemon gives only a path. The page knows the rest, also behind a proxy. */
export const wholeUrl = (url) => new URL(url.replace(/^\//, ""), document.baseURI).href;

export function PingUrl({job: {name, ping_url: url}}) {
  const shown = useRef(null);
  const [isAsking, setAsking] = useState(false);
  if (!url) return "a URL that your role may not see";
  const renew = () => act("POST", `jobs/${name}/renew-ping-url`, undefined, () => say(`${name} has a new ping URL. Give it to the sender.`));
  return h(Fragment, null,
    h("code", {ref: shown}, wholeUrl(url)),
    h("div", {className: "actions"},
      h(Button, {onClick: () => copy(shown.current)}, "Copy"),
      h(Action, {needs: "editor", onClick: () => setAsking(true)}, "Renew"),
    ),
    isAsking &&
      h(Confirm, {title: `Renew the ping URL of ${name}?`, action: "Renew it", onConfirm: renew, onClose: () => setAsking(false)},
        h("p", null, "The present URL stops working at once. The job fails until its sender uses the new one."),
      ),
  );
}
