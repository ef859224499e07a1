import { expect, test } from "vitest";
import { b } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const root = "/stores/s";

/** Issues the numbers 0 to 4, restores the store's first state, and returns the next number. */
async function numberAfterRestore(moves: boolean): Promise<number> {
  const { client, done, run, create, restore } = await storeStage();
  await create("s", { protocol: "zookeeper", home: "global" });
  const next = async (): Promise<number> => {
    const { path } = await done(client.create(`${root}/n-`, "", { sequential: true }));
    return Number(path.slice(-10));
  };
  for (let count = 0; count < 5; count += 1) await next();
  const nodes = [{ path: "/", stat: {} }];
  await done(restore("s", { protocol: "zookeeper", revision: 9_000, nodes, leases: [] }));
  await done(client.zones.put(root, { replicate: "all" }));
  await run(2_000);
  if (moves) await done(client.zones.move(root, b));
  return await next();
}

test("a restored store's sequence numbers go on at its next home", async () => {
  expect(await numberAfterRestore(false)).toBe(5);
  expect(await numberAfterRestore(true)).toBe(5);
});
