/** Test servers for other packages, exported as `@meridian/doors/harness`. */
export { identifierOf } from "@meridian/serving";
export { nodeOf } from "./etcd/support/door-node.ts";
export { isInstalled, startEtcd } from "./etcd/support/real-etcd.ts";
export { livePlatform } from "./support/live-platform.ts";
export { RawClient } from "./support/raw-zookeeper.ts";
export { openZookeeperDoors } from "./support/live-zookeeper.ts";
export { doorQueues, openBothDoors } from "./support/waiting-clients.ts";
export { servicesAt } from "./etcd/support/services.ts";
