import { MeridianError } from "@meridian/wire";
import type { NodeStream } from "../connection/node-stream.ts";
import { pause } from "../runtime.ts";
import type { Outcome } from "./quorum-read.ts";
import type { RouterContext } from "./router-context.ts";

/**
 * Holds back the answer of a node with a newer zone table until the client has that table. The
 * table decides the level of a read that names none, and where a recipe finds its value. If it
 * does not arrive in time, the node counts as one that has not answered.
 */
export async function withTableOf(
  stream: NodeStream,
  outcome: Outcome,
  { deadlineAtMs, signal }: { deadlineAtMs: number; signal: AbortSignal | undefined },
  context: RouterContext,
): Promise<Outcome> {
  const { zonesVersion, place } = stream;
  const { runtime } = context;
  const isKnown = (): boolean => (context.directory().zonesVersion ?? 0) >= zonesVersion;
  const arrival = new AbortController();
  const unlisten = context.listen(() => {
    if (isKnown()) arrival.abort();
  });
  context.reachZones(zonesVersion, place.address);
  const end = signal === undefined ? arrival.signal : AbortSignal.any([signal, arrival.signal]);
  await pause(runtime, Math.max(0, deadlineAtMs - runtime.nowMs()), end).catch(() => undefined);
  unlisten();
  if (isKnown()) return outcome;
  const message = `${place.node} has a newer zone table, which this client could not fetch`;
  return { error: new MeridianError("STALE", message), response: undefined, stream: undefined };
}
