import type { BackendNode } from "../backend.ts";
import { type KeptNodes, pathFingerprint } from "../kept-nodes.ts";
import { oversize, type OwnNode, type OwnNodes } from "../own-nodes.ts";
import type { PathBacklog } from "./backlog.ts";
import type { MergeBase } from "./merge-base.ts";

/**
 * Indicates which side has the correct state of a node. "conflict" means the tree wins, and the
 * value written by the backend's clients goes to the journal. "anew" means the backend wins,
 * because the node was deleted and recreated.
 */
export type Verdict = "same" | "ours" | "theirs" | "conflict" | "anew";

const ownersSide = { meridian: "ours", native: "theirs", none: undefined } as const;

/** Compares the nodes of a backend with the tree, based on the changes since their common state. */
export class BackendComparison {
  readonly #own: OwnNodes;
  readonly #base: MergeBase;
  readonly #backlog: PathBacklog;
  readonly #kept: KeptNodes;

  constructor(own: OwnNodes, base: MergeBase, backlog: PathBacklog, kept: KeptNodes) {
    this.#own = own;
    this.#base = base;
    this.#backlog = backlog;
    this.#kept = kept;
  }

  /** Decides which side wins for a node that the backend has. */
  present(node: BackendNode): Verdict {
    const { path } = node;
    const own = this.#own.at(path);
    const owner = this.#own.ownerOf(own);
    if (this.#own.isSame(path, node)) return this.#verdictOnEqual(own, node);
    // The node has outlived its session.
    if (node.owner === "meridian" && owner !== "meridian") return "ours";
    const { rule, revision, written, hasNoOwners } = this.#base;
    if (rule === "first") return "theirs";
    if (node.revision > revision && node.revision !== written) {
      return rule === "merge" && this.#hasChanged(own, node) ? "conflict" : "theirs";
    }
    // An earlier release copied ephemeral nodes as persistent ones, in both directions.
    const owned = typeof node.owner === "object" ? "theirs" : ownersSide[owner];
    if (hasNoOwners && owned !== undefined) return owned;
    return rule === "merge" || this.#isAhead(path) ? "ours" : "theirs";
  }

  /** Decides which side wins for a node that only the tree has. */
  absent(path: string): Verdict {
    const own = this.#own.at(path);
    if (own === undefined || this.#kept.foreignAt(path) !== undefined) return "same";
    const owner = this.#own.ownerOf(own);
    if (owner === "native") return "theirs";
    const { rule, index } = this.#base;
    if (rule === "first" || this.#isRefused(path)) return "ours";
    if (rule === "decides") return "theirs";
    if (index === 0 || own.stat.czxid > index || owner === "meridian") return "ours";
    return own.stat.mzxid > index || this.#backlog.has(path) ? "conflict" : "theirs";
  }

  /** Decides about a node with an equal value, which the authority's clients may have rewritten. */
  #verdictOnEqual(own: OwnNode | undefined, node: BackendNode): Verdict {
    const { rule, revision, written, isRecorded } = this.#base;
    if (rule === "merge" || node.revision <= revision) return "same";
    // A lock contender that has queued again must not keep its earlier position.
    const isQueued = typeof node.owner === "object" && !this.#own.backend.isTree;
    if (rule === "decides" && isQueued && isRecorded && node.created > revision) return "anew";
    const isAhead = node.revision !== written && (node.version ?? 0) > (own?.stat.version ?? 0);
    return isAhead ? "theirs" : "same";
  }

  #hasChanged(own: OwnNode | undefined, node: BackendNode): boolean {
    const base = this.#base;
    const { path, created } = node;
    if (this.#isAhead(path)) return true;
    if (own === undefined) return created <= base.revision || base.mayHaveHad(node);
    return own.stat.mzxid > base.index || this.#own.ownerOf(own) === "meridian";
  }

  /** Whether the tree is known to have a change that never reached the backend. */
  #isAhead(path: string): boolean {
    return this.#backlog.has(path) || this.#isRefused(path);
  }

  #isRefused(path: string): boolean {
    const { refused, hasNoOwners } = this.#base;
    if (refused.size > 0 && refused.has(pathFingerprint(path))) return true;
    // The notes of an earlier release list no refusals.
    return hasNoOwners && oversize(this.#own.backend, this.#own.writeOf(path)) !== undefined;
  }
}
