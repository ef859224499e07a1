import { hasCode, type ILostValue } from "@meridian/wire";
import type { PlainTree } from "../../operations/plain-tree.ts";
import type { OperationOptions, Router } from "../../routing/router.ts";
import { type JsonValue, textOf } from "./parts.ts";

/** What `restoreLoss` writes with. */
export interface Restorer {
  readonly client: Pick<PlainTree, "create" | "set" | "delete">;
  readonly router: Pick<Router, "policyOf">;
  /** Replaces a znode's text by a function of it, creating the znode if necessary. */
  readonly editText: (path: string, edit: (text: string) => string) => Promise<unknown>;
}

/**
 * Writes a value of the journal back to its znode. The fields of a map join the present ones, and a
 * deletion deletes the znode. `next` returns the bounds of each request.
 */
export async function restoreLoss(
  { client, router, editText }: Restorer,
  { path, data, isDeletion }: Pick<ILostValue, "path" | "data" | "isDeletion">,
  next: () => OperationOptions = () => ({}),
): Promise<void> {
  const bounds = (): OperationOptions => {
    const { deadlineMs, signal } = next();
    return { deadlineMs, signal };
  };
  const isDone = (write: Promise<unknown>, unless: "NO_NODE" | "NODE_EXISTS"): Promise<boolean> =>
    write.then(
      () => true,
      (error: unknown) => (hasCode(error, unless) ? false : Promise.reject(error)),
    );
  if (isDeletion) await isDone(client.delete(path, bounds()), "NO_NODE");
  else if (router.policyOf(path).conflict === "map") {
    await editText(path, (now) => withFields(now, new TextDecoder().decode(data)));
  } else {
    while (!(await isDone(client.set(path, data, bounds()), "NO_NODE"))) {
      const creation = client.create(path, data, { parents: true, ...bounds() });
      if (await isDone(creation, "NODE_EXISTS")) return;
    }
  }
}

function withFields(now: string, fields: string): string {
  const known = (now === "" ? {} : JSON.parse(now)) as Record<string, JsonValue>;
  return textOf({ ...known, ...(JSON.parse(fields) as Record<string, JsonValue>) });
}
