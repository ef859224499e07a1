import type { Encodable, IRequest } from "@meridian/wire";
import type { CallRule } from "./call-rule.ts";

/** The fields of a request that qualify its operation. Each other field is a kind of operation. */
type Qualifier =
  | "id"
  | "sequence"
  | "deadlineMs"
  | "consistency"
  | "maxStalenessMs"
  | "after"
  | "provisional"
  | "ownWork"
  | "traceparent"
  | "region"
  | "thenWatch"
  | "acceptsMirror"
  | "identity"
  | "layout"
  | "part";

/** The name of an operation in `Request`. */
export type RequestKind = Exclude<keyof IRequest, Qualifier>;

/** What a kind of request is. */
export interface RequestRule extends CallRule {
  /**
   * The calls that carry it: a session's stream, `Coordination.Execute`, both of these, or only
   * `Peer.Forward`.
   */
  readonly carrier: "stream" | "execute" | "both" | "forward";
}

const write: RequestRule = {
  effect: "entry",
  proof: "leader",
  resend: "once-proved",
  carrier: "both",
};
/** A read of the tree may ask for a weaker `consistency`. The caller's position then proves it. */
const read: RequestRule = {
  effect: "none",
  proof: "read-index",
  resend: "freely",
  carrier: "both",
};
/** A request about the stream or the node itself. */
const local: RequestRule = { effect: "none", proof: "none", resend: "freely", carrier: "stream" };
/** Work that a second copy joins, or finds done. */
const work: RequestRule = { effect: "steps", proof: "leader", resend: "freely", carrier: "both" };

/** Every kind of request. A new field of `Request` does not compile until it has a row here. */
export const requestRules: Readonly<Record<RequestKind, RequestRule>> = {
  create: write,
  set: write,
  delete: write,
  multi: write,
  setAccess: write,
  addition: { ...write, carrier: "execute" },
  claimWrite: { ...write, resend: "freely", carrier: "execute" },
  addBranch: { ...write, resend: "freely", carrier: "stream" },

  get: read,
  exists: read,
  children: read,
  sync: read,
  getAccess: read,
  descendants: read,
  multiRead: { ...read, carrier: "stream" },
  losses: { ...read, carrier: "stream" },
  receipts: read,
  zoneDigest: read,
  fitZones: read,
  leaseZones: read,
  recall: { ...read, carrier: "forward" },

  // A watch opens at once, also at a node that is behind. Its events begin after its position.
  watch: local,
  unwatch: local,
  ping: local,
  ephemerals: local,
  readRate: { ...local, carrier: "both" },

  moveZone: work,
  changeRegion: work,
  keepSessions: { ...work, carrier: "execute" },
  sessionCall: { ...work, carrier: "execute" },
};

const kinds = Object.keys(requestRules) as readonly RequestKind[];

/** The row of a request's operation, or undefined if it has none that this release knows. */
export function ruleOfRequest(request: Encodable<IRequest>): RequestRule | undefined {
  for (const kind of kinds) if (request[kind] !== undefined) return requestRules[kind];
  return undefined;
}

/**
 * Whether a request is a write that a session numbers: its row is "once-proved", and a stream
 * carries it. Every request of a stream passes here, so the rows are spelled out and not searched.
 * A test holds the two together.
 */
export function isWrite(request: Encodable<IRequest>): boolean {
  const { create, set, delete: remove, multi, setAccess } = request;
  return (create ?? set ?? remove ?? multi ?? setAccess) !== undefined;
}
