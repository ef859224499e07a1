import { createHash } from "node:crypto";

import type { Log } from "@meridian/serving";
import { parentOf } from "@meridian/tree";

/** Maximum number of nodes in a status report. */
export const listedMax = 500;
/**
 * Maximum number of refused nodes. The note lists each one, and must fit alongside the largest
 * value.
 */
const refusedMax = 200;
const foreignMax = 100_000;

/**
 * Tracks the nodes that are not known to be equal in the tree and in a backend. A connected backend
 * without such nodes is faithful.
 */
export class KeptNodes {
  readonly #log: Log;
  /** Maps each path whose change the backend refused to the reason. */
  readonly #refused = new Map<string, string>();
  /** Maps each backend node that is missing or outdated in the tree to the reason. */
  readonly #foreign = new Map<string, string>();
  /** The kept nodes that cannot be read, and whose descendants are therefore unknown. */
  readonly #unreadable = new Set<string>();
  /** Maps each node that may be written, but whose ACL is not known to be equal, to the reason. */
  readonly #doubted = new Map<string, string>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** A bounded list of the kept nodes' paths and reasons. */
  get listed(): readonly { readonly path: string; readonly reason: string }[] {
    const listed = [];
    for (const reasons of [this.#refused, this.#foreign, this.#doubted]) {
      for (const [path, reason] of reasons) {
        if (listed.push({ path, reason }) === listedMax) return listed;
      }
    }
    return listed;
  }

  /** Fingerprints of the paths whose latest change is missing from the backend. */
  get refused(): readonly string[] {
    return [...this.#refused.keys()].map(pathFingerprint);
  }

  /**
   * Returns the reason the tree does not reflect the backend's state at a path, or undefined if it
   * does.
   */
  foreignAt(path: string): string | undefined {
    if (this.#foreign.size === 0) return undefined;
    for (let at = parentOf(path); at !== "/"; at = parentOf(at)) {
      if (this.#unreadable.has(at)) return `is below ${at}, which ${this.#foreign.get(at)}`;
    }
    return this.#foreign.get(path);
  }

  /**
   * Records a backend node that cannot be imported.
   * @throws {Error} if there are too many to track.
   */
  keep(path: string, reason: string, isUnreadable = false): void {
    this.#add(this.#foreign, foreignMax, path, reason);
    if (isUnreadable) this.#unreadable.add(path);
  }

  /**
   * Records a node whose change the backend refused.
   * @throws {Error} if there are too many to track.
   */
  refuse(path: string, reason: string): void {
    this.#add(this.#refused, refusedMax, path, reason);
  }

  /** Records why a node is in doubt. Without a reason, it no longer is. */
  doubt(path: string, reason: string | undefined): void {
    if (reason === undefined) this.#doubted.delete(path);
    else this.#add(this.#doubted, Infinity, path, reason);
  }

  /** Removes a node once both sides agree on it again. */
  forget(path: string): void {
    this.#refused.delete(path);
    this.#foreign.delete(path);
    this.#unreadable.delete(path);
  }

  #add(reasons: Map<string, string>, max: number, path: string, reason: string): void {
    if (!reasons.has(path)) {
      if (reasons.size >= max) {
        throw new Error(`more than ${max} znodes cannot be copied; for example, ${path} ${reason}`);
      }
      if (reasons.size < listedMax) {
        this.#log.warn({ path, reason }, "a znode differs from its copy in the backend");
      }
    }
    reasons.set(path, reason);
  }
}

/** The fingerprint of a path in a note: eight bytes of a hash, encoded in 11 characters. */
export function pathFingerprint(path: string): string {
  return createHash("sha256").update(path).digest().subarray(0, 8).toString("base64url");
}
