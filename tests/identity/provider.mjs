// A real identity provider for test_sign_in.py: oidc-provider, whose sign-in page takes any name and password.
//
//   node provider.mjs MODULE PORT ALGORITHM REDIRECT_URI...
//
// MODULE is the folder of the package. Groups are the letters of the name after a dot: "ana.ops" is in the group ops. The
// address is NAME@example.org, and not verified for "eve". "many" has more groups than Entra ID lists.
// The groups of "zita" are the keys of an object, as those of Zitadel are.
import {generateKeyPairSync} from "node:crypto";
import {pathToFileURL} from "node:url";

const [module, port, algorithm, ...redirects] = process.argv.slice(2);
const {default: Provider} = await import(pathToFileURL(`${module}/lib/index.js`));
const keys = [
  generateKeyPairSync("rsa", {modulusLength: 2048}),
  generateKeyPairSync("ec", {namedCurve: "P-256"}),
].map(({privateKey}, i) => ({...privateKey.export({format: "jwk"}), use: "sig", kid: `key-${i}`}));

const client = {
  client_id: "chronos",
  client_secret: "a secret: with + signs",
  redirect_uris: redirects,
  id_token_signed_response_alg: algorithm,
};
const omitted = {_claim_names: {groups: "src1"}, _claim_sources: {src1: {endpoint: "https://graph.example.org"}}};

function groupsOf(id) {
  const [name, ...groups] = id.split(".");
  return name === "zita" ? Object.fromEntries(groups.map((group) => [group, {1: "example.org"}])) : groups;
}

const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [client, {...client, client_id: "without-groups", scope: "openid profile email"}],
  jwks: {keys},
  cookies: {keys: ["for tests alone"]},
  scopes: ["openid", "profile", "email", "groups"],
  claims: {openid: ["sub"], profile: ["preferred_username"], email: ["email", "email_verified"], groups: ["groups"]},
  // Codes have 7,000 characters; those of Entra ID have some thousands.
  formats: {bitsOfOpaqueRandomness: (_, token) => (token.kind === "AuthorizationCode" ? 6 * 7000 : 256)},
  pkce: {required: () => true},
  // As many providers do: the groups are at the userinfo endpoint. With ES256 they are in the ID token.
  conformIdTokenClaims: algorithm === "RS256",
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({
      sub: id,
      preferred_username: id,
      email: `${id}@example.org`,
      email_verified: !["eve", "down", "swapped"].includes(id.split(".")[0]),
      ...(id === "many" ? omitted : {groups: groupsOf(id)}),
    }),
  }),
});
// For "down", the userinfo endpoint fails. For "swapped", it describes somebody else.
provider.use(async (context, next) => {
  await next();
  const name = context.path === "/me" ? context.body?.sub?.split(".")[0] : undefined;
  if (name === "down") context.status = 503;
  if (name === "swapped") context.body.sub = "ana";
});
provider.listen(Number(port), "127.0.0.1", () => console.log("ready"));
