/** The shop of docs/build/shop.md prints exactly what that page shows. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, test } from "vitest";

import { blocksOf, commandsOf } from "./page-examples.ts";
import { platformOfFile } from "./support/file-platform.ts";
import { cleanEnvironment, root } from "./support/program.ts";

const platform = platformOfFile({});

test("a shop takes orders in a region that is cut off, and its totals are exact", async () => {
  const [shown] = blocksOf("build/shop.md", "Run it", "console").flatMap(commandsOf);
  expect(shown?.line).toBe("node deploy/examples/shop-day.mjs");
  const env = { ...cleanEnvironment(), MERIDIAN_TOPOLOGY: join(platform().data, "topology.yaml") };
  const program = join(root, "deploy/examples/shop-day.mjs");
  const { stdout } = await promisify(execFile)(process.execPath, [program], { cwd: root, env });
  expect(stdout.trimEnd().split("\n")).toEqual(shown?.prints);
});
