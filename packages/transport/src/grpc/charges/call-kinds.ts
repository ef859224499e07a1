import { requestCost } from "../../flow.ts";
import type { Resource } from "../../ledger/resources.ts";

/** How the calls of a method are admitted and charged. `methodRules` gives each method its kind. */
export interface CallKind {
  readonly resource: Resource;
  /** The memory of an open call, apart from its metadata and messages. */
  readonly bytes: number;
  /** Whether the call may stay open for long, so that it needs a stream of its own. */
  readonly isLasting: boolean;
  /** Whether a caller at its limit, or an operator on its host, needs the call to recover. */
  readonly isVital: boolean;
  readonly priority: "heartbeat" | "request";
  /** The cost of each of the call's turns, in bytes. */
  readonly cost: number;
}

/** Its size includes that of the call with which the router may forward it. */
const request: CallKind = {
  resource: "requests",
  bytes: 24 * 1024,
  isLasting: false,
  isVital: false,
  priority: "request",
  cost: requestCost,
};
const stream: CallKind = { ...request, resource: "streams", bytes: 10 * 1024, isLasting: true };
const wait: CallKind = { ...stream, resource: "waits", bytes: 20 * 1024 };
/** The cost of a call whose work mostly follows an `await`, where its turn does not measure it. */
const deferredCost = 128 * requestCost;
const admin: CallKind = { ...request, isLasting: true, isVital: true, cost: deferredCost };

type Name =
  | "request"
  | "renewal"
  | "opening"
  | "wait"
  | "stream"
  | "watch"
  | "session"
  | "detour"
  | "admin"
  | "lightAdmin"
  | "probe";

/** The kinds of calls. */
export const callKinds: Readonly<Record<Name, CallKind>> = {
  request,
  // Behind their caller's backlog, its sessions would expire, and their retries would add to it.
  renewal: { ...request, isVital: true, priority: "heartbeat" },
  opening: { ...request, cost: deferredCost },
  wait: { ...wait, cost: deferredCost },
  stream,
  watch: { ...stream, cost: deferredCost },
  session: { ...stream, priority: "heartbeat" },
  detour: { ...stream, bytes: 3 * stream.bytes, cost: deferredCost },
  admin,
  lightAdmin: { ...admin, cost: 8 * requestCost },
  probe: { ...wait, bytes: stream.bytes, isVital: true, priority: "heartbeat" },
};
