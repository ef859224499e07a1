import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { readFleet } from "../src/deployment/fleet.ts";
import { fleetTemplate } from "../src/deployment/template.ts";

test.each(["\r", "\r\n"])("a fleet file whose lines end in %j is read", (end) => {
  const folder = mkdtempSync(join(tmpdir(), "meridian-line-ends-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "fleet.yaml");
  writeFileSync(file, fleetTemplate("shop", ["eu-west"]).replaceAll("\n", end));
  expect(readFleet(file).nodes).toHaveLength(3);
});
