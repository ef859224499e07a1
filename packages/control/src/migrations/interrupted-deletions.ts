import { formerStoresPath, isPrivate, type StoreRecord, type Tree } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { PlatformContext } from "../platform/platform-context.ts";
import { type TableEdit, theNode } from "../platform/tables.ts";
import { refuseSplit } from "../stores/desired-states.ts";
import { formerStores, unfinishedIn } from "../stores/former-stores.ts";
import { withRecords } from "../stores/store-edits.ts";

/**
 * Hands the deletions of stores that were interrupted under format 5 to the reconciler. That format
 * has no states, so only the list of former stores knows of them. One write moves a store from the
 * list to the table, so a leader may die at any time. Until then, no new store gets its name or
 * its root.
 */
export class InterruptedDeletions {
  readonly #context: PlatformContext;
  /** The version of the list in which nothing was left to do. */
  #doneVersion: number | undefined;
  #isWriting = false;
  readonly #reported = new Set<string>();

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  /** Runs periodically on the leader. */
  look(): void {
    const version = this.#context.member.tree.stat(formerStoresPath)?.version;
    if (version === undefined || version === this.#doneVersion || this.#isWriting) return;
    this.#isWriting = true;
    void this.#resumeAll(version)
      .catch((error: unknown) => this.#report(error))
      .finally(() => (this.#isWriting = false));
  }

  async #resumeAll(version: number): Promise<void> {
    const left = unfinishedIn(this.#context.member.tree);
    if (left.length === 0) this.#doneVersion = version;
    for (const { id } of left) await this.#resume(id).catch((error) => this.#report(error));
  }

  #resume(id: string): Promise<void> {
    const { member, tables, clock } = this.#context;
    return tables.edit(theNode, () => {
      const { tree } = member;
      const store = unfinishedIn(tree).find((it) => it.id === id);
      if (store === undefined) return undefined;
      refuseSplit(tree, store);
      return { ...withRecords(tree, id, store), ...withOnlyPort(tree, store, clock.wallMs()) };
    });
  }

  #report(error: unknown): void {
    if (!(error instanceof MeridianError)) throw error;
    if (this.#reported.has(error.message)) return;
    this.#reported.add(error.message);
    this.#context.log.warn({ error: error.message }, "an interrupted deletion of a store waits");
  }
}

/** Leaves of a former store, and of earlier ones at its root, only the ports and a private past. */
function withOnlyPort(tree: Tree, store: StoreRecord, nowMs: number): TableEdit {
  const { id, name, protocol, root, port } = store;
  const others = formerStores(tree)
    .map((it) => (it.root === root ? ({ ...it, state: "deleted" } as const) : it))
    .filter((it) => it.port !== port || it.state === "deleting");
  const past = isPrivate(store) && { privateUntilMs: Math.ceil(nowMs) };
  const remains = { id, name, protocol, root, port, ...past, state: "deleted" };
  return { [formerStoresPath]: [...others, remains] };
}
