/** Runs the page on taking a region out of service, in both layouts. */
import { readFileSync, writeFileSync } from "node:fs";

import { expect, test } from "vitest";
import { parse, stringify } from "yaml";

import { at, block, expectSteps, shell, type } from "./page-reader.ts";
import { exchangesOf, sectionOf } from "./transcript.ts";

const page = "operating/region-out-of-service.md";

test("a site of the small layout stops, returns and moves, with its store", async ({ skip }) => {
  skip(
    (await shell.run("command -v etcdctl")).code !== 0,
    "needs etcdctl: apt install etcd-client",
  );
  const file = await describePlatform("small", block(page, "Start the example"));
  await expectSteps(page, "Start the example", "Stop a site", "Bring the site back");
  await moveSite(file);
  await expectSteps(page, "Stop the former site");
});

test("a region of the full layout stops and returns, with its zone", async () => {
  const tutorial = "build/three-regions.md";
  await describePlatform("build/three-regions", block(tutorial, "1. Describe the platform"));
  const start = ["2. Issue certificates", "3. Start the regions", "4. Connect"];
  await expectSteps(tutorial, ...start);
  await expectSteps(page, "Stop a region", "Bring the region back");
});

test("the primary region is removed for good, and its successor leads", async () => {
  const [dryRun, ...removal] = exchangesOf(sectionOf(page, "Remove a region for good"));
  expect.assert(dryRun !== undefined);
  await type(dryRun);
  await moveSite(at("build/three-regions/fleet.yaml"));
  for (const exchange of removal) await type(exchange);
  await type({ command: "meridian global transfer --region eu-central", output: [] });
  await type({ command: "meridian put /global/motto moved --region us-west", output: [] });
  const mirrored = "meridian get /global/motto --region us-west --consistency regional";
  await type({ command: mirrored, output: ["moved"] });
  await type({ command: "meridian status", output: ["global  eu-central-global-1 … 3 of 3"] });
});

/** Stops the last platform, and enters a new directory with this fleet file. */
async function describePlatform(folder: string, fleet: string): Promise<string> {
  // Bash may remember ended jobs, and the page needs the next one to be `%1`.
  await shell.run("kill $(jobs -p); wait; disown -a; unset MERIDIAN_ENDPOINTS");
  await type({ command: `mkdir -p ${at(folder)} && cd ${at(folder)}`, output: [] });
  const file = at(`${folder}/fleet.yaml`);
  writeFileSync(file, fleet);
  return file;
}

/** Edits the fleet file as the page says, and moves the primary site to eu-central. */
async function moveSite(file: string): Promise<void> {
  type Fleet = Record<"global" | "nodes", Record<string, object>> & { certificates: string };
  const heading = "Move a site to another region";
  const fleet = parse(readFileSync(file, "utf8")) as Fleet;
  const changed = parse(block(page, heading)) as Fleet;
  for (const key of ["global", "nodes"] as const) Object.assign(fleet[key], changed[key]);
  delete fleet.nodes["eu-west-global-1"];
  writeFileSync(file, stringify(fleet));
  if (fleet.certificates !== "off")
    await type({ command: "meridian certs issue --fleet fleet.yaml", output: [] });
  await expectSteps(page, heading);
}
