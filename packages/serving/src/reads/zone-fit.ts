import { utf8Text } from "@meridian/merge";
import { openedZones, parseZones, type Writer, zonesPath } from "@meridian/tree";
import type { Encodable, IFitZones, IResponse } from "@meridian/wire";
import { stamped } from "../writes/table-write.ts";
import { encodeRefusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import { faultOfGroupSites, sitesOf } from "../writes/zone-sites.ts";

/** Lists a cluster's znodes that conflict with a zone table, and zones that exclude its sites. */
export function listViolations(
  { tree, place, topology = [] }: Pick<ServingNode, "tree" | "place" | "topology">,
  { table: text }: IFitZones,
): Encodable<IResponse> {
  const table = parseZones(utf8Text(text));
  if (typeof table === "string") {
    return { error: encodeRefusal({ code: "BAD_ARGUMENTS", message: table }) };
  }
  // Only a group itself knows the members that it has gained.
  const { groups } = sitesOf(
    topology.filter(({ cluster }) => cluster === place.cluster),
    [],
  );
  const excluding = table.zones.flatMap((zone) => {
    const reason = faultOfGroupSites(zone, groups);
    return reason === undefined ? [] : [{ path: zone.prefix, reason }];
  });
  const { misfits, sizes } = tree.zoneFit(table);
  const opened = openedZones(tree.holding.zones, table, tree.stores.guard?.closedRoots);
  return { zoneFit: { misfits: [...excluding, ...opened, ...misfits], sizes } };
}

/** Validates a zone table with the same checks that a write would run. */
export async function checkZones(
  { tree, tableWriter }: Pick<ServingNode, "tree" | "tableWriter">,
  table: Uint8Array,
  writer: Writer,
): Promise<Encodable<IResponse>> {
  const data = stamped(table, tree.holding.zones);
  const operation = { kind: "set", path: zonesPath, data, version: -1 } as const;
  const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0 };
  // The access rules have already permitted the request.
  const refused =
    tree.refuseRecordWrite(operation, writer) ??
    tree.foresee({ ...issued, identities: ["super:node"], operation });
  if (refused !== undefined) return { error: encodeRefusal(refused) };
  if (tableWriter === undefined) return { zoneFit: {} };
  const denial = await tableWriter.closedRoots.refuse(writer.identities ?? [], zonesPath);
  if (denial !== undefined) return { error: encodeRefusal(denial) };
  const { misfits, sizes } = await tableWriter.check.judge(table, true);
  return { zoneFit: { misfits, sizes, handsOver: true } };
}
