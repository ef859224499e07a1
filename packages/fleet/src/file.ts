export { type FleetNode, nodeConfig, parseFleet, readFleet } from "./deployment/fleet.ts";
