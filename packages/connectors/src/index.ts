export type { Snapshot, SourceEvent, SourceNode } from "./source-events.ts";
export { followSystem, snapshotOf, startOf, systemAt } from "./systems.ts";
export { capabilitiesOf } from "./capabilities.ts";
export { surveySystem } from "./survey.ts";
export { SilentSourceError } from "./source-events.ts";
