import { mayHold, type ZoneTable } from "@meridian/zones";
import type { Command, Operation } from "../command.ts";
import { pathOf } from "../keys/key-path.ts";
import type { Holding } from "../groups/holding.ts";

/** The paths that a client's write touches, one for each part of a multi. */
export function writtenPaths(operation: Operation): readonly string[] {
  switch (operation.kind) {
    case "create":
      return [operation.mode.endsWith("sequential") ? `${operation.path}0` : operation.path];
    case "set":
    case "delete":
    case "set-acl":
      return [operation.path];
    case "multi":
      return operation.operations.flatMap((part) =>
        part.kind === "check" ? [part.path] : writtenPaths(part),
      );
    case "values":
      return operation.operations.flatMap((step) => ("path" in step ? [step.path] : []));
    case "provisional":
      return writtenPaths(operation.operation);
    case "settle":
    case "forget":
    case "grow":
    case "open-session":
    case "attach-session":
    case "close-session":
    case "expire-sessions":
    case "checkpoint-leases":
    case "refuse":
    case "govern":
    case "raise-revisions":
    case "numbering":
    case "store":
    case "reap":
    case "bootstrap":
    case "apply-remote":
    case "seed-remote":
      return [];
  }
}

/**
 * Returns a stand-in command to log in place of a write that refers to a path that this cluster's
 * log may not hold. Returns undefined if there is no such path.
 *
 * The write may be a retry of one that was applied before its zone moved away, which is known only
 * when the entry is applied. The stand-in has the same sequence number, so in that case it receives
 * the cached response. Otherwise it is refused with MOVED, because it tries to delete the zone's
 * root, whose name all regions may hold.
 */
export function standInFor(
  { zones, cluster, isGroup }: Holding,
  command: Command,
): Command | undefined {
  if (!zones.isRestricted) return undefined;
  const { operation, session, sequence, acknowledged, timeMs, attachment = 0 } = command;
  for (const named of namedPaths(zones, operation)) {
    const ownership = zones.ownership(named);
    const isHeld = isGroup
      ? ownership.residency === undefined || ownership.cluster === cluster
      : mayHold(ownership, cluster);
    if (isHeld) continue;
    const path = named.split("/", ownership.zone.prefix.split("/").length).join("/");
    if (operation.kind === "delete" && named === path) return undefined;
    const issued = { session, sequence, acknowledged, timeMs, attachment };
    // Access rules must not affect the result.
    return {
      ...issued,
      identities: ["super:node"],
      operation: { kind: "delete", path, version: -1 },
    };
  }
  return undefined;
}

/** The paths that a write reveals, including those of a key range that lies within one zone. */
function namedPaths(zones: ZoneTable, operation: Operation): readonly string[] {
  if (operation.kind === "store") return [operation.root];
  if (operation.kind !== "values") return writtenPaths(operation);
  return operation.operations.flatMap((step) => {
    if ("path" in step) return [step.path];
    if ("spans" in step) return step.spans.map(({ parent }) => parent);
    if (!("range" in step)) return [];
    const [from = "", to] = [step.range.from, step.range.to].map(
      (key) => key && pathOf(step.root, key),
    );
    return from && to && zones.ownership(from).zone === zones.ownership(to).zone ? [from] : [];
  });
}
