import { defaultLimits } from "@meridian/consensus";
import { unfitData } from "@meridian/merge";
import {
  groupOf,
  type Operation,
  type Ownership,
  validatePath,
  writtenPaths,
  type Zone,
} from "@meridian/tree";
import type { Encodable, IResponse } from "@meridian/wire";
import { parentOf, regionTemplate } from "@meridian/zones";
import { encodePart } from "../codec/answer-codec.ts";
import type { Place, ServingNode } from "../serving-node.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { isHeldAt } from "../residency.ts";

/** The reason why a write is not proposed. */
export interface WriteRefusal extends Refusal {
  /** In a multi, the index of the part that caused the refusal. */
  readonly part?: number;
}

/** Delay before retrying a write in a moving zone. */
const movingMs = 50;

/**
 * Maximum data size in an eventual zone that merges values. A change carries the data twice, as
 * merged and as written, and must fit in a single log entry in other regions.
 */
function mergedBytesMax(path: string): number {
  const otherBytes = 2_048 + Buffer.byteLength(path);
  return Math.floor((defaultLimits.entryBytesMax - otherBytes) / 2);
}

/** Delay before a write is retried while its region is resyncing. */
const returningMs = 500;

/**
 * Checks a write for errors that the tree would report, without consuming a log entry. A node that
 * has just started knows neither the zones nor the owner of a path, and responds with `outside`.
 */
export function checkWrite(
  member: Pick<ServingNode, "place" | "tree" | "isCutOff" | "isReturning">,
  operation: Operation,
  outside: () => Refusal,
): WriteRefusal | undefined {
  const { place, tree } = member;
  if (place.tier === "edge") {
    const message =
      `${place.node} is an edge and does not accept writes: ` + `write to ${place.cluster}`;
    return { code: "MOVED", message, hint: place.cluster };
  }
  const paths = writtenPaths(operation);
  for (let part = 0; part < paths.length; part += 1) {
    const path = paths[part] ?? "";
    const fault = validatePath(path);
    if (fault !== undefined) return { code: "BAD_PATH", message: fault, part };
    const ownership = tree.ownership(path);
    const passing = refuseForNow(member, path, ownership);
    if (passing !== undefined) return { ...passing, part };
    const isProvisional = operation.kind === "provisional" && takesProvisional(member, path, paths);
    const refusal =
      refuseOwner(place, ownership, path, isProvisional) ??
      (ownership.zone.conflict === "lww"
        ? undefined
        : refuseValue(ownership.zone, path, operation, part));
    if (refusal === undefined) continue;
    return tree.cluster === "" ? outside() : { ...refusal, part };
  }
  return refuseUnnumbered(tree, operation) ?? tree.refuseSize(operation);
}

/** Whether this region stands in for the owner of a path. One group must settle all of `paths`. */
function takesProvisional(
  member: Pick<ServingNode, "tree" | "isCutOff">,
  path: string,
  [first = path]: readonly string[],
): boolean {
  const { tree } = member;
  const { zone } = tree.ownership(path);
  // The client's table may be newer, and the client may still reach the owner.
  if (zone.degraded !== "provisional") return false;
  const group = groupOf(zone);
  const same = groupOf(tree.ownership(first).zone);
  return group === same && tree.holding.has(path) && member.isCutOff?.(group) === true;
}

/**
 * Refuses data that could not be merged with late writes from partitioned regions. In eventual
 * zones the tree checks this itself, so only the size is checked here.
 */
function refuseValue(
  { prefix, conflict, consistency, degraded }: Zone,
  path: string,
  operation: Operation,
  part: number,
): WriteRefusal | undefined {
  const whole = operation.kind === "provisional" ? operation.operation : operation;
  const written = whole.kind === "multi" ? whole.operations[part] : whole;
  if (written === undefined || !("data" in written)) return undefined;
  if (consistency === "eventual" && written.data.byteLength > mergedBytesMax(path)) {
    const place = `${prefix}, whose policy is ${conflict}`;
    const most = `data must not exceed ${mergedBytesMax(path)} bytes in ${place}`;
    return { code: "TOO_LARGE", message: `${most}: found ${written.data.byteLength}` };
  }
  if (degraded !== "provisional") return undefined;
  const fault = unfitData(conflict, written.data);
  if (fault === undefined) return undefined;
  const message = `"${path}" is in ${prefix}, whose policy is ${conflict}: ${fault}`;
  return { code: "BAD_ARGUMENTS", message };
}

