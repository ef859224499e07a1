import { createHash } from "node:crypto";

/** A node's path and data. The data is undefined if the node does not exist. */
export interface SeenNode {
  readonly path: string;
  readonly data: Uint8Array | undefined;
}

/** Maximum fingerprints in a note, which makes it about 4 KiB. */
export const seenMax = 300;

/**
 * Local changes after a note's index that the backend has already had, because they were imported
 * from it or written to it.
 *
 * Suppose an external client creates a key in the backend, this cluster imports it, and the client
 * deletes it. If the leader fails now, the next one finds a new local node that the backend lacks.
 * Without the fingerprint, it would mistake the node for a local write and restore the key.
 */
export class SeenNodes {
  /** Fingerprints by path. Those read from a note have no known path and are their own keys. */
  readonly #prints: ReadonlyMap<string, string>;
  readonly #all: ReadonlySet<string>;

  private constructor(prints: ReadonlyMap<string, string>) {
    this.#prints = prints;
    this.#all = new Set(prints.values());
  }

  /** Builds the set from a note's fingerprints. */
  static named(fingerprints: readonly string[] = []): SeenNodes {
    return new SeenNodes(new Map(fingerprints.map((print) => [print, print])));
  }

  /** The fingerprints to store in a note. */
  get fingerprints(): readonly string[] {
    return [...this.#all];
  }

  has({ path, data }: SeenNode): boolean {
    return this.#all.size > 0 && this.#all.has(fingerprint({ path, data }));
  }

  /**
   * Returns a copy extended by the nodes about to be imported (`taken`) and those written with the
   * note. Beyond `seenMax`, written nodes are dropped first.
   */
  with(taken: readonly SeenNode[], written: readonly SeenNode[]): SeenNodes {
    const prints = new Map(taken.map((node) => [node.path, fingerprint(node)]));
    const latest = new Map(written.map((node) => [node.path, fingerprint(node)]));
    for (const [path, print] of [...this.#prints, ...latest]) {
      if (!prints.has(path)) prints.set(path, latest.get(path) ?? print);
    }
    return new SeenNodes(new Map([...prints].slice(0, seenMax)));
  }
}

/** Names a path in a note or a message, in a bounded size. */
export function pathFingerprint(path: string): string {
  return fingerprint({ path, data: undefined });
}

/** Eight bytes of a hash, in 11 characters. */
function fingerprint({ path, data }: SeenNode): string {
  const hash = createHash("sha256").update(path);
  // No path has this character.
  if (data !== undefined) hash.update("\0").update(data);
  return hash.digest().subarray(0, 8).toString("base64url");
}
