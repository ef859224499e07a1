/** A cluster learns late, or all at once, that zones have moved or have other mirrors. */
import type { Watch } from "@meridian/client";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

/** /z starts in the group `red`. `client` reaches everything, and `far` reads in apac. */
async function staged(settings: object = {}) {
  const groups = ["red", "blue"].map((name) => groupIn(name, ["us-west"]));
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([{ prefix: "/z", consistency: "strict", home: "red", ...settings }]);
  const [{ client }, { client: far }] = [stage.client("us-west"), stage.client("apac")];
  const [done, run] = [stage.done.bind(stage), stage.scene.run.bind(stage.scene)];
  const cut = (one: string, other: string, isCut = true): void => {
    stage.scene.link(stage.group(one).names, stage.group(other).names, { cut: isCut });
  };
  await done(client.create("/z/a", "0"));
  await run(1_000);
  return { stage, client, far, done, run, cut };
}

/** Collects a watch's values, and the code of the error that ends it. */
function heard(watch: Watch): readonly string[] {
  const all: string[] = [];
  const read = async () => {
    for await (const { text } of watch) all.push(text ?? "");
  };
  read().catch(({ code }: { code: string }) => all.push(code));
  return all;
}

test("a watch skips no write when the global tier's writes arrive with the move", async () => {
  const { client, far, done, run, cut } = await staged({ replicate: "all" });
  const values = heard(far.watch("/z/a"));
  await run(500);
  cut("apac", "red");
  cut("apac", "global");
  await done(client.set("/z/a", "1"));
  await done(client.zones.move("/z", "global"));
  await done(client.set("/z/a", "2"));
  // The stream breaks, so that the next one brings everything in one frame.
  await run(4_000);
  cut("apac", "global", false);
  await run(5_000);
  expect(values).toEqual(["COMPACTED"]);
});

test("a watch waits for the tables when its zone was away between two of them", async () => {
  const { client, far, done, run, cut } = await staged({ replicate: "all" });
  const values = heard(far.watch("/z/a"));
  await run(500);
  cut("apac", "global");
  for (const home of ["blue", "red"]) {
    await done(client.zones.move("/z", home));
    await done(client.set("/z/a", home));
  }
  await run(500);
  expect(values).toEqual([]);
  cut("apac", "global", false);
  await run(5_000);
  expect(values).toEqual(["blue", "red"]);
});

test("a read that waits at a mirror goes to the home when the mirror is dropped", async () => {
  const { client, far, done, run, cut } = await staged({ replicate: "all" });
  cut("apac", "red");
  await done(far.set("/z/a", "1"));
  const read = far.get("/z/a", { consistency: "regional", deadlineMs: 30_000 }).catch(String);
  await run(10);
  await done(client.zones.put("/z", { replicate: "none" }));
  cut("apac", "red", false);
  expect(await done(read)).toMatchObject({ text: "1" });
});

test.each([[["blue"]], [["blue", "red"]]])(
  "a client reads its write although its mirror has missed the moves to %j",
  async ([to = "", back]) => {
    const { client, far, done, run, cut } = await staged({ replicate: "all" });
    cut("apac", "global");
    await done(client.zones.move("/z", to));
    await done(far.set("/z/a", "1"));
    if (back !== undefined) await done(client.zones.move("/z", back));
    await run(500);
    expect((await done(far.get("/z/a", { consistency: "regional" }))).text).toBe("1");
  },
);

test("a watch that starts at a mirror without its first copy reports no old write", async () => {
  const { client, far, done, run, cut } = await staged();
  cut("apac", "red");
  await done(far.zones.put("/z", { replicate: "all" }));
  await run(500);
  const values = heard(far.watch("/z/a"));
  await run(500);
  cut("apac", "red", false);
  await run(4_000);
  await done(client.set("/z/a", "1"));
  await run(500);
  expect(values).toEqual(["1"]);
});

