import { nullData } from "@meridian/tree";
import { expect, test } from "vitest";
import { clientOf, startFleet } from "./support/ack-fleet.ts";

test.each(["/regions/eu-west", "/async"])(
  "null data in %s reaches other regions, and outlasts a failed multi",
  async (root) => {
    const { scene, home, others } = await startFleet(1, {});
    const client = await clientOf(scene, home, 2);
    const [made, set, empty] = [`${root}/made`, `${root}/set`, `${root}/empty`] as const;
    const failing = [{ set: { path: made, version: -1 } }, { check: { path: `${root}/none` } }];
    await scene.answered(
      client.write({ create: { path: made, isNull: true } }),
      client.write({ create: { path: set, data: Buffer.from("x") } }),
      client.write({ set: { path: set, isNull: true, version: -1 } }),
      client.write({ multi: { operations: failing } }),
      client.write({ create: { path: empty, isNull: true } }),
      client.write({ set: { path: empty, version: -1 } }),
    );
    const trees = [home, ...others].flatMap(({ members }) => members.map(({ tree }) => tree));
    await scene.until("all have the nodes", () => trees.every((at) => at.stat(empty)?.version));
    for (const tree of trees) {
      const kinds = [made, set, empty].map((path) => tree.get(path)?.data === nullData);
      expect(kinds).toEqual([true, true, false]);
    }
  },
);
