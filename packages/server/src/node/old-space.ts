const mebibyte = 1024 * 1024;

/** What Node.js reports about the memory of its process. */
interface Limits {
  /** V8's heap limit. It includes the young generation, which cannot hold a tree permanently. */
  readonly heapBytes: number;
  /** The memory of which Node.js takes a percentage. */
  readonly memoryBytes: number;
}

/** The size of V8's old generation in a process that was started with these flags. */
export function oldSpaceBytesOf(flags: string, { heapBytes, memoryBytes }: Limits): number {
  const words = flags.replaceAll("_", "-");
  const last = (flag: string): string | undefined =>
    [...words.matchAll(new RegExp(`${flag}[= ]"?([\\d.]+)`, "gu"))].at(-1)?.[1];
  // A percentage wins over a size, in whichever order they are given.
  const percent = last("--max-old-space-size-percentage");
  if (percent !== undefined) return Math.min(heapBytes, (memoryBytes * Number(percent)) / 100);
  const size = last("--max-old-space-size");
  return size === undefined ? 0.9 * heapBytes : Math.min(heapBytes, Number(size) * mebibyte);
}
