import { serve } from "@meridian/transport";
import { type Encodable, type IZone, MeridianError } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";

import { awaitBinding } from "../../src/data/quota.ts";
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

test("a quota in a region names the zones of other regions", async () => {
  const zones = [zone("/p", "us"), zone("/p/own", "us"), zone("/p/v", "eu")];
  const told = await run(
    "quota ls",
    zones.map((it) => ({ ...it, consistency: "regional" })),
  );
  expect(told).toMatch(/^0 meridian: the quota on \/p does not cover \/p\/v,.*\n$/);
});

test("a new quota is awaited until its owner has it and has counted", async () => {
  const quota = { path: "/p", nodesMax: 2 };
  const states = [[], [{ ...quota, nodesMax: 9 }], [{ ...quota, counting: true }], [quota]];
  const nodes: object[] = [];
  const server = await serve({
    listen: "127.0.0.1:0",
    admin: {
      status: () => ({}),
      topology: () => ({ nodes, zones: [zone("/")] }),
      transferLeadership: () => ({}),
      quotas: () => ({ cluster: "global", quotas: states.shift() ?? [] }),
    },
  });
  onTestFinished(() => server.close());
  const { address } = server;
  nodes.push({ node: "g", cluster: "global", region: "us", role: "global-voter", address });
  const options = { endpoints: address, output: "json" } as const;
  expect([await awaitBinding(quota, options), states]).toEqual([[], []]);
  expect(await awaitBinding(quota, { ...options, timeout: 1_000 })).toEqual(["global"]);
});

test("a check of a group does not write to the global tier instead", async () => {
  expect(await run("check --cluster europe", [zone("/")])).toMatch(/^2 .*no zone is in a group/);
});
