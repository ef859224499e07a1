/** The data that the release's programs store in the fixture, and before a rolling upgrade. */
import { type Sessions, writeContents } from "../version-5/contents.ts";
import { ports } from "./configurations.ts";
import { writeEarlier, writeLater } from "./etcd.ts";
import type { LargePlatform } from "./large-platform.ts";
import { writeEarlierZnodes, writeLaterZnodes, writeProtected } from "./znodes.ts";

/**
 * The largest value of each etcd store with a history. The log keeps an entry above 64 KiB in a
 * file of its own. The encrypted node has only the first store.
 */
const bytesMax = { large: 66_000, "large-west": 1_000_000 } as const;
const historyStores = ["large", "large-west"] as const;

/** Fills a new platform with the contents of version 5, large values, and stores in each state. */
export async function writeEarlierContents(platform: LargePlatform): Promise<Sessions> {
  const sessions = await writeContents(platform);
  const create = (name: keyof typeof ports, flags: string) =>
    platform.run(`store create ${name} --protocol etcd --port ${ports[name]} ${flags}`);
  await create("large-west", "--home us-west --max-share 40% --max-connections 300");
  await create("removed", "--quota 1MiB");
  await create("deleted", "--quota none");
  for (const store of historyStores) await writeEarlier(platform.doorOf(store), bytesMax[store]);
  for (const store of ["removed", "deleted"] as const) {
    await writeEarlier(platform.doorOf(store), 2_000);
  }
  await platform.run("store rm removed");
  await platform.run("store rm deleted --delete-data");
  await writeProtected(platform.doorOf("logins"));
  await writeEarlierZnodes(await platform.connect("us-west"));
  return sessions;
}

/** Changes the large values and a store's settings, and clones a store. */
export async function writeLaterContents(platform: LargePlatform): Promise<void> {
  await writeLater(platform.doorOf("large"), 2_000);
  await writeLater(platform.doorOf("large-west"), bytesMax["large-west"]);
  await writeLaterZnodes(await platform.connect("us-west"));
  await platform.run("store set large-west --quota 32MiB --watch-progress 7s --max-watches 200");
  await platform.run(`store create clone --from-store large --home us-west --port ${ports.clone}`);
}
