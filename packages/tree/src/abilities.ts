import { tokensPath } from "./access/issued-tokens.ts";
import { revocationsPath } from "./access/revocations.ts";
import { exceedsFirstBounds } from "./bounds.ts";
import type { Command, NodeOperation, Operation } from "./command.ts";
import { utf8Text } from "@meridian/merge";
import { accessPath, parseZones, placementsKey, zonesPath, type ZoneTable } from "@meridian/zones";
import { absencesPath } from "./zones/absences.ts";
import { regionsPath } from "./zones/region-list.ts";
import { laterSettings } from "./stores/store-record.ts";
import { parseStores, storesPath } from "./stores/store-table.ts";
import { withoutNull } from "./nodes/without-null.ts";

/**
 * The log formats that were added after the first release. During an upgrade the members of a
 * cluster run different releases. A member that cannot read an entry has to stop, so nothing that
 * requires one of these abilities is written until an operator finalizes the upgrade.
 *
 * To add an ability, put its name here and list what requires it: command kinds in `needs`, fields
 * in `neededBy`, nodes that configure the cluster in `tables`, and new zone settings in
 * `neededByZones`. Until the upgrade is finalized, nodes refuse such commands with `UNSUPPORTED`,
 * and a leader calls `lackingFor` before its own proposals. `readableBy` drops fields that are safe
 * to omit.
 */
export const abilities = [
  "access",
  "adoption",
  "authorities",
  "backup-reports",
  "bounded-sums",
  "branches",
  "conflicts",
  "copied-counters",
  "groups",
  "growth",
  "growth-refusals",
  "guarded-ancestors",
  "guarded-copies",
  "handovers",
  "ipv6-lists",
  "issued-tokens",
  "layouts",
  "lease-checkpoints",
  "local-reads",
  "null-data",
  "plain-calls",
  "policies",
  "provisional",
  "quotas",
  "regions",
  "revocations",
  "sequence-start",
  "site-commits",
  "sizes",
  "stepped-drops",
  "store-settings",
  "store-states",
  "stores",
  "transactions",
  "value-files",
  "value-runs",
  "values",
  "version-start",
  "versions",
  "whole-copies",
  "whole-deletes",
  "write-identities",
] as const;

/** The name of an ability. */
export type Ability = (typeof abilities)[number];

/** Abilities that at least one member of a cluster may lack. */
export type Lacking = ReadonlySet<Ability>;

/** The ability that each kind of command requires, or undefined if every release supports it. */
const needs: Readonly<Record<Operation["kind"], Ability | undefined>> = {
  create: undefined,
  set: undefined,
  delete: undefined,
  multi: undefined,
  "set-acl": "access",
  values: "values",
  provisional: "provisional",
  settle: "provisional",
  "claim-write": "write-identities",
  forget: "policies",
  grow: "growth",
  "open-session": undefined,
  "attach-session": undefined,
  "close-session": undefined,
  "expire-sessions": undefined,
  "checkpoint-leases": "lease-checkpoints",
  refuse: "growth-refusals",
  govern: "authorities",
  "raise-revisions": "authorities",
  numbering: "handovers",
  "report-backup": "backup-reports",
  "forget-backup": "backup-reports",
  store: "store-states",
  reap: undefined,
  bootstrap: undefined,
  "apply-remote": undefined,
  "seed-remote": undefined,
};

/**
 * Returns an ability in `lacking` that the operation requires, or undefined if the operation may be
 * written now.
 */
export function lackingFor(operation: Operation, lacking: Lacking): Ability | undefined {
  if (lacking.size === 0) return undefined;
  const needed = neededBy(operation).find((ability) => lacking.has(ability));
  return needed ?? (lacking.has("sizes") && exceedsFirstBounds(operation) ? "sizes" : undefined);
}

/**
 * Returns the command without the fields that some members cannot read. Only fields that are safe
 * to omit are dropped; `lackingFor` refuses everything else.
 */
