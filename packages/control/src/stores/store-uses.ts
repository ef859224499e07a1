import { type Alarm, alarmOf, type Pipeline } from "@meridian/serving";
import type { ResourceUse } from "@meridian/transport";
import type { IResourceUse } from "@meridian/wire";
import { limitRemedy } from "../health/store-alarms.ts";
import type { NodeDoors } from "./node-doors.ts";

/** A row of the ledger, as operators see it. */
export interface StoreUse extends ResourceUse {
  /** The store's name, the root of a door without a record, or `(native)`. */
  readonly store: string;
  /** See `Payer.store`. */
  readonly root: string;
}

/** The parts of a node that know what its stores use. */
type Measured = Pick<Pipeline, "admission" | "storeAt"> & {
  readonly writes: Pick<Pipeline["writes"], "dataUses">;
  readonly storeMeters: Pick<Pipeline["storeMeters"], "keep">;
};

/** Stands for the callers of the native port. It is neither a name nor a path. */
const nativePort = "(native)";
/** A longer name of a caller is cut, so that it cannot push the remedy out of an event. */
const callerLengthMax = 100;

/** Names what the stores use of a node, for its metrics, its alarms and the admin API. */
export class StoreUses {
  readonly #pipeline: Measured;

  constructor(pipeline: Measured) {
    this.#pipeline = pipeline;
  }

  all(): readonly StoreUse[] {
    const { admission, writes } = this.#pipeline;
    const data = new Map(writes.dataUses().map((use) => [use.store, use]));
    // Of the tree's data, the ledger has only the refusals.
    const counted = admission.uses().map((use) => {
      const own = use.resource === "data" ? data.get(use.store) : undefined;
      if (own === undefined) return use;
      data.delete(use.store);
      return { ...own, refused: use.refused, isAtLimit: own.isAtLimit || use.isAtLimit };
    });
    return [...counted, ...data.values()].map((use) => {
      const { store: root, caller } = use;
      const cut = caller.length > callerLengthMax ? `${caller.slice(0, callerLengthMax)}…` : caller;
      return { ...use, root, store: this.#nameOf(root), caller: cut };
    });
  }

  /** Whether a use is that of a store of the table, not of the native port or a door in a file. */
  hasRecord({ root }: StoreUse): boolean {
    return this.#pipeline.storeAt(root) !== undefined;
  }

  /** The time that each store's work has taken, by `StoreUse.store`. */
  busyMs(): ReadonlyMap<string, number> {
    const { busyMs } = this.#pipeline.admission;
    return new Map([...busyMs].map(([root, ms]) => [this.#nameOf(root), ms]));
  }

  /** Drops the counters of idle roots that have no record and are not among `doorRoots`. */
  forgetGone(doorRoots: readonly string[]): void {
    const { admission, storeAt, storeMeters } = this.#pipeline;
    const uses = admission.uses();
    const active = uses.filter(({ size, isAtLimit }) => size > 0 || isAtLimit);
    const kept = new Set(["", ...doorRoots, ...active.map(({ store }) => store)]);
    const isKept = (root: string): boolean => kept.has(root) || storeAt(root) !== undefined;
    for (const root of new Set([...admission.busyMs.keys(), ...uses.map(({ store }) => store)]))
      if (!isKept(root)) admission.forget(root);
    storeMeters.keep(isKept);
  }

  /** The alarm for a use that is at its limit. Its text has the name that a caller has chosen. */
  alarmOf({ root, resource, caller }: StoreUse, node: string): Alarm {
    const record = this.#pipeline.storeAt(root);
    const door = root === "" ? "the native port" : `the door at ${root}`;
    const text =
      `the ${resource} of ${record ? `store ${record.name}` : door}` +
      (caller === "" ? "" : `, whose largest caller is ${caller}`) +
      `: ${limitRemedy({ resource, isCapped: this.isCapped({ root, resource }) })}`;
    return alarmOf("store-limited", node, text);
  }

  /** Whether a store has a cap on a resource. */
  isCapped({ root, resource }: Pick<StoreUse, "root" | "resource">): boolean {
    const record = this.#pipeline.storeAt(root);
    const countMax =
      (resource === "watches" && record?.watchesMax) ||
      (resource === "connections" && record?.connectionsMax);
    return Boolean(countMax || (resource !== "time" && resource !== "data" && record?.percentMax));
  }

  #nameOf(root: string): string {
    return root === "" ? nativePort : (this.#pipeline.storeAt(root)?.name ?? root);
  }
}

/** The `uses` of each store of the admin API, by name. Limits come first, then large shares. */
export function shownUses(nodes: readonly NodeDoors[]): ReadonlyMap<string, IResourceUse[]> {
  const all = nodes
    .flatMap(({ node, doors }) => (doors?.uses ?? []).map((use) => ({ ...use, node })))
    .sort((a, b) => Number(b.isAtLimit) - Number(a.isAtLimit) || b.share - a.share);
  const shown = new Map<string, IResourceUse[]>();
  for (const use of all) {
    const own = shown.get(use.store) ?? [];
    if (use.isAtLimit || own.every(({ resource }) => resource !== use.resource)) own.push(use);
    shown.set(use.store, own);
  }
  return shown;
}
