import { inStep, type KnownRules, systemClock } from "@meridian/serving";
import { type StoreGuard, tokensPath } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import { issuedTokensIn } from "../listeners/tokens.ts";
import type { Tier, TierContext } from "./tier.ts";
import { WitnessTables } from "./witness-tables.ts";

/** Keeps a node's deny list and issued tokens up to date, and provides its access rules. */
export interface SecurityTables {
  readonly rules: () => KnownRules;
  /** A witness has none: it serves no store. */
  readonly guard?: () => StoreGuard | undefined;
  stop(): void;
}

/** Interval at which the tree is checked for a new deny list. A snapshot may replace the tree. */
const lookMs = 100;

/** Tracks the tables in a node's own tree. A witness has no tree, so it polls the global voters. */
export function followSecurityTables(
  config: NodeConfig,
  tier: Tier,
  context: Pick<TierContext, "revoked" | "channels" | "log" | "tls" | "tokens">,
): SecurityTables {
  const { revoked, tls, tokens, log } = context;
  const holder = tier.member ?? tier;
  if (config.role === "witness") {
    // In plain text a witness has no identity with which to read the rules, and waits for none.
    if (tls === undefined) return { rules: () => undefined, stop: () => undefined };
    const tables = new WitnessTables(config, context);
    if (tokens !== undefined) tokens.issued = issuedTokensIn(tables.tokens, log);
    return tables;
  }
  const isLoaded = (): boolean => tier.member?.holdsState ?? tier.ready;
  const rules = (): KnownRules => (isLoaded() ? holder.tree?.rules : "unknown");
  const guard = (): StoreGuard | undefined => holder.tree?.stores.guard;
  // A tree that has not caught up since the start may still have a revoked token.
  const table = () => (isLoaded() ? holder.tree?.get(tokensPath)?.data : undefined);
  if (tokens !== undefined) tokens.issued = issuedTokensIn(table, log);
  if (revoked === undefined) return { rules, guard, stop: () => undefined };
  const loaded = new AbortController();
  const look = (): void => {
    revoked.takeFrom(holder.tree);
    if (isLoaded()) loaded.abort();
  };
  // A new member must not serve its first data before the next look. An edge has `onCopy`.
  tier.member?.replica.listen({ onTurnEnd: look, onRestored: look }, loaded.signal);
  look();
  return { rules, guard, stop: inStep(systemClock, lookMs, look) };
}