export function readableBy(command: Command, lacking: Lacking): Command {
  if (lacking.size === 0) return command;
  // Clients offer no copy of a write unless both clusters have said that they have this ability.
  if (command.identity !== undefined && lacking.has("write-identities"))
    return readableBy({ ...command, identity: undefined }, lacking);
  if (command.layout !== undefined && lacking.has("layouts"))
    return readableBy({ ...command, layout: undefined }, lacking);
  if (command.operation.kind === "provisional" && lacking.has("write-identities"))
    return withoutUnread({ ...command, hasMirroredParents: true }, lacking);
  if (lacking.has("bounded-sums") && !command.hasUnboundedSums && hasDifferences(command.operation))
    return readableBy({ ...command, hasUnboundedSums: true }, lacking);
  if (lacking.has("guarded-ancestors") && guardsAncestors(command))
    return readableBy({ ...command, hasUnguardedAncestors: true }, lacking);
  return withoutUnread(withReadableDecision(command, lacking), lacking);
}

function withReadableDecision(command: Command, lacking: Lacking): Command {
  const { decided } = command;
  if (decided !== undefined && lacking.has("authorities"))
    return { ...command, decided: undefined };
  if (decided?.versions === undefined || !lacking.has("versions")) return command;
  return { ...command, decided: { ...decided, versions: [] } };
}

/** Whether an operation applies a difference to a counter or a set. Only a multi can. */
export function hasDifferences(operation: Operation): boolean {
  if (operation.kind !== "multi") return false;
  return operation.operations.some((part) => part.kind === "set" && part.base !== undefined);
}

/** Whether an operation may create missing ancestors, which an ACL can deny. */
export function makesAncestors(operation: Operation | NodeOperation): boolean {
  if (operation.kind === "multi") return operation.operations.some(makesAncestors);
  return operation.kind === "create" && operation.parents;
}

/** Whether a command may create missing ancestors, and does so only where their ACL permits. */
export function guardsAncestors({ hasUnguardedAncestors, operation }: Command): boolean {
  return hasUnguardedAncestors !== true && makesAncestors(operation);
}

function withoutUnreadFields(given: Command["operation"], lacking: Lacking) {
  const isUnread = "storeId" in given && lacking.has("store-states");
  const operation = isUnread ? { ...given, storeId: undefined } : given;
  if (operation.kind === "open-session") {
    const bound = lacking.has("stores") ? { ...operation, store: "" } : operation;
    return bound.isRecorded && lacking.has("store-states")
      ? { ...bound, isRecorded: false }
      : bound;
  }
  return lacking.has("null-data") ? withoutNull(operation, !lacking.has("access")) : operation;
}

function withoutUnread(command: Command, lacking: Lacking): Command {
  const { identities, operation: given, ...own } = command;
  const rest = lacking.has("conflicts") ? { ...own, hasEarlierMerges: true } : own;
  const operation = withoutUnreadFields(given, lacking);
  // Drop the identities: without access lists, no check depends on the issuer.
  const issuer = identities === undefined || lacking.has("access") ? {} : { identities };
  if (operation.kind === "attach-session" && lacking.has("branches")) {
    return { ...rest, operation: { ...operation, branch: "" } };
  }
  // If any member would refuse a write as too large, all members must refuse it.
  const isRefused = lacking.has("sizes") && exceedsFirstBounds(operation);
  const issued = { ...rest, ...issuer, ...(isRefused && { hasFirstBounds: true }) };
  const isEnd = operation.kind === "close-session" || operation.kind === "expire-sessions";
  // Earlier releases delete a session's nodes in batches.
  if (isEnd && lacking.has("whole-deletes")) {
    return { ...issued, operation: { ...operation, isWhole: false } };
  }
  if (operation.kind !== "multi" || !lacking.has("quotas")) return { ...issued, operation };
  // Earlier releases check each part of a multi against the quotas, rather than the total.
  return { ...issued, operation: { kind: "multi", operations: operation.operations } };
}

/** Nodes whose data configures the cluster. Earlier releases treat them as ordinary nodes. */
const tables: ReadonlyMap<string, Ability> = new Map([
  [accessPath, "access"],
  [absencesPath, "policies"],
  [regionsPath, "regions"],
  [revocationsPath, "revocations"],
  [storesPath, "stores"],
  [tokensPath, "issued-tokens"],
]);

