/** Checks that current programs observe the same results on version 2 data as that release did. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import * as sdk from "@meridian/client";
import type { Stat } from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { program } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { expectFinalized, identityPath, untilIdentified, withIdentity } from "../finalized.ts";
import { Rebuilds } from "../rebuilds.ts";
import type { Tokens } from "./contents.ts";
import { forgetDroppedMetrics } from "./dropped-metrics.ts";
import { observations, openScene, type Scene } from "./observations.ts";
import { Platform } from "./platform.ts";

/** What `write-fixture.ts` recorded. */
interface FixtureRecord {
  readonly tokens: Tokens;
  readonly observed: Readonly<Record<string, object>>;
}

const fixture = join(import.meta.dirname, "../fixtures/da7fc5aa.tar.gz");

let scratch: Scratch;
let record: FixtureRecord;
let platform: Platform;
let scene: Scene;
let rebuilds: Rebuilds;

beforeAll(async () => {
  scratch = new Scratch("compatibility-2");
  execFileSync("tar", ["-xzf", fixture, "-C", scratch.path]);
  record = JSON.parse(readFileSync(join(scratch.path, "record.json"), "utf8")) as FixtureRecord;
  forgetDroppedMetrics(record.observed);
  rebuilds = new Rebuilds(scratch.path);
  platform = new Platform({ program, sdk }, scratch.path, await claimPorts("servers"));
  // The release reported its us-west backup as valid, although it lacks two eu-west zones.
  const restoreFlags = ["--without", "/invoices", "--without", "/patients"];
  for (const observed of Object.values(record.observed)) {
    const verify = "backup verify --to backups/all";
    if (verify in observed) Object.assign(observed[verify] as object, { code: 8 });
  }
  // The release also omitted the roots of those zones.
  const restored = record.observed["the nodes of the fleet file start from the backup"];
  const { nodes } = restored as { nodes: Record<string, { stat: Partial<Stat> }> };
  nodes["/"]!.stat = { ...nodes["/"]!.stat, numChildren: nodes["/"]!.stat.numChildren! + 2 };
  // Finalizing generates an identity, and so does a restore.
  for (const tree of [nodes, ...Object.values(record.observed)] as (typeof nodes)[]) {
    const tables = tree["/meridian"];
    if (tables !== undefined) tables.stat = withIdentity(tables.stat);
  }
  const createdAfterRestore = [identityPath];
  // A node of the platform encrypts its data, so a plain backup needs that choice.
  const flags = { restoreFlags, backupFlags: ["--unencrypted"] };
  scene = { ...(await openScene(platform, record.tokens)), ...flags, createdAfterRestore };
  await untilIdentified([scene.west, scene.east]);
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
