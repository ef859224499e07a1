export type { RestoreSource } from "./data/restored-data.ts";
export { restoreConfigured, startConfigured } from "./node/configured-node.ts";
export { type RunningNode, startNode } from "./node/start-node.ts";
