/** The Go and Python programs of version 5 print the same at today's servers as at their own. */
import * as sdk from "@meridian/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { type Recorded, unpack } from "../../compatibility/version-5/fixture.ts";
import { runProgram } from "../../compatibility/version-5/libraries.ts";
import { SmallPlatform } from "../../compatibility/version-5/small-platform.ts";
import { program, root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { languages } from "./driver.ts";

let scratch: Scratch;
let record: Recorded;
let platform: SmallPlatform;

beforeAll(async () => {
  scratch = new Scratch("released-programs");
  unpack("small", scratch.path);
  record = unpack("libraries", scratch.path);
  const port = await claimPorts("servers");
  platform = new SmallPlatform({ program, sdk }, scratch.path, port, { hasRegion: false });
  await platform.startAll();
});

afterAll(async () => {
  await platform.stop();
  await scratch[Symbol.asyncDispose]();
});

describe.for(languages)("the program in %s", (language) => {
  test.for(["released", "current"])("has its results with the %s library", async (library) => {
    const checkout = library === "released" ? scratch.path : root;
    const output = await runProgram(platform, language, checkout, `/global/${language}-${library}`);
    expect(output).toEqual(record.observed[language]);
  });
});
