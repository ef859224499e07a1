export { AutoCompactor } from "./etcd/compaction/auto-compactor.ts";
export { EtcdDoor } from "./etcd/door.ts";
export { RelayHost } from "./etcd/forwarding/relay-host.ts";
export { loadMethods as etcdMethods, type Method as EtcdMethod } from "./etcd/protocol/protocol.ts";
export type { Visitor } from "./node/access.ts";
export type { PlatformView } from "./node/clusters.ts";
export { OwnNode } from "./node/own-node.ts";
export { ZookeeperDoor, type ZookeeperDoorOptions } from "./zookeeper/door.ts";
export { mirrorTest } from "./node/mirror-test.ts";
