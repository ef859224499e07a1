// The procedures that the SDK and the servers' admin API share. Each is a series of operations on a
// `PlainTree`. Nothing here opens a connection or a session.
export { createBody, multiBody, setBody, versionNumber } from "./operations/draft.ts";
export type { PlainList, PlainTree } from "./operations/plain-tree.ts";
export { regionOfReceipt } from "./operations/receipt.ts";
export { multiError } from "./operations/result.ts";
export { type HomeRecord, HomeRegistry } from "./recipes/homes/home-registry.ts";
export { restoreLoss } from "./recipes/shared-values/restore-loss.ts";
