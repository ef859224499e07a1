/** Checks that current programs observe the same results on version 4 data as that release did. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { program } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { expectFinalized } from "../finalized.ts";
import { Rebuilds } from "../rebuilds.ts";
import type { Holder } from "./contents.ts";
import { observations, openScene, type Scene } from "./observations.ts";
import { SplitPlatform } from "./split-platform.ts";

const fixture = join(import.meta.dirname, "../fixtures/756d70c5.tar.gz");

describe.for(Object.entries(observations))("from %s", ([form, ofForm]) => {
  let scratch: Scratch;
  let record: { readonly holders: Holder[]; readonly observed: Readonly<Record<string, object>> };
  let platform: SplitPlatform;
  let scene: Scene;
  let rebuilds: Rebuilds;

  beforeAll(async () => {
    scratch = new Scratch("compatibility-4");
    execFileSync("tar", ["-xzf", fixture, "-C", scratch.path, "--strip-components=1", form]);
    record = JSON.parse(readFileSync(join(scratch.path, "record.json"), "utf8")) as typeof record;
    rebuilds = new Rebuilds(scratch.path);
    platform = new SplitPlatform({ program, sdk }, scratch.path, await claimPorts("servers"));
    scene = await openScene(platform, record.holders);
  });

  afterAll(async () => {
    rebuilds.close();
    await platform.stop();
    await scratch[Symbol.asyncDispose]();
  });

  test("every recorded observation is repeated", () => {
    expect(Object.keys(ofForm)).toEqual(Object.keys(record.observed));
  });

  test("every cluster finalizes by itself", () => expectFinalized(platform.main));

  test.for(Object.entries(ofForm))("%s", async ([name, observe]) => {
    // The record went through JSON, which drops keys whose value is undefined.
    const observed: unknown = JSON.parse(JSON.stringify(await observe(scene)));
    expect(observed).toMatchObject(record.observed[name] ?? {});
  });

  test("each node has started from its own files", () => {
    expect(rebuilds.nodes).toEqual([]);
  });
});
