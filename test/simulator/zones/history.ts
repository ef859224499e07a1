import type { ZoneChange, ZoneSettings } from "@meridian/client";
import type { Told } from "../../watch-model/watch-log.ts";

/** Everything that the clients and operators of one run observed. The judge sees nothing else. */
export interface History {
  readonly plots: readonly Plot[];
  readonly rounds: Round[];
  /** In the order in which they ended. */
  readonly calls: Call[];
  readonly watches: Watched[];
  readonly sightings: Sighting[];
  readonly backups: BackedUp[];
}

/** A directory with its own clients. No zone begins below it, so its nodes share one policy. */
export interface Plot {
  readonly root: string;
  /**
   * `full` uses every kind of node. The others allow changes that some data rules out: `plain` has
   * only persistent nodes, `counter` only a counter, and `sparse` is empty most of the time.
   */
  readonly use: "full" | "plain" | "counter" | "sparse";
  /** Whether its zone never changes. */
  readonly isBystander: boolean;
}

/** A stretch of virtual time. `toMs` is Infinity while it lasts. */
export interface Span {
  readonly fromMs: number;
  toMs: number;
}

/** The zones, as `zones.list` returns them. */
export type Table = readonly ZoneSettings[];

/** Up to two concurrent changes and their faults, between two moments of rest. */
export interface Round extends Span {
  readonly before: Table;
  after: Table;
  readonly changes: Change[];
  /** From the first injected fault until the platform must have recovered. */
  fault?: Span;
}

/** What an operator asks for. */
export type Intent = { readonly prefix: string } & (
  | { readonly way: "put"; readonly settings: ZoneChange }
  | { readonly way: "remove" }
  | { readonly way: "move"; readonly to: string }
  | { readonly way: "takeover"; readonly lost: string }
  /** A direct write of the table, which replaces one entry or leaves it out. */
  | { readonly way: "write"; readonly entry: ZoneSettings | undefined }
  /** A restore of the table with which the run began. */
  | { readonly way: "restore" }
);

/** How a request ended. */
export interface Ending {
  /** "ok" or an error code. The request of a caller that died is UNKNOWN. */
  readonly outcome: string;
  readonly message?: string;
  /** The code of the error that left an UNKNOWN outcome in doubt. */
  readonly cause?: string;
}

/** An intent and its outcome. */
export type Change = Intent & Ending & { readonly hasDied?: boolean };

/** A node, as an answer showed it. */
export interface Seen {
  readonly path: string;
  readonly value: string;
  readonly version: number;
  readonly revision: number;
}

/** What a client asks for. */
export interface Request {
  /**
   * `read` is strict. `list` and `count` read a plot and its counter at rest. `trespass` is a write
   * that an ACL forbids. `session`, `watch` and `backup` record the errors that end those.
   */
  readonly verb:
    | ("create" | "set" | "delete" | "read" | "list" | "add" | "count" | "trespass")
    | ("lock" | "unlock" | "session" | "close" | "watch" | "backup" | "restore");
  readonly path: string;
  /** The value to write. No two writes have the same. */
  readonly value?: string;
  readonly mode?: "sequential" | "ephemeral" | "ttl" | "guarded" | "strict" | undefined;
}

/** What a successful call returned. */
export interface Answer {
  /** The path of a created node, with its sequence number. */
  readonly path?: string;
  readonly nodes?: readonly Seen[];
  /** A counter's value, or a fencing token. */
  readonly number?: number;
  /** Whether another client still held the lock. */
  readonly isShared?: boolean;
  /** The cluster that answered. It only narrows what a takeover may lose. */
  readonly cluster?: string;
}

/** A finished request. */
export interface Call extends Request, Omit<Answer, "path">, Ending, Span {
  /** The plot's root. */
  readonly root: string;
  /** The client's region. */
  readonly region: string;
}

/** What a recursive watch reported, from `ready` until it ended. */
export interface Watched extends Span {
  readonly name: string;
  readonly root: string;
  /** The zones that the watch has named as left out. */
  readonly omitted: readonly string[];
  readonly events: (Pick<Told, "kind" | "path" | "data"> & { readonly maybeSeen?: boolean })[];
}

/** Values of a plot on a server's disk, at the end of a round. */
export interface Sighting {
  readonly root: string;
  readonly node: string;
  readonly region: string;
  readonly isWitness: boolean;
  /** Indexes of the rounds in which the values were written, and found. */
  readonly writtenIn: number;
  readonly foundIn: number;
}

/** A plot's persistent values by path, in a backup of the final state or after its restore. */
interface BackedUp {
  readonly root: string;
  readonly source: string;
  readonly values: ReadonlyMap<string, string>;
}

/** The lifetime of nodes with a TTL. */
export const ttlMs = 10_000;

/** Begins every value that is written to a plot in a round, so that disks can be searched. */
export function markOf(root: string, round: number): string {
  return `mark:${root}:${round}:`;
}
