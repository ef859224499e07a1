/**
 * Allocator settings for every server: buffers of 128 KiB or more are returned to the system once
 * V8 collects them. By default glibc raises this threshold to the largest buffer's size and keeps
 * the memory. A server would then retain an extra 200 MB after handling 200 values of 1 MB, and
 * compiling the program would leave an idle server 25% larger.
 */
export const allocatorEnvironment: Readonly<Record<string, string>> = {
  MALLOC_MMAP_THRESHOLD_: "131072",
  MALLOC_TRIM_THRESHOLD_: "131072",
};

/** An IPC message from a server process to the local platform that spawned it. */
export type ServerReport =
  | { readonly kind: "started" }
  | { readonly kind: "failed"; readonly code: string; readonly message: string };
