/** The data that the release's programs store in the fixture, beside that of version 2. */
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Meridian } from "@meridian/client";
import type * as security from "@meridian/security";

import { until } from "../../system/support/condition.ts";
import { westOnly } from "../version-2/configurations.ts";
import { type Tokens, writeContents as writeVersion2 } from "../version-2/contents.ts";
import type { Platform } from "../version-2/platform.ts";
import {
  backendDoorRoot,
  backendRoot,
  backupRegions,
  certificates,
  nodes,
} from "./configurations.ts";
import { untilCheckpoint, writeHistory, writeLease } from "./etcd.ts";

/** The location of the backup of the whole platform. */
export const wholeBackup = "backups/whole-{region}";

/** Issues all certificates with the release's library: its command allows at most ten years. */
export async function writeCertificates(
  folder: string,
  { createAuthority, issueCertificate }: typeof security,
): Promise<void> {
  const validity = { from: new Date("2020-01-01"), days: 140_000 };
  const authority = await createAuthority("shop", validity);
  mkdirSync(join(folder, certificates));
  writeFileSync(join(folder, certificates, "ca.pem"), authority.certificate);
  const owners = [
    ...nodes.map(({ node, region }) => ({ name: node, region, role: "node" as const })),
    ...backupRegions.map((region) => ({
      name: `backup-${region}`,
      region,
      role: "admin" as const,
    })),
    ...["backend", "web", "retired", "leaked"].map((name) => {
      return { name, region: "any", role: "client" as const };
    }),
  ];
  for (const owner of owners) {
    const hosts = owner.role === "node" ? ["127.0.0.1"] : [];
    const subject = { identity: { platform: "shop", ...owner }, hosts };
    const { certificate, key } = await issueCertificate(authority, subject, validity);
    writeFileSync(join(folder, certificates, `${owner.name}.pem`), certificate);
    writeFileSync(join(folder, certificates, `${owner.name}.key`), key, { mode: 0o600 });
  }
}

/** Fills a new platform and backs it up. `addedAt` is the address of the node in us-east. */
export async function writeContents(platform: Platform, addedAt: string): Promise<Tokens> {
  const west = await platform.connect("us-west");
  await until("a founded platform", 20_000, () =>
    west.create("/shared/first", "", { parents: true }),
  );
  await until("a finalized platform", 20_000, () => platform.run("fleet finalize"));
  await writeLease(platform);
  await changeRegions(platform, west, addedAt);
  await changeAuthority(platform, west);
  await writeLargest(west, "snapshot");
  await platform.run(`certs revoke retired --dir ${certificates} --reason left`);
  await writeHistory(platform);

  // These writes push those above into snapshots. Those below stay in the logs.
  const { east } = await writeVersion2(platform, "--to backups/team --path /global/team");

  await platform.run(
    `access grant meridian://shop/any/client/backend ${backendDoorRoot} --verbs all`,
  );
  await platform.run("access grant meridian://shop/*/admin/* / --verbs all --role admins");
  await platform.run(
    "access grant meridian://shop/any/client/* /global/motto --verbs read --role web",
  );
  const leaked = readFileSync(join(platform.folder, certificates, "leaked.pem"));
  await platform.run(
    `certs revoke --serial ${new X509Certificate(leaked).serialNumber} --reason leaked`,
  );
  await writeLargest(west, "log");
  await until("a current standby", 60_000, () => platform.run("backends check"));
  await platform.run(`backup create --to ${wholeBackup} --region-context backup-{region}`);
  await untilCheckpoint(platform);
  await west.sync("/global");
  return { west: west.token, east };
}

/** Adds us-east, and removes eu-central after moving its zone. */
async function changeRegions(platform: Platform, west: Meridian, addedAt: string): Promise<void> {
  await until("us-east to be added", 20_000, () =>
    platform.run(`region add us-east --address ${addedAt}`),
  );
  await until("a write in us-east", 20_000, () => west.create("/regions/us-east/new", "added"));
  await west.create("/regions/eu-central/old", "outlives its region");
  await platform.run("zone move /regions/eu-central --to us-east");
  await platform.run("region remove eu-central");
}

/** Writes below the backend's root in two epochs. The second is Meridian's own. */
async function changeAuthority(platform: Platform, west: Meridian): Promise<void> {
  await until("a write that the backend decides", 20_000, () =>
    west.create(`${backendRoot}/app/first`, "in epoch 1", { parents: true }),
  );
  await platform.run("backends switch meridian");
  await west.create(`${backendRoot}/app/second`, "in epoch 2");
}

/** Writes a value of 1.5 MiB, a path of 32 KiB, and a path of 35 components. */
async function writeLargest(west: Meridian, name: string): Promise<void> {
  await west.create(`${westOnly}/largest-in-${name}`, "0123456789abcdef".repeat(98_304));
  await west.create(`${westOnly}/longest-in-${name}-`.padEnd(32_768, "x"), "at a long path");
  await west.create(`/global/deep-in-${name}${"/a".repeat(33)}`, "deep", { parents: true });
}
