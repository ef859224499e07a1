import { codeOf } from "@meridian/replica/harness";
import type { Tree } from "@meridian/tree";
import { expect, test } from "vitest";
import { clientOf, startFleet } from "./support/ack-fleet.ts";

const root = "/regions/eu-west/x";
const name = "n".repeat(8_000);
const many = Array.from({ length: 1_000 }, (_, at) => ({ create: { path: `${root}/${at}` } }));

test.each([
  ["a long name", { create: { path: `${root}/${name}` } }, 1, true],
  ["1.5 MiB", { create: { path: `${root}/a`, data: Buffer.alloc(1536 * 1024, "ab") } }, 1, true],
  ["1,000 parts", { multi: { operations: many } }, 1_000, true],
  // This write's changes total 2.4 MB, which is too large for one log entry.
  [
    "300 ancestors",
    { create: { path: `${root}/${name}${"/a".repeat(299)}`, parents: true } },
    300,
    false,
  ],
])(
  "a write of %s reaches the other regions, and so do later ones",
  async (_, write, count, isWhole) => {
    const { scene, home, others } = await startFleet(1, {});
    const client = await clientOf(scene, home, 2);
    const trees = (): Tree[] => others.flatMap(({ members }) => members.map(({ tree }) => tree));
    await scene.answered(client.create(root));
    await scene.until("all have the root", () =>
      trees().every((tree) => tree.stat(root) !== undefined),
    );
    const before = trees()[0]?.appliedIndex ?? 0;
    const written = client.write(write);
    await scene.answered(written, client.create(`${root}/later`));
    expect(codeOf(written)).toBe("");
    await scene.until("all have both", () =>
      trees().every((tree) => tree.countBelow(root) === count + 1),
    );
    if (!isWhole) return;
    const read = trees()[0]?.changesSince(before);
    const [first] = read?.outcome === "continue" ? read.transactions : [];
    expect(first?.transaction.changes).toHaveLength(count);
  },
);

test("a zone that merges values takes no more than reaches the other regions", async () => {
  const { scene, global, home, others } = await startFleet(1, {});
  const [operator, client] = [await clientOf(scene, global, 3), await clientOf(scene, home, 2)];
  const { zones = [], version = 0 } = global.members[0]?.tree.zones() ?? {};
  const merging = { prefix: "/carts", consistency: "eventual", conflict: "siblings" };
  await scene.answered(operator.set("/meridian/zones", JSON.stringify([...zones, merging])));
  const trees = [home, ...others].flatMap(({ members }) => members.map(({ tree }) => tree));
  await scene.until("all know the zone", () =>
    trees.every((tree) => tree.zones().version > version),
  );
  const writes = [1_048_000, 1_047_500].map((bytes) => {
    return client.write({ create: { path: "/carts/a", data: Buffer.alloc(bytes) } });
  });
  await scene.answered(...writes);
  expect(writes.map(codeOf)).toEqual(["TOO_LARGE", ""]);
  await scene.until("all have it", () =>
    trees.every((tree) => tree.stat("/carts/a") !== undefined),
  );
});

test("a region without room pauses its mirror, and continues it without a gap", async () => {
  const { scene, home, others } = await startFleet(1, {});
  const client = await clientOf(scene, home, 2);
  const [full, other] = others.map((group) => group.leader!);
  const space = { roomBytes: 1, reserveBytes: 1_000 };
  const disks = others[0]!.names.map((node) => others[0]!.disk(node)!);
  for (const disk of disks) disk.space = space;
  await scene.run(2_000);
  await scene.answered(client.create(root));
  await scene.run(5_000);
  expect([full, other].map((member) => member!.tree.stat(root) !== undefined)).toEqual([
    false,
    true,
  ]);
  for (const disk of disks) disk.space = undefined;
  await scene.until("it has caught up", () => full!.tree.stat(root) !== undefined);
});
