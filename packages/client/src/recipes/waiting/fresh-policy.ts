import { hasCode } from "@meridian/wire";
import { kindOf, type ZonePolicy } from "@meridian/zones";
import type { RecipeContext } from "../recipe-context.ts";

/**
 * Runs a read that depends on the policy of a path's zone. Zone changes reach a client with a
 * delay, so the read is repeated if the policy changes in the meantime.
 */
export async function readUnderFreshPolicy<T>(
  context: RecipeContext,
  path: string,
  read: () => Promise<T>,
): Promise<T> {
  const before = context.router.policyOf(path);
  const found = await underFreshPolicy(context, path, read);
  return isSame(before, context.router.policyOf(path)) ? found : await read();
}

/**
 * Runs an operation that depends on the policy of a path's zone. A rejected operation is retried
 * once if the policy has changed.
 */
export async function underFreshPolicy<T>(
  context: RecipeContext,
  path: string,
  run: () => Promise<T>,
): Promise<T> {
  const before = context.router.policyOf(path);
  try {
    return await run();
  } catch (error) {
    if (!hasCode(error, "UNSUPPORTED", "BAD_ARGUMENTS")) throw error;
    if (isSame(before, context.router.policyOf(path))) await context.topology.refresh();
    if (isSame(before, context.router.policyOf(path))) throw error;
    return await run();
  }
}

function isSame(a: ZonePolicy, b: ZonePolicy): boolean {
  return kindOf(a) === kindOf(b) && a.conflict === b.conflict;
}
