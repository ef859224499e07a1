import type { Snapshot, SourceNode } from "@meridian/connectors";
import { type ImportSource, parseRecordedSource } from "@meridian/connectors/address";
import { counted } from "@meridian/input";
import { sequenceStartLimit } from "@meridian/tree";

import { doubtsAbout } from "./access-doubts.ts";
import { MigrationError } from "./migration-error.ts";

/** Something that a source has, or may have, and that Meridian does not get. */
export interface Omission {
  readonly kind:
    | "ephemeral"
    | "flags"
    | "users"
    | "containers"
    | "hidden"
    | "counters"
    | "acls"
    | "names";
  readonly message: string;
  /** The nodes concerned, if the source shows them. */
  readonly paths?: readonly string[];
}

/** Some of the keys with flags, and their number. */
interface Flagged {
  readonly flagged: readonly string[];
  readonly flaggedCount: number;
}

const lossKinds: readonly Omission["kind"][] = ["flags", "counters", "names"];
/** Maximum number of nodes listed in a message. */
const namedMax = 5;
/** Maximum length of a path in a message. */
const shownMax = 200;

/** What each system does not show to an ordinary client. */
const unseen: Readonly<Record<ImportSource["kind"], Omission>> = {
  etcd: {
    kind: "users",
    message: "etcd's users and roles are not moved: if there are any, create them at the door",
  },
  zookeeper: {
    kind: "containers",
    message: "containers and TTL znodes, if there are any, become ordinary znodes and never expire",
  },
  consul: {
    kind: "hidden",
    message: "Consul before 1.11 omits keys that the token may not read: grant it the whole prefix",
  },
};

/** What a copy of the system at an address lacks. */
export function omissionsOf(address: string, snapshot: Snapshot): readonly Omission[] {
  const { nodes, flagged = [], incomplete } = snapshot;
  const paths = nodes.flatMap(({ path, ephemeral }) => (ephemeral ? path : []));
  const message = `leases or sessions own ${named(paths)}; only their owners can recreate them`;
  return [
    ...(paths.length === 0 ? [] : [{ kind: "ephemeral", message, paths } as const]),
    ...flagsOf({ flagged, flaggedCount: flagged.length }),
    incomplete ? { kind: "hidden", message: incomplete } : unseenAt(address),
    ...reservedNames(snapshot),
    ...lostCounters(nodes),
    ...doubtfulLists(nodes),
  ];
}

/**
 * Guards what a source is known to have, and no client can create again.
 * @throws {MigrationError} CONFLICT if a copy would lose any of it, unless that is accepted.
 */
export function refuseLosses(omissions: readonly Omission[], acceptLoss: boolean = false): void {
  const lost = omissions.filter(({ kind }) => lossKinds.includes(kind));
  if (acceptLoss || lost.length === 0) return;
  const causes = lost.map(({ message }) => message).join("; ");
  throw new MigrationError("CONFLICT", `${causes}; to copy the rest, add --accept-loss`);
}

/** Whether a znode's sequence counter is too large to copy. ZooKeeper shows it as negative then. */
export function hasLostCounter({ nextSequence = 0 }: SourceNode): boolean {
  return nextSequence < 0 || nextSequence >= sequenceStartLimit;
}

/** What stays behind when the authority leaves a backend. */
export function omissionsAt(backend: Flagged & { readonly name: string }): readonly Omission[] {
  return [...flagsOf(backend), unseenAt(backend.name)];
}

/** Names the keys with Consul's flags, if there are any. */
export function flagsOf(keys: Flagged): readonly Omission[] {
  const { flagged: paths, flaggedCount: count } = keys;
  const message = `only Consul stores the flags of ${named(paths, count)}`;
  return count === 0 ? [] : [{ kind: "flags", message, paths }];
}

/** Counts nodes, and lists the first few. */
export function named(paths: readonly string[], count: number = paths.length): string {
  const more = count > namedMax ? `, and ${count - namedMax} more` : "";
  const first = paths.toSorted().slice(0, namedMax);
  const shown = first.map((it) => (it.length > shownMax ? `${it.slice(0, shownMax)}…` : it));
  return `${counted(count, "znode")}: ${shown.join(", ")}${more}`;
}

function reservedNames({ reserved: paths = [] }: Snapshot): readonly Omission[] {
  const message = `names that begin with %! are Meridian's, and are left out; see ${named(paths)}`;
  return paths.length === 0 ? [] : [{ kind: "names", message, paths }];
}

function lostCounters(nodes: readonly SourceNode[]): readonly Omission[] {
  const paths = nodes.filter(hasLostCounter).map(({ path }) => path);
  const message = `sequence counters of 2^30 and more start again, at ${named(paths)}`;
  return paths.length === 0 ? [] : [{ kind: "counters", message, paths }];
}

function doubtfulLists(nodes: readonly SourceNode[]): readonly Omission[] {
  const byDoubt = new Map<string, string[]>();
  for (const { path, access = [], ephemeral } of nodes) {
    for (const doubt of ephemeral === true ? [] : doubtsAbout(access)) {
      byDoubt.getOrInsert(doubt, []).push(path);
    }
  }
  return Array.from(byDoubt, ([doubt, paths]) => {
    return { kind: "acls", message: `${doubt}; see ${named(paths)}`, paths };
  });
}

function unseenAt(address: string): Omission {
  return unseen[parseRecordedSource(address).kind];
}