test("a watch does not resume over the time in which a cluster lacked the zone", async () => {
  const { client, far, done, run } = await staged();
  const first = far.watch("/z/a");
  await done(first.ready);
  first.close();
  await done(client.set("/z/a", "1"));
  await done(client.zones.move("/z", "blue"));
  await done(far.zones.put("/z", { replicate: "all" }));
  await run(1_000);
  await done(client.delete("/z/a"));
  const values = heard(far.watch("/z/a", { from: first.token }));
  await run(1_000);
  expect(values).toEqual(["COMPACTED"]);
});

test("a part of a zone is no gap for the mirror that it gets with its own entry", async () => {
  const { client, far, done, run } = await staged();
  await done(client.create("/z/a/b", "1"));
  await done(far.zones.put("/z/a", { replicate: "all" }));
  await run(1_000);
  const { text, receipt } = await done(far.get("/z/a/b", { consistency: "regional" }));
  expect([text, receipt.servedBy.region]).toEqual(["1", "apac"]);
});

test("a group that never had a zone does not hold up its provisional writes", async () => {
  const { stage, client, far, done, run } = await staged({ degraded: "provisional" });
  await done(client.zones.move("/z", "blue"));
  await run(1_000);
  await stage.toggle("global", 0);
  stage.cut("apac", true);
  await run(6_000);
  const { receipt, settled } = await done(far.set("/z/a", "1"));
  stage.cut("apac", false);
  expect([receipt.provisional, await done(settled)]).toEqual([true, "COMMITTED"]);
});

test("a change stream starts over if its mirror was dropped while it was away", async () => {
  const { client, far, done, run } = await staged({ replicate: "all" });
  const first = far.changes({ prefix: "/z" });
  await done(first.ready);
  const from = first.token;
  first.close();
  await done(far.zones.put("/z", { replicate: "none" }));
  await run(500);
  await done(client.delete("/z/a"));
  await done(far.zones.put("/z", { replicate: "all" }));
  await run(1_000);
  const next = far.changes({ prefix: "/z", from, snapshots: false }).next();
  await expect(done(next)).rejects.toThrow(/COMPACTED/);
});

test("a provisional write settles once if its answer is lost and its zone moves", async () => {
  const settings = { degraded: "provisional", conflict: "counter" };
  const { stage, client, far, done, run, cut } = await staged(settings);
  stage.cut("apac", true);
  await run(6_000);
  const { settled } = await done(far.create("/z/n", "1"));
  stage.cut("apac", false);
  const { tree } = await stage.group("red").led();
  await stage.scene.until("red has applied it", () => tree.get("/z/n") !== undefined);
  cut("apac", "red");
  await done(client.zones.move("/z", "blue"));
  await run(8_000);
  cut("apac", "red", false);
  expect([await done(settled), (await done(client.get("/z/n"))).text]).toEqual(["COMMITTED", "1"]);
});

test("a mirror gets the writes of a zone that came and went between two tables", async () => {
  const { stage, client, done, run } = await staged({ replicate: "all" });
  stage.cut("apac", true);
  await run(4_000);
  await done(client.zones.put("/z/a", {}));
  await done(client.zones.move("/z/a", "blue"));
  await done(client.set("/z/a", "1"));
  await done(client.zones.move("/z/a", "red"));
  await done(client.zones.remove("/z/a"));
  // After a restart from a snapshot, the global tier can send the table only in a copy.
  for (let at = 0; at < 100; at += 1) await done(client.create(`/global/${at}`));
  await stage.toggle("global", 0);
  await stage.mend();
  await run(10_000);
  expect(stage.group("apac").leader?.tree.stat("/z/a")?.version).toBe(1);
});

test("a group that has missed the end of a move serves no strict read", async () => {
  const { stage, client, far, done, cut } = await staged();
  stage.client("apac").withholdsTopology = true;
  const { tree } = await stage.group("global").led();
  const moved = client.zones.move("/z", "blue");
  await stage.scene.until("it has moved", () => tree.ownership("/z").cluster === "blue");
  cut("red", "global");
  await done(moved);
  await done(client.set("/z/a", "1"));
  expect(stage.group("red").leader?.tree.ownership("/z").cluster).toBe("red");
  await expect(done(far.get("/z/a", { deadlineMs: 2_000 }))).rejects.toThrow(/STALE/);
});
