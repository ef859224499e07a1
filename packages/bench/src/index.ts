export { compare } from "./comparison/comparison.ts";
export { etcdProgram, findEtcd } from "./peers/etcd-program.ts";
export { askZookeeper, stateOf as zookeeperStateOf } from "./peers/four-letter-word.ts";
export { PeerServer } from "./peers/peer-server.ts";
export {
  java,
  javac,
  missingOfZookeeper,
  zookeeperClassPath,
  zookeeperInstallation,
} from "./peers/zookeeper-programs.ts";
export { etcdArguments, etcdPorts } from "./peers/etcd-settings.ts";
export {
  configText,
  portsOf as zookeeperPorts,
  serverArguments as zookeeperArguments,
  zookeeperConfig,
} from "./peers/zookeeper-settings.ts";
export { programs } from "./programs.ts";
export { compareFailovers, failoverColumns } from "./failover/comparison.ts";
export { failoverRows } from "./failover/rows.ts";
export { compareRegions, missingForRegions } from "./regions/comparison.ts";
export { type Column, columns as regionColumns } from "./regions/deployment.ts";
export {
  embedRegions,
  failoverMarkdownOf,
  failoverMarkers,
  regionCaveatsOf,
  regionCellsOf,
  regionMarkdownOf,
  regionMarkers,
  type RegionReport,
} from "./regions/report.ts";
export { eventDelaysMs } from "./regions/measurement.ts";
export { sites as regionSites } from "./regions/geography.ts";
export { farDeployment, meridianDeployment } from "./regions/meridian-deployment.ts";
export { etcdDeployment, zookeeperDeployment } from "./regions/peer-deployments.ts";
export { Testbed } from "./regions/testbed.ts";
export { regionRows } from "./regions/rows.ts";
export { caveatsOf } from "./report/caveats.ts";
export { cellsOf, columnsOf, figure } from "./report/figure.ts";
export {
  beginMarker,
  embed,
  endMarker,
  hasMarkers,
  isMarked,
  type Markers,
  markdownOf,
  replaceMarked,
  tableOf,
} from "./report/markdown.ts";
export { reportOf, type Report } from "./report/report.ts";
export { sectionsOf } from "./report/sections.ts";
export type { Row } from "./row.ts";
export { rows } from "./rows.ts";
export { runLoad, type LoadProgress, type LoadRunResult } from "./run/load-run.ts";
export { type Mix, parseMix } from "./run/mix.ts";
export { startersOf } from "./starters.ts";
export type { Starter } from "./system.ts";
export { builtRouter, PacketNetwork, whyNoPacketNetwork } from "./wan/packet-network.ts";
