export { backupAgentsOf } from "./deployment/backup/agent.ts";
export {
  type Fleet,
  type FleetNode,
  hostsOf,
  nodeConfig,
  parseFleet,
  readFleet,
  readFleetText,
  startingConfig,
  warningsOf,
} from "./deployment/fleet.ts";
export { fleetSchema, passedKeys } from "./deployment/fleet-schema.ts";
