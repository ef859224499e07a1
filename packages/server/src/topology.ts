export { defaultZones, zonesOwnedBy } from "./config/default-zones.ts";
export { regionalRoot } from "./config/door-roots.ts";
export { clusterOf, type Role, type TierName, tierOf } from "./config/role.ts";
export { baseName } from "@meridian/wire/member-name";
export {
  addressOf,
  formatTopology,
  parseTopology,
  readTopology,
  regionsOf,
  type Topology,
  type TopologyNode,
} from "./config/topology.ts";
export { usualStorePorts } from "./config/port-range.ts";
