import { MeridianError, Tier } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { Position } from "../causality/position.ts";
import type { NodeStream } from "../connection/node-stream.ts";

/** What a client knows when it asks a mirror about a zone. */
export interface Knowledge {
  readonly policy: ZonePolicy;
  /** The version of the client's zone table. */
  readonly zonesVersion: number;
  /** The client's positions in the clusters that have written the zone. */
  readonly seen: readonly Position[];
}

/**
 * The refusal of an answer from a mirror that may have missed the move of a zone, if it may have.
 *
 * Suppose the zone has moved from A to B, and the client has written at B. A mirror without the new
 * table waits only for the client's position in A. It then answers a read with the old value, and
 * starts a watch before writes that the client has seen.
 */
export function refuseMissedMove(
  stream: NodeStream,
  { policy: { prefix, home, movedFrom }, zonesVersion, seen }: Knowledge,
): MeridianError | undefined {
  const isOutdated =
    movedFrom !== undefined &&
    stream.zonesVersion < zonesVersion &&
    (stream.welcome?.cluster !== home || stream.welcome.tier === Tier.EDGE) &&
    seen.some((position) => !stream.shown.covers(position));
  if (!isOutdated) return undefined;
  const message = `the mirror of ${prefix} has an outdated zone table`;
  return new MeridianError("STALE", message, { hint: home });
}

/** The refusal of a read whose causal token comes from a newer zone table than its reader has. */
export function outdatedTable(path: string, cause?: MeridianError): MeridianError {
  const message =
    `the causal token comes from a newer zone table, in which ${path} may have another home` +
    (cause === undefined ? "" : `, and the known one does not answer: ${cause.description}`);
  return new MeridianError("STALE", message, { cause });
}
