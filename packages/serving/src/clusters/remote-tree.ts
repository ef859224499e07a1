import {
  Consistency,
  type Encodable,
  type IMultiOperation,
  type INode,
  type IWriteIdentity,
  type IZoneDigest,
  MeridianError,
  type MeridianErrorCode,
} from "@meridian/wire";
import type { OtherClusters } from "./other-clusters.ts";

/** Errors caused by the operation itself rather than by the node that served it. */
const final = new Set<MeridianErrorCode>([
  "NO_NODE",
  "NODE_EXISTS",
  "BAD_VERSION",
  "NOT_EMPTY",
  "NO_CHILDREN_FOR_EPHEMERALS",
  "BAD_PATH",
  "BAD_ARGUMENTS",
  "TOO_LARGE",
  "QUOTA_EXCEEDED",
  "PERMISSION_DENIED",
  "RESIDENCY_DENIED",
  "UNSUPPORTED",
]);

/** Whether an error is definitive, so that a retry would fail the same way. */
export function isFinal(error: unknown): error is MeridianError {
  return error instanceof MeridianError && final.has(error.code);
}

/** The tree of a cluster, as a node reads and writes it for its own work. */
export class RemoteTree {
  readonly #others: OtherClusters;
  readonly #cluster: string;

  constructor(others: OtherClusters, cluster: string) {
    this.#others = others;
    this.#cluster = cluster;
  }

  /** Reads a znode. Returns undefined if it does not exist. */
  async read(
    path: string,
    consistency: Consistency = Consistency.STRICT,
  ): Promise<INode | undefined> {
    try {
      const request = { get: { path }, consistency };
      return (await this.#others.execute(this.#cluster, request)).response?.node;
    } catch (error) {
      if (error instanceof MeridianError && error.code === "NO_NODE") return undefined;
      throw error;
    }
  }

  /** Fetches the owner's digest of the zone that contains `path`. */
  async digest(path: string): Promise<IZoneDigest | undefined> {
    const request = { zoneDigest: { path }, consistency: Consistency.STRICT };
    return (await this.#others.execute(this.#cluster, request)).response?.zoneDigest;
  }

  /**
   * Asks for a write that this cluster may have applied. If it has not, it never will, and the
   * caller may settle its copy. Asking again gives the same answer.
   */
  async claim(identity: Encodable<IWriteIdentity>): Promise<"claimed" | "applied" | "forgotten"> {
    try {
      await this.#others.execute(this.#cluster, { claimWrite: identity });
      return "claimed";
    } catch (error) {
      const code = error instanceof MeridianError ? error.code : undefined;
      if (code !== "NODE_EXISTS" && code !== "NO_NODE") throw error;
      return code === "NODE_EXISTS" ? "applied" : "forgotten";
    }
  }

  /** Applies operations atomically. Rejects with UNKNOWN or DEADLINE if it may have done so. */
  async write(operations: readonly Encodable<IMultiOperation>[]): Promise<void> {
    await this.#others.execute(this.#cluster, { multi: { operations } });
  }
}
