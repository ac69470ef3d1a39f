// Shown when a request was refused for lack of a valid token. Afterwards the address is the same.
import {Fragment, h, useEffect, useState} from "../h.js";
import {ApiError, call, goOnReading, server, signedIn, signIn, urlOf} from "../api.js";
import {Button} from "../parts/parts.js";

const BEGUN = "chronos.sign-in"; // this page sent the browser to the identity provider or the proxy, and the address to return to

function Field({label, ...rest}) {
  return h(Fragment, null, h("label", {htmlFor: rest.id}, label), h("input", {required: true, ...rest, onChange: (event) => rest.onChange(event.target.value)}));
}

/** From the address that the identity provider sends to. */
function leave(back = "#/") {
  if (location.hash.startsWith("#/sign-in/")) location.replace(back);
}

/** A code in the address counts only if this page began the sign-in: others could sign a visitor in with their account. */
function useCode(onProblem) {
  useEffect(() => {
    const code = /^#\/sign-in\/(.+)$/.exec(location.hash)?.[1];
    const begun = JSON.parse(sessionStorage.getItem(BEGUN) || "null");
    if (!code) return;
    sessionStorage.removeItem(BEGUN);
    if (!begun) {
      leave();
      return;
    }
    call("POST", "session", {code})
      .then((session) => signIn(session.token, begun.stays))
      .then(() => leave(begun.back), (error) => onProblem(error.message));
  }, [onProblem]);
}

/** The link in the log of a new node. Only the button uses it up, so a preview that runs scripts does not. */
export function FirstSignIn({code}) {
  const [problem, setProblem] = useState(null);
  const use = () =>
    call("POST", "session", {code})
      .then((session) => signIn(session.token, true)) // a closed tab must not end the only access
      .then(() => leave(), setProblem);
  return h("main", {className: "signin"},
    h("h1", null, "Welcome to Chronos"),
    h("p", null, "This link signs you in as the administrator. It works once, for 15 minutes."),
    h(Button, {primary: true, onClick: use}, "Sign in"),
    problem && h("p", {className: "problem", role: "alert"}, problem.status === 401 ? "This link was used or has ended. A node without data logs a new one at each start." : problem.message),
    problem && h("p", null, h("a", {href: "#/"}, "Use a token")),
  );
}

export function SignIn() {
  const ways = server.signIn || ["token"];
  const [name, setName] = useState("");
  const [secret, setSecret] = useState("");
  const [withToken, setWithToken] = useState(!ways.includes("password"));
  const [stays, setStays] = useState(false);
  const [problem, setProblem] = useState("");
  useCode(setProblem);
  useEffect(() => document.querySelector("dialog")?.close(), []); // it would block this form
  const submit = async (event) => {
    event.preventDefault();
    setProblem("");
    try {
      const token = withToken ? secret.trim() : (await call("POST", "session", {name, password: secret})).token;
      if (/[^!-~]/.test(token)) throw new ApiError({status: 401, code: ""}); // copied with quotes or "…": no header can hold that
      if (withToken) await call("GET", "jobs?limit=1&fields=id", undefined, {headers: {Authorization: `Bearer ${token}`}});
      await signIn(token, stays);
      leave();
    } catch (error) {
      const unknown = withToken ? `${server.node} does not know this token.` : "The name or the password is wrong.";
      setProblem(error.status === 401 && !error.cause ? unknown : error.status ? error.message : "No answer from the server.");
    }
  };
  const goTo = (way) => {
    const back = location.hash.startsWith("#/sign-in/") ? "" : location.hash; // after a refused code
    sessionStorage.setItem(BEGUN, JSON.stringify({back: back || "#/", stays}));
    location.assign(urlOf(`api/v1/session/${way}`));
  };
  const hasProvider = ways.includes("oidc");
  const hasProxy = ways.includes("proxy");
  return h("main", {className: "signin"},
    h("h1", null, "Sign in to Chronos"),
    server.signIn && signedIn() && h("p", null, "Your sign-in has ended. Its token has expired or was revoked."),
    hasProvider && h(Button, {primary: true, onClick: () => goTo("oidc")}, "Sign in with your organisation"),
    hasProxy && h(Button, {primary: !hasProvider, onClick: () => goTo("proxy")}, "Sign in with your directory account"),
    h("form", {onSubmit: submit},
      withToken && h("input", {hidden: true, readOnly: true, autoComplete: "username", value: "token"}), // for password managers
      !withToken && h(Field, {label: "Name", id: "name", autoComplete: "username", autoFocus: true, value: name, onChange: setName}),
      h(Field, {
        key: String(withToken),
        label: withToken ? "Token" : "Password",
        id: "secret",
        type: "password",
        autoComplete: "current-password",
        autoFocus: withToken,
        value: secret,
        "aria-invalid": Boolean(problem),
        onChange: setSecret,
      }),
      problem && h("p", {className: "problem", role: "alert"}, problem),
      h("label", {className: "check"},
        h("input", {type: "checkbox", checked: stays, onChange: (event) => setStays(event.target.checked)}),
        "Stay signed in on this device",
      ),
      h(Button, {primary: !hasProvider && !hasProxy, type: "submit"}, "Sign in"),
    ),
    ways.includes("password") &&
      h("p", null, h("button", {type: "button", onClick: () => setWithToken(!withToken)}, withToken ? "Use a name and a password" : "Use a token")),
    server.caller && h("p", null, h("button", {type: "button", onClick: goOnReading}, "Go on without signing in")), // who may read
    withToken && h("p", {className: "quiet"},
      "If the node's log has a sign-in link, open it. Otherwise an administrator creates a token with ",
      h("code", null, "chronosctl token create NAME --role ROLE"), ".",
    ),
  );
}
