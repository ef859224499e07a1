/** The data that the release's programs store in the fixture. */
import type { Meridian } from "@meridian/client";

import { GenericClient } from "../../system/regions/generic-client.ts";
import { RecipeClient } from "../../system/regions/recipe-client.ts";
import { until } from "../../system/support/condition.ts";
import { filledZones } from "./configurations.ts";
import { writeForwarded, writeStore } from "./etcd.ts";
import type { SplitPlatform } from "./split-platform.ts";

/** A plain gRPC session that took the lock `ZONE/lock` at the zone's first home. */
export interface Holder {
  readonly zone: string;
  readonly session: string;
  readonly fencingToken: number;
}

/** The location of the backup of the whole platform. */
export const wholeBackup = "backups/{region}";

const moves = [
  ["/to-region", "eu-west"],
  ["/to-group", "europe"],
  ["/to-global", "global"],
  ["/returned", "eu-west"],
  ["/returned", "us-west"],
] as const;

/** Starts a new platform, fills it and backs it up. Its clients stay open. */
export async function writeContents(platform: SplitPlatform): Promise<Holder[]> {
  await Promise.all([platform.startAllBut("eu-west-1"), platform.startApart("eu-west-1")]);
  const west = await platform.main.connect("us-west");
  await until("a finalized platform", 20_000, () => platform.main.run("fleet finalize"));
  const holders = await Promise.all(
    filledZones.map(({ prefix }) => fillZone(platform, west, prefix)),
  );
  await takeOver(platform, west);
  for (const store of platform.stores) await writeStore(store);
  for (const { prefix } of filledZones) await west.lock(`${prefix}/sdk-lock`).acquire();
  for (const [zone, home] of moves) {
    await until(`${zone} in ${home}`, 20_000, () => west.zones.move(zone, home));
    await until(`a write at ${home}`, 20_000, () =>
      west.set(`${zone}/value`, `written at ${home}`),
    );
    await until(`a write at ${home}`, 20_000, () =>
      west.create(`${zone}/job-`, home, { sequential: true }),
    );
  }
  await writeForwarded(platform.stores[2]!);
  await platform.main.run(`backup create --to ${wholeBackup}`);
  return holders;
}

async function fillZone(platform: SplitPlatform, west: Meridian, zone: string): Promise<Holder> {
  using recipes = new RecipeClient(platform.addressOf("us-west-1"));
  await until(`a write in ${zone}`, 20_000, () => west.create(`${zone}/value`, "first"));
  await west.set(`${zone}/value`, "second");
  await west.create(`${zone}/job-`, "first", { sequential: true });
  await west.create(`${zone}/deleted`);
  await west.delete(`${zone}/deleted`);
  await recipes.call("Add", { path: `${zone}/counter`, amount: 7, options: { requestId: zone } });
  const session = await recipes.open(zone);
  await recipes.call("Campaign", { path: `${zone}/election`, session, data: Buffer.from(zone) });
  const { fencingToken } = await recipes.call("Lock", { path: `${zone}/lock`, session });
  return { zone, session, fencingToken };
}

/** us-west takes `/taken` over. eu-west returns with a write that only it has. */
async function takeOver(platform: SplitPlatform, west: Meridian): Promise<void> {
  await west.set("/taken/value", "copied");
  await west.get("/taken/value", { consistency: "regional" });
  await platform.main.stopNodes();
  using east = new GenericClient(platform.addressOf("eu-west-1"));
  await east.set("/taken/value", "only at the lost home");
  await platform.apart.stopNodes();
  await platform.startAllBut("eu-west-1");
  await until("the takeover", 20_000, () => platform.main.run("zone move /taken --lost --yes"));
  await west.create("/taken/job-", "after the takeover", { sequential: true });
  await platform.startApart("eu-west-1");
  await until("the lost write in the journal", 20_000, async () => {
    return (await platform.main.run("journal ls /taken")).includes("/taken/value") || undefined;
  });
}
