import { joinPath } from "@meridian/zones";
import type { Znode } from "../nodes/znode.ts";

/** The node with the addresses of a root's former backends, one on each line. */
export function formerBackendsPath(root: string): string {
  return joinPath(root, "%!backends");
}

/** The node with the state of a migration into a target. No etcd key maps to its name. */
export function migrationRecordPath(target: string): string {
  return joinPath(target, "%migration");
}

const migrationSuffix = migrationRecordPath("/");
const backendsSuffix = formerBackendsPath("/");
/** How every release begins the record of a migration. An application's znode may have its name. */
const migrationStart = '{"format":1,"source":';

/** A znode, or its creation. `data` is read only if the name is that of a record. */
interface Named {
  readonly path: string;
  readonly data: Uint8Array;
}

/** Whether a znode records a migration or former backends, and so is no data of an application. */
export function isMoveRecord(node: Named): boolean {
  return node.path.endsWith(backendsSuffix) || isMigrationRecord(node, migrationStart);
}

/** Whether a znode records a migration from ZooKeeper. */
export function isZookeeperRecord(node: Named): boolean {
  return isMigrationRecord(node, `${migrationStart}"zookeeper:`);
}

function isMigrationRecord(node: Named, start: string): boolean {
  if (!node.path.endsWith(migrationSuffix)) return false;
  const { data } = node;
  return start.split("").every((letter, at) => data[at] === letter.charCodeAt(0));
}

/** The records among a znode's children. */
export function recordsOf(node: Znode | undefined): readonly Znode[] {
  if (node?.children === undefined) return [];
  const { path, children } = node;
  const named = [migrationRecordPath(path), formerBackendsPath(path)];
  return named.flatMap((it) => children.get(it) ?? []).filter(isMoveRecord);
}
