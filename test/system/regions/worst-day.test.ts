/** A platform loses one cluster after another. `status` reports each loss, and each recovers. */
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { endpointsOf } from "../../compatibility/nodes.ts";
import type { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { startSmallestPlatform } from "../support/smallest-platform.ts";

test("status names each cluster that takes no writes; the global tier is recovered", async () => {
  await using scratch = new Scratch("worst-day");
  const port = await claimPorts("servers");
  await using nodes = startSmallestPlatform(scratch, port);
  const named = (name: string): Server => nodes.find((node) => node.name === name)!;
  const dataOf = (name: string): string => join(scratch.path, "data", name);
  const endpoints = endpointsOf("us-west", port);
  const environment = { MERIDIAN_ENDPOINTS: endpoints.join() };
  const run = (...args: readonly string[]) => meridian(args, { environment });
  const says = (code: number, problem: RegExp) => {
    return until(`status exits with ${code} and says ${problem}`, 30_000, async () => {
      const ended = await run("status");
      expect(ended).toMatchObject({ code, stderr: expect.stringMatching(problem) });
      return true;
    });
  };
  await using client = await connect({ endpoints, region: "us-west", connectDeadlineMs: 60_000 });
  const write = (path: string) => {
    return until(`${path} is written`, 30_000, async () => {
      // An earlier client's token refers to a history that may be lost.
      await using own = client.sibling({ token: "" });
      if (!(await own.exists(path)).exists) await own.create(path);
      return (await own.exists(path, { consistency: "eventual" })).exists || undefined;
    });
  };
  await write("/global/before");
  await says(0, /^$/);

  const paused = [named("us-west-2"), named("us-west-3")];
  for (const node of paused) node.signal("SIGSTOP");
  await says(8, /not known whether us-west can accept writes/);
  for (const node of paused) node.signal("SIGCONT");

  const sole = named("eu-west-1");
  await sole.stop();
  await says(8, /eu-west cannot accept writes: all of its members are unreachable/);
  cpSync(dataOf(sole.name), `${dataOf(sole.name)}.copy`, { recursive: true });
  sole.start();
  await write("/regions/eu-west/later");
  await sole.stop();
  rmSync(dataOf(sole.name), { recursive: true });
  cpSync(`${dataOf(sole.name)}.copy`, dataOf(sole.name), { recursive: true });
  sole.start();
  expect(await sole.ended(60_000)).toBe(1);
  expect(sole.output).toMatch(/is an outdated copy.*us-west has a mirror .*--restore/);

  expect(await run("global", "hold", "--group", "primary")).toMatchObject({ code: 0 });
  const survivor = named("eu-west-global-1");
  // The survivor misses the creation of a zone, in which a healthy region accepts a write.
  await survivor.stop();
  const zone = ["/patients", "--consistency", "regional", "--home", "us-west"];
  await until("the zone is made", 30_000, async () => {
    expect(await run("zone", "put", ...zone, "--residency", "us-west")).toMatchObject({ code: 0 });
    return true;
  });
  await write("/patients/1");
  await named("us-west-global-1").stop("SIGKILL");
  survivor.start();
  await says(8, /global has no leader: it cannot accept writes/);
  await Promise.all([named("apac-witness-1").stop("SIGKILL"), survivor.stop()]);
  const recovered = await run("member", "recover", "--config", survivor.config, "--accept-loss");
  expect(recovered.stdout).toContain("kept: /meridian/zones");
  survivor.start();
  await write("/global/after");
  await using after = client.sibling({ token: "" });
  expect((await after.children("/global")).names).toEqual(["after", "before", "flags"]);
  expect(await after.exists("/patients/1")).toMatchObject({ exists: true });
  expect((await run("zone", "ls")).stdout).toContain("/patients");
});
