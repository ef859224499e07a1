import { areNested, isWithin, tablesPath } from "@meridian/tree";
import type { Backend } from "./backend.ts";

/** Name of the region's own log in a list of stores. */
export const ownStore = "meridian";

/** The policy for automatic failover of a root's authority to the next store. */
export interface FailoverPolicy {
  /** Maximum time that the authority may take to respond to a request. */
  readonly latencyMs: number;
  /** Maximum number of connections to the authority that may fail within `dwellMs`. */
  readonly errors: number;
  /** Minimum time between two failovers, and before failing back. */
  readonly dwellMs: number;
  /** If true, a failover is only logged, not performed. */
  readonly dryRun: boolean;
}

/** The default failover policy. */
export const defaultFailover: FailoverPolicy = {
  latencyMs: 3_000,
  errors: 3,
  dwellMs: 30_000,
  dryRun: false,
};

/** What must hold before a backend joins a root. */
interface JoinGuards {
  /** Whether the root must admit only some clients, as the backend does. */
  readonly needsClosedRoot: boolean;
  /** Whether the backend is refused as a standby if that would overwrite its data. */
  readonly keepsData: boolean;
}

/** One entry of a region's list of stores. */
export type OwnBackend =
  | {
      readonly system: Backend;
      /**
       * Whether the region's log is the next store after this backend, so that writes continue
       * while the backend is unreachable.
       */
      readonly isOptional?: boolean;
      readonly guards?: JoinGuards;
    }
  /** The region's own log, as a store for one root or for all roots. */
  | { readonly system: typeof ownStore; readonly root?: string | undefined };

/** The stores that hold the same part of the tree. */
export interface RootPlan {
  /** The root's name, used in the log and shown to operators. */
  readonly name: string;
  readonly root: string;
  readonly backends: readonly Backend[];
  /** The guards of the backends that have any, by name. */
  readonly guards: ReadonlyMap<string, JoinGuards>;
  /** Names of the stores, in failover order. */
  readonly order: readonly string[];
}

/**
 * Groups a list of stores by root. Backends of one root with disjoint prefixes are kept separate.
 */
export function rootPlans(list: readonly OwnBackend[]): readonly RootPlan[] {
  const groups: { name: string; root: string; backends: Backend[] }[] = [];
  for (const { system } of list) {
    if (system === ownStore) continue;
    const { root, top } = system;
    const same = groups.filter((group) => group.root === root);
    const group = same.find(({ backends }) => backends.some((it) => areNested(it.top, top)));
    if (group !== undefined) group.backends.push(system);
    else groups.push({ name: same.length === 0 ? root : top, root, backends: [system] });
  }
  return groups.map((group) => {
    const named = list.filter((entry) => {
      if (entry.system !== ownStore) return group.backends.includes(entry.system);
      return (entry.root ?? group.root) === group.root;
    });
    const names = named.map(({ system }) => (system === ownStore ? ownStore : system.name));
    const isOptional = named.some((entry) => entry.system !== ownStore && entry.isOptional);
    const backends = group.backends.map(withoutRecords);
    const guards = new Map<string, JoinGuards>();
    for (const entry of named) {
      if (entry.system !== ownStore && entry.guards) guards.set(entry.system.name, entry.guards);
    }
    const order = [...new Set(isOptional ? [...names, ownStore] : names)];
    return { ...group, backends, guards, order };
  });
}

/** Takes `/meridian` out of a backend's scope: its clients' writes cannot be refused. */
function withoutRecords(backend: Backend): Backend {
  if (!areNested(backend.top, tablesPath)) return backend;
  const {
    name,
    root,
    top,
    notePlace,
    servers = 1,
    nodesMax,
    bytesMax,
    dataBytesMax,
    isTree,
  } = backend;
  return {
    name,
    root,
    top,
    notePlace,
    servers,
    nodesMax,
    bytesMax,
    dataBytesMax,
    isTree,
    holds: (path) => !isWithin(path, tablesPath) && backend.holds(path),
    leaseMs: (timeoutMs) => backend.leaseMs(timeoutMs),
    connect: (listener) => backend.connect(listener),
  };
}
