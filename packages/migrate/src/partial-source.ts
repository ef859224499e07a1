import type { Snapshot } from "@meridian/connectors";

import { MigrationError } from "./migration-error.ts";

/**
 * Guards a step that takes a snapshot for all of the source. A wrong prefix, a wiped server and
 * missing permissions all look like an empty source. `outcome` describes the skipped work in the
 * error message.
 * @throws {MigrationError} CONFLICT if the snapshot is empty, or may be incomplete.
 */
export function refusePartial({ nodes, incomplete }: Snapshot, to: string, outcome: string): void {
  // A ZooKeeper snapshot always contains the root.
  const isEmpty = nodes.every(({ path, data }) => path === to && data.byteLength === 0);
  const reason = isEmpty ? "the source is empty: check its address and --auth" : incomplete;
  if (reason !== undefined) throw new MigrationError("CONFLICT", `${outcome}, because ${reason}`);
}
