/** What tests of whole ports and files need of the parsers, as `@meridian/backup/parsers`. */
export { digestOf, type Manifest } from "../src/archive/format.ts";
export { BoltReader, ensure, SnapshotDamage } from "../src/etcd/bolt-reader.ts";
export { OpenFile } from "../src/etcd/open-file.ts";
export { packingOf } from "../src/etcd/packings.ts";
export { contentIn } from "../src/etcd/snapshot-content.ts";
export { MemoryStore } from "./memory-store.ts";
