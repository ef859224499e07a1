import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Gateway } from "./gateway.ts";
import { StorePlatform } from "./store-platform.ts";

test("a store that leaks leases is stopped, and its neighbour goes on", async () => {
  await using platform = await StorePlatform.start({
    regions: { eu: { voters: 1 } },
    limits: { treeBytes: 12_000_000 },
    processes: { eu: ["eu-1"] },
  });
  const open = async (name: string) => new Gateway((await platform.create(name, "etcd"))("eu-1"));
  const [leaking, neighbour] = [await open("leaking"), await open("neighbour")];
  let refusal: string | undefined;
  for (let round = 0; refusal === undefined && round < 1_000; round += 1) {
    const grants = Array.from({ length: 10 }, () => leaking.call("lease/grant", { TTL: 3_600 }));
    refusal = (await Promise.all(grants)).find(({ message }) => message !== undefined)?.message;
    await neighbour.put("/growing", "x".repeat(round));
  }
  expect(refusal).toContain("space exceeded");
  await until("the alarm names the store", 10_000, async () => {
    const { stdout, stderr } = await platform.command("status");
    return /store leaking refuses growth.*memory/.test(stdout + stderr) || undefined;
  });
  await neighbour.put("/new", "x".repeat(2_000), { lease: await neighbour.grant(60) });
});
