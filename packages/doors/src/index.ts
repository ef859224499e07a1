export { consulBackend } from "./backends/consul-backend.ts";
export { etcdBackend } from "./backends/etcd-backend.ts";
export type { BackendOptions } from "./backends/note.ts";
export { zookeeperBackend } from "./backends/zookeeper-backend.ts";
export { EtcdDoor, type EtcdDoorOptions } from "./etcd/door.ts";
export { loadMethods as etcdMethods, type Method as EtcdMethod } from "./etcd/protocol/protocol.ts";
export type { NodeAccess, Visitor } from "./node/access.ts";
export { OwnerNode, type OwnerNodeOptions } from "./node/owner-node.ts";
export { OwnNode } from "./node/own-node.ts";
export type { CopiedNode, OnRead } from "./sources/copied-node.ts";
export { followConsul, readConsul, type ConsulSource } from "./sources/consul-source.ts";
export { followEtcd, pathsOf, readEtcd, type EtcdSource } from "./sources/etcd-source.ts";
export type { SourceEvent, SourceNode } from "./sources/source-change.ts";
export type { SourcePlace, SourceTls } from "./sources/source-place.ts";
export {
  followZookeeper,
  readZookeeper,
  type ZookeeperSource,
} from "./sources/zookeeper-source.ts";
export { ZookeeperDoor, type DoorClientView, type ZookeeperDoorOptions } from "./zookeeper/door.ts";
