/** Go and Python programs print the same at today's servers as at those of the last release. */
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { type Recorded, unpack } from "../../compatibility/version-7/fixture.ts";
import { programs, runProgram } from "../../compatibility/version-7/libraries.ts";
import { TokenPlatform } from "../../compatibility/version-7/token-platform.ts";
import { program, root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { languages } from "./driver.ts";

let scratch: Scratch;
let record: Recorded;
let platform: TokenPlatform;

beforeAll(async () => {
  scratch = new Scratch("last-release-programs");
  record = unpack(scratch.path);
  platform = new TokenPlatform({ program, sdk }, scratch.path, await claimPorts("servers"));
  await platform.startAll();
});

afterAll(async () => {
  await platform.stop();
  await scratch[Symbol.asyncDispose]();
});

describe.for(languages)("in %s", (language) => {
  test.for(
    programs.flatMap((name) => ["released", "current"].map((library) => ({ name, library }))),
  )("the program $name has its results with the $library library", async ({ name, library }) => {
    const checkout = library === "released" ? join(scratch.path, "libraries") : root;
    const path = `/global/${name}-${language}-${library}`;
    const output = await runProgram(platform, name, language, checkout, path);
    expect(output).toEqual(record.printed[name]?.[language]);
  });
});
