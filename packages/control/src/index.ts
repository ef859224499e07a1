export { TableWriter } from "./handover/table-writer.ts";
export { PlatformWork } from "./platform/platform-work.ts";
export { storeFacts } from "./stores/store-facts.ts";
export { measureStore } from "./stores/store-messages.ts";
export { type StoreUse, StoreUses } from "./stores/store-uses.ts";
