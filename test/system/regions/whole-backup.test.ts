/** One command backs up a platform with restricted zones, and a restore brings all of it back. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { connect, type Meridian } from "@meridian/client";
import { expect, test } from "vitest";

import { endpointsOf, writeConfigs } from "../../compatibility/nodes.ts";
import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { untilCreated } from "../support/repeated-calls.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const restricted = { "eu-west": "/patients", "us-west": "/claims" };

test("each zone stays in its region, and a home refuses a backup without it", async () => {
  await using scratch = new Scratch("whole-backup");
  const port = await claimPorts("servers");
  const flags = writeConfigs(scratch.path, port);
  const placeOf = (cluster: string): string => join(scratch.path, `backups-${cluster}`);
  const environment = { MERIDIAN_ENDPOINTS: endpointsOf("us-west", port).join(",") };
  const backup = (...args: string[]) => meridian(["backup", ...args], { environment });
  const lose = async (running: RunningCommand): Promise<void> => {
    running.signal("SIGKILL");
    await running.ended;
    rmSync(join(scratch.path, "data"), { recursive: true });
  };

  await using first = new RunningCommand(flags, {});
  const journal = await fill(port);
  const ofOne = ["--to", placeOf("one")];
  const lacking = await backup("create", ...ofOne, "--region", "us-west");
  expect([lacking.code, lacking.stderr]).toEqual([8, expect.stringContaining("lacks /patients")]);
  const verified = await backup("verify", ...ofOne);
  expect([verified.code, verified.stdout]).toEqual([8, expect.stringContaining("lacks /patients")]);
  const written = await backup("restore", ...ofOne, "--path", "/patients", "--region", "us-west");
  expect(written.stderr).toContain("lacks /patients");
  const mistyped = await backup("create", "--to", placeOf("{Region}"));
  expect(mistyped).toMatchObject({ code: 2, stderr: expect.stringContaining("write {region}") });
  expect(await backup("create", "--to", placeOf("{region}"))).toMatchObject({ code: 0 });
  expect(await backup("verify", "--to", placeOf("us-west"))).toMatchObject({ code: 0 });
  for (const cluster of ["global", "eu-west", "us-west"]) {
    for (const [region, zone] of Object.entries(restricted)) {
      expect(textIn(placeOf(cluster)).includes(`${zone}/1`)).toBe(cluster === region);
    }
  }
  expect(await backup("verify", "--to", placeOf("{region}"))).toMatchObject({ code: 0 });
  await restoreFromAll(port, () => backup("restore", "--to", placeOf("{region}")));
  await lose(first);

  const home = ["server", "--config", join(scratch.path, "eu-west-1.yaml"), "--without", "global"];
  const refused = await meridian([...home, "--restore", placeOf("one")]);
  expect([refused.code, refused.stderr]).toEqual([
    8,
    expect.stringContaining("--without /patients"),
  ]);
  await using told = new RunningCommand(
    [...home, "--restore", placeOf("one"), "--without", "/patients"],
    {},
  );
  {
    await using client = await clientIn("eu-west", port);
    expect((await client.children("/patients")).names).toEqual([]);
  }
  await lose(told);

  await using _ = new RunningCommand([...flags, "--restore", placeOf("{region}")], {});
  for (const [region, zone] of Object.entries(restricted)) {
    await using client = await clientIn(region, port);
    expect(await client.get(`${zone}/1`)).toMatchObject({ text: region });
    await until("strict data", 30_000, () =>
      client.get("/global/motto", { consistency: "strict" }),
    );
    const lost = await client.journal.list();
    expect(lost).toEqual(expect.arrayContaining([...journal]));
  }
});

/** No single location has both restricted zones, so each comes from that of its home. */
async function restoreFromAll(port: number, restore: () => ReturnType<typeof meridian>) {
  await using east = await clientIn("eu-west", port);
  await using west = await clientIn("us-west", port);
  await Promise.all([east.set("/patients/1", "mistake"), west.delete("/claims/1")]);
  const { code, stderr } = await restore();
  expect([code, stderr]).toEqual([0, expect.stringMatching(/restoring .* as of \S+Z, \S+ ago/)]);
  expect(await east.get("/patients/1", { consistency: "strict" })).toMatchObject({
    text: "eu-west",
  });
  expect(await west.get("/claims/1", { consistency: "strict" })).toMatchObject({ text: "us-west" });
}

/** Writes to every kind of zone. Returns the conflict journal, which is not empty. */
async function fill(port: number) {
  await using east = await clientIn("eu-west", port);
  await using west = await clientIn("us-west", port);
  await untilCreated(west, 30_000, "/global/motto", "hello");
  for (const [region, zone] of Object.entries(restricted)) {
    const client = region === "eu-west" ? east : west;
    await client.zones.put(zone, { consistency: "regional", home: region, residency: [region] });
    await untilCreated(client, 30_000, `${zone}/1`, region);
  }
  await west.create("/shared/colour", "");
  return await until("a conflict", 30_000, async () => {
    await Promise.all([east.set("/shared/colour", "red"), west.set("/shared/colour", "blue")]);
    const lost = await west.journal.list();
    return lost.length === 0 ? undefined : lost;
  });
}

function clientIn(region: string, port: number): Promise<Meridian> {
  return until(`${region} serves`, 30_000, async () => {
    const client = await connect({ region, endpoints: endpointsOf(region, port) });
    await client.set(`/regions/${region}`, "");
    return client;
  });
}

function textIn(place: string): string {
  const names = readdirSync(place, { recursive: true, encoding: "utf8" });
  const segments = names.filter((name) => name.endsWith(".gz"));
  return segments.map((name) => gunzipSync(readFileSync(join(place, name))).toString()).join("");
}
