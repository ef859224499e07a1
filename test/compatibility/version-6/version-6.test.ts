/** Checks that current programs observe the same results on version 6 data as that release did. */
import * as sdk from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { program } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { expectFinalized } from "../finalized.ts";
import { Rebuilds } from "../rebuilds.ts";
import { commit, type Marks, type Recorded, unpack } from "./fixture.ts";
import { LargePlatform } from "./large-platform.ts";
import { observations, openScene, type Scene } from "./observations.ts";

let scratch: Scratch;
let record: Recorded;
let platform: LargePlatform;
let scene: Scene & Marks;
let rebuilds: Rebuilds;

beforeAll(async () => {
  scratch = new Scratch("compatibility-6");
  record = unpack(scratch.path);
  rebuilds = new Rebuilds(scratch.path);
  platform = new LargePlatform({ program, sdk }, scratch.path, await claimPorts("servers"));
  scene = await openScene(platform, record);
});

afterAll(async () => {
  rebuilds.close();
  await platform.stop();
  await scratch[Symbol.asyncDispose]();
});

test("the release wrote the record, and each of its observations is repeated", () => {
  expect(record.writer).toMatchObject({ commit, version: "0.5.0" });
  expect(Object.keys(observations)).toEqual(Object.keys(record.observed));
});

test("every cluster finalizes by itself", () => expectFinalized(platform));

test.for(Object.entries(observations))("%s", async ([name, observe]) => {
  // The record went through JSON, which drops keys whose value is undefined.
  const observed: unknown = JSON.parse(JSON.stringify(await observe(scene)));
  expect(observed).toMatchObject(record.observed[name]!);
});

test("each voter has started from its own files", () => {
  expect(rebuilds.nodes).toEqual([]);
});
