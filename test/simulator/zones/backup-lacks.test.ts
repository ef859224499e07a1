/** What a region's continuous backup says of a zone that the region has not stored all along. */
import { createBackup, momentsOf, stateAt, subtreeOf } from "@meridian/backup";
import { expect, test } from "vitest";
import { memoryStore } from "./backups.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, staged } from "./staged.ts";

test("a zone that was part of a withheld one for a while brings back no deleted node", async () => {
  const { client, at, done, run } = await staged({ ...homeIn(a), residency: [a] });
  const widen = () => done(client.zones.put("/z/in", { ...homeIn(a), residency: "all" }));
  await widen();
  await done(client.create("/z/in/deleted", "1"));
  await run(1_000);
  const [store, stop] = [memoryStore(), new AbortController()];
  const options = { path: "/", region: c, cluster: c, follow: true, signal: stop.signal };
  const backup = createBackup(at(c), store, {
    ...options,
    nowMs: () => at(c).runtime.nowMs(),
  });
  await run(1_000);

  await done(client.zones.remove("/z/in"));
  await done(client.delete("/z/in/deleted"));
  await widen();
  await run(2_000);
  stop.abort();

  const manifest = await done(backup);
  const { nodes } = await done(stateAt(store, manifest, Infinity));
  const { chosen, lacks } = subtreeOf(nodes, manifest.lacks ?? [], "/z/in");
  // The recording has noted the lack, and so has taken a new snapshot.
  expect([chosen.map(({ path }) => path), lacks]).toEqual([["/z/in"], []]);
});

test("a home that misses the end of a move has no later moment of the zone", async () => {
  const { stage, client, at, done, run, link } = await staged(homeIn(a), { regionalVoters: 3 });
  await done(client.zones.put("/z/inner", homeIn(a)));
  await done(client.create("/z/n", "old"));
  const [store, stop] = [memoryStore(), new AbortController()];
  const nowMs = () => client.runtime.nowMs();
  const options = { path: "/", region: a, cluster: a, follow: true, signal: stop.signal, nowMs };
  const backup = createBackup(client, store, options);
  await run(1_000);
  const homeAt = (cluster: string) => stage.group(cluster).leader?.tree.ownership("/z").cluster;
  const move = at(b).zones.move("/z", b);
  move.catch(() => undefined);
  while (homeAt("global") === a) await run(1);
  link(a, "global", { cut: true });
  await run(3_000);
  expect([homeAt(a), homeAt(b)]).toEqual([a, b]);
  const writtenMs = (await done(at(b).set("/z/n", "new"))).stat.mtimeMs;
  await run(5_000);
  stop.abort();

  const backups = [{ manifest: await done(backup) }];
  expect(momentsOf(backups, { path: "/z" }).latestMs).toBeLessThan(writtenMs);
  expect(momentsOf(backups, { path: "/z/inner" }).latestMs).toBeGreaterThan(writtenMs);
});
