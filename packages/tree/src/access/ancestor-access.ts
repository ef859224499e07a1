import { parentOf } from "@meridian/zones";
import type { NodeOperation, Operation } from "../command.ts";
import type { RecordRefusal, Writer } from "../records/record-write.ts";
import type { State } from "../state.ts";
import { permission } from "../nodes/access-list.ts";
import { refuseIssuer } from "../nodes/node-writer.ts";

/**
 * Refuses a create with `parents` that the ACL of its nearest ancestor denies, before it enters a
 * log. This stands in for the tree's own check while a member lacks `guarded-ancestors`. It goes by
 * this node's copy, so it misses the writes that are still on their way.
 */
export function refuseAncestors(
  { nodes }: State,
  operation: Operation,
  { identities = [] }: Writer,
): RecordRefusal | undefined {
  if (!nodes.isGuarded) return undefined;
  const issuer = { session: 0, identities, parsesIpv6: true };
  const parts: readonly (Operation | NodeOperation)[] =
    operation.kind === "multi" ? operation.operations : [operation];
  const deleted = new Set<string>();
  for (const [part, written] of parts.entries()) {
    if (written.kind === "delete") deleted.add(written.path);
    if (written.kind !== "create" || !written.parents) continue;
    const parent = parentOf(written.path);
    let nearest = nodes.nearest(parent);
    while (nearest !== undefined && deleted.has(nearest.path)) nearest = nearest.parent;
    // Every release checks a parent that exists.
    if (nearest?.path === parent) continue;
    const refusal = refuseIssuer(issuer, nearest, permission.create);
    if (refusal !== undefined) return { ...refusal, part };
  }
  return undefined;
}
