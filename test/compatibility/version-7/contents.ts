/** The data that the release's programs store in the fixture, and before a rolling upgrade. */
import { deepStrictEqual, rejects } from "node:assert";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";

import type { Meridian } from "@meridian/client";

import { base64, Gateway } from "../../system/stores/gateway.ts";
import { openSession } from "../../system/stores/zookeeper-client.ts";
import { until } from "../../system/support/condition.ts";
import type { Sessions } from "../version-5/contents.ts";
import * as version6 from "../version-6/contents.ts";
import { ipv6Root, ports } from "./configurations.ts";
import type { TokenPlatform } from "./token-platform.ts";

/** A strict znode whose zone takes provisional writes. */
export const latePath = "/late/colour";
/** A znode whose ACL denies `create` to every client. */
export const closedPath = "/global/closed";
/** Creates missing ancestors below it. */
export const guardedLine: string = `create ${closedPath}/a/b x --parents`;
/** The keys of the store `crowded`: more than its old home drops in one step. */
const crowdedKeys = 1_200;
/** Permissions of an ACL's entry. */
const mayRead = 1;
const mayAll = 31;

/** Fills a new platform with the earlier contents of version 6, and those of version 7. */
export async function writeEarlierContents(platform: TokenPlatform): Promise<Sessions> {
  const sessions = await version6.writeEarlierContents(platform);
  // A new store keeps one hour of old revisions, but the fixture's must last.
  const histories = platform.stores.filter(({ kind }) => kind === "keys").map(({ name }) => name);
  for (const name of [...histories, "large", "large-west"]) {
    await platform.run(`store set ${name} --auto-compaction-retention 0`);
  }
  await platform.run(`store create hourly --protocol etcd --port ${ports.hourly}`);
  await platform.run(`store create crowded --protocol etcd --port ${ports.crowded}`);
  await writeCrowd(new Gateway(platform.newDoorOf("crowded")));
  await new Gateway(platform.newDoorOf("guarded")).put("/app/key", "protected");
  await issueToken(platform, "earlier");
  await issueToken(platform, "revoked");

  const west = await platform.connect("us-west");
  await west.zones.put("/late", { consistency: "strict", degraded: "provisional" });
  await west.create(latePath, "blue", { parents: true });
  for (const conflict of ["counter", "set", "map"] as const) {
    await west.zones.put(`/${conflict}s`, { consistency: "eventual", conflict });
  }
  await writeMerged(west, "earlier");
  await west.create(ipv6Root);
  await west.create("/shared/colour", "blue");
  const access = [{ scheme: "world", id: "anyone", permissions: mayRead }];
  await west.create(closedPath, "", { access });
  await west.zones.put("/roaming", { consistency: "regional", home: "us-west" });
  await west.create("/roaming/jobs", "", { parents: true });
  await writeAndDeleteJob(west);
  return sessions;
}

/** Writes the later contents of version 6, and a log entry of each kind that version 7 adds. */
export async function writeLaterContents(platform: TokenPlatform): Promise<void> {
  await version6.writeLaterContents(platform);
  await platform.run("store set hourly --auto-compaction-retention 30m --deletion-protection");
  await platform.run("store move crowded --to us-west");
  await issueToken(platform, "later");
  await platform.run("token revoke revoked");

  const west = await platform.connect("us-west");
  await writeMerged(west, "later");
  await west.counter("/counters/full").add(Number.MAX_SAFE_INTEGER);
  await rejects(west.counter("/counters/full").add(1));
  await rejects(platform.run(guardedLine), /PERMISSION_DENIED/);
  await writeAndDeleteJob(west);
  await west.zones.move("/roaming", "global");
}

/** Writes a znode as a client on IPv6, whom its ACL admits only by network. */
export async function writeByNetwork(port: number): Promise<void> {
  using client = await until("a session on IPv6", 20_000, () =>
    openSession(`:${port}`, {}, () => connect(port, "::1")),
  );
  const list = [
    [mayRead, "world", "anyone"],
    [mayAll, "ip", "::/64"],
  ];
  deepStrictEqual(await client.ask("create", "/network", "created", list, 0), ["/network"]);
  await client.ask("setData", "/network", "set from its network", -1);
  const [text] = (await client.ask("getData", "/network", false)) as [string];
  deepStrictEqual(text, "set from its network");
}

async function issueToken(platform: TokenPlatform, name: string): Promise<void> {
  const token = await platform.run(`token issue ${name} --group deploy --days 3650`);
  writeFileSync(join(platform.folder, `keys/${name}.token`), token);
}

async function writeCrowd(door: Gateway): Promise<void> {
  await until("the door of a new store", 20_000, () => door.list("/crowd/"));
  for (let first = 0; first < crowdedKeys; first += 100) {
    const success = Array.from({ length: 100 }, (_, at) => {
      return { request_put: { key: base64(`/crowd/${first + at}`), value: base64("here") } };
    });
    await door.must("kv/txn", { success });
  }
}

/** Updates a counter, a set and a map. Each entry names the layout that its client assumed. */
async function writeMerged(client: Meridian, label: string): Promise<void> {
  await client.counter("/counters/likes").add(21);
  await client.replicatedSet("/sets/tags").add(label);
  await client.replicatedMap("/maps/cart").set(label, 1);
}

/** Advances a znode's sequence counter, which a copy must then carry without any child. */
async function writeAndDeleteJob(client: Meridian): Promise<void> {
  const { path } = await client.create("/roaming/jobs/job-", "", { sequential: true });
  await client.delete(path);
}
