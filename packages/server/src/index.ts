export type { RestoreRequest } from "./node/restored-node.ts";
export { startConfigured, startRestored } from "./node/configured-node.ts";
export { StartError } from "./node/start-failure.ts";
export { type RunningNode, startNode } from "./node/start-node.ts";
export { recoverByForce, type Recovery } from "./data/forced-recovery.ts";
export { unsealLines } from "./data/divergence-file.ts";
export { timingOf } from "./config/timing.ts";
export { limitsOf } from "./node/tier-options.ts";
