import { utf8Bytes } from "@meridian/merge";

/**
 * A template tag for a command that users paste into a shell. Each value becomes one word, and a
 * list one word per item. For the prefix `/r&d`, `meridian zone rm ${prefix}` gives
 * `meridian zone rm '/r&d'`.
 */
export function shell(
  template: TemplateStringsArray,
  ...values: readonly (string | number | readonly string[])[]
): string {
  const words = values.map((value) => [value].flat().map(String).map(wordOf).join(" "));
  return String.raw({ raw: template }, ...words);
}

/** Matches a word that sh, bash and zsh all take literally. */
const plain = /^[\w%+,./:@-][\w#%+,./:=@-]*$/;
/** Matches characters that a terminal does not show, so that a copy would lose them. */
const unseen = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]+/gu;

function wordOf(text: string): string {
  if (plain.test(text)) return text;
  const inner = text.replaceAll("'", String.raw`'\''`);
  return `'${inner.replaceAll(unseen, (letters) => `'$'${octalOf(letters)}''`)}'`;
}

function octalOf(text: string): string {
  return Array.from(utf8Bytes(text), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join("");
}
