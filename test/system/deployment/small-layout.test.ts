/** Runs the manual's example of the smallest platform that survives a region. */
import { readFileSync, writeFileSync } from "node:fs";

import { expect, test } from "vitest";
import { parse, stringify } from "yaml";

import { patienceMs } from "../support/condition.ts";
import { at, block, expectSteps, shell, type } from "./page-reader.ts";

const start = ["operating/region-out-of-service.md", "Start the example"] as const;
const grow = ["operating/regions.md", "Growing the small layout"] as const;

test("three nodes serve a store through the loss of a region, and grow", async ({ skip }) => {
  skip(
    (await shell.run("command -v etcdctl")).code !== 0,
    "needs etcdctl: apt install etcd-client",
  );
  const run = (command: string, ...output: readonly string[]) => type({ command, output });
  await run("meridian fleet init --layout small --region eu-west,us-east,us-west");
  type Maps = Record<"global" | "regions" | "nodes", object>;
  const written = parse(readFileSync(at("fleet.yaml"), "utf8")) as Maps;
  const fleet = parse(block(...start)) as Maps;
  expect({ ...fleet.global, doors: 0 }).toEqual({ ...written.global, doors: 0 });
  writeFileSync(at("fleet.yaml"), stringify(fleet));
  await expectSteps(...start);

  const [, port] = /ports: (\d+)/.exec(block(...start)) ?? [];
  await run("kill -9 %1");
  await run(`until etcdctl --endpoints 127.0.0.2:${port} get motto; do sleep 1; done`, "hello");
  await run(`etcdctl --endpoints 127.0.0.3:${port} put meanwhile written`, "OK");
  await run("meridian server --fleet fleet.yaml --region eu-west >> eu-west.log 2>&1 &");
  await run("meridian status", "global  …  3 of 3  …");

  await run(`meridian check --for ${patienceMs(3_000)}ms`, "score 100 % with writes to global");
  await run("meridian backup create --to backups --path /stores");
  await run("meridian backup create --to backups");
  await run("meridian store create later --protocol etcd");
  await run("meridian backup restore --to backups --yes", "meridian: kept the present stores…");
  await run("meridian store show later");

  const { regions, nodes } = parse(block(...grow)) as Maps;
  const grown = { ...fleet, regions, nodes: { ...fleet.nodes, ...nodes } };
  writeFileSync(at("fleet.yaml"), stringify(grown));
  await expectSteps(...grow);
});
