import { portInUse } from "@meridian/transport";
import {
  contentIdOf,
  type Creation,
  isInTransition,
  type Restore,
  type StoreRecord,
  type Tree,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { ZoneChange } from "@meridian/zones";
import type { PlatformContext } from "../platform/platform-context.ts";
import { type TableEdit, theNode } from "../platform/tables.ts";
import { portHolders } from "./former-stores.ts";
import { DoorsAsked } from "./node-doors.ts";
import {
  hasDataAlready,
  remainsOf,
  undone,
  unrestored,
  withQuota,
  withRecords,
  withZone,
} from "./store-edits.ts";
import { askHome, measureStore } from "./store-messages.ts";
import { portAfter } from "./store-ports.ts";
import { formerPort } from "./store-settings.ts";

/** How long a restore may get no content before it is cancelled. */
const silentCallerMs = 30_000;
/** How long the removal of a deleted store's zone is tried. Its cause may be a silent cluster. */
const zoneRemovalMs = 10_000;

/** What a member remembers of a store's present step. */
interface Attempt {
  /** The record and the home for which the step is taken. */
  readonly key: string;
  /** When the step began, or last saw progress. */
  sinceMs: number;
  nodes: number;
  fault: string;
}

/**
 * Drives every store from the state in its record to the next, whatever became of its caller. Any
 * step may be repeated, by several members at once: it ends with a compare-and-set on the record.
 */
export class StoreReconciler {
  readonly #context: PlatformContext;
  readonly #driven = new Set<string>();
  readonly #attempts = new Map<string, Attempt>();

  constructor(context: PlatformContext) {
    this.#context = context;
  }

  /** Runs periodically on the leader, and on the member that has recorded a desired state. */
  look(): void {
    const due = this.#context.member.tree.stores.records.filter(isInTransition).map(({ id }) => id);
    for (const id of this.#attempts.keys()) if (!due.includes(id)) this.#attempts.delete(id);
    for (const id of due) {
      if (this.#driven.has(id)) continue;
      this.#driven.add(id);
      void this.#drive(id).finally(() => this.#driven.delete(id));
    }
  }

  /** Takes steps until the store rests or must wait. */
  async #drive(id: string): Promise<void> {
    const { member, clock, log } = this.#context;
    for (;;) {
      const record = member.tree.stores.records.find((it) => it.id === id);
      if (record === undefined || !isInTransition(record)) return;
      const key = keyOf(member.tree, id);
      const known = this.#attempts.get(id);
      const fresh = { key, sinceMs: clock.nowMs(), nodes: 0, fault: "" };
      const attempt = known?.key === key ? known : fresh;
      this.#attempts.set(id, attempt);
      try {
        const isWaiting = (await this.#step(record, attempt)) === "waiting";
        if (isWaiting && keyOf(member.tree, id) === key) return;
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        if (keyOf(member.tree, id) !== key) continue;
        const facts = { store: record.name, state: record.state, error: error.message };
        if (attempt.fault !== error.message) log.warn(facts, "a store waits for its next step");
        attempt.fault = error.message;
        return;
      }
    }
  }

  #step(record: StoreRecord, attempt: Attempt): Promise<"waiting" | void> {
    const { state, creation, restore, isErased } = record;
    if (state === "deleting")
      return isErased === true ? this.#drop(record, attempt) : this.#erase(record, attempt);
    if (creation && creation.found === undefined) return this.#prepare(record, creation, attempt);
    if (restore === undefined) return this.#open(record, attempt);
    if (restore.isCommitted === true) return this.#switch(record, restore, attempt);
    return this.#awaitContent(record, attempt);
  }

  async #prepare(record: StoreRecord, creation: Creation, attempt: Attempt): Promise<void> {
    const { id, root, restore } = record;
    const { isEmpty } = await askHome(this.#context, record, { action: "prepare", id });
    const found = isEmpty ? "nothing" : "data";
    const hasMoved = this.#context.member.tree.holding.zones.hasMovedAt(root);
    const beganEmpty = (isEmpty && hasMoved) || creation.revives?.beganEmpty;
    const next = {
      ...record,
      beganEmpty,
      hadData: !isEmpty,
      creation: { ...creation, found },
    } as const;
    const isRefused = !isEmpty && (restore !== undefined || creation.needsEmptyRoot === true);
    await this.#write(
      attempt,
      isRefused ? undone(next, hasDataAlready(root, restore !== undefined)) : next,
    );
  }

  async #open(record: StoreRecord, attempt: Attempt): Promise<void> {
    const { root, port, creation: { quotaBytes = 0, revives, strictReads } = {} } = record;
    const asked = new DoorsAsked(this.#context);
    const refusals = await asked.refusalsOf(record);
    if (record.creation?.isPortChosen && refusals.some((it) => it.endsWith(portInUse(port)))) {
      const nodes = await asked.all();
      const other = portAfter(port, portHolders(this.#context.member.tree), nodes);
      const version = (record.version ?? 0) + 1;
      if (other) return await this.#write(attempt, { ...record, port: other, version });
    }
    const undo = (cause: string) => this.#write(attempt, undone(record, cause));
    if (refusals.length > 0) return await undo(`a door did not open: ${refusals.join("; ")}`);
    const next = { ...record, state: "serving", creation: undefined } as const;
    await this.#write(attempt, next, (tree) => ({
      ...withRecords(tree, next.id, next, ...formerPort(revives, port)),
      ...(quotaBytes > 0 && withQuota(tree, root, quotaBytes)),
      ...(strictReads && withZone(tree, root, { strictReads } as ZoneChange)),
    })).catch((error: unknown) => undo(refusalIn(error)));
  }

  async #awaitContent(record: StoreRecord, attempt: Attempt): Promise<"waiting" | void> {
    const { member, clock } = this.#context;
    const { root } = record;
    const { cluster = "" } = member.tree.ownership(root);
    const facts = await measureStore(this.#context, cluster, { root, withPaths: false });
    if (facts !== undefined && facts.incomingNodes > attempt.nodes) {
      attempt.nodes = facts.incomingNodes;
      attempt.sinceMs = clock.nowMs();
    }
    if (clock.nowMs() - attempt.sinceMs < silentCallerMs) return "waiting";
    return await this.#write(attempt, unrestored(record, "its content has stopped arriving"));
  }

  async #switch(record: StoreRecord, { id, gaps }: Restore, attempt: Attempt): Promise<void> {
    const { phase } = await askHome(this.#context, record, { action: "advance", id });
    // A mirror that replaces a lost home has no part of the content that was not in place.
    if (phase === "") return await this.#write(attempt, unrestored(record, "its home was lost"));
    if (phase !== "done") return;
    const state = record.state === "creating" ? "creating" : "serving";
    await this.#write(attempt, {
      ...record,
      state,
      restore: undefined,
      restored: { id, count: gaps },
    });
  }

  async #erase(record: StoreRecord, attempt: Attempt): Promise<void> {
    const id = contentIdOf(record);
    const { phase } = await askHome(this.#context, record, { action: "advance", id });
    if (phase === "done") await this.#write(attempt, { ...record, isErased: true });
  }

  async #drop(record: StoreRecord, attempt: Attempt): Promise<void> {
    const { clock, log } = this.#context;
    const { name, root, creation } = record;
    // A mirror that has replaced the home since may still have the data.
    const home = creation ? undefined : await askHome(this.#context, record, { action: "check" });
    if (home && home.phase !== "done")
      return await this.#write(attempt, { ...record, isErased: false });
    const drop = (keepsZone: boolean): Promise<void> =>
      this.#write(attempt, remainsOf(record, Math.ceil(clock.wallMs())), (tree) => ({
        ...(creation === undefined && withQuota(tree, root, undefined)),
        ...(!keepsZone && withZone(tree, root, undefined)),
      }));
    await new DoorsAsked(this.#context).until((it) =>
      it.doors.every(({ store }) => store !== name),
    );
    await drop(creation?.hadZone === true).catch((error: unknown) => {
      if (clock.nowMs() - attempt.sinceMs < zoneRemovalMs) throw error;
      log.warn({ store: name, error: refusalIn(error) }, "the zone of a deleted store stays");
      return drop(true);
    });
  }

  /** Ends a step, unless the store's record or home has changed since the step began. */
  async #write(
    attempt: Attempt,
    next: StoreRecord,
    more?: (tree: Tree) => TableEdit,
  ): Promise<void> {
    const { tables, member, log } = this.#context;
    const { id, name: store, state, fault } = next;
    const before = member.tree.stores.table.find((it) => it.id === id)?.state;
    await tables.sync();
    await tables.edit(theNode, () => {
      const { tree } = member;
      if (keyOf(tree, id) !== attempt.key) return undefined;
      return { ...withRecords(tree, id, next), ...more?.(tree) };
    });
    const now = member.tree.stores.table.find((it) => it.id === id)?.state;
    if (now === state && now !== before)
      log.info({ store, state, fault }, "a store has a new state");
  }
}

function keyOf(tree: Tree, id: string): string {
  const record = tree.stores.records.find((it) => it.id === id);
  return JSON.stringify([record, record && tree.ownership(record.root).cluster]);
}

/** Why a table was refused. @throws any other error. */
function refusalIn(error: unknown): string {
  if (error instanceof MeridianError && error.code === "BAD_ARGUMENTS") return error.description;
  throw error;
}
