/** Runs the page on the smallest platform that survives a region. */
import { readFileSync, writeFileSync } from "node:fs";

import { expect, test } from "vitest";
import { parse, stringify } from "yaml";

import { patienceMs } from "../support/condition.ts";
import { at, block, expectSteps, shell, type } from "./page-reader.ts";

const page = "start-small.md";

test("three nodes serve a store through the loss of a region, and grow", async ({ skip }) => {
  skip(
    (await shell.run("command -v etcdctl")).code !== 0,
    "needs etcdctl: apt install etcd-client",
  );
  await expectSteps(page, "1. Describe the platform");
  type Maps = Record<"global" | "regions" | "nodes", object>;
  const written = parse(readFileSync(at("fleet.yaml"), "utf8")) as Maps;
  const fleet = parse(block(page, "1. Describe the platform")) as Maps;
  expect({ ...fleet.global, doors: 0 }).toEqual({ ...written.global, doors: 0 });
  writeFileSync(at("fleet.yaml"), stringify(fleet));
  await expectSteps(page, "2. Start it, and create a store", "3. Lose a region");
  await type({ command: "meridian status", output: ["global  …  3 of 3  …"] });
  const checked = ["score 100 % with writes to global"];
  await type({
    command: `meridian check --for ${patienceMs(3_000)}ms`,
    output: checked,
  });
  for (const flags of ["--path /stores", ""]) {
    await type({ command: `meridian backup create --to backups ${flags}`, output: [] });
  }
  await type({ command: "meridian store create later --protocol etcd", output: [] });
  const restored = ["meridian: kept the present stores…"];
  await type({ command: "meridian backup restore --to backups", output: restored });
  await type({ command: "meridian store show later", output: [] });
  const { regions, nodes } = parse(block(page, "4. Grow")) as Maps;
  const grown = { ...fleet, regions, nodes: { ...fleet.nodes, ...nodes } };
  writeFileSync(at("fleet.yaml"), stringify(grown));
  await expectSteps(page, "4. Grow");
});
