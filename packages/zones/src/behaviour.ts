/**
 * What each operation and recipe does in each kind of zone, on a healthy day and in a region that
 * is cut off from the zone's home. Recipes ask this table, the manual's page is generated from it,
 * and the simulator compares every cell with what calls answer.
 */
import { typedPolicies } from "@meridian/merge";
import type { ZonePolicy } from "./ownership.ts";

/** An operation or a recipe. `owned-znode` is the creation of an ephemeral or sequential znode. */
export type Use =
  | ("strict-read" | "weak-read" | "watch" | "write" | "owned-znode")
  | ("counter-add" | "counter-set" | "set" | "map")
  | ("lock" | "election" | "semaphore" | "barrier" | "double-barrier" | "queue")
  | ("fenced-node" | "persistent-node" | "membership" | "discovery");

/** A kind of zone. `provisional` is a strict zone with `degraded: provisional`. */
export type ZoneKind = "strict" | "provisional" | "regional" | "eventual";

/** The settings of a zone that decide a cell. */
export type ZoneRules = Pick<ZonePolicy, "consistency" | "isProvisional" | "conflict">;

/** A call that the zone does not support, or that needs a home which cannot be reached. */
export interface Refused {
  readonly kind: "refused";
  readonly code: "UNSUPPORTED" | "BAD_ARGUMENTS" | "GLOBAL_UNAVAILABLE" | "REGION_UNAVAILABLE";
  /** What the operator or the caller can do instead. */
  readonly remedy: string;
}

/**
 * One cell of the table.
 *
 * - `exact`: the call is ordered with all others at the zone's home.
 * - `stale`: a replica answers, and the receipt says how old its data may be.
 * - `merged`: the caller's region applies the write alone. The zone's policy merges it with others.
 * - `provisional`: the caller's region stores the write, and it settles after the partition.
 * - `waits`: the call changes and grants nothing. It waits for the home, or fails as unavailable.
 * - `refused`: the call fails as soon as the client knows that it cannot succeed.
 */
export type Behaviour =
  | { readonly kind: "exact" | "stale" | "merged" | "provisional" | "waits" }
  | Refused;

type Row = (zone: ZoneKind, conflict: string, isCutOff: boolean) => Behaviour;

const exact = { kind: "exact" } as const;
const stale = { kind: "stale" } as const;
const merged = { kind: "merged" } as const;
const provisional = { kind: "provisional" } as const;
const waits = { kind: "waits" } as const;

function refused(code: Refused["code"], remedy: string): Refused {
  return { kind: "refused", code, remedy };
}

const unordered = refused("UNSUPPORTED", "use a strict or regional zone");

function unreachable(zone: ZoneKind, remedy = "call again after the partition"): Refused {
  return refused(zone === "regional" ? "REGION_UNAVAILABLE" : "GLOBAL_UNAVAILABLE", remedy);
}

/** A call that only the zone's home can decide. */
const atHome: Row = (zone, _, isCutOff) => {
  if (zone === "eventual") return unordered;
  return isCutOff ? unreachable(zone) : exact;
};

/** The same, for a call that waits for other clients, and so also waits for the home. */
const waiting: Row = (zone, _, isCutOff) => {
  if (zone === "eventual") return unordered;
  return isCutOff ? waits : exact;
};

/** A region that stands in for the home refuses ephemeral and sequential znodes at once. */
function owning(row: Row): Row {
  return (zone, conflict, isCutOff) =>
    zone === "provisional" && isCutOff
      ? refused("UNSUPPORTED", "call again after the partition")
      : row(zone, conflict, isCutOff);
}

const write: Row = (zone, conflict, isCutOff) => {
  if (zone === "eventual") return merged;
  if (!isCutOff) return exact;
  if (zone !== "provisional") return unreachable(zone);
  return conflict === "fww" ? refused("UNSUPPORTED", "use another policy than fww") : provisional;
};

/**
 * An update of a counter, a set or a map. A region may make it alone only if no concurrent update
 * can replace it: the zone's policy merges the type, or each writer has a znode of its own.
 */
function merging(type: "counter" | "set" | "map"): Row {
  const named = `use a zone with the policy ${type}`;
  return (zone, conflict, isCutOff) => {
    if (zone === "strict" || zone === "regional") return atHome(zone, conflict, isCutOff);
    const isForeign = typedPolicies.has(conflict) && conflict !== type;
    if (zone === "eventual") {
      if (type === "counter") return isForeign ? refused("BAD_ARGUMENTS", named) : merged;
      return [type, "lww"].includes(conflict) ? merged : refused("UNSUPPORTED", `${named} or lww`);
    }
    if (isForeign) return refused("BAD_ARGUMENTS", named);
    if (!isCutOff) return exact;
    return conflict === type ? provisional : unreachable(zone, named);
  };
}

/** A recipe whose own records are no values of these types, which the zone would refuse. */
function besides(row: Row, ...policies: readonly string[]): Row {
  return (zone, conflict, isCutOff) =>
    zone === "provisional" && policies.includes(conflict)
      ? refused("BAD_ARGUMENTS", "use a zone with the policy lww")
      : row(zone, conflict, isCutOff);
}

const setCounter: Row = (zone, conflict, isCutOff) => {
  if (zone === "eventual") return unordered;
  const added = merging("counter")(zone, conflict, isCutOff);
  return added.kind === "provisional" ? unreachable(zone) : added;
};

/** A fenced znode reads its token before it stores one, so an outage shows before the policy. */
const fenced: Row = (zone, conflict, isCutOff) =>
  (isCutOff ? atHome : besides(atHome, "set", "map"))(zone, conflict, isCutOff);

const rows: Readonly<Record<Use, Row>> = {
  "strict-read": atHome,
  "weak-read": () => stale,
  watch: () => stale,
  write,
  "owned-znode": owning(atHome),
  "counter-add": merging("counter"),
  "counter-set": setCounter,
  set: merging("set"),
  map: merging("map"),
  lock: owning(waiting),
  election: owning(waiting),
  semaphore: besides(waiting, ...typedPolicies),
  barrier: waiting,
  "double-barrier": besides(waiting, "set", "map"),
  queue: besides(waiting, ...typedPolicies),
  "persistent-node": waiting,
  membership: waiting,
  discovery: besides(waiting, "counter", "set"),
  "fenced-node": fenced,
};

/** The rows of the table, in order. */
export const uses: readonly Use[] = Object.keys(rows) as readonly Use[];

/** The column of the table that a zone belongs to. */
export function kindOf({ consistency, isProvisional }: ZoneRules): ZoneKind {
  return consistency === "strict" && isProvisional ? "provisional" : consistency;
}

/**
 * What a use does in a zone. `isCutOff` means that the caller's region cannot reach the zone's
 * home or, in an eventual zone, the other regions. A regional zone's own region is never cut off.
 */
export function behaviourOf(use: Use, zone: ZoneRules, isCutOff: boolean): Behaviour {
  return rows[use](kindOf(zone), zone.conflict, isCutOff);
}
