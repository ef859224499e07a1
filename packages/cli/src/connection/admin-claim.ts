import type { Command } from "commander";

/** The commands that copy whole subtrees, also those that etcd's authentication closes. */
const copying = new Set(["backup", "import", "migrate", "store"]);

let isClaimed = false;

/** Decides by the command that runs whether it claims to be an admin's. */
export function chooseClaim(command: Command): void {
  let top = command;
  while (top.parent?.parent) top = top.parent;
  isClaimed = copying.has(top.name());
}

/** Whether this command counts as an admin's where the platform cannot tell who calls. */
export function claimsAdmin(): boolean {
  return isClaimed;
}
