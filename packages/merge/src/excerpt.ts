/**
 * Reads and replaces one member of a JSON object or array without parsing the others. The member is
 * a field, or a string among the elements. Its excerpt is the value without the other members:
 * `{"a":1}` or `["a"]`, or `{}` or `[]` if it is absent.
 *
 * Only text as `JSON.stringify` writes it has excerpts. Elsewhere, equal names may differ in bytes.
 */

const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const slash = 0x2f;
const space = 0x20;
const letterU = 0x75;
/** `[` and `]` differ from `{` and `}` only in the bit of `space`. */
const opening = 0x7b;
const closing = 0x7d;

/** The bytes of a member. An absent one has none, and begins where it belongs. */
interface Place {
  readonly start: number;
  readonly end: number;
}

/** The excerpt of a member, or undefined if the data has no excerpts. */
export function excerptOf(data: Uint8Array, name: string): Uint8Array | undefined {
  const place = placeOf(data, name);
  if (place === undefined) return undefined;
  const member = data.subarray(place.start, place.end);
  return Buffer.concat([data.subarray(0, 1), member, data.subarray(-1)]);
}

/** The data with another excerpt of a member, or undefined if either is unfit for that. */
export function withExcerpt(
  data: Uint8Array,
  name: string,
  excerpt: Uint8Array,
): Uint8Array | undefined {
  const isAlike = excerpt[0] === data[0] && excerpt.at(-1) === data.at(-1);
  const place = isAlike ? placeOf(data, name) : undefined;
  if (place === undefined || excerpt.length < 2) return undefined;
  const { start, end } = place;
  const before = data.subarray(1, data[start - 1] === comma ? start - 1 : start);
  const after = data.subarray(data[end] === comma ? end + 1 : end, -1);
  const members = [before, excerpt.subarray(1, -1), after].filter(({ length }) => length > 0);
  const joined = members.flatMap((bytes) => [Uint8Array.of(comma), bytes]).slice(1);
  return Buffer.concat([data.subarray(0, 1), ...joined, data.subarray(-1)]);
}

/** A new field goes before the first greater one, and a new element to the end. */
function placeOf(data: Uint8Array, name: string): Place | undefined {
  const key = Buffer.from(JSON.stringify(name));
  const starts = isEnclosed(data) ? startsOf(data) : undefined;
  if (starts === undefined || key.includes("\\u")) return undefined;
  let found: Place | undefined;
  let next = data.length - 1;
  for (let member = starts.length - 2; member >= 0; member -= 1) {
    const start = starts[member] as number;
    let same = 0;
    while (same < key.length && data[start + same] === key[same]) same += 1;
    if (same === key.length && found !== undefined) return undefined;
    if (same === key.length) found = { start, end: (starts[member + 1] as number) - 1 };
    else if (data[0] === opening && isAfter(data[start + same], key, same)) next = start;
  }
  return found ?? { start: next, end: next };
}

/** Whether a name sorts after `key`, from which it first differs by the byte at `at`. */
function isAfter(byte: number | undefined, key: Uint8Array, at: number): boolean {
  return at === key.length - 1 || (byte !== quote && (byte ?? 0) > (key[at] as number));
}

function isEnclosed(data: Uint8Array): boolean {
  const first = data[0] ?? 0;
  return (first | space) === opening && data.at(-1) === first + closing - opening;
}

/** Where each member begins, and last the length of the data. */
function startsOf(data: Uint8Array): readonly number[] | undefined {
  const starts = data.length > 2 ? [1] : [];
  let depth = 0;
  for (let at = 1; at < data.length - 1; at += 1) {
    const byte = data[at] as number;
    if (byte === quote) at = endOfString(data, at, depth === 0 && at === starts.at(-1));
    else if (byte === comma && depth === 0) starts.push(at + 1);
    else if ((byte | space) === opening) depth += 1;
    else if ((byte | space) === closing) depth -= 1;
    if (depth < 0 || byte <= space || at >= data.length - 1) return undefined;
  }
  starts.push(data.length);
  return depth === 0 ? starts : undefined;
}

/** The place of a string's closing quote. A name with an optional escape never ends. */
function endOfString(data: Uint8Array, start: number, isName: boolean): number {
  let at = start + 1;
  for (; at < data.length && data[at] !== quote; at += 1) {
    if (data[at] !== backslash) continue;
    at += 1;
    if (isName && (data[at] === letterU || data[at] === slash)) return data.length;
  }
  return at;
}
