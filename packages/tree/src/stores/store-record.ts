/**
 * Where a store is in its life. A move is recorded in its zone.
 *
 *     creating → serving ⇄ restoring
 *                serving → removed → creating (with the same data)
 *          any state → deleting → deleted
 *
 * A `removed` store has no doors, and keeps its data. A `deleted` one keeps only its port.
 */
export const storeStates = [
  "creating",
  "serving",
  "restoring",
  "deleting",
  "removed",
  "deleted",
] as const;

/** See `storeStates`. */
type StoreState = (typeof storeStates)[number];

/** The old revisions that an etcd store's automatic compaction keeps. Exactly one key is set. */
export interface AutoCompaction {
  readonly retentionMs?: number | undefined;
  /** The number of the store's own revisions before its last write. */
  readonly retentionRevisions?: number | undefined;
}

/** The settings of a store's doors. Defaults are left out. */
export interface DoorSettings {
  /** The port of its doors, on every node that allows it. 0 once a creation has been undone. */
  readonly port: number;
  /** Common names or identities of the certificates that may connect. By default, all may. */
  readonly allow?: readonly string[] | undefined;
  /** Whether its doors have a certificate and a client authority of their own. */
  readonly ownTls?: boolean | undefined;
  /** Whether its TLS doors admit clients without a certificate. */
  readonly noClientCerts?: boolean | undefined;
  /** Whether its doors use no TLS, even on nodes that have it. */
  readonly plainText?: boolean | undefined;
  /** Whether the servers refuse to remove it, to restore over it, and to delete its subtrees. */
  readonly deletionProtection?: boolean | undefined;
  /** Interval of the progress notifications of etcd's watches. */
  readonly progressMs?: number | undefined;
  /** Whether ZooKeeper's clients may log in with the users in the nodes' file for the store. */
  readonly sasl?: boolean | undefined;
  readonly superUser?: string | undefined;
  readonly superDigest?: string | undefined;
  /** The percentage of each resource of a node that its clients may hold. */
  readonly percentMax?: number | undefined;
  /** The number of connections that its clients may have at each node. */
  readonly connectionsMax?: number | undefined;
  /** The same for watches. */
  readonly watchesMax?: number | undefined;
  /** Undefined if only its clients compact it. */
  readonly autoCompaction?: AutoCompaction | undefined;
}

/** The settings that need the ability `store-settings`. See `StoredRecord` for their place. */
export const laterSettings: readonly (keyof DoorSettings)[] = [
  "autoCompaction",
  "plainText",
  "deletionProtection",
];

/** What a store needs to finish its creation, or to undo it. */
export interface Creation {
  readonly quotaBytes: number;
  /** Whether the zone at the root existed before. */
  readonly hadZone: boolean;
  /** What that zone gets once the store serves, so that a failed creation leaves it alone. */
  readonly strictReads?: string | undefined;
  /** Whether the root's history may have keys that the new store must not show. */
  readonly hasPast: boolean;
  /** Whether the servers chose the port, and may choose another. */
  readonly isPortChosen?: boolean | undefined;
  /** Whether data at the root undoes the creation. */
  readonly needsEmptyRoot?: boolean | undefined;
  /** What the home has found at the root; undefined until it has looked. */
  readonly found?: "nothing" | "data" | undefined;
  /** The removed store whose data this one takes. */
  readonly revives?: StoreRecord | undefined;
}

/** A replacement of a store's content. */
export interface Restore {
  readonly id: string;
  /** Later revisions and zxids exceed this. */
  readonly revision: number;
  /** How many times `sequenceGap` a counter skips if its latest value is not known. */
  readonly gaps: number;
  /** Set once the home has all of the content. From then on the servers finish alone. */
  readonly isCommitted?: boolean | undefined;
}

/** An etcd or a ZooKeeper on the platform. Its home is its zone's, and its quota its root's. */
export interface StoreRecord extends DoorSettings {
  /** Tells the store from earlier ones of its name. */
  readonly id: string;
  readonly name: string;
  readonly protocol: "etcd" | "zookeeper";
  /** The subtree that its clients see. It is the prefix of a zone. */
  readonly root: string;
  readonly state: StoreState;
  /** Counts the changes of its settings. Doors report the version that they have followed. */
  readonly version?: number | undefined;
  /** Set until the store first serves. */
  readonly creation?: Creation | undefined;
  readonly restore?: Restore | undefined;
  /** The id of its last completed restore, and how many gaps its counters have skipped. */
  readonly restored?: { readonly id: string; readonly count: number } | undefined;
  /** Whether the moves of its root were those of earlier data, of which it has none. */
  readonly beganEmpty?: boolean | undefined;
  /** Whether a deletion is done with the data, so that only zone and quota remain. */
  readonly isErased?: boolean | undefined;
  /** When a private store was deleted, in Unix milliseconds. Its history stays hidden. */
  readonly privateUntilMs?: number | undefined;
  /** Whether its root had data when it was created. */
  readonly hadData?: boolean | undefined;
  /** Why the last creation was undone. */
  readonly fault?: string | undefined;
}

/** Whether nodes open the doors of a store. A new one shows that they can before it serves. */
export function hasDoors({ state, creation, restore }: StoreRecord): boolean {
  if (state === "creating") return creation?.found !== undefined && restore === undefined;
  return state === "serving" || state === "restoring";
}

/** Whether the reconciler has work to do on a store. It does not move meanwhile. */
export function isInTransition({ state }: StoreRecord): boolean {
  return state === "creating" || state === "restoring" || state === "deleting";
}

/** Whether the record alone keeps callers from writing, since their writes might be erased. */
export function refusesWrites({ state, creation }: StoreRecord): boolean {
  return (state === "creating" || state === "deleting") && creation?.found !== "data";
}

/** The name under which the home keeps a store's next content. A deletion's content is empty. */
export function contentIdOf({ state, id, restore }: StoreRecord): string | undefined {
  return state === "deleting" ? `empty ${id}` : restore?.id;
}
