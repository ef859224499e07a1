export type { RestoreSource } from "./data/restored-data.ts";
export { restoreConfigured, startConfigured } from "./node/configured-node.ts";
export { StartError } from "./node/start-failure.ts";
export { type RunningNode, startNode } from "./node/start-node.ts";
