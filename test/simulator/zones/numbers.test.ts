/** The numbers of a node belong to its data, so every later home goes on above them. */
import type { MeridianClient } from "@meridian/client";
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, staged } from "./staged.ts";

async function nextNumber(client: MeridianClient, parent: string): Promise<number> {
  const { path } = await client.create(`${parent}/n-`, "", { sequential: true });
  await client.delete(path);
  return Number(path.slice(-10));
}

test("sequence numbers grow after a zone has been back at a home that was lost", async () => {
  const { stage, client, done, run, at } = await staged();
  await done(client.create("/z/queue"));
  await run(1_000);
  stage.cut(a, true);
  await done(at(b).zones.moveLost("/z", b));
  for (let count = 0; count < 5; count += 1) await done(nextNumber(client, "/z/queue"));
  stage.cut(a, false);
  await run(12_000);
  await done(at(b).zones.move("/z", a));
  const last = await done(nextNumber(at(b), "/z/queue"));
  await done(at(b).zones.move("/z", c));
  expect(await done(nextNumber(at(b), "/z/queue"))).toBeGreaterThan(last);
});

test.each(["move", "put"])(
  "sequence numbers beside the roots of inner zones grow with each %s",
  async (way) => {
    const { client, done, run } = await staged({ ...homeIn(a), residency: [a, c] });
    for (const name of "klmnop") await done(client.zones.put(`/z/${name}`, { residency: "all" }));
    const numbers = [await done(nextNumber(client, "/z"))];
    await done(client.zones.put("/z", { residency: "all" }));
    for (const home of [b, c, a]) {
      await run(1_000);
      if (way === "move") await done(client.zones.move("/z", home));
      else await done(client.zones.put("/z", homeIn(home)));
      numbers.push(await done(nextNumber(client, "/z")));
    }
    expect(numbers).toEqual([0, 1, 2, 3]);
  },
);

test("the holder of an etcd lock keeps it when its zone moves to a shorter log", async () => {
  const { client, done, at } = await staged(homeIn(a), { groups: [groupIn("red", [b])] });
  for (let count = 0; count < 200; count += 1) await done(client.set("/z", ""));
  await done(client.create("/z/lock/694d7a1c", "", { ephemeral: true, parents: true }));
  await done(client.zones.move("/z", "red"));
  const second = at(b).lock("/z/lock").acquire({ deadlineMs: 3_000 });
  await expect(done(second)).rejects.toMatchObject({ code: "DEADLINE" });
});
