import type { PeerFrame } from "@meridian/transport";

/** Whether a frame contains only messages for the Raft core, forwarded writes and their answers. */
export function isRoutine({ liveness, livenessAnswer, traces }: PeerFrame): boolean {
  return liveness === undefined && livenessAnswer === undefined && (traces?.length ?? 0) === 0;
}
