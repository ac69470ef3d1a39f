// One command on hosts, without a job. It is a trial, so the node removes it afterwards.
import {Fragment, h, useState} from "../h.js";
import {call, ownTags, server} from "../api.js";
import {count} from "../words.js";
import {ExecutorOptions} from "../parts/executor-options.js";
import {errorAt, Names} from "../parts/form.js";
import {Action, Ask, NotDone, Title} from "../parts/parts.js";
import {Form} from "../parts/save.js";
import {BackToHosts} from "./host-tokens.js";

export function RunCommand({query}) {
  const [hosts, setHosts] = useState(query.getAll("host"));
  const [config, setConfig] = useState({});
  const [{preview, problem}, setState] = useState({});
  const job = {
    name: `${server.caller?.name_prefix ?? ""}ad-hoc-command`,
    schedule: "@manually",
    tags: ownTags(),
    executor: "shell",
    config,
    placement: {hosts, all: true},
  };

  const ask = () =>
    call("POST", "jobs:try?all=true&dry_run=true", job).then(
      (found) => setState({preview: found}),
      (error) => setState({problem: error}),
    );
  const start = async () => {
    const run = await call("POST", "jobs:try?all=true", job);
    location.hash = `#/runs/${run.id}`;
  };

  return h(
    Fragment,
    null,
    h(BackToHosts),
    h(Title, {lead: "It runs once on each host that matches, and leaves no job behind."}, "Run a command"),
    h(
      Form,
      {className: "form", onSubmit: ask, problem},
      h(Names, {
        label: "Hosts, one per line",
        placeholder: "web-*",
        required: true,
        value: hosts,
        error: errorAt(problem, "placement"),
        onChange: setHosts,
      }),
      h(ExecutorOptions, {
        executor: "shell",
        config,
        errorOf: (path) => errorAt(problem, path),
        onChange: (next) => setConfig(next),
      }),
      problem && h(NotDone, {problem, head: "Not started."}),
      h("div", {className: "actions"}, h(Action, {needs: "editor", primary: true, type: "submit"}, "Continue")),
    ),
    preview &&
      h(
        Ask,
        {
          title: `Run it on ${count(preview.runs, "host")}?`,
          action: "Run it",
          onConfirm: start,
          onClose: () => setState({}),
        },
        h("p", null, preview.summary),
      ),
  );
}
