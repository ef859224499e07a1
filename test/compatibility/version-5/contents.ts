/** The data that the release's programs store in the fixture, and before a rolling upgrade. */
import { until } from "../../system/support/condition.ts";
import { writeKeys, writeLater, writeUsers } from "./etcd.ts";
import type { SmallPlatform } from "./small-platform.ts";
import { type Session, writeZnodes } from "./zookeeper.ts";

/** The open session of each ZooKeeper store. */
export type Sessions = Readonly<Record<string, Session>>;

/** The location of the backup of the whole platform. */
export const wholeBackup = "backups/{region}";

/** Fills a new platform that is serving. Its client stays open, and holds a lock. */
export async function writeContents(platform: SmallPlatform): Promise<Sessions> {
  const west = await platform.connect("us-west");
  await until("a finalized platform", 20_000, () => platform.run("fleet finalize"));
  // The fleet file lists the first store.
  for (const { name, kind, port } of platform.stores.slice(1)) {
    const protocol = kind === "znodes" ? "zookeeper" : "etcd";
    await platform.run(`store create ${name} --protocol ${protocol} --port ${port} --quota 64MiB`);
  }
  if (platform.shape.hasRegion) {
    await platform.run("zone put /stores/local-keys --strict-reads local");
    await west.create("/switches/checkout", "on");
  }
  await west.create("/global/kept/motto", "hello", { parents: true });
  await west.create("/global/kept/imported", "", { versionStart: 41 });
  await west.lock("/global/kept/lock").acquire();
  await platform.byStore("keys", writeKeys);
  await platform.byStore("users", writeUsers);
  const sessions = await platform.byStore("znodes", writeZnodes);
  for (const { name } of platform.stores) {
    if (name.startsWith("moved-")) await platform.run(`store move ${name} --to us-west`);
  }
  await platform.byStore("keys", writeLater);
  return sessions;
}
