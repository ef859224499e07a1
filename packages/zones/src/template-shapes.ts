import { regionTemplate } from "./matcher.ts";
import type { Ownership } from "./ownership.ts";
import { parentOf } from "./path.ts";
import { writersOf } from "./planner.ts";
import { isSentTo } from "./zone.ts";
import { isOpenTemplate, type ZoneTable } from "./zone-table.ts";

/** A template whose znodes are kept apart from their parents. */
export interface StrayTemplate {
  readonly prefix: string;
  /** The cause and the remedy. */
  readonly reason: string;
}

/** A list that names every present region still differs from `all`. */
const laterRegion = "a region that is added later";

/**
 * Finds the templates in which a client can create a znode that its parent's cluster does not see.
 *
 * Suppose `/teams` is strict, and `/teams/{region}` has its home in eu-west. No write spans two
 * clusters, so creating `/teams/blue` neither checks the ACL of `/teams` nor raises its count of
 * children. `/teams/eu-west` is safe: the table implies it, so it exists in every cluster.
 */
export function strayTemplates(
  table: ZoneTable,
  regions: readonly string[],
): readonly StrayTemplate[] {
  const templates = table.zones.filter(isOpenTemplate);
  const implied = new Set(templates.length === 0 ? [] : table.roots(regions));
  return templates.flatMap((zone) => {
    const { prefix } = zone;
    // The parent may be in a zone that has a name in the template's place.
    const place = prefix.split("/").indexOf(regionTemplate);
    const names = new Set(table.zones.flatMap((it) => it.prefix.split("/")[place] || []));
    const [reason] = [...names]
      .map((name) => prefix.replace(regionTemplate, () => name))
      .filter((root) => !implied.has(root) && table.ownership(root).zone === zone)
      .flatMap((root) => {
        return (
          reasonOf(table.ownership(root), table.ownership(parentOf(root)), [
            ...regions,
            laterRegion,
          ]) ?? []
        );
      });
    return reason === undefined ? [] : { prefix, reason };
  });
}

function reasonOf(
  own: Ownership,
  parent: Ownership,
  regions: readonly string[],
): string | undefined {
  const above = `its parent in ${parent.zone.prefix}`;
  const byName = "or replace the template by a zone for each name";
  if (String(writersOf(own, regions)) !== String(writersOf(parent, regions))) {
    return (
      `a znode there can have another home than ${above}, whose ACL and count of children would ` +
      `miss it: give the template the home ${regionTemplate} or that of its parent, ${byName}`
    );
  }
  const lacking = regions.filter((it) => isSentTo(parent.zone, it) && !isSentTo(own.zone, it));
  if (lacking.length === 0) return undefined;
  return (
    `a znode there is not mirrored in ${lacking.join(", ")}, unlike ${above}, whose count of ` +
    `children would miss it: give both the same \`replicate\`, ${byName}`
  );
}