/**
 * Refuses a write to a path that this node's cluster does not currently accept, or may not store.
 */
function refuseOwner(
  place: Place,
  ownership: Ownership,
  path: string,
  isProvisional: boolean,
): WriteRefusal | undefined {
  const { cluster, zone } = ownership;
  const isHeld = isHeldAt(place, ownership);
  const isOwned = cluster === undefined ? place.tier !== "global" : cluster === place.cluster;
  // The tree decides whether the zone allows provisional writes.
  if (isHeld && (isOwned || isProvisional)) return undefined;
  const owner = cluster === undefined ? "a regional cluster" : `cluster ${cluster}`;
  const why = isHeld
    ? `is owned by ${owner}, not ${place.cluster}`
    : `is not allowed in ${place.region}`;
  const message = `${path} is in zone ${zone.prefix}, which ${why}`;
  return { code: "MOVED", message, hint: cluster ?? "" };
}

/** Rejects a write with a sequential znode that cannot be numbered. */
function refuseUnnumbered(
  tree: ServingNode["tree"],
  operation: Operation,
): WriteRefusal | undefined {
  if (operation.kind === "create") return refuseNumbering(tree, operation);
  if (operation.kind !== "multi") return undefined;
  for (const [part, written] of operation.operations.entries()) {
    const refusal = written.kind === "create" ? refuseNumbering(tree, written) : undefined;
    if (refusal !== undefined) return { ...refusal, part };
  }
  return undefined;
}

/** Refuses a sequential node in a template's place, if another cluster has its parent's counter. */
function refuseNumbering(
  tree: ServingNode["tree"],
  { path, mode }: Extract<Operation, { kind: "create" }>,
): Refusal | undefined {
  if (!mode.endsWith("sequential")) return undefined;
  const { cluster, zone } = tree.ownership(path);
  const parent = parentOf(path);
  if (!zone.prefix.endsWith(regionTemplate) || tree.ownership(parent).cluster === cluster)
    return undefined;
  const cause = `the children of ${parent} are in ${zone.prefix}, which has another home`;
  const message = `${cause}: put sequential znodes and locks one level down`;
  return { code: "UNSUPPORTED", message };
}

/** Temporarily refuses a write that this cluster or another one will soon accept. */
function refuseForNow(
  member: Pick<ServingNode, "place" | "isReturning" | "tree">,
  path: string,
  { cluster, zone }: Ownership,
): Refusal | undefined {
  const { place } = member;
  const { zones } = member.tree.holding;
  if (zones.isMoving && zones.isClosed(path) && (cluster ?? place.cluster) === place.cluster) {
    const message = `${path} is in a zone that is moving to ${zone.moving?.to || "a home"}`;
    return { code: "MOVED", message, retryAfterMs: movingMs };
  }
  if (cluster !== undefined) {
    const { stores } = member.tree;
    const message = stores.hasClosed && cluster === place.cluster && stores.refuseWrite(path);
    return message ? { code: "MOVED", message, retryAfterMs: movingMs } : undefined;
  }
  const lack = member.tree.copies.hasTorn ? member.tree.ranges.lacks.at(path, false) : undefined;
  if (lack !== undefined) {
    const message = `${place.cluster} is still copying ${lack.prefix} from ${lack.origin}`;
    return { code: "MOVED", message, retryAfterMs: movingMs };
  }
  if (member.isReturning?.() !== true) return undefined;
  const { region } = place;
  const message =
    `${region} was disconnected for too long and ` +
    "is resyncing its eventual zones: try again soon";
  return { code: "OVERLOADED", message, retryAfterMs: returningMs };
}

/** The response to a write that was not proposed. For a multi, it identifies the failing part. */
export function encodeWriteRefusal(
  refusal: WriteRefusal,
  operation: Operation | undefined,
): Encodable<IResponse> {
  const { code, message, part } = refusal;
  if (part === undefined || operation?.kind !== "multi") return { error: encodeRefusal(refusal) };
  const error = encodeRefusal({ ...refusal, message: `part ${part}: ${message}` });
  const parts = operation.operations.map(({ path }, at) => {
    if (at === part) return encodePart({ path, stat: undefined, code, outcome: "failed" });
    const outcome = at < part ? "undone" : "untried";
    return encodePart({ path, stat: undefined, code: "", outcome });
  });
  return { error, multi: { parts } };
}
