import { hasCode, unlessExists, unlessMissing } from "@meridian/wire";
import type { Done } from "../../operations/result.ts";
import type { Pinned } from "../../routing/router.ts";
import type { RecipeContext } from "../recipe-context.ts";

/**
 * Whether a path's zone waits for other regions to keep each write. There, only a write that
 * succeeds proves that a change is kept: a read also shows what a takeover would lose.
 */
export function needsAcks(
  { router }: { readonly router: Pick<RecipeContext["router"], "policyOf"> },
  path: string,
): boolean {
  return router.policyOf(path).needsAcks === true;
}

/**
 * Deletes a node if it exists, and returns that write. In a zone with `acks`, its absence is
 * confirmed by a write.
 */
export async function ensureAbsent(
  context: RecipeContext,
  path: string,
  options: Pick<Pinned, "layout"> & { readonly signal: AbortSignal },
): Promise<Done | undefined> {
  const { client } = context;
  for (;;) {
    const deletion = await client.delete(path, options).catch(unlessMissing);
    if (deletion !== undefined || !needsAcks(context, path)) return deletion;
    try {
      await client.multi(
        [
          { kind: "create", path },
          { kind: "delete", path },
        ],
        options,
      );
      return undefined;
    } catch (error) {
      // Without its parent, the node was not deleted by a write of this client.
      if (hasCode(error, "NO_NODE")) return undefined;
      if (!hasCode(error, "NODE_EXISTS")) throw error;
    }
  }
}

/** Creates an empty node unless it exists. In a zone with `acks`, a write confirms that it does. */
export async function ensurePresent(
  context: RecipeContext,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const { client } = context;
  for (;;) {
    if (await client.create(path, "", { parents: true, signal }).catch(unlessExists)) return;
    if (!needsAcks(context, path)) return;
    if (await client.set(path, "", { signal }).catch(unlessMissing)) return;
  }
}
