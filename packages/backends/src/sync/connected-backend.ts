import type { BackendChange, BackendNode } from "../backend.ts";
import type { KeptNodes } from "../kept-nodes.ts";
import type { OwnNodes } from "../own-nodes.ts";
import type { FencedBackend } from "./fenced-backend.ts";
import type { Importer } from "./importer.ts";
import type { LinkContext } from "./link-context.ts";

/** The components that share one connection to a backend. */
export interface ConnectedBackend {
  readonly context: LinkContext;
  readonly fenced: FencedBackend;
  readonly own: OwnNodes;
  readonly kept: KeptNodes;
  readonly importer: Importer;
}

/**
 * Applies changes to the tree: directly if they come from the authority, and as offers if they come
 * from a standby.
 */
export async function absorb(
  { fenced, importer }: ConnectedBackend,
  changes: readonly BackendChange[],
): Promise<void> {
  if (changes.length === 0) return;
  fenced.isNoteOld = true;
  if (fenced.epoch !== undefined) return await importer.follow(changes);
  // Only each node's latest state is used, so a busy client cannot outrun the leader.
  const gone = new Set<string>();
  const nodes = new Map<string, BackendNode>();
  for (const change of changes) {
    for (const path of change.gone) {
      gone.add(path);
      nodes.delete(path);
    }
    for (const node of change.nodes) {
      nodes.set(node.path, node);
      gone.delete(node.path);
    }
  }
  const change = { revision: fenced.position, gone: [...gone], nodes: [...nodes.values()] };
  await importer.adopt(change, fenced.size - nodes.size);
}
