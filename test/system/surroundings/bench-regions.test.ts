/** Tests `meridian bench compare --regions` on the network of packets. No times are checked. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { failoverMarkers, regionMarkers, type RegionReport } from "@meridian/bench";

import { whyNoWan } from "../../wan/wan.ts";
import { processesNaming } from "../support/process-table.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

const command = ["bench", "compare", "--regions"];

test("a row is measured at a door, can be embedded, and leaves nothing", async ({ skip }) => {
  const reason = whyNoWan();
  if (reason !== undefined) skip(reason);
  await using scratch = new Scratch("bench-regions");
  const data = join(scratch.path, "data");
  const choice = ["--only", "write-east", "--systems", "etcd-door", "--warm-up", "0"];
  const text = await meridianOk([...command, ...choice, "--data", data, "-ojson"], {
    deadlineMs: 100_000,
  });
  const cells = { "etcd-door": { value: expect.any(Number) } };
  expect((JSON.parse(text) as RegionReport).rows).toMatchObject([{ name: "write-east", cells }]);
  expect(readdirSync(data)).toEqual([]);
  expect(processesNaming(data)).toEqual([]);

  const [result, page] = [join(scratch.path, "result.json"), join(scratch.path, "page.md")];
  writeFileSync(result, text);
  writeFileSync(page, `${regionMarkers.begin}\n${regionMarkers.end}\n`);
  const shown = await meridianOk([...command, "--from", result, "--embed", page]);
  expect(shown).toMatch(/^write-east +ms +[\d,.]+ +20$/m);
  expect(readFileSync(page, "utf8")).toContain("| write (ms) | east |");
});

test("a killed leader fails no write at a voter's etcd door", async ({ skip }) => {
  const reason = whyNoWan();
  if (reason !== undefined) skip(reason);
  await using scratch = new Scratch("bench-failover");
  const data = join(scratch.path, "data");
  const choice = "--only three-killed --systems etcd-door --trials 1 --seconds 6".split(" ");
  const text = await meridianOk([...command, "--failover", ...choice, "--data", data, "-ojson"], {
    deadlineMs: 100_000,
  });
  expect(processesNaming(data)).toEqual([]);

  const [result, page] = [join(scratch.path, "result.json"), join(scratch.path, "page.md")];
  writeFileSync(result, text);
  writeFileSync(page, `${failoverMarkers.begin}\n${failoverMarkers.end}\n`);
  const shown = await meridianOk([...command, "--failover", "--from", result, "--embed", page]);
  expect(shown).toMatch(/^three-killed-failed +0$/m);
  expect(readFileSync(page, "utf8")).toContain("| three nodes, killed: median pause (ms)");
});

test("a missing peer is named with its remedy before anything starts", async () => {
  const environment = { MERIDIAN_BENCH_ETCD: "/no/such/etcd" };
  const refused = await meridian([...command, "--systems", "etcd"], { environment });
  expect(refused).toMatchObject({ code: 1, stdout: "" });
  expect(refused.stderr).toContain("check MERIDIAN_BENCH_ETCD, or leave etcd out of --systems");
});

test("an unknown system is refused with the names of the known ones", async () => {
  const refused = await meridian([...command, "--systems", "consul"]);
  expect(refused).toMatchObject({ code: 2, stdout: "" });
  expect(refused.stderr).toContain("zookeeper-door, zookeeper, etcd-door, etcd, sdk, plain");
});
