/** Tests a region whose only voter loses its disk. */
import { rmSync } from "node:fs";
import { join } from "node:path";

import { connect, type Meridian } from "@meridian/client";
import { expect, test } from "vitest";

import { endpointsOf, writeConfigs } from "../../compatibility/nodes.ts";
import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const lost = "eu-west-1";
const home = "/regions/eu-west";

test("it does not begin anew beside copies of its data, and comes back from one", async () => {
  await using scratch = new Scratch("lost-cluster");
  const port = await claimPorts("servers");
  const all = writeConfigs(scratch.path, port);
  const own = join(scratch.path, `${lost}.yaml`);
  const others = all.filter((word, at) => word !== own && all[at + 1] !== own);
  const start = (...more: readonly string[]): RunningCommand =>
    new RunningCommand(["server", "--config", own, ...more], {});
  const clientIn = (region: string): Promise<Meridian> =>
    until(`${region} serves`, 30_000, async () => {
      const client = await connect({ region, endpoints: endpointsOf(region, port) });
      await client.set(`/regions/${region}`, "");
      return client;
    });

  await using rest = new RunningCommand(others, {});
  await using first = start();
  const [before, copy] = [await clientIn("eu-west"), await clientIn("us-west")];
  const isCopied = (path: string): Promise<true> =>
    until(`us-west has ${path}`, 30_000, async () => (await copy.exists(path)).exists || undefined);
  for (let at = 0; at < 50; at += 1) await before.create(`${home}/n${at}`, String(at));
  await isCopied(`${home}/n49`);
  // A backup also needs the global tier's mirror, and that tier may elect its leader last.
  await until("us-west has the global tier", 30_000, async () => {
    const { path } = await copy.create("/global/mark-", "", { sequential: true });
    return await copy.get(path, { consistency: "regional" });
  });
  await before.close();
  first.signal("SIGKILL");
  await first.ended;
  rmSync(join(scratch.path, "data", lost), { recursive: true });

  await using second = start();
  expect(await second.ended).toBe(1);
  expect(second.stderr).toMatch(/eu-west has lost its data: us-west has a mirror .*--restore/);

  const backup = join(scratch.path, "copy");
  const environment = { MERIDIAN_ENDPOINTS: endpointsOf("us-west", port).join(",") };
  const create = ["backup", "create", "--region", "us-west", "--to", backup];
  expect(await meridian(create, { environment })).toMatchObject({
    code: 8,
    stderr: expect.stringContaining("may lack the last acknowledged writes of eu-west"),
  });
  await using third = start("--restore", backup);
  await using after = await clientIn("eu-west");
  expect(await after.get(`${home}/n49`)).toMatchObject({ text: "49" });
  await after.create(`${home}/n50`, "50");
  await isCopied(`${home}/n50`);
  expect((await copy.children(home)).names).toHaveLength(51);
  await copy.close();
  expect([rest.stderr, third.stderr].join()).not.toContain("lost its data");
});
