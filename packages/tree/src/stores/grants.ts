import { joinPath } from "@meridian/zones";
import type { Draft } from "../nodes/draft.ts";
import { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import { grantsName } from "../values/versioned-roots.ts";

/**
 * Records a lease in its store, as a node that ends with it. Sessions stay in their cluster, so
 * only this tells a backup the lease's id and TTL, which are in the secret.
 */
export function recordGrant(
  { nodes }: State,
  draft: Draft,
  root: string,
  { session, secret }: { readonly session: number; readonly secret: Uint8Array },
): void {
  const folder = joinPath(root, grantsName);
  const grant = new Znode(joinPath(folder, String(session)), draft.index, draft.timeMs);
  if (nodes.get(root) === undefined || nodes.get(grant.path) !== undefined) return;
  if (nodes.get(folder) === undefined) draft.create(new Znode(folder, draft.index, draft.timeMs));
  grant.data = new Uint8Array(secret);
  grant.mode = "ephemeral";
  grant.owner = session;
  draft.create(grant);
}
