/** The data that the release's programs store in the fixture. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Meridian } from "@meridian/client";

import { until } from "../../system/support/condition.ts";
import { untilEnd } from "../../system/support/program.ts";
import { etcdRoot, westOnly, zookeeperRoot } from "./configurations.ts";
import { writeAccessLists, writeKeyHistory, writeKeys } from "./doors.ts";
import type { Platform } from "./platform.ts";

/** The causal tokens of the writers when the nodes stop. */
export interface Tokens {
  readonly west: string;
  readonly east: string;
}

/** Writes encryption keys and bearer tokens into `keys`. They protect nothing but the fixture. */
export async function writeSecrets(platform: Platform): Promise<void> {
  mkdirSync(join(platform.folder, "keys"));
  for (const region of ["us-west", "eu-west", "apac"]) {
    await platform.run(`certs key keys/${region}.keys`);
  }
  await platform.run("backup key keys/backup.key");
  for (const [user, group] of Object.entries({ root: "ops", ann: "web" })) {
    const token = await platform.run(
      `token create ${user} --group ${group} --file keys/tokens.json`,
    );
    writeFileSync(join(platform.folder, `keys/${user}.token`), token);
  }
  // The command allows at most ten years, but the fixture must never expire.
  const hashes = join(platform.folder, "keys/tokens.json");
  writeFileSync(hashes, readFileSync(hashes, "utf8").replaceAll(/(?<="expires": ")\d{4}/g, "2400"));
}

/** Fills a new platform and backs it up. Its clients stay open, so their sessions are stored. */
export async function writeContents(
  platform: Platform,
  backup = "--to backups/all",
): Promise<Tokens> {
  const west = await platform.connect("us-west");
  const east = await platform.connect("eu-west");
  await until("a founded platform", 20_000, () => west.create("/global/motto", "strict"));
  for (const line of zoneLines) await platform.run(line);
  await writeConflicts(west, east);
  await moveHomes(platform, west);
  await west.create("/global/settings/theme", "provisional when cut off");
  await west.create("/global/keys/signing", "not at edges");
  await west.create("/global/catalogue/1", "at edges on demand");
  await west.create("/near/1", "read in us-west");
  await east.create("/orders/1", "on disk in two regions");
  await east.create("/patients/1", "refused outside eu-west");
  await east.create("/invoices/1", "routed to eu-west");
  await west.create(zookeeperRoot, "");
  await writeAccessLists(platform);
  await writeKeys(platform);
  await west.create(`${westOnly}/large`, "0123456789abcdef".repeat(65_536));
  await west.create("/global/team/plan", "for ann", { parents: true });
  for (const line of accessLines) await platform.run(line);

  // The writes above end up in snapshots, and those below in the logs that follow them.
  for (const path of ["/global/motto", "/near/1", "/invoices/1"]) {
    for (let round = 0; round < 210; round += 1) await west.set(path, `round ${round}`);
  }
  await west.create(`${westOnly}/large-in-log`, "in the log ".repeat(30_000));
  await east.create("/patients/scan", "encrypted ".repeat(6_600));
  await writeKeyHistory(platform);
  await backUp(platform, west, backup);
  return { west: west.token, east: east.token };
}

const eventual = "--consistency eventual --conflict";
const inEurope = "--consistency regional --home eu-west";
const zoneLines = [
  `zone put /first ${eventual} fww`,
  `zone put /ranked ${eventual} region-priority --priority eu-west,us-west`,
  `zone put /drafts ${eventual} siblings`,
  `zone put /notes ${eventual} application`,
  `zone put /likes ${eventual} counter`,
  `zone put /tags ${eventual} set`,
  `zone put /carts ${eventual} map --acks all`,
  "zone put /global/settings --degraded provisional",
  "zone put /global/keys --edge none",
  "zone put /global/catalogue --edge on-demand",
  `zone put /orders ${inEurope} --acks 1 --acks-short wait`,
  `zone put /patients ${inEurope} --residency eu-west --outside refused`,
  `zone put /invoices ${inEurope} --residency eu-west --outside routed`,
  "zone put /trips --consistency regional --home us-west",
];

const accessLines = [
  "access grant group:ops / --verbs all --role operator",
  "access grant user:ann /global/team --verbs read,list,watch",
  "access grant group:web /shared --verbs read,write",
  "access grant meridian://shop/*/client/* /orders --verbs read --from eu-west",
  `access grant anyone ${zookeeperRoot} --verbs all`,
  `access grant anyone ${etcdRoot} --verbs all`,
  "audit --writes /global/team",
  "set /global/team/plan audited",
];

/** Both regions write the same nodes concurrently, before either receives the other's write. */
async function writeConflicts(west: Meridian, east: Meridian): Promise<void> {
  const registers = ["/shared/colour", "/first/1", "/ranked/1", "/drafts/1", "/notes/1"];
  for (const path of registers) await west.create(path, "");
  await west.sync("/shared");
  await until("the nodes in eu-west", 20_000, () => east.get("/notes/1", { after: west.token }));
  await until("concurrent values", 20_000, async () => {
    const writes = registers.flatMap((path) => [west.set(path, "west"), east.set(path, "east")]);
    await Promise.all(writes);
    await west.get("/drafts/1", { after: east.token });
    const siblings = ["/drafts/1", "/notes/1"].map((path) => west.siblings(path).get());
    return (await Promise.all(siblings)).every(({ length }) => length === 2) || undefined;
  });
  for (const client of [west, east]) {
    await client.counter("/likes/1").add(client.region === "us-west" ? 2 : 3);
    await client.replicatedSet("/tags/1").add(client.region);
    await client.replicatedMap("/carts/1").set(client.region, 1);
  }
  await west.create("/shared/gone", "leaves a tombstone");
  await west.delete("/shared/gone");
}

/** Moves a zone and a user to eu-west. */
async function moveHomes(platform: Platform, west: Meridian): Promise<void> {
  await west.create("/trips/held", "by a session of the old home", { ephemeral: true });
  await west.create("/trips/before", "Lisbon");
  await platform.run("zone move /trips --to eu-west");
  await west.create("/trips/after", "Porto");
  const ada = await west.homes("/users").create("ada");
  await ada.create("profile/city", "Portland");
  await platform.run("homes move /users/ada --to eu-west");
}

/** Takes a backup of all data in us-west, and an encrypted backup that follows changes. */
async function backUp(platform: Platform, west: Meridian, backup: string): Promise<void> {
  const book = "/regions/us-west/library/1";
  await west.create(book, "in the snapshot", { parents: true });
  const place = "--to backups/library --key keys/backup.key";
  const follower = platform.spawn(
    `backup create ${place} --path /regions/us-west/library --follow`,
  );
  const ended = untilEnd(follower);
  await until("a snapshot of the library", 20_000, () => platform.run(`backup verify ${place}`));
  await west.set(book, "in the changes");
  await until("a file of changes", 20_000, async () => {
    const listed = await platform.run(`backup ls ${place} -o json`);
    return listed.includes('"files":1') ? undefined : true;
  });
  follower.kill("SIGINT");
  await ended;
  await platform.run(`backup create ${backup}`);
  await west.set(book, "in no backup");
}
