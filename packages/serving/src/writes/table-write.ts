import { utf8Bytes, utf8Text } from "@meridian/merge";
import {
  type Command,
  type Failure,
  isTenant,
  limitsStores,
  type NodeOperation,
  type Operation,
  type Refused,
  type Tree,
  type ZoneFit,
} from "@meridian/tree";
import {
  entriesOf,
  parseZones,
  tableText,
  type ZoneEntry,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";

/** Proposes a command, and resolves once it has an outcome. */
export type Propose = (command: Command) => Promise<void>;

/** A write that replaces the zone table. */
export interface TableWrite {
  readonly command: Command;
  readonly table: Uint8Array;
  /** Whether the servers have made the table, with the records of their moves. */
  readonly isOwn: boolean;
  readonly propose: Propose;
}

/** See `TableWriter`. */
export interface TableWriting {
  readonly check: { judge(table: Uint8Array, isDryRun: boolean): Promise<ZoneFit> };
  readonly closedRoots: {
    refuse(identities: readonly string[], path: string): Promise<Failure | undefined>;
  };
  write(write: TableWrite): Promise<Refused | "unavailable" | undefined>;
  look(): void;
}

/** The path of a table that a write changes, if it comes from a tenant. */
export function tenantsTableIn({
  operation,
  identities,
}: Pick<Command, "operation" | "identities">): string | undefined {
  if (identities === undefined) return undefined;
  const part = operation.kind === "multi" ? operation.operations.find(changesTable) : operation;
  return part !== undefined && changesTable(part) && isTenant(identities) ? part.path : undefined;
}

function changesTable(part: Operation | NodeOperation): part is NodeOperation {
  return "path" in part && part.kind !== "check" && limitsStores(part.path);
}

/** The zone table that a write installs, if any. */
export function zonesIn(operation: Operation): Uint8Array | undefined {
  if (operation.kind === "set") return operation.path === zonesPath ? operation.data : undefined;
  if (operation.kind !== "multi") return undefined;
  const { operations } = operation;
  // The last write to the table wins.
  for (let at = operations.length - 1; at >= 0; at -= 1) {
    const part = operations[at];
    if (part?.kind === "set" && part.path === zonesPath) return part.data;
  }
  return undefined;
}

/**
 * Returns a write with another table. With `version`, it applies only on that version, in place of
 * the one that its caller expected.
 */
export function withTable(command: Command, data: Uint8Array, version?: number): Command {
  let sets = 0;
  const edit = <Part extends Operation | NodeOperation>(part: Part): Part => {
    if ((part.kind !== "set" && part.kind !== "check") || part.path !== zonesPath) return part;
    const expected = version === undefined ? part.version : version + sets;
    if (part.kind === "check") return { ...part, version: expected };
    sets += 1;
    return { ...part, data, version: expected };
  };
  const { operation, request } = command;
  return {
    ...command,
    request: request && { ...request, zonesVersion: version ?? request.zonesVersion },
    operation:
      operation.kind === "multi"
        ? { ...operation, operations: operation.operations.map(edit) }
        : edit(operation),
  };
}

/** Returns a caller's table with the placements that let the tree judge the rest of it. */
export function stamped(data: Uint8Array, { placements }: ZoneTable): Uint8Array {
  const text = utf8Text(data);
  if (placements.epoch === 0 || typeof parseZones(text) === "string") return data;
  return utf8Bytes(tableText(entriesOf(text), { ...placements, epoch: placements.epoch + 1 }));
}

/** Applies the step from `base` to `desired` to a later table. */
export function rebased(
  base: readonly ZoneEntry[],
  desired: readonly ZoneEntry[],
  present: readonly ZoneEntry[],
): readonly ZoneEntry[] {
  const byPrefix = (entries: readonly ZoneEntry[]) => new Map(entries.map((it) => [it.prefix, it]));
  const before = byPrefix(base);
  const now = byPrefix(present);
  const next = byPrefix(desired);
  for (const prefix of new Set([...before.keys(), ...now.keys()])) {
    const entry = now.get(prefix);
    if (JSON.stringify(entry) === JSON.stringify(before.get(prefix))) continue;
    if (entry === undefined) next.delete(prefix);
    else next.set(prefix, entry);
  }
  return [...next.values()];
}

/** The entries of a tree's zone table, as they were written. The tree accepts only valid ones. */
export function storedEntries(tree: Tree): readonly ZoneEntry[] {
  const data = tree.get(zonesPath)?.data;
  return data === undefined ? [] : entriesOf(utf8Text(data));
}
