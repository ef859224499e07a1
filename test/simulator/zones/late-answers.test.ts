/** A zone may move between a write's arrival, its place in the log, and its response. */
import { expect, test } from "vitest";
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
