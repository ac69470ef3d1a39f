// The URL to which the work of a job reports when it runs elsewhere.
import {h, useRef, useState} from "../h.js";
import {act, Action, Button, Confirm, copy, say} from "./parts.js";

/** Without `server.public_url` the daemon gives only a path. The page knows the rest, also behind a proxy. */
export const wholeUrl = (url) => new URL(url.replace(/^\//, ""), document.baseURI).href;

const CURL = "curl -fsS -m 10 --retry 5";
const snippets = (url) => ({
  URL: url,
  "After a command": `/srv/work.sh && ${CURL} ${url}`,
  "With duration and output": `url=${url}\n${CURL} "$url/start"\noutput=$(/srv/work.sh 2>&1); code=$?\nprintf %s "$output" | ${CURL} --data-binary @- "$url/$code"`,
});

export function Pings({job: {name, ping_url: url}}) {
  const shown = useRef(null);
  const [form, setForm] = useState("URL");
  const [isAsking, setAsking] = useState(false);
  const title = h("h2", null, "Where its work reports");
  if (!url) return h("section", null, title, h("p", {className: "quiet"}, "Your role may not see the ping URL."));
  const texts = snippets(wholeUrl(url));
  const renew = () => act("POST", `jobs/${name}/renew-ping-url`, undefined, () => say(`${name} has a new ping URL. Give it to the sender.`));
  return h("section", null,
    title,
    h("p", {className: "ways"}, Object.keys(texts).map((one) => h("button", {key: one, type: "button", "aria-pressed": one === form, onClick: () => setForm(one)}, one))),
    h("pre", {className: "code", ref: shown}, texts[form]),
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
