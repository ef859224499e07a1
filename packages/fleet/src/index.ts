export type { FleetAccess } from "./access.ts";
export { startChecks } from "./checks.ts";
export { FleetError, type FleetErrorCode } from "./fleet-error.ts";
export { FleetObserver } from "./fleet-observer.ts";
