/**
 * What this release can do and the previous one cannot. During a rolling upgrade the members of a
 * cluster run both, and each must be able to go back. So a cluster uses none of these until an
 * operator finalizes the upgrade: code that needs one asks `ServingNode.lacking` first.
 *
 * - `named-releases`: every node names its release in its calls, so those that do not are refused.
 * - `safe-defaults`: entries and records hold the choices that the previous release left unsaid.
 * - `recipe-rules`: the tree applies the rules of `meetsRecipeRules`.
 */
export const abilities = ["named-releases", "safe-defaults", "recipe-rules"] as const;

/** The name of an ability. */
type Ability = (typeof abilities)[number];

/** Abilities that at least one member of a cluster may lack. */
export type Lacking = ReadonlySet<Ability>;

/**
 * The abilities of the previous release, once finalized. No code asks for one of them. Stored
 * configurations list them, and one that lacks any is outdated; see `ClusterAbilities`.
 */
export const releasedAbilities: readonly string[] = [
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
];
