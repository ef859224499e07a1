import { RegionalMember } from "@meridian/region";
import { Scene } from "@meridian/replica/harness";
import { systemRecords } from "@meridian/tree";
import { expect, test } from "vitest";
import { MemoryBackend } from "./memory-backend.ts";

/** Starts a region that owns all paths, with a backend at `root`. */
async function startAlone(root: string, isTree: boolean) {
  const cluster = "eu-west";
  const plan = { cluster, voters: 1 };
  const scene = new Scene(1, [plan]);
  const backend = new MemoryBackend(scene.clock, "first", isTree);
  const system = { ...backend.at(root), holds: (path: string) => /^\/[^%]+$/.test(path) };
  const zones = Buffer.from(
    JSON.stringify([{ prefix: "/", consistency: "regional", home: cluster }]),
  );
  const group = await scene.group(plan, {
    make(options) {
      const region = new RegionalMember({
        ...options,
        bootstrap: { kind: "bootstrap", cluster, regions: [cluster], zones },
        follow: scene.follow(options.place.node),
        backends: [{ system }],
      });
      return {
        member: region.member,
        services: () => region.services(),
        stop: () => region.stop(),
      };
    },
  });
  const leader = await group.led();
  await scene.run(3_000);
  return { scene, backend, leader };
}

test.each([false, true])("a backend's clients change no record (tree: %s)", async (isTree) => {
  const { scene, backend, leader } = await startAlone("/", isTree);
  const paths = systemRecords.map(({ path }) => path);
  const records = () => paths.map((path) => leader.tree.stat(path));
  const before = records();
  for (const path of [...paths, "/last"]) backend.put(path, "oops");
  await scene.until("the puts are imported", () => leader.tree.stat("/last") !== undefined);
  expect(records()).toEqual(before);
  backend.delete(...paths, "/last");
  await scene.until("the deletes are imported", () => leader.tree.stat("/last") === undefined);
  expect(records()).toEqual(before);
});

test("a backend below /meridian reports why it is not used", async () => {
  const { leader } = await startAlone("/meridian", false);
  expect(JSON.stringify(leader.status().backends)).toMatch("choose another root");
});
