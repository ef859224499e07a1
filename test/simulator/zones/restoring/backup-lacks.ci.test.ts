/** What a region's continuous backup says of a zone that the region has not stored all along. */
import {
  chooseBackup,
  createBackup,
  momentsOf,
  stateAt,
  storedBackups,
  subtreeOf,
} from "@meridian/backup";
import { expect, test } from "vitest";
import { memoryStore } from "../backups.ts";
import { homeIn } from "../policy.ts";
import { a, b, c, staged } from "../staged.ts";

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

test.each([
  ["moves away and back", "/", [b, a]],
  ["moves through the global tier", "/", ["global", a, "global"]],
  ["is withheld for a while", "/", [[a, b], "all"]],
  ["is withheld for a while", "/z", [[a, b], "all"]],
] as const)("a zone that %s in an outage has no wrong moment in %s", async (_, path, steps) => {
  const { stage, client, at, done, run, link } = await staged();
  await done(client.create("/z/deleted"));
  const { mtimeMs: startMs } = (await done(client.create("/z/n", "0"))).stat;
  const offsetMs = startMs - Math.floor(stage.scene.clock.nowMs());
  const nowMs = () => Math.floor(stage.scene.clock.nowMs()) + offsetMs;
  await run(1_000);
  const [store, stop] = [memoryStore(), new AbortController()];
  const options = { path, region: c, cluster: c, follow: true, signal: stop.signal, nowMs };
  const backup = createBackup(at(c), store, options);
  await run(2_000);
  const moments: number[] = [];
  const write = async () => {
    moments.push((await done(client.set("/z/n", `${moments.length + 1}`))).stat.mtimeMs + 500);
    await run(1_000);
    await done(client.create(`/regions/${a}/other-${moments.length}`));
  };

  for (const other of ["global", a, b]) link(c, other, { cut: true });
  await done(client.delete("/z/deleted"));
  await write();
  for (const step of steps) {
    const isMove = typeof step === "string" && step !== "all";
    await done<unknown>(
      isMove ? client.zones.move("/z", step) : client.zones.put("/z", { residency: step }),
    );
    await write();
  }
  for (const other of ["global", a, b]) link(c, other, { cut: false });
  await run(25_000);
  await write();
  await run(2_000);
  stop.abort();
  await done(backup);

  const backups = (await done(storedBackups(store))).map((manifest) => ({ store, manifest }));
  const { intervals } = momentsOf(backups, { path: "/z" });
  const isOffered = (atMs: number) =>
    intervals.some((it) => it.fromMs <= atMs && atMs <= it.untilMs);
  expect(isOffered(moments.at(-1) ?? 0)).toBe(true);
  for (const atMs of moments.filter(isOffered)) {
    const { manifest } = (await done(chooseBackup(backups, { path: "/z" }, atMs))) ?? {};
    const { nodes } = await done(stateAt(store, manifest!, atMs));
    const found = [atob(nodes.get("/z/n")?.data ?? ""), nodes.has("/z/deleted")];
    expect(found).toEqual([`${moments.indexOf(atMs) + 1}`, false]);
  }
});
