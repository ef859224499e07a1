/** A zone may move between a write's arrival, its place in the log, and its response. */
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, staged } from "./staged.ts";

test("a lock keeps its token if its zone leaves while the write waits for acks", async () => {
  const { client, done, run, at, link } = await staged({ ...homeIn(a), acks: "all" });
  // The zone comes from a longer log, so its tokens have an offset.
  for (let count = 0; count < 100; count += 1) await done(client.set("/z", ""));
  await done(client.zones.move("/z", b));
  const first = await done(at(b).lock("/z/lock").acquire());
  await done(first.release());
  link(b, c, { delayMs: 600 });
  const acquiring = at(b).lock("/z/lock").acquire();
  await run(50);
  await done(client.zones.move("/z", a));
  const held = await done(acquiring);
  expect(held.fencingToken).toBeGreaterThan(first.fencingToken);
  await done(held.release());
  const next = await done(client.lock("/z/lock").acquire());
  expect(next.fencingToken).toBeGreaterThan(held.fencingToken);
});

test("writes that reach a group just before their restricted zone does are applied", async () => {
  const zone = { ...homeIn(c), residency: [a, b, c] };
  const { stage, client, done, run, at } = await staged(zone, { groups: [groupIn("red", [b], 3)] });
  await done(client.create("/z/item"));
  await done(client.zones.put("/red", { consistency: "strict", home: "red" }));
  await done(client.create("/red/item"));
  // On a resumed stream, any write may be a repeat, so the log decides even on a misdirected one.
  const { names } = stage.group("red");
  for (const place of names.keys()) await stage.toggle("red", place);
  await stage.mend();
  await done(client.set("/red/item", ""));
  // The group's log is slow, so a write can arrive while the new table waits for its commit.
  stage.scene.link(names, names, { delayMs: 50 });
  const move = at(b).zones.move("/z", "red");
  const writes: Promise<string>[] = [];
  for (let count = 0; count < 100; count += 1) {
    const write = client.set("/z/item", String(count));
    writes.push(write.then(({ stat }) => String(stat.version), String));
    await run(20);
  }
  await done(move);
  expect(await done(Promise.all(writes))).toEqual(writes.map((_, place) => String(place + 1)));
});
