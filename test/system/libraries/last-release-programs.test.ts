/** Go and Python programs print the same at today's servers as at those of version 6. */
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { runProgram } from "../../compatibility/version-5/libraries.ts";
import { type Recorded, unpack } from "../../compatibility/version-6/fixture.ts";
import { LargePlatform } from "../../compatibility/version-6/large-platform.ts";
import { program, root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { languages } from "./driver.ts";

let scratch: Scratch;
let record: Recorded;
let platform: LargePlatform;

beforeAll(async () => {
  scratch = new Scratch("last-release-programs");
  record = unpack(scratch.path);
  platform = new LargePlatform({ program, sdk }, scratch.path, await claimPorts("servers"));
  await platform.startAll();
});

afterAll(async () => {
  await platform.stop();
  await scratch[Symbol.asyncDispose]();
});

describe.for(languages)("in %s", (language) => {
  // `released-programs` runs the program of version 5 with the current library.
  test.for([
    { version: "version-5", library: "released" },
    { version: "version-6", library: "released" },
    { version: "version-6", library: "current" },
  ])(
    "the program of $version has its results with the $library library",
    async ({ version, library }) => {
      const checkout = library === "released" ? join(scratch.path, "libraries") : root;
      const folder = join(root, "test/compatibility", version);
      const path = `/global/${version}-${language}-${library}`;
      const output = await runProgram(platform, language, checkout, path, folder);
      expect(output).toEqual(record.printed[version]?.[language]);
    },
  );
});
