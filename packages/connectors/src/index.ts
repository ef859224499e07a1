export type { CopiedNode, OnRead } from "./sources/copied-node.ts";
export type { Snapshot, SourceEvent, SourceNode } from "./sources/source-change.ts";
export { followSystem, snapshotOf, startOf, systemAt } from "./systems.ts";
