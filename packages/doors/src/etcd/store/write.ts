import type { Operation } from "@meridian/tree";
import type { EtcdCall } from "../calls/meaning.ts";

/** A write, and the call on whose behalf it is made. */
export interface Write {
  readonly operation: Operation;
  readonly identities: readonly string[];
  readonly call: WriteCall | undefined;
}

/** The parts of a call that its writes need. */
export type WriteCall = Pick<EtcdCall, "caller" | "request" | "traceparent">;

/** The identities with which the node keeps the door's own records. */
export const ownIdentities: readonly string[] = ["super:node"];

/** Whether a call's client has left. The node's own writes, which clean up after it, go on. */
export function hasLeft({ caller, request }: WriteCall): boolean {
  return caller.identities !== ownIdentities && request.caller.isGone();
}
