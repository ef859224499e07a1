/** Size limits of a path, in UTF-8 bytes. */
export interface PathBounds {
  readonly bytesMax: number;
  readonly componentBytesMax: number;
  readonly componentsMax: number;
}

/**
 * The current path limits. They leave room for a root and an 8 KiB etcd key with every byte
 * escaped.
 */
export const pathBounds: PathBounds = {
  bytesMax: 32 * 1024,
  componentBytesMax: Infinity,
  componentsMax: Infinity,
};

/** Path limits that every release accepts. */
export const firstPathBounds: PathBounds = {
  bytesMax: 1_024,
  componentBytesMax: 255,
  componentsMax: 32,
};

/**
 * Matches short paths made of common characters, which covers almost all paths. The rest take the
 * slow check.
 */
const plainPath = /^(?:\/[\w-][\w.-]*){1,32}$/;

const slash = 0x2f;
const dot = 0x2e;

/**
 * Describes what is wrong with a path, or returns undefined. A valid path is absolute and within
 * the size limits. It has no trailing slash, no empty, `.` or `..` component, no control characters
 * and no unpaired surrogates. Paths are compared code unit by code unit, without normalisation.
 */
export function validatePath(path: string): string | undefined {
  return validatePathIn(path, pathBounds);
}

/**
 * Like `validatePath`, for a path used in a zone, quota or access rule. The limits are stricter,
 * because members of every release read these tables.
 */
export function validatePrefix(path: string): string | undefined {
  return validatePathIn(path, firstPathBounds);
}

/** Like `validatePath`, with the given limits. */
export function validatePathIn(path: string, bounds: PathBounds): string | undefined {
  if (path === "/") return undefined;
  if (path.charCodeAt(0) !== slash) return `a path must begin with "/": found ${quote(path)}`;
  if (path.charCodeAt(path.length - 1) === slash)
    return `a path must not end with "/": found ${quote(path)}`;
  if (path.length > bounds.bytesMax) return tooLong(path, bounds);
  if (path.length <= firstPathBounds.componentBytesMax && plainPath.test(path)) return undefined;
  const fault = faultIn(path, bounds);
  if (fault === undefined) return undefined;
  return fault === "" ? tooLong(path, bounds) : `${fault} in ${quote(path)}`;
}

/** Path of the parent. The parent of "/" is "/". */
export function parentOf(path: string): string {
  const last = path.lastIndexOf("/");
  return last <= 0 ? "/" : path.slice(0, last);
}

/** The paths between "/" and a path, outermost first. */
export function ancestorsOf(path: string): readonly string[] {
  const found: string[] = [];
  for (let at = parentOf(path); at !== "/"; at = parentOf(at)) found.push(at);
  return found.reverse();
}

/** Last component of a path, or "" for "/". */
export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** Path of a child. */
export function joinPath(parent: string, name: string): string {
  return parent === "/" ? `/${name}` : `${parent}/${name}`;
}

/** Whether one of two paths is at or below the other. Unlike `overlap`, it knows no templates. */
export function areNested(one: string, other: string): boolean {
  return isWithin(one, other) || isWithin(other, one);
}

/** Whether `path` is `prefix` or is below it. */
export function isWithin(path: string, prefix: string): boolean {
  if (prefix === "/" || path.length <= prefix.length) return prefix === "/" || path === prefix;
  return path.charCodeAt(prefix.length) === slash && path.startsWith(prefix);
}

/**
 * Compares two paths in tree order: a node comes before its subtree, and siblings are ordered by
 * code units. This equals string order with the slash treated as the lowest character.
 */
export function comparePaths(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let place = 0; place < length; place += 1) {
    const left = a.charCodeAt(place);
    const right = b.charCodeAt(place);
    if (left === right) continue;
    if (left === slash) return -1;
    if (right === slash) return 1;
    return left - right;
  }
  return a.length - b.length;
}

/** Formats a path for a message, truncating it if it is long and escaping unusual characters. */
export function quote(path: string): string {
  return JSON.stringify(path.length > 80 ? `${path.slice(0, 80)}…` : path);
}

/**
 * Describes what is wrong with a component, or returns "" if the path has too many bytes. It reads
 * the path once and copies nothing.
 */
function faultIn(path: string, bounds: PathBounds): string | undefined {
  const { bytesMax, componentsMax } = bounds;
  let components = 0;
  let total = 0;
  let from = 1;
  while (from <= path.length) {
    let bytes = 0;
    let at = from;
    for (; at < path.length; at += 1) {
      const unit = path.charCodeAt(at);
      if (unit === slash) break;
      const fault = faultOf(unit, path, at);
      if (fault !== undefined) return fault;
      bytes += bytesOf(unit);
    }
    const fault = faultOfComponent(path, from, at) ?? overlong(bytes, bounds);
    if (fault !== undefined) return fault;
    components += 1;
    total += bytes + 1;
    from = at + 1;
  }
  if (components > componentsMax) return `more than ${componentsMax} components`;
  return total > bytesMax ? "" : undefined;
}

function faultOfComponent(path: string, from: number, to: number): string | undefined {
  if (to === from) return "an empty component";
  if (path.charCodeAt(from) !== dot) return undefined;
  if (to - from === 1) return 'the component "."';
  return to - from === 2 && path.charCodeAt(from + 1) === dot ? 'the component ".."' : undefined;
}

function overlong(bytes: number, { componentBytesMax }: PathBounds): string | undefined {
  return bytes > componentBytesMax
    ? `a component of more than ${componentBytesMax} bytes`
    : undefined;
}

function faultOf(unit: number, path: string, at: number): string | undefined {
  if (unit >= 0x20 && unit < 0x7f) return undefined;
  if (unit <= 0x9f) return "a control character";
  if (unit === 0xfffd) return "the replacement character U+FFFD";
  if (unit < 0xd800 || unit > 0xdfff) return undefined;
  const isLow = unit >= 0xdc00;
  const other = path.charCodeAt(isLow ? at - 1 : at + 1);
  const isPaired = isLow ? other >= 0xd800 && other < 0xdc00 : other >= 0xdc00 && other < 0xe000;
  return isPaired ? undefined : "an unpaired surrogate";
}

/**
 * Returns a code unit's size in UTF-8 bytes. Each half of a surrogate pair counts as two of the
 * pair's four bytes.
 */
function bytesOf(unit: number): number {
  if (unit < 0x80) return 1;
  return unit < 0x800 || (unit >= 0xd800 && unit < 0xe000) ? 2 : 3;
}

function tooLong(path: string, { bytesMax }: PathBounds): string {
  return `a path must not exceed ${bytesMax} bytes: ${quote(path)} is longer`;
}
