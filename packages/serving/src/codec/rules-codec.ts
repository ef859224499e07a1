import {
  type Command,
  type EntryRules,
  exceedsFirstBounds,
  hasIpv6Address,
  meetsRecipeRules,
  type NodeOperation,
  type Operation,
  writesZones,
} from "@meridian/tree";
import type { ICommand } from "@meridian/wire";

/** The marks that an entry carries only if its outcome depends on that rule. */
type Marks = Pick<
  ICommand,
  | "large"
  | "tracksParents"
  | "parsesIpv6"
  | "boundsSums"
  | "guardsAncestors"
  | "dropsInSteps"
  | "hidesRecords"
  | "hasRecipeRules"
>;

/**
 * The marks for a command's entry, or undefined if it needs none. A command that was decoded from
 * an old entry keeps that entry's rules.
 */
export function marksOf(command: Command): Marks | undefined {
  const { operation, identities } = command;
  const large = !command.hasFirstBounds && exceedsFirstBounds(operation);
  const tracksParents = !command.hasMirroredParents && operation.kind === "provisional";
  const parsesIpv6 = hasIpv6Address(identities);
  const boundsSums = !command.hasUnboundedSums && hasDifferences(operation);
  const guardsAncestors = !command.hasUnguardedAncestors && makesAncestors(operation);
  const dropsInSteps = writesZones(operation);
  const hidesRecords = command.hidesRecords === true;
  const hasRecipeRules = !command.lacksRecipeRules && meetsRecipeRules(operation);
  const isMarked = large || tracksParents || parsesIpv6 || boundsSums || guardsAncestors;
  if (!isMarked && !dropsInSteps && !hidesRecords && !hasRecipeRules) return undefined;
  const earlier = { large, tracksParents, parsesIpv6, boundsSums, guardsAncestors, dropsInSteps };
  return { ...earlier, hidesRecords, hasRecipeRules };
}

/** The flags that a stored entry's marks amount to, or undefined if it has none. */
export function rulesOf(entry: ICommand, operation: Operation): EntryRules | undefined {
  let rules: EntryRules | undefined;
  if (!entry.tracksConflicts) rules = { hasEarlierMerges: true };
  if (!entry.large && exceedsFirstBounds(operation)) rules = { ...rules, hasFirstBounds: true };
  if (!entry.boundsSums && hasDifferences(operation)) rules = { ...rules, hasUnboundedSums: true };
  if (!entry.guardsAncestors && makesAncestors(operation))
    rules = { ...rules, hasUnguardedAncestors: true };
  if (!entry.tracksParents && operation.kind === "provisional")
    rules = { ...rules, hasMirroredParents: true };
  if (!entry.hasRecipeRules && meetsRecipeRules(operation))
    rules = { ...rules, lacksRecipeRules: true };
  return withLaterRules(entry, rules);
}

/** Adds the flags that have the names of their marks. */
function withLaterRules(entry: ICommand, rules: EntryRules | undefined): EntryRules | undefined {
  const { dropsInSteps, copiesCounters, parsesIpv6, hidesRecords } = entry;
  if (!dropsInSteps && !copiesCounters && !parsesIpv6 && !hidesRecords) return rules;
  return { ...rules, dropsInSteps, copiesCounters, parsesIpv6, hidesRecords };
}

/** Whether an operation applies a difference to a counter or a set. Only a multi can. */
function hasDifferences(operation: Operation): boolean {
  if (operation.kind !== "multi") return false;
  return operation.operations.some((part) => part.kind === "set" && part.base !== undefined);
}

/** Whether an operation may create missing ancestors, which an ACL can deny. */
function makesAncestors(operation: Operation | NodeOperation): boolean {
  if (operation.kind === "multi") return operation.operations.some(makesAncestors);
  return operation.kind === "create" && operation.parents;
}
