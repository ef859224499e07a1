export { consulBackend } from "./backends/consul-backend.ts";
export { etcdBackend } from "./backends/etcd-backend.ts";
export type { BackendOptions } from "./backends/note.ts";
export { zookeeperBackend } from "./backends/zookeeper-backend.ts";
export { type ConsulSource, followConsul, readConsul } from "./sources/consul-source.ts";
export type { CopiedNode, OnRead } from "./sources/copied-node.ts";
export { type EtcdSource, followEtcd, pathsOf, readEtcd } from "./sources/etcd-source.ts";
export type { SourceEvent, SourceNode } from "./sources/source-change.ts";
export type { SourcePlace, SourceTls } from "./sources/source-place.ts";
export {
  followZookeeper,
  readZookeeper,
  type ZookeeperSource,
} from "./sources/zookeeper-source.ts";
export { readSource, startOf, systemAt } from "./systems.ts";
