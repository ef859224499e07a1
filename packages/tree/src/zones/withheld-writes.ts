import { mayHold, type ZoneTable } from "@meridian/zones";
import type { Command, Operation } from "../command.ts";
import { pathOf } from "../keys/key-path.ts";
import type { Holding } from "../groups/holding.ts";

/** The highest version, which a node has only after 2^31 writes. */
const unreachedVersion = 2 ** 31 - 1;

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
    case "claim-write":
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
    case "report-backup":
    case "forget-backup":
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
 * the cached response. Otherwise it is refused with MOVED, whatever the zone table says by then: an
 * entry ahead of it may bring the zone here.
 */
export function standInFor(holding: Holding, command: Command): Command | undefined {
  const root = withheldRoot(holding, command.operation);
  if (root === undefined) return undefined;
  const message = `zone ${root} was not at ${holding.cluster} when the write arrived`;
  const operation = { kind: "refuse", message, code: "MOVED" } as const;
  return { ...probeOf(root, command), operation };
}

/**
 * A write that reveals only a zone's root, whose name all regions may hold, and changes nothing.
 * The tree refuses it with MOVED while the zone is elsewhere.
 */
export function probeOf(root: string, command: Command): Command {
  const { session, sequence, acknowledged, timeMs, attachment = 0 } = command;
  const operation = { kind: "delete", path: root, version: unreachedVersion } as const;
  // Access rules must not affect the result.
  const identities = ["super:node"];
  return { session, sequence, acknowledged, timeMs, attachment, identities, operation };
}

/** The root of the first zone that a write touches and that this cluster's log may not hold. */
export function withheldRoot(
  { zones, cluster, isGroup }: Holding,
  operation: Operation,
): string | undefined {
  if (!zones.isRestricted) return undefined;
  for (const named of namedPaths(zones, operation)) {
    const ownership = zones.ownership(named);
    const isHeld = isGroup
      ? ownership.residency === undefined || ownership.cluster === cluster
      : mayHold(ownership, cluster);
    if (isHeld) continue;
    const root = named.split("/", ownership.zone.prefix.split("/").length).join("/");
    return operation.kind === "delete" && named === root ? undefined : root;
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
