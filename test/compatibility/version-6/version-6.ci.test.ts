/** Checks that current programs observe the same results on version 6 data as that release did. */
import { type FSWatcher, watch } from "node:fs";
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { program } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { globalNodes } from "../version-5/configurations.ts";
import { commit, type Marks, type Recorded, unpack } from "./fixture.ts";
import { LargePlatform } from "./large-platform.ts";
import { observations, openScene, type Scene } from "./observations.ts";

let scratch: Scratch;
let record: Recorded;
let platform: LargePlatform;
let scene: Scene & Marks;
let watchers: readonly FSWatcher[] = [];
/** The voters that have moved their data into `damaged/`, which they delete once rebuilt. */
const rebuilt = new Set<string>();

beforeAll(async () => {
  scratch = new Scratch("compatibility-6");
  record = unpack(scratch.path);
  watchers = globalNodes.map((node) =>
    watch(join(scratch.path, "data", node), (_, name) => {
      if (name?.startsWith("damaged") === true) rebuilt.add(node);
    }),
  );
  platform = new LargePlatform({ program, sdk }, scratch.path, await claimPorts("servers"));
  scene = await openScene(platform, record);
});

afterAll(async () => {
  for (const watcher of watchers) watcher.close();
  await platform.stop();
  await scratch[Symbol.asyncDispose]();
});

test("the release wrote the record, and each of its observations is repeated", () => {
  expect(record.writer).toMatchObject({ commit, version: "0.5.0" });
  expect(Object.keys(observations)).toEqual(Object.keys(record.observed));
});

test.for(Object.entries(observations))("%s", async ([name, observe]) => {
  // The record went through JSON, which drops keys whose value is undefined.
  const observed: unknown = JSON.parse(JSON.stringify(await observe(scene)));
  expect(observed).toMatchObject(record.observed[name]!);
});

// A voter that cannot open its files copies the leader's data, and then answers correctly.
test("each voter has started from its own files", () => {
  expect([...rebuilt]).toEqual([]);
});
