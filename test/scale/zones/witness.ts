import { setTimeout as sleep } from "node:timers/promises";
import type { Meridian } from "@meridian/client";
import { until } from "../../system/support/condition.ts";

/** What the clients of one node have seen. */
export interface Testimony {
  readonly writes: number;
  readonly slowestWriteMs: number;
  /** Errors, and events that are missing, repeated or out of order. */
  readonly faults: readonly string[];
}

/**
 * Keeps writing a new node, which each of `readers` reads and watches. The returned function stops
 * them, and waits for the last events.
 */
export async function witness(
  path: string,
  writer: Meridian,
  readers: readonly Meridian[],
): Promise<() => Promise<Testimony>> {
  const stop = new AbortController();
  const faults = new Set<string>();
  const noting = (what: string) => (error: unknown) => void faults.add(`${what}: ${String(error)}`);
  const repeat = async (what: string, call: () => Promise<unknown>): Promise<void> => {
    while (!stop.signal.aborted) await Promise.all([call().catch(noting(what)), sleep(50)]);
  };
  let [writes, slowestWriteMs] = [0, 0];
  await writer.create(path, "0");
  const seen = readers.map(() => 0);
  for (const [place, reader] of readers.entries()) {
    await until(`${reader.region} has ${path}`, 300_000, async () => {
      const { receipt } = await reader.get(path, { consistency: "regional" });
      return receipt.servedBy.region === reader.region || undefined;
    });
    const watch = reader.watch(path);
    await watch.ready;
    void (async () => {
      for await (const { text } of watch) {
        if (Number(text) - 1 !== seen[place]) faults.add(`event ${text} follows ${seen[place]}`);
        seen[place] = Number(text);
      }
    })().catch(noting(`watch in ${reader.region}`));
  }
  const loops = [
    ...readers.map((reader) => repeat(`read in ${reader.region}`, () => reader.get(path))),
    repeat("write", async () => {
      const sinceMs = performance.now();
      await writer.set(path, String(writes + 1), { version: writes });
      writes += 1;
      slowestWriteMs = Math.max(slowestWriteMs, Math.round(performance.now() - sinceMs));
    }),
  ];
  return async () => {
    stop.abort();
    await Promise.all(loops);
    await until("the last event arrives", 30_000, () => {
      return seen.every((count) => count === writes) || undefined;
    }).catch(noting("watches"));
    return { writes, slowestWriteMs, faults: [...faults] };
  };
}
