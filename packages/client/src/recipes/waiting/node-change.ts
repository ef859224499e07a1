import { isCreation } from "../../operations/creation.ts";
import type { Stat } from "../../operations/receipt.ts";
import type { RecipeClient } from "../recipe-context.ts";

/**
 * Resolves when the node changes or disappears, or immediately if it does not exist. The watch
 * starts before the node is read, so no change is missed. With `seen`, a node that was created
 * anew or written since then counts as changed.
 * @throws the signal's abort reason; the error of the watch or the read.
 */
export async function untilChanged(
  client: RecipeClient,
  path: string,
  signal: AbortSignal,
  seen?: Stat,
): Promise<void> {
  const options = { consistency: "strict", signal } as const;
  await using watch = client.watch(path, { ...options, kind: "exists", withData: false });
  await watch.ready;
  const { stat } = await client.exists(path, options);
  const known = seen ?? stat;
  if (known && isCreation(stat, known) && stat?.version === known.version) await watch.next();
  signal.throwIfAborted();
}
