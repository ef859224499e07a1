/**
 * Leaves out the zero bytes of 8-byte words, as Cap'n Proto's packing does. Each word becomes a
 * mask of its other bytes, followed by those. Most of a page's numbers are small or zero.
 */
export function packWords(words: Uint8Array): Uint8Array {
  const packed = new Uint8Array((words.length / 8) * 9);
  let end = 0;
  for (let at = 0; at < words.length; at += 8) {
    const maskAt = end++;
    let mask = 0;
    for (let bit = 0; bit < 8; bit += 1) {
      const byte = words[at + bit] ?? 0;
      if (byte === 0) continue;
      mask |= 1 << bit;
      packed[end++] = byte;
    }
    packed[maskAt] = mask;
  }
  return packed.subarray(0, end);
}

/** Reverses `packWords` at the start of a buffer of zeros. Returns the size of the words. */
export function unpackWords(packed: Uint8Array, into: Uint8Array): number {
  let end = 0;
  for (let at = 0; at < packed.length; end += 8) {
    const mask = packed[at++] ?? 0;
    for (let bit = 0; bit < 8; bit += 1) if (mask & (1 << bit)) into[end + bit] = packed[at++] ?? 0;
  }
  return end;
}
