import { serve } from "@meridian/transport";
import { type Encodable, type IZone, MeridianError } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";

import { main } from "../../src/main.ts";
import { collectOutput } from "../support/printed.ts";

type Zones = readonly Encodable<IZone>[];

const zone = (prefix: string, home = "") => ({ prefix, consistency: "strict", home });

/** Runs a command against two groups. The voter of `behind` has the older table, `old`. */
async function run(command: string, zones: Zones, behind = "", old: Zones = []) {
  const nodes: { address: string }[] = [];
  for (const cluster of ["global", "europe"]) {
    const place = { node: cluster, cluster, region: "us", role: "global-voter" };
    const isBehind = cluster === behind;
    const server = await serve({
      listen: "127.0.0.1:0",
      admin: {
        status: () => ({ ...place, ...(!isBehind && { state: "leader", leader: cluster }) }),
        topology: () => ({ nodes, zones: isBehind ? old : zones, zonesVersion: isBehind ? 1 : 2 }),
        transferLeadership: () => ({}),
        quotas: () => ({ cluster, quotas: [{ path: "/p", owner: "global" }] }),
        forcePromote: () => Promise.reject(new MeridianError("BAD_ARGUMENTS", "was asked")),
      },
    });
    onTestFinished(() => server.close());
    nodes.push({ ...place, address: server.address });
  }
  const printed = collectOutput();
  await main([...command.split(" "), "--endpoints", nodes[0]!.address]);
  const code = process.exitCode;
  process.exitCode = undefined;
  vi.restoreAllMocks();
  return `${code} ${printed.err}`;
}

test.each(["europe", "global"])("a promotion in %s names the zones it may empty", async (name) => {
  const old = [zone("/"), zone("/kept", "europe")];
  const zones = [...old, zone("/in", "europe")];
  const command = `global force-promote --cluster ${name} --region us --accept-loss`;
  expect(await run(command, zones, name, old)).toMatch(/^8 .*all data of \/in may be lost/);
  expect(await run(`${command} --without /in`, zones, name, old)).toMatch("was asked");
  expect(await run(command, zones, name, zones)).toMatch("was asked");
});

test("a quota names the zones that it does not cover", async () => {
  const told = await run("quota ls", [zone("/"), zone("/p/own"), zone("/p/v", "europe")]);
  expect(told).toMatch(/^0 meridian: the quota on \/p does not cover \/p\/v,.*\n$/);
});

test("a check of a group does not write to the global tier instead", async () => {
  expect(await run("check --cluster europe", [zone("/")])).toMatch(/^2 .*no zone is in a group/);
});
