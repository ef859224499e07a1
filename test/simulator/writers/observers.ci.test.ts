import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

const home = "/regions/apac";

test("a new observer gets readers a few at a time, with their sessions and watches", async () => {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, observers: 1 });
  await stage.start();
  await stage.toggle("apac", 1);
  const writer = stage.client("apac");
  await stage.done(writer.client.create(`${home}/k`, "0"));
  const readers = [];
  for (let at = 0; at < 20; at += 1) {
    const { client, runtime } = await stage.connect("apac", `reader${at}`);
    const held =
      at % 2 === 0 ? await stage.done(client.lock(`${home}/${at}`).acquire()) : undefined;
    const watch = client.watch(`${home}/k`);
    await stage.done(watch.ready);
    const reader = { client, held, node: "", seen: [] as string[] };
    readers.push(reader);
    void (async () => {
      for await (const { text = "" } of watch) reader.seen.push(text);
    })();
    void (async () => {
      for (; ; await runtime.pause(100))
        reader.node = (await client.get(`${home}/k`)).receipt.servedBy.node;
    })();
  }
  await stage.scene.run(6_000);
  await stage.toggle("apac", 1);
  const counts: number[] = [];
  for (let second = 1; second <= 30; second += 1) {
    const { receipt } = await stage.done(writer.client.set(`${home}/k`, `${second}`));
    expect(receipt.servedBy.node).toBe("apac-1");
    await stage.scene.run(1_000);
    counts.push(readers.filter(({ node }) => node === "apac-o1").length);
  }
  const steps = counts.map((count, at) => count - (counts[at - 1] ?? 0));
  expect([Math.min(...steps), Math.max(...steps)]).toEqual([0, 2]);
  expect(counts.at(-1)).toBeGreaterThanOrEqual(8);
  expect(counts.at(-1)).toBeLessThanOrEqual(12);
  for (const { seen, held } of readers) {
    expect(seen).toEqual(counts.map((_, at) => `${at + 1}`));
    expect(held?.isHeld).not.toBe(false);
  }
  // A client that starts writing returns to the leader.
  const moved = readers.find(({ held, node }) => held !== undefined && node === "apac-o1");
  for (let at = 0; at < 50; at += 1) {
    await stage.done(
      moved?.client.set(home, "") ?? Promise.reject(new Error("no session has moved")),
    );
    await stage.scene.run(100);
  }
  expect(moved?.node).toBe("apac-1");
});
