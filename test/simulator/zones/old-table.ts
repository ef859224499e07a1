import { stamped, storedEntries } from "@meridian/serving";
import { zonesPath } from "@meridian/tree";
import type { Stage } from "../writers/stage.ts";

/** Puts a zone table into the log as it is, as a client of an old release could. */
export async function writeOldTable(stage: Stage, zones: readonly object[]): Promise<void> {
  const { replica, tree, clock } = await stage.group("global").led();
  const { version } = tree.zones();
  const data = stamped(Buffer.from(JSON.stringify(zones)), tree.holding.zones);
  const operation = { kind: "set", path: zonesPath, data, version } as const;
  const timeMs = Math.floor(clock.wallMs());
  replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs, operation });
  await stage.scene.until("the table is applied", () => tree.zones().version > version);
}

/** Adds a zone to the table as an old release could, and waits until all clusters have it. */
export async function addOldZone(stage: Stage, zone: object): Promise<void> {
  const { tree } = await stage.group("global").led();
  await writeOldTable(stage, [...storedEntries(tree), zone]);
  await stage.scene.run(2_000);
}

/** Creates the znode of a table, such as the quotas, as a client of an old release could. */
export async function createOldTable(stage: Stage, path: string, table: object): Promise<void> {
  const { replica, tree, clock } = await stage.group("global").led();
  const data = Buffer.from(JSON.stringify(table));
  const shape = { mode: "persistent", ttlMs: 0, parents: false } as const;
  const operation = { kind: "create", path, data, ...shape } as const;
  const timeMs = Math.floor(clock.wallMs());
  replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs, operation });
  await stage.scene.until("the table is applied", () => tree.get(path) !== undefined);
}
