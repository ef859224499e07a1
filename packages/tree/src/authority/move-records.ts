import { joinPath } from "@meridian/zones";

/** The node with the addresses of a root's former backends, one on each line. */
export function formerBackendsPath(root: string): string {
  return joinPath(root, "%!backends");
}

/** The node with the state of a migration into a target. No etcd key maps to its name. */
export function migrationRecordPath(target: string): string {
  return joinPath(target, "%migration");
}
