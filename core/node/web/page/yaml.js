// Writes a job as YAML for `chronosctl job apply -f`. Text is quoted wherever a reader could take it for something else.

const KEY = /^[A-Za-z_][A-Za-z0-9_./-]*$/;
const PLAIN = /^(?:[A-Za-z_/](?:[ !$-9;-~]|:(?=\S))*|\d+(?:ms|[smhd]))$/;
const WORD = /^(?:true|false|null|yes|no|on|off|y|n)$/i;
const BLOCK = /^[!-~][ -~\n]*[!-~]\n?$/;

const quoted = (text) =>
  JSON.stringify(text).replace(
    /[\u007f-\u009f\u2028\u2029\ufeff]/g,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

function scalar(value, indent) {
  if (typeof value !== "string") return String(value);
  if (value.includes("\n") && BLOCK.test(value)) {
    const lines = value.replace(/\n$/, "").split("\n");
    return [value.endsWith("\n") ? "|" : "|-", ...lines.map((line) => line && `${indent}  ${line}`)].join("\n");
  }
  return PLAIN.test(value) && !WORD.test(value) && !value.endsWith(" ") ? value : quoted(value);
}

export function yaml(value, indent = "") {
  return Object.entries(value)
    .map(([key, one]) => {
      const name = `${indent}${KEY.test(key) && !WORD.test(key) ? key : quoted(key)}:`;
      if (Array.isArray(one))
        return `${name} [${one.map((item) => (typeof item === "string" ? quoted(item) : JSON.stringify(item))).join(", ")}]`;
      if (one && typeof one === "object")
        return Object.keys(one).length ? `${name}\n${yaml(one, `${indent}  `)}` : `${name} {}`;
      return `${name} ${scalar(one, indent)}`;
    })
    .join("\n");
}
