import { openSync, readdirSync, readSync } from "node:fs";

/** The kernel's table of limits. It stays open, to be readable without a free descriptor. */
let limits: { readonly file: number; readonly text: Buffer } | undefined;

/**
 * Number of files and connections that this process may open now, or Infinity if the system does
 * not tell. Another process can change the limit at any time.
 */
export function openFilesMax(): number {
  try {
    limits ??= { file: openSync("/proc/self/limits", "r"), text: Buffer.alloc(4096) };
  } catch {
    return Infinity;
  }
  const { file, text } = limits;
  const table = text.toString("latin1", 0, readSync(file, text, 0, text.byteLength, 0));
  const max = Number(/^Max open files\s+(\S+)/mu.exec(table)?.[1]);
  return Number.isNaN(max) ? Infinity : max;
}

/**
 * Number of files and connections that this process has open, or undefined if they cannot be
 * listed, as when no descriptor is free. The cost grows with the number.
 */
export function openFiles(): number | undefined {
  try {
    return readdirSync("/proc/self/fd").length;
  } catch {
    return undefined;
  }
}
