/** Servers for the tests of other packages, as `@meridian/doors/harness`. */
export { isInstalled, startEtcd } from "./etcd/support/real-etcd.ts";
export { openZookeeperDoors } from "./support/live-zookeeper.ts";
