// The URL to which the work of a job reports when it runs elsewhere, or that of its hook.
import {h, useRef, useState} from "../h.js";
import {urlOf} from "../api.js";
import {act, Action, Button, Confirm, copy, say} from "./parts.js";

/** Without `server.public_url` the daemon gives only a path. The page knows the rest, also behind a proxy. */
export const wholeUrl = (url) => (url.startsWith("/") ? urlOf(url.slice(1)) : url);

const CURL = "curl -fsS -m 10 --retry 5";
const snippets = (url) => ({
  URL: url,
  "After a command": `/srv/work.sh && ${CURL} ${url}`,
  "With duration and output": `url=${url}\n${CURL} "$url/start"\noutput=$(/srv/work.sh 2>&1); code=$?\nprintf %s "$output" | ${CURL} --data-binary @- "$url/$code"`,
});

const KINDS = {
  ping: {title: "Ping URL", snippets, risk: "The job fails"},
  hook: {title: "Hook URL", snippets: (url) => ({URL: url}), risk: "Events start no run"},
};

export function Pings({job}) {
  const word = job.hook ? "hook" : "ping";
  const [name, url, kind] = [job.name, job[`${word}_url`], KINDS[word]];
  const shown = useRef(null);
  const [form, setForm] = useState("URL");
  const [isAsking, setAsking] = useState(false);
  const title = h("h2", null, kind.title);
  if (!url) return h("section", null, title, h("p", {className: "quiet"}, `Your role may not see the ${word} URL.`));
  const texts = kind.snippets(wholeUrl(url));
  const renew = () => act("POST", `jobs/${name}/renew-${word}-url`, undefined, () => say(`${name} has a new ${word} URL. Give it to the sender.`));
  return h("section", null,
    title,
    !job.hook && h("p", {className: "tabs"}, Object.keys(texts).map((one) => h("button", {key: one, type: "button", "aria-pressed": one === form, onClick: () => setForm(one)}, one))),
    h("pre", {className: "code", ref: shown}, texts[form]),
    h("div", {className: "actions"},
      h(Button, {onClick: () => copy(shown.current)}, "Copy"),
      h(Action, {needs: "editor", onClick: () => setAsking(true)}, "Renew"),
    ),
    isAsking &&
      h(Confirm, {title: `Renew the ${word} URL of ${name}?`, action: "Renew it", onConfirm: renew, onClose: () => setAsking(false)},
        h("p", null, `The present URL stops working at once. ${kind.risk} until its sender uses the new one.`),
      ),
  );
}
