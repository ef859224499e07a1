import { visible } from "@meridian/input";
import stringWidth from "fast-string-width";

/** Renders a heading and its list, or nothing if the list is empty. */
export function section(
  title: string,
  items: readonly string[],
  width: number | undefined,
): string {
  if (items.length === 0) return "";
  return `${title}:\n${items.map((item) => wrapped(`- ${item}`, width, "  ")).join("")}`;
}

/**
 * Breaks a sentence between words into lines of `width`. Without a width, it stays one line.
 * A command in backticks is never broken, so that it can be pasted.
 * `wrapAnsi` would normalize the Unicode of a path in the sentence, and so name another znode.
 */
export function wrapped(text: string, width: number | undefined, indent: string = ""): string {
  const lines: string[] = [];
  for (const word of visible(text).match(wordOrCommand) ?? []) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(word);
    else if (stringWidth(`${last} ${word}`) > (width ?? Infinity)) lines.push(indent + word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return `${lines.join("\n")}\n`;
}

/** Matches up to the next space that is outside a command. A quoted word may contain backticks. */
const wordOrCommand = /(?<=^| )(?:`(?:meridian|etcdctl) (?:\\'|'[^']*'|[^`'\\])*`|[^ ])*/g;
