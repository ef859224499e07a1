import type { NodeRecord, RestoreResult } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { unlessMissing } from "@meridian/wire";
import { holdsValue, isPart, parentOf, typeOfValue, zonesPath } from "@meridian/zones";
import { tableOf } from "./zones.ts";

/**
 * Leaves out the roots that a restore would turn into a 0 or an empty value, although their
 * children may be the parts of a counter, a set or a map. Under the policy of a type, setting a
 * znode to no data stores the empty value, and readers would no longer look at its children.
 */
export async function keepingRootsUnset(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<{ readonly nodes: readonly NodeRecord[]; readonly refused: RestoreResult["refused"] }> {
  const blank = new Set(nodes.flatMap(({ path, data = "" }) => (data === "" ? path : [])));
  const children = nodes.filter(({ path }) => !blank.has(path) && blank.has(parentOf(path)));
  if (children.length === 0) return { nodes, refused: [] };
  const policies = new Map<string, string>();
  const table = tableOf((await meridian.get(zonesPath, { consistency: "eventual" })).text);
  for (const { path, data = "" } of children) {
    const { consistency, conflict } = table.ownership(parentOf(path));
    if (consistency !== "eventual" || conflict === "lww") continue;
    const child = { path, text: Buffer.from(data, "base64").toString() };
    const type = typeOfValue(child.text);
    if (type === conflict && isPart(type, child, meridian.regions.names))
      policies.set(parentOf(path), type);
  }
  const left = new Set<string>();
  const refused: { path: string; reason: string }[] = [];
  for (const [path, type] of policies) {
    const text = (await meridian.get(path).catch(unlessMissing))?.text;
    if (text === undefined) continue;
    left.add(path);
    const present = typeOfValue(text);
    if (present === undefined || !holdsValue(present, text)) continue;
    const cause = `it holds a ${type} now, and the backup may have one in its children`;
    refused.push({ path, reason: `${cause}: delete it with its children, and restore again` });
  }
  return { nodes: nodes.filter(({ path }) => !left.has(path)), refused };
}
