/**
 * A hash in two 32-bit lanes. It is strong enough to detect divergence, but is not cryptographic.
 */
export interface Hash {
  low: number;
  high: number;
}

/** The size from which a view of the bytes repays its making. */
const viewedBytesMin = 512;

/** Creates a hash in its initial state. */
export function newHash(): Hash {
  return { low: 0x9747b28c | 0, high: 0x5bd1e995 | 0 };
}

/** Mixes a safe integer into a hash. */
export function hashNumber(hash: Hash, value: number): void {
  mix(hash, value | 0);
  mix(hash, Math.floor(value / 2 ** 32) | 0);
}

/** Mixes a string into a hash, with its length, so that adjacent strings cannot run together. */
export function hashText(hash: Hash, text: string): void {
  const { length } = text;
  mix(hash, length);
  let place = 0;
  for (; place + 2 <= length; place += 2) {
    mix(hash, text.charCodeAt(place) | (text.charCodeAt(place + 1) << 16));
  }
  if (place < length) mix(hash, text.charCodeAt(place));
}

/** Mixes all or part of a byte array into a hash, with its length. */
export function hashBytes(
  hash: Hash,
  bytes: Uint8Array,
  from = 0,
  length: number = bytes.length,
): void {
  mix(hash, length);
  const to = from + length;
  let place = from;
  if (length >= viewedBytesMin) {
    mixWords(hash, new DataView(bytes.buffer, bytes.byteOffset + from, length));
    place = to - (length % 4);
  }
  for (; place + 4 <= to; place += 4) {
    const word =
      (bytes[place] ?? 0) |
      ((bytes[place + 1] ?? 0) << 8) |
      ((bytes[place + 2] ?? 0) << 16) |
      ((bytes[place + 3] ?? 0) << 24);
    mix(hash, word);
  }
  for (; place < to; place += 1) mix(hash, bytes[place] ?? 0);
}

/** Applies Murmur3's finalizer to a hash, so that every input bit affects every output bit. */
export function finishHash(hash: Hash): void {
  hash.low = finish(hash.low);
  hash.high = finish(hash.high);
}

/** Adds a hash to a sum of hashes. The order of additions does not matter. */
export function addHash(sum: Hash, hash: Hash): void {
  sum.low = (sum.low + hash.low) | 0;
  sum.high = (sum.high + hash.high) | 0;
}

/** Subtracts a hash from a sum of hashes. */
export function subtractHash(sum: Hash, hash: Hash): void {
  sum.low = (sum.low - hash.low) | 0;
  sum.high = (sum.high - hash.high) | 0;
}

/** Formats a hash as 16 hexadecimal digits. */
export function hexOf(hash: Hash): string {
  const hex = (lane: number): string => (lane >>> 0).toString(16).padStart(8, "0");
  return hex(hash.high) + hex(hash.low);
}

function mix(hash: Hash, word: number): void {
  const spread = Math.imul(word, 0xcc9e2d51);
  const one = hash.low ^ Math.imul((spread << 15) | (spread >>> 17), 0x1b873593);
  const other = Math.imul(hash.high ^ word, 0x01000193);
  hash.low = (Math.imul((one << 13) | (one >>> 19), 5) + 0xe6546b64) | 0;
  hash.high = (other << 7) | (other >>> 25);
}

/** Mixes in each whole word. It works on a local copy of the hash, which V8 keeps in registers. */
function mixWords(hash: Hash, view: DataView): void {
  const lanes = { low: hash.low | 0, high: hash.high | 0 };
  for (let place = 0, last = view.byteLength - 4; place <= last; place += 4) {
    mix(lanes, view.getInt32(place, true));
  }
  hash.low = lanes.low;
  hash.high = lanes.high;
}

function finish(lane: number): number {
  let mixed = lane ^ (lane >>> 16);
  mixed = Math.imul(mixed, 0x85ebca6b);
  mixed ^= mixed >>> 13;
  mixed = Math.imul(mixed, 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
