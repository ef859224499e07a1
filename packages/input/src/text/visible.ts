/**
 * Matches characters that are unsafe on a terminal: control characters, line separators and
 * bidirectional formatting characters.
 */
const acting = /[\p{Cc}\u2028\u2029\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu;

/**
 * Escapes control characters in untrusted text (`\n`, `\x1b`), so that it cannot control a terminal
 * or forge table rows and columns.
 */
export function visible(text: string): string {
  return text.replaceAll(acting, escaped);
}

/** Like `visible`, but preserves newlines and tabs. */
export function visibleLines(text: string): string {
  return text.replaceAll(acting, (letter) => (/[\n\t]/.test(letter) ? letter : escaped(letter)));
}

/** Escapes terminal control characters in JSON without changing its value. */
export function escapeJson(json: string): string {
  return json.replaceAll(acting, (letter) => {
    return `\\u${(letter.codePointAt(0) ?? 0).toString(16).padStart(4, "0")}`;
  });
}

/** A template tag that escapes the interpolated values with `visible`. */
export function line(template: TemplateStringsArray, ...inserted: readonly unknown[]): string {
  return String.raw({ raw: template }, ...inserted.map((part) => visible(String(part))));
}

const short: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escaped(letter: string): string {
  const code = (letter.codePointAt(0) ?? 0).toString(16);
  return short[letter] ?? (code.length > 2 ? `\\u${code}` : `\\x${code.padStart(2, "0")}`);
}
