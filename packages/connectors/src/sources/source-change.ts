import type { CopiedNode } from "./copied-node.ts";

/** A node in the change stream of another system. */
export interface SourceNode extends CopiedNode {
  /** ZooKeeper: the number that the next sequential child gets. */
  readonly nextSequence?: number;
}

/** All nodes of a source. Replaces all earlier events. */
export interface Snapshot {
  readonly kind: "whole";
  readonly nodes: readonly SourceNode[];
  /** Set if the source may have hidden nodes without saying so: the cause and the remedy. */
  readonly incomplete?: string;
}

/** An event from a followed system, delivered in source order. */
export type SourceEvent =
  | Snapshot
  /** The present state of nodes that changed, and the paths of nodes that are gone. */
  | {
      readonly kind: "changes";
      readonly nodes: readonly SourceNode[];
      readonly gone: readonly string[];
    }
  /** The stream has caught up with the source as of its last response. */
  | { readonly kind: "current" };
