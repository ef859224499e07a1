import { ForeignPeerError } from "../../peers/foreign-peer.ts";
import { proofOfCall } from "./proof.ts";
import type { OnRefusal } from "./refusal.ts";

/**
 * Reports the error of a call if it refused a foreign peer. Removed and abandoned nodes are not
 * reported: they learn of it, and an operator has nothing to do.
 */
export function reportForeignPeer(call: object, error: unknown, onRefusal: OnRefusal): void {
  if (!(error instanceof ForeignPeerError) || error.hint !== "") return;
  onRefusal({ from: proofOfCall(call)?.from ?? "", reason: error.description });
}
