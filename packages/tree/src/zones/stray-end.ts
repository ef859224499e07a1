import type { Draft } from "../nodes/draft.ts";
import type { State } from "../state.ts";
import { compact } from "../stores/store-commands.ts";
import { grantsName } from "../values/versioned-roots.ts";
import { clearValue } from "../values/write.ts";
import { isStray } from "./strays.ts";

/** Maximum number of ephemeral nodes that one command deletes, which takes 10 to 20 ms. */
const endedMax = 2_000;

/** Deletes the next batch of ephemeral nodes that do not survive their zone's move. */
export function endStrays(state: State, draft: Draft): void {
  const roots = new Set<string>();
  for (const path of state.strays) {
    if (draft.changes.length >= endedMax) break;
    state.strays.delete(path);
    const node = state.nodes.get(path);
    if (node === undefined || !isStray(state, node)) continue;
    clearValue(state, draft, node);
    roots.add(state.zones.ownership(path).zone.prefix);
  }
  // The new home cannot name the leases of these keys. Logs of earlier releases have no grants.
  for (const record of state.stores.records) {
    const { root } = record;
    if (roots.has(root) && state.nodes.get(`${root}/${grantsName}`)) compact(state, draft, record);
  }
}
