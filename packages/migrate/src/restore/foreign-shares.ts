import type { NodeRecord, RestoreResult } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { layoutOf, nameOf, parentOf, shell, typeOfValue, zonesPath } from "@meridian/zones";
import { tableOf } from "./zones.ts";

/** The most counters that a refusal names. */
const namedMax = 100;

/**
 * Withholds the shares of a counter that regions of another platform have written, where the
 * counter's zone keeps it in one znode. A reader knows a share by its region's name, so it would
 * take these for plain znodes, and read 0.
 */
export async function withoutForeignShares(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<{ readonly nodes: readonly NodeRecord[]; readonly refused: RestoreResult["refused"] }> {
  const { exactOf } = await import("@meridian/backup");
  const shares = nodes.filter((node) => {
    const name = nameOf(node.path);
    if (exactOf(node).stamp?.region !== name || meridian.regions.names.includes(name)) return false;
    return typeOfValue(Buffer.from(node.data ?? "", "base64").toString()) === "counter";
  });
  if (shares.length === 0) return { nodes, refused: [] };
  const table = tableOf((await meridian.get(zonesPath, { consistency: "eventual" })).text);
  const hidden = new Set(shares.filter(({ path }) => layoutOf(table.ownership(path)) === "whole"));
  const roots = new Set([...hidden].map(({ path }) => parentOf(path)));
  const refused = [...roots].slice(0, namedMax).map((path, place) => {
    const others = place === namedMax - 1 ? roots.size - namedMax : 0;
    const reason =
      `skipped${others === 0 ? "" : ` with ${others} more`}: the counter would read 0, because ` +
      "the backup has it in child znodes. Delete it, run " +
      shell`\`meridian zone put ${path} --consistency eventual --conflict lww\`, and restore again`;
    return { path, reason };
  });
  return { nodes: nodes.filter((node) => !hidden.has(node)), refused };
}
