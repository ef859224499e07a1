/**
 * An etcd key, held as a string with one character per byte so that it sorts in byte order.
 *
 * An ordinary key maps to an ordinary path: `/app/config` is stored at `ROOT/app/config`. Keys
 * without a leading slash are stored under `ROOT/~`. A segment that is not a valid node name, such
 * as an empty one, is prefixed with `%` and its special bytes are escaped as `%XX`. If the result
 * is too long, repeated special bytes are run-length encoded: `%r00247.` stands for 247 zero bytes.
 *
 * Everything after the 32nd segment is treated as one segment, with its slashes escaped. Every node
 * holds its whole path, so a node for each of 4,000 segments would make a key of 8 KiB take 16 MiB.
 */
export type Key = string;

/** Name of the directory for keys without a leading slash. */
export const slashlessName = "~";
/** First character of an escaped node name. */
export const oddMark = "%";

const slash = "/";
/** Maximum length of an escaped name before run-length encoding is used. */
const nameBytesMax = 255;
/** Maximum number of key segments that become directories. */
const directoriesMax = 32;
const ordinary = /^[\x20-\x24\x26-\x2e\x30-\x7e][\x20-\x2e\x30-\x7e]*$/;
// eslint-disable-next-line no-control-regex -- it looks for bytes that no name may have
const ascii = /^[\0-\x7f]*$/;
// eslint-disable-next-line no-control-regex -- control characters, and bytes that UTF-8 never has
const binary = /[\0-\x1f\x7f\xc0\xc1\xf5-\xff]/;
/** The escape of each byte. */
const escapes = Array.from({ length: 256 }, (_, code) => escapeOfCode(code));

/** Path of a key's node. It may violate the path rules if the key is too long. */
export function pathOf(root: string, key: Key): string {
  let path = root === slash ? "" : root;
  const isSlashless = !key.startsWith(slash);
  if (isSlashless) path += slash + slashlessName;
  const parts = (isSlashless ? key : key.slice(1)).split(slash);
  if (parts.length > directoriesMax) parts.push(parts.splice(directoriesMax).join(slash));
  for (const [place, part] of parts.entries()) {
    path += slash + nameOfPart(part, place === 0 && !isSlashless);
  }
  return path;
}

/** Encodes a key segment as a node name. `isTop` is true directly under the root. */
function nameOfPart(part: string, isTop: boolean): string {
  if (ordinary.test(part)) {
    if (part === "." || part === ".." || (isTop && part === slashlessName)) return oddMark + part;
    return part;
  }
  const text = part === "" || ascii.test(part) || part.includes(slash) ? undefined : textOf(part);
  return text ?? oddMark + escaped(part);
}

/** Whether everything after `prefix`, which ends with a slash, is treated as a single segment. */
export function isDeepest(prefix: Key): boolean {
  if (prefix.length < directoriesMax) return false;
  return prefix.slice(1).split(slash).length > directoriesMax;
}

/**
 * Decodes a node name to a key segment, or returns undefined if no segment maps to it. For
 * `isRest`, see `isDeepest`.
 */
export function partOfName(name: string, isTop: boolean, isRest = false): string | undefined {
  // Fast path. A node name is never "." or "..".
  if (ordinary.test(name) && !(isTop && name === slashlessName)) return name;
  const part = name.startsWith(oddMark)
    ? name.slice(1).replaceAll(/%(?:([\dA-F]{2})|r([\dA-F]{2})(\d{1,3})\.)/g, byteRun)
    : bytesOfText(name);
  return (isRest || !part.includes(slash)) && nameOfPart(part, isTop) === name ? part : undefined;
}

/** The key for a path under `root`, or undefined if no key maps to it. */
export function keyAt(root: string, path: string): Key | undefined {
  const names = path.slice(root === slash ? 1 : root.length + 1).split(slash);
  const isSlashless = names[0] === slashlessName;
  if (isSlashless) names.shift();
  if (names.length > directoriesMax + 1) return undefined;
  let key = isSlashless ? "" : slash;
  for (const [place, name] of names.entries()) {
    const part = partOfName(name, place === 0 && !isSlashless, place === directoriesMax);
    // An empty first segment implies a leading slash, and such keys are stored elsewhere.
    if (part === undefined || (isSlashless && place === 0 && part === "")) return undefined;
    key += place === 0 ? part : slash + part;
  }
  return names.length === 0 ? undefined : key;
}

/** Whether a path is a door's own record below `root`. The key `/!\0` also begins with `%!`. */
export function isDoorRecord(root: string, path: string): boolean {
  const inside = root === slash ? root : root + slash;
  if (!path.startsWith(`${inside}%!`)) return false;
  const [name = ""] = path.slice(inside.length).split(slash, 1);
  return partOfName(name, true) === undefined;
}

function bytesOfText(text: string): string {
  return ascii.test(text)
    ? text
    : encodeURIComponent(text).replaceAll(/%(..)/g, (all, hex: string) => byteRun(all, hex));
}

/** Decodes a segment as UTF-8, or returns undefined if it needs escaping. */
function textOf(part: string): string | undefined {
  if (binary.test(part)) return undefined;
  try {
    const text = decodeURIComponent(part.replaceAll(/[%\x80-\xff]/g, escapeOf));
    // oxlint-disable-next-line no-control-regex -- these characters may not be in a name
    return /^%|[\0-\x1f\x7f-\x9f\ufffd]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

function escaped(part: string): string {
  const text = part.replaceAll(/[^\x20-\x24\x26-\x2e\x30-\x7e]/g, escapeOf);
  if (oddMark.length + text.length <= nameBytesMax) return text;
  return text.replaceAll(/(%..)\1{2,998}/g, (run, byte: string) => {
    return `%r${byte.slice(1)}${run.length / byte.length}.`;
  });
}

function escapeOf(byte: string): string {
  const code = byte.charCodeAt(0);
  return escapes[code] ?? escapeOfCode(code);
}

function escapeOfCode(code: number): string {
  return `%${code.toString(16).toUpperCase().padStart(2, "0")}`;
}

/** Decodes a `%XX` escape or a run to its bytes. */
function byteRun(_all: string, one?: string, repeated?: string, count: string = "1"): string {
  return String.fromCharCode(Number.parseInt(one ?? repeated ?? "", 16)).repeat(Number(count));
}
