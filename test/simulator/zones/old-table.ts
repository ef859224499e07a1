import { stamped } from "@meridian/serving";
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
