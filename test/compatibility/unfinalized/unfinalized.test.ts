/**
 * Checks that data which was never finalized opens without `fleet finalize`, and gives the results
 * that it gave to 0.6.0 after that command.
 */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, watch } from "node:fs";
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { settlesWithin } from "../../system/support/condition.ts";
import { program } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { expectFinalized } from "../finalized.ts";
import { Rebuilds } from "../rebuilds.ts";
import type { Platform } from "../version-2/platform.ts";
import { fixture, forms, type Recorded } from "./forms.ts";

/**
 * After how many changes to files each start is killed. The first kills fall into the migration of
 * the files, and the later ones into the elections and the first leaders' entries.
 */
const starts = { "in one start": [], "with kills": [1, 8, 20, 40, 60, 100] };

describe.for(Object.entries(forms))("the platform with %s", ([name, form]) => {
  describe.for(Object.entries(starts))("%s", ([, kills]) => {
    let scratch: Scratch;
    let record: Recorded;
    let platform: Platform;
    let rebuilds: Rebuilds;
    let scene: object;

    beforeAll(async () => {
      scratch = new Scratch("unfinalized");
      execFileSync("tar", ["-xzf", fixture, "-C", scratch.path, "--strip-components=1", name]);
      record = JSON.parse(readFileSync(join(scratch.path, "record.json"), "utf8")) as Recorded;
      rebuilds = new Rebuilds(scratch.path);
      platform = await form.platformOf({ program, sdk }, scratch.path, await claimPorts("servers"));
      for (const changes of kills) await startAndKill(platform, changes);
      scene = await form.openScene(platform, record.marks);
    });

    afterAll(async () => {
      rebuilds.close();
      await platform.stop();
      await scratch[Symbol.asyncDispose]();
    });

    test("every recorded observation is repeated", () => {
      expect(Object.keys(form.observations)).toEqual(Object.keys(record.observed));
    });

    test("every cluster finalizes by itself", () => expectFinalized(platform));

    test.for(Object.entries(form.observations))("%s", async ([title, observe]) => {
      // The record went through JSON, which drops keys whose value is undefined.
      const observed: unknown = JSON.parse(JSON.stringify(await observe(scene)));
      expect(observed).toMatchObject(record.observed[title]!);
    });

    test("each node has started from its own files", () => {
      expect(rebuilds.nodes).toEqual([]);
    });
  });
});

/** Starts all nodes, and kills them after so many changes to their files, or once those end. */
async function startAndKill(platform: Platform, changes: number): Promise<void> {
  const data = join(platform.folder, "data");
  const enough = Promise.withResolvers<void>();
  let seen = 0;
  const onChange = (): void => {
    seen += 1;
    if (seen === changes) enough.resolve();
  };
  const watchers = readdirSync(data).map((node) => watch(join(data, node), onChange));
  platform.start();
  for (let before = 0; !(await settlesWithin(enough.promise, 3_000)); before = seen) {
    if (platform.failure !== undefined || (seen > 0 && seen === before)) break;
  }
  await platform.stopNodes("SIGKILL");
  for (const watcher of watchers) watcher.close();
  if (platform.failure !== undefined) throw platform.failure;
}
