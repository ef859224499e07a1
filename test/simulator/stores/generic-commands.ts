import { grantAccess, putQuota, removeQuota } from "@meridian/admin";
import type { Meridian, ZoneChange } from "@meridian/client";
import { restoreBackup } from "@meridian/migrate/restore";
import { storesPath, verbs } from "@meridian/tree";
import { zonesPath } from "@meridian/zones";
import { changing, rootOf, type Settings } from "./catalog.ts";
import { type Command, quotaOf, type Repertoire, type Target } from "./command.ts";
import { bounds } from "./operator.ts";

/**
 * The commands that know nothing of stores. Each may be refused. If it is not, it changes at most a
 * store's settings, and never what its clients see.
 */
export const genericCommands: Repertoire = {
  "zone put": [4, putZone],
  "zone rm": [1, removeZone],
  "saved table": [2, writeTable],
  "backup restore": [2, restoreTables],
  "rm -r": [1, removeTree],
  quota: [1, changeQuota],
  access: [1, grant],
  "region rm": [1, removeRegion],
};

function putZone({ name, world: { draw, clusters } }: Target): Command {
  const [root, home] = [rootOf(name), draw(clusters)];
  const homed = { consistency: home === "global" ? "strict" : "regional", home } as const;
  const reads = { strictReads: draw(["local", "owner"] as const) };
  const [prefix, change, settings] = draw<readonly [string, ZoneChange, Settings]>([
    [root, homed, { home }],
    [root, reads, reads],
    [root, { replicate: draw(["none", "all"] as const) }, {}],
    [root, { consistency: "eventual" }, { home: undefined, strictReads: undefined }],
    [`${root}/inner`, homed, {}],
    ["/stores", homed, {}],
  ]);
  const put = (client: Meridian) => client.zones.put(prefix, change, bounds);
  return { ...generic(`${prefix} ${JSON.stringify(change)}`, settings, put), disturbs: true };
}

function removeZone({ name }: Target): Command {
  const any = { home: undefined, strictReads: undefined };
  return generic("", any, (client) => client.zones.remove(rootOf(name), bounds));
}

function writeTable({ world: { draw }, tables }: Target): Command {
  const path = draw([zonesPath, zonesPath, storesPath]);
  const text = draw(tables)[path]!;
  const any = path === zonesPath ? { home: undefined, strictReads: undefined } : {};
  const command = generic(`${path} ${text}`, any, (client) => client.set(path, text, bounds));
  return { ...command, isBroad: true, disturbs: true };
}

/** The part of `backup restore` that is no `store restore`. */
function restoreTables({ world: { draw }, tables }: Target): Command {
  const nodes = Object.entries(draw(tables)).map(([path, text]) => ({ path, data: btoa(text) }));
  const chosen = { nodes, table: nodes.find(({ path }) => path === zonesPath) };
  const any = { strictReads: undefined };
  const command = generic("", any, (client) => restoreBackup(client, chosen, () => undefined, 1));
  return { ...command, isBroad: true, disturbs: true };
}

function removeTree({ name, world: { draw } }: Target): Command {
  const path = draw([rootOf(name), "/stores"]);
  const remove = (client: Meridian) => client.delete(path, { ...bounds, recursive: true });
  return { ...generic(path, {}, remove), litters: false };
}

function changeQuota(target: Target): Command {
  const [path, bytesMax] = [rootOf(target.name), target.world.draw([0, quotaOf(target)])];
  return generic(String(bytesMax), { quotaBytes: bytesMax }, (client) =>
    bytesMax ? putQuota(client, { path, bytesMax }, bounds) : removeQuota(client, path, bounds),
  );
}

/** Simulated callers have no identity, so the rules must admit all. The servers then check them. */
function grant(): Command {
  const all = { identity: "anyone", rule: { prefix: "/", verbs } };
  return { ...generic("", {}, (client) => grantAccess(client, all, bounds)), litters: false };
}

function removeRegion(): Command {
  const command = generic("west", {}, (client) => client.regions.remove("west", bounds));
  return { ...command, isBroad: true, disturbs: true, litters: false };
}

function generic(
  text: string,
  settings: Settings,
  run: (client: Meridian) => Promise<unknown>,
): Command {
  const traits = { isOptional: true, litters: true, effect: changing(settings) };
  return { text, ...traits, run: async (operator) => await run(await operator.client()) };
}
