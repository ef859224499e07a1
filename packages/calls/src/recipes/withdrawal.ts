import { hasCode } from "@meridian/wire";
import type { PlaceNode } from "./queue.ts";
import type { RecipeCall } from "./recipe-call.ts";

/**
 * Records that Unlock withdraws a place, or asks whether it has. Returns false if the place is gone
 * without such a record.
 *
 * A waiting call whose place is gone queues again if another call of its session gave the place up,
 * but must end after Unlock. So Unlock first checks the place under a request id. The waiting call
 * repeats that check, and gets Unlock's success if there was one, or else NO_NODE.
 */
export async function withdraw(
  call: RecipeCall,
  { path, stat }: PlaceNode,
  session: string,
): Promise<boolean> {
  const operations = [{ check: { path, version: -1 } }];
  const requestId = `unlock ${stat?.ephemeralOwner} ${stat?.czxid} ${stat?.ctimeMs}`;
  try {
    await call.write({ multi: { operations } }, session, requestId);
    return true;
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return false;
    throw error;
  }
}
