import { addHash, finishHash, type Hash, hashNumber, hashText, newHash } from "../nodes/hash.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { cversionAfter } from "../nodes/sequence-numbers.ts";
import type { BackendPosition, Decided } from "./decided.ts";
import { type Gap, gapIn } from "./gaps.ts";
import { type Jumps, jumpsAbove } from "./jumps.ts";
import { Numberings } from "./numbering.ts";

/** The replicated state of a root that has backends. */
export interface RootAuthority extends BackendPosition {
  /** The encoded authority record, opaque to the tree; "" until it is first recorded. */
  readonly record: string;
}

/**
 * Tracks the roots in a cluster that have or once had backends, and the revisions that doors
 * report.
 */
export class Authorities {
  /** The points at which the revisions reported by doors jump past those of other systems. */
  jumps: Jumps = [];
  /** The gaps in the imports from backends. A new gap replaces the list. */
  gaps: readonly Gap[] = [];
  /** How the mirrored clusters number their changes. */
  readonly numberings: Numberings = new Numberings();
  readonly #roots = new Map<string, RootAuthority>();

  get all(): readonly RootAuthority[] {
    return [...this.#roots.values()];
  }

  get(root: string): RootAuthority | undefined {
    return this.#roots.get(root);
  }

  restore({ root, record, number, revision }: RootAuthority): void {
    this.#roots.set(root, { root, record, number, revision });
    const gap = gapIn(root, record);
    if (gap !== undefined) this.addGap(gap);
  }

  /** Lists a gap, unless it is known. Only an edge calls this outside of a command. */
  addGap(gap: Gap): void {
    if (this.gaps.some(({ path, index }) => path === gap.path && index === gap.index)) return;
    this.gaps = [...this.gaps.filter(({ path }) => path !== gap.path), gap];
  }

  /** Replaces the record of a root. If the store changes, the revisions are reset. */
  govern(root: string, record: string, isNewEpoch: boolean): void {
    const { number = 0, revision = 0 } = this.#roots.get(root) ?? {};
    this.restore({ root, record, number, revision: isNewEpoch ? 0 : revision });
  }

  /** Records a command that a backend has committed, after it has been applied at `index`. */
  advance({ root, number, revision, sequences }: Decided, index: number, nodes: NodeStore): void {
    this.raise(index, revision);
    const known = this.#roots.get(root) ?? { root, record: "", number, revision };
    // A restored backend resumes from an earlier revision. A revision of 0 means none.
    this.restore({
      ...known,
      number: Math.max(number, known.number),
      revision: revision === 0 ? known.revision : revision,
    });
    for (const { path, next } of sequences) {
      const node = nodes.get(path);
      if (node === undefined || node.nextSequence >= next) continue;
      nodes.touch(node);
      node.cversion = cversionAfter(node.cversion, next - node.nextSequence);
      node.nextSequence = next;
    }
  }

  /** Makes doors report revisions above `revision` for the entry at `index` and all later ones. */
  raise(index: number, revision: number): void {
    this.jumps = jumpsAbove(this.jumps, index, revision);
  }

  /** Sum of the hashes of all roots, jumps and numberings, for the digest of a replica. */
  hash(): Hash {
    const sum = this.numberings.hash();
    for (const { root, record, number, revision } of this.#roots.values()) {
      const hash = newHash();
      hashText(hash, root);
      hashText(hash, record);
      hashNumber(hash, number);
      hashNumber(hash, revision);
      finishHash(hash);
      addHash(sum, hash);
    }
    for (const { index, offset } of this.jumps) {
      const hash = newHash();
      hashNumber(hash, index);
      hashNumber(hash, offset);
      finishHash(hash);
      addHash(sum, hash);
    }
    return sum;
  }
}
