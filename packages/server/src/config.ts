export {
  type DoorsConfig,
  type Member,
  type NodeConfig,
  parseNodeConfig,
  readNodeConfig,
  type ZoneConfig,
} from "./config/node-config.ts";
export { failbackSchema } from "./config/group-rules.ts";
export { filePath, pathSchema } from "./config/path-schema.ts";
export { missingChoices } from "./config/safety/choices.ts";
export { hasSecureMetrics } from "./config/safety/exposure.ts";
export { literalPlaceholders } from "./config/safety/placeholders.ts";
export { startFaults } from "./config/safety/start-faults.ts";
export { type PlatformNames, unmatchedNames } from "./config/safety/unmatched-names.ts";
export { doorMistakes } from "./config/safety/door-mistakes.ts";
export { zoneMistakes } from "./config/safety/zone-mistakes.ts";
export { mayBeEmpty, nodeConfigSchema } from "./config/schema.ts";
export type { BackendConfig, BackendPolicy, Limits } from "./config/settings.ts";
export { singleNode, type SingleNodeOptions } from "./config/single-node.ts";
export { backendSchema } from "./config/backend-schema.ts";
export { defaultZones } from "./config/default-zones.ts";
export { storeTlsFiles } from "./config/store-tls-files.ts";
export { unappliedStores, unappliedZones } from "./config/unapplied.ts";
export { timingOf } from "./config/timing.ts";
export { allowsPort, portRange } from "./config/port-range.ts";
export { settingDigests } from "./config/setting-digests.ts";
export { homeOfStore, storeFaults } from "./config/store-rules.ts";
export { desiredStores } from "./config/desired-store.ts";
export { doorlessHome, homesWithoutDoor, storesMax } from "@meridian/tree";
