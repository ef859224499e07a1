/** Checks that current programs observe the same results on version 3 data as that release did. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { program } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { expectFinalized } from "../finalized.ts";
import { Rebuilds } from "../rebuilds.ts";
import type { Tokens } from "../version-2/contents.ts";
import { forgetDroppedMetrics } from "../version-2/dropped-metrics.ts";
import type { Scene } from "../version-2/observations.ts";
import { Platform } from "../version-2/platform.ts";
import { grown } from "./configurations.ts";
import { observations, openScene } from "./observations.ts";

const fixture = join(import.meta.dirname, "../fixtures/52126d82.tar.gz");

let scratch: Scratch;
let record: { readonly tokens: Tokens; readonly observed: Readonly<Record<string, object>> };
let platform: Platform;
let scene: Scene;
let rebuilds: Rebuilds;

/** The confirmation of a restore deletes a child of /meridian, which changes these two numbers. */
function forgetConfirmedStat(observed: Readonly<Record<string, object>>): void {
  type Restored = { nodes: Record<string, { stat: { cversion?: number; pzxid?: number } }> };
  const { nodes } = observed["the nodes of the fleet file start from the backup"] as Restored;
  const { stat } = nodes["/meridian"]!;
  delete stat.cversion;
  delete stat.pzxid;
}

beforeAll(async () => {
  scratch = new Scratch("compatibility-3");
  execFileSync("tar", ["-xzf", fixture, "-C", scratch.path]);
  record = JSON.parse(readFileSync(join(scratch.path, "record.json"), "utf8")) as typeof record;
  forgetDroppedMetrics(record.observed);
  forgetConfirmedStat(record.observed);
  rebuilds = new Rebuilds(scratch.path);
  platform = new Platform({ program, sdk }, scratch.path, await claimPorts("servers"), grown);
  scene = await openScene(platform, record.tokens);
});

afterAll(async () => {
  rebuilds.close();
  await platform.stop();
  await scratch[Symbol.asyncDispose]();
});

test("every recorded observation is repeated", () => {
  expect(Object.keys(observations)).toEqual(Object.keys(record.observed));
});

test("every cluster finalizes by itself", () => expectFinalized(platform));

test.for(Object.entries(observations))("%s", async ([name, observe]) => {
  // The record went through JSON, which drops keys whose value is undefined.
  const observed: unknown = JSON.parse(JSON.stringify(await observe(scene)));
  expect(observed).toMatchObject(record.observed[name] ?? {});
});

test("each node has started from its own files", () => {
  expect(rebuilds.nodes).toEqual([]);
});
