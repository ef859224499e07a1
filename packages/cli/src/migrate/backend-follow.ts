import type { Meridian } from "@meridian/client";
import { countNodes, type Move } from "@meridian/migrate";
import { type RegionBackend, stateNow } from "@meridian/migrate/backends";

import { accessTo } from "../connection/fleet-access.ts";
import { passes } from "../data/interruption.ts";
import type { DataOptions } from "../data/options.ts";
import { printJson } from "../output/print.ts";
import type { StatusLine } from "./status-line.ts";

/** Options for reporting the state of a backend. */
export interface BackendReport {
  readonly options: DataOptions;
  readonly line: StatusLine;
  readonly signal: AbortSignal;
  /** Interval between progress lines in JSON output. */
  readonly tellMs: number;
}

const pollMs = 1_000;

/**
 * Reports a region's progress in following its backend, until the signal aborts. Writes nothing.
 * Returns the number of nodes that either the region or the backend cannot store.
 */
export async function followBackend(
  meridian: Meridian,
  move: Move,
  backend: RegionBackend,
  { options, line, signal, tellMs }: BackendReport,
): Promise<number> {
  const { name, region, root: to } = backend;
  line.note(`${name} is a backend of ${region}, which already keeps it in sync at ${to}`);
  let known = backend;
  let told = "";
  let event = "copied";
  let currentMs = Date.now();
  let tellAtMs = 0;
  while (!signal.aborted) {
    const now = await stateNow(backend, accessTo(options));
    known = now ?? known;
    const text = now === undefined ? `the leader of ${region} is not responding` : textOf(now);
    if (text !== told) line.note(text);
    told = text;
    const isCurrent = now?.state === "connected";
    if (isCurrent) currentMs = Date.now();
    const isDue = Date.now() >= tellAtMs && (isCurrent || (now && event === "following"));
    if (options.output === "json" && isDue === true) {
      const { state, authority, kept } = known;
      const beganMs = Date.now();
      const counts = { nodes: await countNodes(meridian, move), written: 0, kept: kept.length };
      await printJson({ event, to, ...counts, behindMs: beganMs - currentMs, state, authority });
      event = "following";
      // Counting reads every node, so limit it to a small fraction of the region's load.
      tellAtMs = Date.now() + Math.max(tellMs, 20 * (Date.now() - beganMs));
    }
    await passes(pollMs, signal);
  }
  for (const { path, reason } of known.kept) line.note(`${path} ${reason}`);
  return known.kept.length;
}

function textOf({ name, state, reason, authority }: RegionBackend): string {
  return `${name} is ${state}${reason && ` (${reason})`}; ${authority} is the primary backend`;
}