function neededBy(operation: Operation | NodeOperation): readonly Ability[] {
  if (operation.kind === "multi") return operation.operations.flatMap(neededBy);
  if (operation.kind === "check") return [];
  if (operation.kind === "values") return neededByValues(operation);
  const meaning = "path" in operation ? tables.get(operation.path) : undefined;
  if (meaning !== undefined)
    return [meaning, ...neededByStarts(operation), ...neededByStores(operation)];
  if (operation.kind === "create") {
    const needed: Ability[] = operation.mode === "value" ? ["values"] : [];
    if (operation.acl !== undefined) needed.push("access");
    return [...needed, ...neededByStarts(operation)];
  }
  if (operation.kind === "set") return neededBySet(operation);
  return neededByKind(operation);
}

function neededByStarts(operation: Operation): readonly Ability[] {
  const needed: Ability[] = "sequenceStart" in operation ? ["sequence-start"] : [];
  return "versionStart" in operation ? [...needed, "version-start"] : needed;
}

function neededByStores(operation: Operation): readonly Ability[] {
  if (operation.kind !== "create" && operation.kind !== "set") return [];
  const table = operation.path === storesPath ? parseStores(utf8Text(operation.data)) : [];
  if (typeof table === "string") return [];
  const records = table.flatMap((it) => [it, it.creation?.revives ?? it]);
  return records.some((it) => laterSettings.some((key) => key in it)) ? ["store-settings"] : [];
}

function neededByValues({
  operations,
  isForCaller,
  notedZone,
}: Extract<Operation, { kind: "values" }>): readonly Ability[] {
  const has = (wanted: string): boolean => operations.some(({ kind }) => kind === wanted);
  const needed: Ability[] = has("clear-keys") ? ["values", "whole-deletes"] : ["values"];
  if (notedZone) needed.push("store-states");
  // Comparisons and aborts occur only with a branch.
  return isForCaller === true || has("branch") ? [...needed, "transactions"] : needed;
}

function neededByKind(operation: Operation): readonly Ability[] {
  if (operation.kind === "refuse" && operation.code !== undefined) return ["authorities"];
  if (operation.kind === "seed-remote" && (operation.part ?? 0) > 0) return ["whole-copies"];
  if (operation.kind === "apply-remote" && operation.range !== undefined) return ["handovers"];
  const needed = needs[operation.kind];
  return needed === undefined ? [] : [needed];
}

function neededBySet({
  path,
  data,
  base,
}: Extract<Operation, { kind: "set" }>): readonly Ability[] {
  if (base !== undefined) return ["conflicts"];
  return path === zonesPath ? neededByZones(data) : [];
}

const firstZoneKeys: readonly string[] = ["prefix", "consistency", "home", "conflict", "replicate"];

/** The zone table settings that the first release does not support. */
function neededByZones(data: Uint8Array): readonly Ability[] {
  const table = parseZones(utf8Text(data));
  if (typeof table === "string") return [];
  const entries = JSON.parse(utf8Text(data)) as readonly object[];
  const isApart = table.ownership("/").cluster !== table.ownership(zonesPath).cluster;
  const isClosed = table.zones.some(({ home, moving }) => moving?.to === home);
  return [
    ...(hasPolicies(table) ? (["policies"] as const) : []),
    ...(table.usesGroups || isClosed ? (["groups"] as const) : []),
    ...(entries.some((it) => placementsKey in it || "nextResidency" in it)
      ? (["handovers"] as const)
      : []),
    ...(entries.some((it) => "strictReads" in it) ? (["local-reads"] as const) : []),
    ...(isApart ? (["growth"] as const) : []),
  ];
}

function hasPolicies({ zones }: ZoneTable): boolean {
  return zones.some((zone) => {
    const isRootRegional = zone.prefix === "/" && zone.consistency !== "strict";
    const isKnown = Object.keys(zone).every((key) => firstZoneKeys.includes(key));
    return isRootRegional || zone.conflict !== "lww" || !isKnown;
  });
}
