/** Checks that current programs observe the same results on version 5 data as that release did. */
import * as sdk from "@meridian/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { program } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { expectFinalized } from "../finalized.ts";
import { Rebuilds } from "../rebuilds.ts";
import { commit, type Recorded, unpack } from "./fixture.ts";
import { forms, openScene, type Scene } from "./observations.ts";
import { SmallPlatform } from "./small-platform.ts";

describe.for(Object.entries(forms))("from %s", ([form, { hasRegion, observations }]) => {
  let scratch: Scratch;
  let record: Recorded;
  let platform: SmallPlatform;
  let scene: Scene;
  let rebuilds: Rebuilds;

  beforeAll(async () => {
    scratch = new Scratch("compatibility-5");
    record = unpack(form, scratch.path);
    const port = await claimPorts("servers");
    rebuilds = new Rebuilds(scratch.path);
    platform = new SmallPlatform({ program, sdk }, scratch.path, port, { hasRegion });
    scene = await openScene(platform, record.sessions);
  });

  afterAll(async () => {
    rebuilds.close();
    await platform.stop();
    await scratch[Symbol.asyncDispose]();
  });

  test("the release wrote the record, and each of its observations is repeated", () => {
    expect(record.writer).toMatchObject({ commit, version: "0.4.0" });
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
});
